-- Refunds that a provider rejects, and their settlement by other means.

-- Returns the amount of a payment that the provider itself has refunded, for refunds that the ledger has decided.
CREATE OR REPLACE FUNCTION ledger.refunded_by_provider(p_payment uuid) RETURNS bigint LANGUAGE sql STABLE AS $$
    SELECT y.refunded - (SELECT coalesce(sum(r.paid_directly), 0) FROM ledger.refunds r WHERE r.payment = y.id)::bigint
      FROM ledger.payments y WHERE y.id = p_payment
$$;

-- Returns the amount still to be paid for an unsent refund. Lost disputes reduce it by the amount that the buyer has
-- recovered beyond the lines that they ended: that is the order's balance on 5200, unless a dispute is open.
CREATE OR REPLACE FUNCTION ledger.refund_due(p_refund uuid) RETURNS bigint LANGUAGE sql STABLE AS $$
    SELECT greatest(0, r.amount - r.elsewhere - greatest(0,
               (SELECT sum(CASE '5200' WHEN t.debit THEN t.amount WHEN t.credit THEN -t.amount END)
                  FROM ledger.transfers t WHERE t.order_id = r.order_id AND t.currency = r.currency
                   AND NOT EXISTS (SELECT 1 FROM ledger.disputes d
                                    WHERE d.order_id = r.order_id AND d.state = 'open'))))::bigint
      FROM ledger.refunds r WHERE r.id = p_refund
$$;

-- Settles an unsent refund without its provider: from the bank account as far as it is due, and the rest against
-- chargebacks. The caller has locked the order.
CREATE OR REPLACE FUNCTION ledger.refund_settle(p_refund uuid, p_reference text, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
DECLARE
    v_due bigint := ledger.refund_due(p_refund);
    r ledger.refunds;
    v_provider text;
    v_day date;
BEGIN
    UPDATE ledger.refunds SET state = 'sent', paid_directly = v_due, charged_back = amount - elsewhere - v_due,
           paid_reference = CASE WHEN v_due > 0 THEN p_reference ELSE '' END, updated_at = p_now
     WHERE id = p_refund RETURNING * INTO r;
    UPDATE ledger.payments SET refunded = least(captured, refunded + v_due + r.elsewhere), updated_at = p_now,
           state = CASE WHEN refunded + v_due + r.elsewhere >= captured THEN 'refunded' ELSE state END
     WHERE id = r.payment RETURNING provider INTO v_provider;
    v_day := ledger.open_day();
    PERFORM ledger.post('refund_payment:' || r.id, 1::smallint, '2500', '1000', r.currency, v_due, r.order_id, v_day,
        p_now);
    PERFORM ledger.post('refund_payment:' || r.id, 2::smallint, '2500', '5200', r.currency, r.charged_back, r.order_id,
        v_day, p_now);
    PERFORM ledger.post('refund:' || r.id, (4 + 2 * r.failures)::smallint, '2500', '1100:' || v_provider, r.currency,
        r.elsewhere, r.order_id, v_day, p_now);
    UPDATE ledger.outbox SET done_at = p_now, dead_at = NULL WHERE dedup = 'refund:' || r.id;
    PERFORM ledger.refund_ok(r.order_id, p_now);
END $$;

-- Locks the outbox job of an unsent refund, so that no node leases it. Returns false if a request may be in flight,
-- that is, unless the job is abandoned or awaits its first attempt after a failure. The caller has locked the order.
-- The refund of an external payment has no job.
CREATE OR REPLACE FUNCTION ledger.refund_lock_call(p_refund uuid) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM ledger.v_refunds_unpaid u WHERE u.id = p_refund AND u.status = 'external') THEN
        RETURN true;
    END IF;
    PERFORM 1 FROM ledger.outbox x, ledger.refunds r WHERE r.id = p_refund AND x.dedup = 'refund:' || p_refund
        AND r.state <> 'sent' AND (x.dead_at IS NOT NULL OR r.state = 'failed' AND x.attempts = 0) FOR UPDATE OF x;
    RETURN FOUND;
END $$;

