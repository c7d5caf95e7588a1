-- The box office.

-- Sets the prices of orders to 0. It leaves alone each order that is not being paid, so it changes nothing that was
-- posted. No role may change a price in another way.
CREATE OR REPLACE FUNCTION ledger.orders_waive(p_orders uuid[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_order uuid;
BEGIN
    FOREACH v_order IN ARRAY p_orders LOOP
        CONTINUE WHEN (SELECT o.state FROM ledger.orders o WHERE o.id = v_order FOR NO KEY UPDATE)
            <> ledger.order_state('paying');
        UPDATE ledger.orders SET total = 0 WHERE id = v_order;
        UPDATE ledger.order_lines SET face = 0, fee = 0, tax = 0 WHERE order_id = v_order;
    END LOOP;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.orders_waive FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.orders_waive TO ledger_checkout;
