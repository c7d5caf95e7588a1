-- The reason of a refund that was requested through the API may be the buyer's own text, also when a shop sends it with
-- an API key. Such refunds have a fingerprint and belong to no mass refund.

-- Empties the reasons of the orders' requested refunds, and removes the copies that earlier versions wrote to the
-- history and the audit log. Signatures exclude this text (query RecordDigests). Returns the number of refunds that had
-- a reason. It runs with the owner's rights because no role may update those tables.
CREATE OR REPLACE FUNCTION ledger.refund_reasons_erase(p_orders uuid[]) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_order uuid;
    v_rows bigint;
    v_erased bigint := 0;
BEGIN
    FOREACH v_order IN ARRAY p_orders LOOP
        UPDATE ledger.order_events h SET reason = 'refund requested'
         WHERE h.order_id = v_order AND h.event = 'cancel' AND h.reason NOT IN ('', 'refund requested')
           AND h.reason IN (SELECT r.reason FROM ledger.refunds r
                             WHERE r.order_id = v_order AND r.fingerprint IS NOT NULL AND r.mass IS NULL);
        UPDATE ledger.audit_log a
           SET detail = a.detail || jsonb_build_object('detail', split_part(a.detail ->> 'detail', '; reason: ', 1))
         WHERE a.subject = 'ord_' || v_order AND a.action = 'order.refund'
           AND a.detail ->> 'detail' LIKE '%; reason: %';
        UPDATE ledger.refunds r SET reason = ''
         WHERE r.order_id = v_order AND r.reason <> '' AND r.fingerprint IS NOT NULL AND r.mass IS NULL;
        GET DIAGNOSTICS v_rows = ROW_COUNT;
        v_erased := v_erased + v_rows;
    END LOOP;
    RETURN v_erased;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.refund_reasons_erase FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.refund_reasons_erase TO ledger_checkout;
