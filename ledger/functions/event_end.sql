-- Cancellation, postponement, revenue recognition and payouts.

-- Closes an event permanently and starts its mass refund. Returns 0 cancelled, 1 already cancelled, -1 no such event, 2
-- its revenue is already recognised.
CREATE OR REPLACE FUNCTION ledger.event_cancel(p_event int, p_mass uuid, p_reason text, p_actor text, p_now timestamptz)
    RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    e ledger.events;
BEGIN
    SELECT x.* INTO e FROM ledger.events x WHERE x.id = p_event FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    IF e.cancelled_at IS NOT NULL THEN RETURN 1; END IF;
    IF e.recognised_at IS NOT NULL THEN RETURN 2; END IF;
    UPDATE ledger.events SET state = 'closed', cancelled_at = p_now, ver = ver + 1 WHERE id = p_event;
    UPDATE ledger.catalog_version SET ver = ver + 1;
    INSERT INTO ledger.mass_refunds(id, event, reason, actor, begun_at)
        VALUES (p_mass, p_event, p_reason, p_actor, p_now);
    INSERT INTO ledger.mail_notices(event, kind) SELECT p_event, 'cancelled' WHERE ledger.mail_on() AND NOT e.goods;
    RETURN 0;
END $$;

-- Moves an event to another date. Unless given, its end and its end of sale shift by the same amount as the start.
-- p_refunds_until is the deadline for self-service refunds; null keeps it. An earlier deadline starts new terms, so
-- existing buyers keep theirs. Returns 0 moved, 1 unchanged, -1 no such event, 2 cancelled, 3 its revenue is already
-- recognised.
CREATE OR REPLACE FUNCTION ledger.event_reschedule(p_event int, p_starts_at timestamptz, p_refunds_until timestamptz,
    p_ends_at timestamptz, p_sales_until timestamptz, p_message text) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    e ledger.events;
    v_by interval;
    v_prices ledger.price_tiers[];
BEGIN
    SELECT x.* INTO e FROM ledger.events x WHERE x.id = p_event FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    IF e.cancelled_at IS NOT NULL THEN RETURN 2; END IF;
    IF e.recognised_at IS NOT NULL THEN RETURN 3; END IF;
    -- Use seconds, because a day has 23 or 25 hours at a daylight saving change in the session's time zone.
    v_by := make_interval(secs => extract(epoch FROM p_starts_at - e.starts_at)::double precision);
    p_refunds_until := coalesce(p_refunds_until, e.refunds_until);
    p_ends_at := coalesce(p_ends_at, e.ends_at + v_by);
    p_sales_until := coalesce(p_sales_until, e.sales_until + v_by);
    IF (e.starts_at, e.refunds_until, e.ends_at, e.sales_until) IS NOT DISTINCT
        FROM (p_starts_at, p_refunds_until, p_ends_at, p_sales_until) THEN
        RETURN 1;
    END IF;
    IF p_refunds_until < e.refunds_until THEN
        v_prices := ARRAY(SELECT t FROM ledger.price_tiers t WHERE t.event = p_event);
        PERFORM ledger.terms_end(p_event, e.ver);
        INSERT INTO ledger.price_tiers SELECT * FROM unnest(v_prices);
    END IF;
    UPDATE ledger.events SET starts_at = p_starts_at, refunds_until = p_refunds_until, ends_at = p_ends_at,
        sales_until = p_sales_until, ver = ver + 1
     WHERE id = p_event;
    UPDATE ledger.catalog_version SET ver = ver + 1;
    INSERT INTO ledger.mail_notices(event, kind, former_start, message)
        SELECT p_event, 'postponed', e.starts_at, p_message WHERE p_starts_at <> e.starts_at AND ledger.mail_on();
    RETURN 0;
END $$;

-- Decides the refunds of the next orders of a cancelled event, by ID after p_after, and returns the last ID. Returns
-- null if no order is left or another transaction is running this step. Expired, cancelled and refunded are final here,
-- so the mass refund is finished once all orders are in these states, including those that were in flight at its start.
CREATE OR REPLACE FUNCTION ledger.mass_refund_step(p_mass uuid, p_after uuid, p_limit int, p_now timestamptz)
    RETURNS uuid LANGUAGE plpgsql AS $$
DECLARE
    m ledger.mass_refunds;
    v_ids uuid[];
    v_id uuid;
