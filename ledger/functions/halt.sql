-- The halt: a node has found that the ledger lacks acknowledged commits, so nothing is sold until the operator has run
-- `stockd restored --lost`.

-- Every payment calls it. PL/pgSQL keeps the plan, whereas an SQL function is planned again in each transaction.
CREATE OR REPLACE FUNCTION ledger.halted() RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT halted_at IS NOT NULL FROM ledger.identity WHERE one);
END $$;

-- Returns the extra increment of an epoch at a claim, or of a room's fence at an opening. During a halt, nodes and
-- edges still know the higher numbers of the lost commits, and would ignore a lower one.
CREATE OR REPLACE FUNCTION ledger.halt_jump() RETURNS bigint LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN ledger.halted() THEN 1024 ELSE 0 END::bigint
$$;

-- Rejects the operations of a flush that lead to a sale. It uses outcomes that every released node treats as "retry".
CREATE OR REPLACE FUNCTION ledger.flush_halted(v_out smallint[], o_kind smallint[]) RETURNS smallint[]
    LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    FOR i IN 1..cardinality(o_kind) LOOP
        CONTINUE WHEN v_out[i] <> 0;
        IF o_kind[i] = ledger.kind('hold') THEN
            v_out[i] := ledger.outcome('limit_busy');
        ELSIF o_kind[i] IN (ledger.kind('leg'), ledger.kind('order'), ledger.kind('pin'), ledger.kind('sell')) THEN
            v_out[i] := ledger.outcome('order_locked');
        END IF;
    END LOOP;
    RETURN v_out;
END $$;
