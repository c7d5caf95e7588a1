-- The pause of a recovery. Any free seat may belong to a lost sale, so nothing takes one until the operator opens the
-- event. An ordinary pause stops only the holds that buyers request.

-- Rejects the holds, legs and pins of paused events, with outcomes that every released node treats as "retry".
CREATE OR REPLACE FUNCTION ledger.flush_paused(v_out smallint[], o_kind smallint[], o_event int[]) RETURNS smallint[]
    LANGUAGE plpgsql STABLE AS $$
DECLARE
    v_paused int[] := ARRAY(SELECT e.id FROM ledger.events e WHERE e.recovery_paused AND e.id = ANY (o_event));
BEGIN
    IF cardinality(v_paused) = 0 THEN RETURN v_out; END IF;
    FOR i IN 1..cardinality(o_kind) LOOP
        CONTINUE WHEN v_out[i] <> 0 OR o_event[i] <> ALL (v_paused);
        IF o_kind[i] = ledger.kind('hold') THEN
            v_out[i] := ledger.outcome('limit_busy');
        ELSIF o_kind[i] IN (ledger.kind('leg'), ledger.kind('pin')) THEN
            v_out[i] := ledger.outcome('order_locked');
        END IF;
    END LOOP;
    RETURN v_out;
END $$;

-- Reports whether a late payment for the order must wait until its event reopens. It does not wait for a closed event.
CREATE OR REPLACE FUNCTION ledger.late_waits(p_order uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT 1 FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
        WHERE o.id = p_order AND e.recovery_paused AND e.state = 'paused');
END $$;

-- Ends the pause, and gives waiting late payments more time to find seats. It is a trigger because older nodes also
-- reopen events.
CREATE OR REPLACE FUNCTION ledger.recovery_pause_end() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
BEGIN
    NEW.recovery_paused := false;
    UPDATE ledger.late_payments l SET until = greatest(l.until, clock_timestamp() + interval '2 minutes')
      FROM ledger.orders o WHERE l.state IN ('looking', 'accepted') AND o.id = l.order_id AND o.event = NEW.id;
    RETURN NEW;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.recovery_pause_end FROM PUBLIC;
CREATE OR REPLACE TRIGGER recovery_pause_end BEFORE UPDATE OF state ON ledger.events FOR EACH ROW
    WHEN (OLD.recovery_paused AND (NEW.state = 'on_sale' OR NEW.cancelled_at IS NOT NULL))
    EXECUTE FUNCTION ledger.recovery_pause_end();
