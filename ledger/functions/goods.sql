-- Sales of goods. Their orders reach the state issued, but get no tickets and no mail.

-- Older nodes would read neither an event without a start nor its restriction of holds.
CREATE OR REPLACE FUNCTION ledger.check_event_format() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ledger.require_format(2);
    RETURN NEW;
END $$;
CREATE OR REPLACE TRIGGER needs_format BEFORE INSERT OR UPDATE OF key_holds ON ledger.events FOR EACH ROW
    WHEN (NEW.goods OR NEW.key_holds) EXECUTE FUNCTION ledger.check_event_format();

CREATE OR REPLACE FUNCTION ledger.order_has_goods(p_order uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT e.goods FROM ledger.events e
             WHERE e.id = (SELECT o.event FROM ledger.orders o WHERE o.id = p_order));
END $$;

-- Reports whether an order was ever issued: it has tickets, or it is for goods and has reached that state.
CREATE OR REPLACE FUNCTION ledger.order_was_issued(p_order uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM ledger.tickets t WHERE t.order_id = p_order) THEN RETURN true; END IF;
    RETURN ledger.order_has_goods(p_order) AND EXISTS (SELECT 1 FROM ledger.order_events v
        WHERE v.order_id = p_order AND v.to_state = ledger.order_state('issued'));
END $$;
