-- The box office.

-- Sets the prices of orders to 0. It skips orders that are not paying, so it changes nothing that was posted. This is
-- the only way for any role to change an order's prices.
CREATE OR REPLACE FUNCTION ledger.orders_waive(p_orders uuid[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_order uuid;
BEGIN
    FOREACH v_order IN ARRAY p_orders LOOP
        CONTINUE WHEN (SELECT o.state FROM ledger.orders o WHERE o.id = v_order FOR NO KEY UPDATE)
            <> ledger.order_state('paying');
        UPDATE ledger.orders SET total = 0 WHERE id = v_order;
        UPDATE ledger.order_lines SET face = 0, fee = 0, tax = 0, fee_tax = CASE WHEN tax_rate IS NOT NULL THEN 0 END,
               list_face = coalesce(list_face, face), list_fee = coalesce(list_fee, fee),
               list_tax = coalesce(list_tax, tax)
         WHERE order_id = v_order AND face + fee + tax > 0;
    END LOOP;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.orders_waive FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.orders_waive TO ledger_checkout;
