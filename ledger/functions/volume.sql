-- The journal is stored in volumes (seat_movements_0 and so on), which are table partitions of a million event IDs
-- each. Migration 00024 created them. The last one takes all higher IDs.

-- Advances the event ID sequence to the next volume once the current one exceeds p_full bytes. Returns the volume of
-- the next event.
CREATE OR REPLACE FUNCTION ledger.turn_volume(p_full bigint DEFAULT 17179869184) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_volume int;
BEGIN
    PERFORM 1 FROM ledger.catalog_version FOR UPDATE; -- concurrent calls would reuse an ID
    SELECT last_value / 1000000 INTO v_volume FROM ledger.events_id_seq;
    IF pg_relation_size(to_regclass('ledger.seat_movements_' || v_volume)) > p_full
        AND to_regclass('ledger.seat_movements_' || v_volume + 1) IS NOT NULL THEN
        v_volume := v_volume + 1;
        PERFORM setval('ledger.events_id_seq', v_volume * 1000000, false);
    END IF;
    RETURN v_volume;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.turn_volume FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.turn_volume TO ledger_stockd;
