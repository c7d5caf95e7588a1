-- Deposits of box office takings, and payments of sales on invoice. They need format level 2, because an older
-- `stockd reconcile` would report their postings as discrepancies.
--
-- Each function returns a code, the ID of the entry, and the largest amount that it would have accepted. The codes:
-- 0 recorded, 1 already recorded, 2 the reference belongs to another entry, 3 the amount is too large, 4 no such sale
-- or entry, 5 the same entry was reversed, 6 wrong currency, 7 the entry is a reversal, 8 the payment was repaid.

-- Posts and audits a new entry. p_audit has the fields actor, key, from, action, subject and detail.
CREATE OR REPLACE FUNCTION ledger.till_post(p_kind text, p_id uuid, p_reverses uuid, p_currency text, p_amount bigint,
    p_day date, p_audit jsonb, p_now timestamptz) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger.accounts(account, currency, name)
        VALUES ('1000', p_currency, '1000'), ('1100:desk', p_currency, '1100') ON CONFLICT DO NOTHING;
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, day, effective_at, reverses)
        VALUES (p_kind || ':' || p_id, 1, CASE WHEN p_amount > 0 THEN '1000' ELSE '1100:desk' END,
            CASE WHEN p_amount > 0 THEN '1100:desk' ELSE '1000' END, p_currency, abs(p_amount), p_day, p_now,
            (SELECT t.id FROM ledger.transfers t WHERE t.source = p_kind || ':' || p_reverses AND t.leg = 1));
    INSERT INTO ledger.audit_log(actor, action, subject, detail, from_addr, event)
        VALUES (p_audit ->> 'actor', p_audit ->> 'action', p_audit ->> 'subject',
            jsonb_build_object('key', p_audit ->> 'key', 'detail', p_audit ->> 'detail'),
            nullif(p_audit ->> 'from', '')::inet, ledger.subject_event(p_audit ->> 'subject'));
END $$;
REVOKE EXECUTE ON FUNCTION ledger.till_post FROM PUBLIC;

-- Records that cash or card takings have reached the bank.
CREATE OR REPLACE FUNCTION ledger.desk_deposit(p_id uuid, p_method text, p_currency text, p_amount bigint,
    p_reference text, p_audit jsonb, p_now timestamptz, OUT code int, OUT entry uuid, OUT available bigint)
RETURNS record LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    d record;
    v_day date;
BEGIN
    PERFORM ledger.reject_if_halted(), ledger.require_format(2);
    PERFORM pg_advisory_xact_lock(hashtextextended('ticketrush/deposits', 0));
    entry := p_id;
    available := 0;
    SELECT x.* INTO d FROM (
        SELECT y.id, (y.method, y.currency, y.amount) = (p_method, p_currency, p_amount) AS same,
               EXISTS (SELECT 1 FROM ledger.desk_deposits z WHERE z.reverses = y.id) AS reversed
          FROM ledger.desk_deposits y WHERE y.reference = p_reference AND y.reverses IS NULL) x
     WHERE x.same OR NOT x.reversed ORDER BY x.same DESC LIMIT 1;
    IF FOUND THEN
        code := CASE WHEN d.reversed THEN 5 WHEN d.same THEN 1 ELSE 2 END;
        entry := d.id;
        RETURN;
    END IF;
    SELECT greatest(sum(e.amount), 0) INTO available FROM ledger.v_till_entries e
     WHERE e.method = p_method AND e.currency = p_currency;
    IF p_amount > available THEN code := 3; RETURN; END IF;
    v_day := ledger.open_day();
    INSERT INTO ledger.desk_deposits(id, method, currency, amount, reference, actor, day, at)
        VALUES (p_id, p_method, p_currency, p_amount, p_reference, p_audit ->> 'actor', v_day, p_now);
    PERFORM ledger.till_post('deposit', p_id, NULL, p_currency, p_amount, v_day,
        p_audit || jsonb_build_object('action', 'till.deposit', 'subject', 'till_' || p_id), p_now);
    code := 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.desk_deposit FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.desk_deposit TO ledger_checkout, ledger_finance;

-- Records a payment of a sale on invoice. A negative amount is a repayment of what the buyer has overpaid since a
-- refund. The order's lock serializes it with refunds and other payments.
CREATE OR REPLACE FUNCTION ledger.desk_invoice_pay(p_id uuid, p_order uuid, p_currency text, p_amount bigint,
    p_reference text, p_audit jsonb, p_now timestamptz, OUT code int, OUT entry uuid, OUT available bigint)
RETURNS record LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    s record;
    d record;
    v_day date;