-- Settles the rejected and failed refunds of an order that its lost disputes cover completely. The caller has locked
-- the order.
CREATE OR REPLACE FUNCTION ledger.refunds_settle_charged_back(p_order uuid, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
DECLARE
    v_id uuid;
BEGIN
    FOR v_id IN SELECT u.id FROM ledger.v_refunds_unpaid u WHERE u.order_id = p_order AND u.status <> 'given_up'
                 ORDER BY u.amount DESC, u.id LOOP
        CONTINUE WHEN ledger.refund_due(v_id) > 0;
        IF ledger.refund_lock_call(v_id) THEN PERFORM ledger.refund_settle(v_id, '', p_now); END IF;
    END LOOP;
END $$;

-- Records that the provider has permanently rejected the request with the idempotency key p_key, and stops the retries.
-- It does nothing if the refund has been sent or has got another key since.
CREATE OR REPLACE FUNCTION ledger.refund_reject(p_refund uuid, p_key uuid, p_error text, p_now timestamptz)
    RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r ledger.refunds;
    y ledger.payments;
BEGIN
    PERFORM 1 FROM ledger.orders x WHERE x.id = (SELECT f.order_id FROM ledger.refunds f
        WHERE f.id = p_refund) FOR NO KEY UPDATE;
    UPDATE ledger.refunds SET state = 'failed', rejected_at = p_now, updated_at = p_now
     WHERE id = p_refund AND key = p_key AND state <> 'sent' RETURNING * INTO r;
    IF NOT FOUND THEN RETURN; END IF;
    -- A node requests a refund only for money that the provider has captured.
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = r.payment FOR NO KEY UPDATE;
    IF y.placed THEN
        PERFORM ledger.capture_note(y.id, 'its refund was rejected', ledger.open_day(), p_now);
    ELSIF y.captured = 0 THEN
        PERFORM ledger.late_captured(p_refund, ledger.open_day(), p_now);
    END IF;
    UPDATE ledger.outbox SET dead_at = p_now, last_error = p_error WHERE dedup = 'refund:' || p_refund;
    PERFORM ledger.refunds_settle_charged_back(r.order_id, p_now);
END $$;

-- Records that a refund was paid by other means, and writes the audit entry. Returns 0 recorded, 1 recorded before,
-- -1 no such refund, 2 recorded with another reference, 3 the provider has sent it, 4 the provider may still send it,
-- 5 a dispute is open, 6 the payment has an unassigned refund at the provider, 7 a lost dispute covers it, 8 the
-- payment was not captured.
CREATE OR REPLACE FUNCTION ledger.refund_pay(p_refund uuid, p_reference text, p_actor text, p_key_name text,
    p_from inet, p_now timestamptz) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    r ledger.refunds;
    v_event int;
BEGIN
    SELECT x.event INTO v_event FROM ledger.orders x WHERE x.id = (SELECT f.order_id FROM ledger.refunds f
        WHERE f.id = p_refund) FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund FOR NO KEY UPDATE;
    IF r.paid_directly > 0 THEN RETURN CASE WHEN r.paid_reference = p_reference THEN 1 ELSE 2 END; END IF;
    IF r.state = 'sent' THEN RETURN CASE WHEN r.charged_back > 0 THEN 7 ELSE 3 END; END IF;
    PERFORM ledger.reject_if_halted();
    IF NOT ledger.refund_lock_call(p_refund) THEN RETURN 4; END IF;
    IF EXISTS (SELECT 1 FROM ledger.disputes d WHERE d.order_id = r.order_id AND d.state = 'open') THEN
        RETURN 5;
    ELSIF EXISTS (SELECT 1 FROM ledger.v_refunds_elsewhere e
                   WHERE e.order_id = r.order_id AND e.payment = r.payment AND e.assigned IS NULL) THEN
        RETURN 6;
    ELSIF (SELECT y.captured FROM ledger.payments y WHERE y.id = r.payment) = 0 THEN
        RETURN 8;
    END IF;
    PERFORM ledger.refund_settle(p_refund, p_reference, p_now);
    IF (SELECT x.paid_directly FROM ledger.refunds x WHERE x.id = p_refund) = 0 THEN RETURN 7; END IF;
    INSERT INTO ledger.audit_log(actor, action, subject, detail, from_addr, event)
        VALUES (p_actor, 'refund.paid', 'ord_' || r.order_id,
            jsonb_build_object('key', p_key_name, 'detail', 'ref_' || p_refund || ': ' || p_reference), p_from,
            v_event);
    RETURN 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.refund_pay FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.refund_pay TO ledger_checkout, ledger_finance;

-- Counts a refund that was made at the provider (p_event) towards an unpaid refund of the same payment. Returns 0 done,
-- 7 it is assigned or has failed, 9 the payment has no such unpaid refund, 10 it exceeds the unpaid amount.
CREATE OR REPLACE FUNCTION ledger.refund_assign_unpaid(p_provider text, p_event text, p_refund uuid, p_reason text,
    p_actor text, p_now timestamptz) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    r ledger.refunds;
    e record;
    v_rest bigint;
BEGIN
    PERFORM ledger.reject_if_halted();
    PERFORM 1 FROM ledger.orders x WHERE x.id = (SELECT f.order_id FROM ledger.refunds f
        WHERE f.id = p_refund) FOR NO KEY UPDATE;
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund FOR NO KEY UPDATE;
    SELECT x.* INTO e FROM ledger.v_refunds_elsewhere x
     WHERE x.provider = p_provider AND x.event_id = p_event AND x.assigned IS NULL;
    IF NOT FOUND THEN RETURN 7; END IF;
    IF e.payment IS DISTINCT FROM r.payment OR NOT ledger.refund_lock_call(p_refund) THEN RETURN 9; END IF;
    v_rest := r.amount - r.elsewhere - e.amount;
    IF v_rest < 0 THEN RETURN 10; END IF;
    PERFORM ledger.refund_elsewhere_end(r.payment, p_event, p_now);
    INSERT INTO ledger.refund_assignments(provider, event_id, refund, reason, actor, at)
        VALUES (p_provider, p_event, p_refund, p_reason, p_actor, p_now);
    IF v_rest = 0 THEN
        PERFORM ledger.refund_sent(p_refund, p_now);
        UPDATE ledger.outbox SET done_at = p_now WHERE dedup = 'refund:' || p_refund AND done_at IS NULL;
    ELSE
        UPDATE ledger.refunds SET elsewhere = elsewhere + e.amount, updated_at = p_now WHERE id = p_refund;
        UPDATE ledger.outbox SET payload = jsonb_set(payload, '{amount}', to_jsonb(v_rest))
         WHERE dedup = 'refund:' || p_refund;
        PERFORM ledger.refunds_settle_charged_back(r.order_id, p_now);
    END IF;
    RETURN 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.refund_assign_unpaid FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.refund_assign_unpaid TO ledger_finance;