BEGIN
    SELECT x.* INTO m FROM ledger.mass_refunds x WHERE x.id = p_mass AND x.finished_at IS NULL FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN RETURN NULL; END IF;
    SELECT array_agg(o.id ORDER BY o.id) INTO v_ids FROM (
        SELECT x.id FROM ledger.orders x WHERE x.event = m.event AND x.id > p_after
            AND x.state IN (ledger.order_state('paid'), ledger.order_state('issued'), ledger.order_state('refunding'))
           AND EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = x.id AND l.refund IS NULL)
               ORDER BY x.id LIMIT p_limit) o;
    IF v_ids IS NULL THEN
        UPDATE ledger.mass_refunds SET finished_at = p_now WHERE id = p_mass
           AND NOT EXISTS (SELECT 1 FROM ledger.orders o WHERE o.event = m.event
               AND o.state NOT IN (ledger.order_state('expired'), ledger.order_state('cancelled'),
               ledger.order_state('refunded')));
        RETURN NULL;
    END IF;
    PERFORM 1 FROM ledger.orders WHERE id = ANY (v_ids) ORDER BY id FOR NO KEY UPDATE;
    FOREACH v_id IN ARRAY v_ids LOOP
        PERFORM ledger.refund_decide(v_id, encode(substr(sha256(convert_to(p_mass::text || v_id::text, 'UTF8')), 1, 16),
            'hex')::uuid, p_mass, '{}', m.reason, 'cancelled', m.actor, p_mass, p_now);
    END LOOP;
    RETURN v_id;
END $$;

-- Recognises the revenue of an event that has taken place: face values go to its organiser or the operator, and fees
-- become revenue. The next call recognises later sales, such as late payments. Returns 0 posted, 1 nothing to post, -1
-- no such event, 2 cancelled, 3 not started, 4 still on sale. Like payout_record it runs with the owner's privileges,
-- because the finance role may not post directly.
CREATE OR REPLACE FUNCTION ledger.event_recognise(p_event int, p_now timestamptz) RETURNS int
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    e ledger.events;
    r record;
    v_day date := ledger.open_day();
    v_source text;
    v_n int := 0;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT x.* INTO e FROM ledger.events x WHERE x.id = p_event FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    IF e.cancelled_at IS NOT NULL THEN RETURN 2; END IF;
    IF NOT e.goods AND e.starts_at > p_now THEN RETURN 3; END IF;
    IF e.state <> 'closed' AND coalesce(e.sales_until, e.ends_at, 'infinity') > p_now THEN RETURN 4; END IF;
    UPDATE ledger.events SET recognised_at = coalesce(recognised_at, p_now), recognitions = recognitions + 1
        WHERE id = p_event RETURNING recognitions INTO e.recognitions;
    v_source := 'event:' || p_event || ':' || e.recognitions;
    FOR r IN SELECT b.leg, b.account, b.into_account, a.currency,
        coalesce((SELECT sum(t.amount) FROM ledger.transfers t WHERE t.credit = b.account AND t.currency = a.currency),
        0)
                    - coalesce((SELECT sum(t.amount) FROM ledger.transfers t
                        WHERE t.debit = b.account AND t.currency = a.currency), 0) AS balance
               FROM (VALUES (1, '2400:' || p_event, coalesce('2200:' || e.organiser, '4000')),
                   (2, '2410:' || p_event, '4100')) b(leg, account, into_account)
               JOIN ledger.accounts a ON a.account = b.account ORDER BY b.leg, a.currency LOOP
        CONTINUE WHEN r.balance = 0;
        v_n := v_n + 1;
        IF r.balance > 0 THEN
            PERFORM ledger.post(v_source, v_n::smallint, r.account, r.into_account, r.currency, r.balance::bigint, NULL,
                v_day, p_now);
        ELSE -- the capture of a recognised sale has failed
            PERFORM ledger.post(v_source, v_n::smallint, r.into_account, r.account, r.currency, -r.balance::bigint,
                NULL, v_day, p_now);
        END IF;
    END LOOP;
    RETURN CASE WHEN v_n > 0 THEN 0 ELSE 1 END;
END $$;

-- Records a payout to an organiser. Returns 0 recorded, 1 already recorded, 2 the reference belongs to another payout,
-- 3 the amount exceeds the balance.
CREATE OR REPLACE FUNCTION ledger.payout_record(p_id uuid, p_organiser text, p_currency text, p_amount bigint,
    p_reference text, p_actor text, p_now timestamptz) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    p ledger.payouts;
    v_day date := ledger.open_day();
BEGIN
    PERFORM ledger.reject_if_halted();
    -- Serialize the payouts of an organiser.
    PERFORM 1 FROM ledger.accounts a WHERE a.account = '2200:' || p_organiser
        AND a.currency = p_currency FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN 3; END IF;
    SELECT x.* INTO p FROM ledger.payouts x WHERE x.organiser = p_organiser AND x.reference = p_reference;
    IF FOUND THEN RETURN CASE WHEN (p.currency, p.amount) = (p_currency, p_amount) THEN 1 ELSE 2 END; END IF;
    IF (SELECT o.owed FROM ledger.v_organisers o WHERE o.organiser = p_organiser AND o.currency = p_currency) < p_amount
        THEN RETURN 3; END IF;
    INSERT INTO ledger.payouts(id, organiser, currency, amount, reference, actor, paid_at)
        VALUES (p_id, p_organiser, p_currency, p_amount, p_reference, p_actor, p_now);
    PERFORM ledger.post('payout:' || p_id, 1::smallint, '2200:' || p_organiser, '1000', p_currency, p_amount, NULL,
        v_day, p_now);
    RETURN 0;
END $$;
