-- Idempotency keys. A key is stored either in ledger.idempotency or in the row of the hold that it created. No index
-- spans both tables, so every writer takes the key's advisory lock first, and then searches both in a new snapshot.

-- Returns the number of a key's advisory lock. Keys that share a number only wait for each other.
CREATE OR REPLACE FUNCTION ledger.key_lock(scope uuid, key uuid) RETURNS bigint LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ SELECT uuid_hash_extended(key, uuid_hash(scope)) $$;

-- Locks the p_keys keys of a flush, and rejects the operations whose key is already stored or occurs earlier in the
-- batch. ledger.flush stores the other keys once it knows their outcomes.
CREATE OR REPLACE FUNCTION ledger.flush_keys(v_out smallint[], o_scope uuid[], o_key uuid[], o_fingerprint uuid[],
    p_keys int) RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    c_none constant uuid := '00000000-0000-0000-0000-000000000000';
    v_locks int;
    v_first int;
    r record;
BEGIN
    PERFORM pg_advisory_xact_lock(k.n) FROM (
        SELECT DISTINCT ON (1) ledger.key_lock(o_scope[i], o_key[i]) AS n FROM generate_subscripts(o_key, 1) i
         WHERE o_key[i] <> c_none AND v_out[i] = 0 ORDER BY 1) k;
    GET DIAGNOSTICS v_locks = ROW_COUNT;
    FOR r IN SELECT i, k.fingerprint = o_fingerprint[i] AS same FROM generate_subscripts(o_key, 1) i, LATERAL (
                 SELECT x.fingerprint FROM ledger.idempotency x WHERE x.scope = o_scope[i] AND x.key = o_key[i]
                  UNION ALL
                 SELECT h.request_fingerprint FROM ledger.holds h
                  WHERE h.request_key = o_key[i] AND h.request_scope = o_scope[i] OFFSET 0) k
              WHERE o_key[i] <> c_none AND v_out[i] = 0 LOOP
        v_out[r.i] := CASE WHEN r.same THEN ledger.outcome('replay') ELSE ledger.outcome('key_reused') END;
    END LOOP;
    IF v_locks = p_keys THEN RETURN v_out; END IF;
    FOR n IN 1..cardinality(o_key) LOOP
        CONTINUE WHEN o_key[n] = c_none OR v_out[n] <> 0;
        FOREACH v_first IN ARRAY array_positions(o_key[:n - 1], o_key[n]) LOOP
            CONTINUE WHEN o_scope[v_first] <> o_scope[n] OR v_out[v_first] <> 0;
            v_out[n] := CASE WHEN o_fingerprint[v_first] = o_fingerprint[n] THEN ledger.outcome('replay')
                ELSE ledger.outcome('key_reused') END;
        END LOOP;
    END LOOP;
    RETURN v_out;
END $$;
