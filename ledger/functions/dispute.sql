-- Disputes.

-- Reverses the sale of the lines that a lost dispute has ended, against chargebacks (5200). The caller has locked the
-- order. A dispute proves the capture, even if the capture's response was lost.
CREATE OR REPLACE FUNCTION ledger.dispute_reverse_sale(d ledger.disputes, p_day date, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = d.order_id AND l.refund = d.id) THEN
        RETURN;
    END IF;
    PERFORM ledger.capture_note(d.payment, 'it was charged back', p_day, p_now);
    PERFORM ledger.lines_reverse(d.order_id, d.id, 'dispute:' || d.id, '5200', p_day, p_now);
END $$;

-- Posts to the open day the reversals that earlier versions omitted for lost disputes. Each migration calls it.
CREATE OR REPLACE FUNCTION ledger.disputes_backfill(p_now timestamptz) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    v_ids uuid[] := ARRAY(SELECT d.id FROM ledger.disputes d
        WHERE EXISTS (SELECT 1 FROM ledger.order_lines l
                       WHERE l.order_id = d.order_id AND l.refund = d.id AND l.face + l.fee + l.tax > 0)
          AND NOT EXISTS (SELECT 1 FROM ledger.transfers t WHERE t.source = 'dispute:' || d.id));
BEGIN
    IF cardinality(v_ids) = 0 THEN RETURN; END IF;
    PERFORM 1 FROM ledger.orders o WHERE o.id IN (SELECT d.order_id FROM ledger.disputes d WHERE d.id = ANY (v_ids))
        ORDER BY o.id FOR NO KEY UPDATE;
    PERFORM ledger.dispute_reverse_sale(d, ledger.open_day(), p_now) FROM ledger.disputes d WHERE d.id = ANY (v_ids);
END $$;

-- Reports whether a "won" event overturns the lost dispute d, as opposed to ending a new dispute whose opening has not
-- arrived yet. An event ID of the form DISPUTE:dispute_won identifies the dispute; otherwise the amount does.
CREATE OR REPLACE FUNCTION ledger.dispute_overturned(d ledger.disputes, p_amount bigint, p_at timestamptz,
    p_source text) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT d.state = 'lost' AND p_at >= d.ended_at AND p_amount = d.amount
       AND (p_source !~ ':dispute_won$' OR EXISTS (SELECT 1 FROM ledger.payment_events e
             WHERE e.provider = split_part(p_source, ':', 2)
               AND e.event_id = regexp_replace(p_source, '^[^:]*:[^:]*:(.*)won$', '\1lost')))
$$;

-- Applies a dispute event. Events may arrive in any order: an end without an opening counts as both, and an opening
-- after its end is ignored. The provider withdraws the amount at once (5200 → 1100), and returns it when the dispute is
-- won. A lost dispute voids the tickets, frees the seats and reverses their sale; if it is won later, only the money
-- returns. Returns 6 ignored, 10 opened, 11 won, 12 lost.
CREATE OR REPLACE FUNCTION ledger.dispute_told(p_payment uuid, p_kind text, p_amount bigint, p_currency text,
    p_at timestamptz, p_source text, p_day date, p_now timestamptz) RETURNS smallint LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    y record;
    d ledger.disputes;
BEGIN
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = (SELECT p.order_id FROM ledger.payments p
        WHERE p.id = p_payment) FOR NO KEY UPDATE;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = p_payment FOR NO KEY UPDATE;
    SELECT x.* INTO d FROM ledger.disputes x WHERE x.payment = p_payment ORDER BY x.n DESC LIMIT 1;
    IF p_kind = 'dispute_won' AND ledger.dispute_overturned(d, p_amount, p_at, p_source) THEN d.state := 'open';
    ELSIF d.state = 'open' AND p_kind = 'dispute_opened' OR d.ended_at >= p_at THEN RETURN 6; END IF;
    IF d.state IS DISTINCT FROM 'open' THEN
        IF d.state = substr(p_kind, 9) THEN RETURN 6; END IF; -- a later duplicate
        INSERT INTO ledger.disputes(id, payment, order_id, n, amount, currency, state, from_state, opened_at)
            VALUES (gen_random_uuid(), p_payment, o.id, coalesce(d.n, 0) + 1, p_amount, p_currency, 'open',
                CASE WHEN y.placed AND o.state IN (ledger.order_state('paid'), ledger.order_state('issued'))
                    THEN o.state END, p_at) RETURNING * INTO d;
        PERFORM ledger.post(p_source, 1::smallint, '5200', '1100:' || y.provider, d.currency, d.amount, o.id, p_day,
            p_now);
        IF d.from_state IS NOT NULL THEN
            PERFORM ledger.order_move(o.id, o.state, ledger.order_state('disputed'), 'dispute', o.attempt, '', NULL,
                p_now);
            o.state := ledger.order_state('disputed');
        END IF;
        IF p_kind = 'dispute_opened' THEN RETURN 10; END IF;
    END IF;
    UPDATE ledger.disputes SET state = substr(p_kind, 9), ended_at = p_at WHERE id = d.id;
    IF p_kind = 'dispute_won' THEN
        PERFORM ledger.post(p_source, 2::smallint, '1100:' || y.provider, '5200', d.currency, d.amount, o.id, p_day,
            p_now);
        IF o.state = ledger.order_state('disputed') THEN PERFORM ledger.order_move(o.id, ledger.order_state('disputed'),
            d.from_state, 'dispute_won', o.attempt, '',
            NULL, p_now); END IF;
        -- Providers reject refunds of a disputed payment, so these may succeed now.
        UPDATE ledger.outbox x SET dead_at = NULL, attempts = 0, due_at = p_now FROM ledger.v_refunds_unpaid u
         WHERE u.payment = p_payment AND u.status = 'rejected' AND x.dedup = 'refund:' || u.id;
        RETURN 11;
    END IF;
    IF y.placed AND o.state IN (ledger.order_state('paid'), ledger.order_state('issued'),
        ledger.order_state('refunding'), ledger.order_state('disputed')) THEN
        PERFORM ledger.lines_end(o.id, o.event, d.id,
            (SELECT coalesce(array_agg(l.seat), '{}') FROM ledger.order_lines l
            WHERE l.order_id = o.id AND l.refund IS NULL), 'charged_back', p_now);
        PERFORM ledger.dispute_reverse_sale(d, p_day, p_now);
        IF o.state IN (ledger.order_state('paid'), ledger.order_state('issued')) THEN PERFORM ledger.order_move(o.id,
            o.state, ledger.order_state('disputed'), 'dispute', o.attempt, '', NULL,
            p_now); END IF;
        IF o.state <> ledger.order_state('refunding') THEN PERFORM ledger.order_move(o.id,
            ledger.order_state('disputed'), ledger.order_state('refunded'), 'dispute_lost', o.attempt, '',
            NULL, p_now); END IF;
    END IF;
    PERFORM ledger.refunds_settle_charged_back(o.id, p_now);
    RETURN 12;
END $$;
