-- The terms of an event.

-- Moves an event's prices to former_terms if its version is p_ver; the caller inserts the new ones in the same
-- transaction. It runs with the owner's privileges, so that nodes cannot change a price without archiving the old one.
CREATE OR REPLACE FUNCTION ledger.terms_end(p_event int, p_ver int) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    e ledger.events;
BEGIN
    SELECT x.* INTO e FROM ledger.events x WHERE x.id = p_event AND x.ver = p_ver FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN; END IF;
    WITH gone AS (DELETE FROM ledger.price_tiers t WHERE t.event = p_event RETURNING t.*)
    INSERT INTO ledger.former_terms(event, terms, prices, refunds_until)
        SELECT p_event, e.terms, jsonb_agg(g ORDER BY g.category, g.type), e.refunds_until FROM gone g;
    UPDATE ledger.events SET terms = e.terms + 1 WHERE id = p_event;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.terms_end FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.terms_end TO ledger_stockd;