BEGIN
    PERFORM ledger.reject_if_halted(), ledger.require_format(2);
    PERFORM 1 FROM ledger.orders o WHERE o.id = p_order FOR NO KEY UPDATE;
    entry := p_id;
    available := 0;
    SELECT x.currency, x.owed INTO s FROM ledger.v_invoice_sales x WHERE x.order_id = p_order;
    IF NOT FOUND THEN code := 4; RETURN; END IF;
    IF s.currency <> p_currency THEN code := 6; RETURN; END IF;
    SELECT x.* INTO d FROM (
        SELECT y.id, y.amount = p_amount AS same,
               EXISTS (SELECT 1 FROM ledger.desk_invoice_payments z WHERE z.reverses = y.id) AS reversed
          FROM ledger.desk_invoice_payments y
         WHERE y.order_id = p_order AND y.reference = p_reference AND y.reverses IS NULL) x
     WHERE x.same OR NOT x.reversed ORDER BY x.same DESC LIMIT 1;
    IF FOUND THEN
        code := CASE WHEN d.reversed THEN 5 WHEN d.same THEN 1 ELSE 2 END;
        entry := d.id;
        RETURN;
    END IF;
    available := greatest(CASE WHEN p_amount > 0 THEN s.owed ELSE -s.owed END, 0);
    IF p_amount NOT BETWEEN -available AND available THEN code := 3; RETURN; END IF;
    v_day := ledger.open_day();
    INSERT INTO ledger.desk_invoice_payments(id, order_id, currency, amount, reference, actor, day, at)
        VALUES (p_id, p_order, p_currency, p_amount, p_reference, p_audit ->> 'actor', v_day, p_now);
    PERFORM ledger.till_post('invoice-payment', p_id, NULL, p_currency, p_amount, v_day,
        p_audit || jsonb_build_object('action', 'till.invoice_payment', 'subject', 'ord_' || p_order), p_now);
    code := 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.desk_invoice_pay FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.desk_invoice_pay TO ledger_checkout, ledger_finance;

-- Cancels a deposit or an invoice payment with an entry of the opposite amount.
CREATE OR REPLACE FUNCTION ledger.desk_entry_reverse(p_id uuid, p_entry uuid, p_audit jsonb, p_now timestamptz,
    OUT code int, OUT entry uuid, OUT available bigint)
RETURNS record LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    e record;
    v_day date;
BEGIN
    PERFORM ledger.reject_if_halted();
    entry := p_id;
    available := 0;
    -- The view's amount has the opposite sign of the row's, so it is the amount of the reversal.
    SELECT x.* INTO e FROM ledger.v_till_entries x WHERE x.id = p_entry AND x.kind IN ('deposit', 'invoice_payment');
    IF NOT FOUND THEN code := 4; RETURN; END IF;
    IF e.reverses IS NOT NULL THEN code := 7; RETURN; END IF;
    IF e.kind = 'deposit' THEN
        PERFORM pg_advisory_xact_lock(hashtextextended('ticketrush/deposits', 0));
    ELSE
        PERFORM 1 FROM ledger.orders o WHERE o.id = e.order_id FOR NO KEY UPDATE;
    END IF;
    SELECT x.id INTO entry FROM ledger.v_till_entries x WHERE x.reverses = p_entry AND x.kind = e.kind;
    IF FOUND THEN code := 1; RETURN; END IF;
    entry := p_id;
    IF (SELECT s.paid FROM ledger.v_invoice_sales s WHERE s.order_id = e.order_id) + e.amount < 0 THEN
        code := 8;
        RETURN;
    END IF;
    v_day := ledger.open_day();
    IF e.kind = 'deposit' THEN
        INSERT INTO ledger.desk_deposits(id, method, currency, amount, reference, reverses, actor, day, at)
            VALUES (p_id, e.method, e.currency, e.amount, e.reference, p_entry, p_audit ->> 'actor', v_day, p_now);
    ELSE
        INSERT INTO ledger.desk_invoice_payments(id, order_id, currency, amount, reference, reverses, actor, day, at)
            VALUES (p_id, e.order_id, e.currency, e.amount, e.reference, p_entry, p_audit ->> 'actor', v_day, p_now);
    END IF;
    PERFORM ledger.till_post(replace(e.kind, '_', '-'), p_id, p_entry, e.currency, e.amount, v_day,
        p_audit || jsonb_build_object('action', 'till.reverse',
            'subject', coalesce('ord_' || e.order_id, 'till_' || p_entry)), p_now);
    code := 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.desk_entry_reverse FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.desk_entry_reverse TO ledger_checkout, ledger_finance;
