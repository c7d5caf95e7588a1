-- The mail outbox. Rows of ledger.mails are locked after orders. OFFSET 0 forces a lookup by key.

CREATE OR REPLACE FUNCTION ledger.mail_on() RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT s.on_until > now() FROM ledger.mail_switch s WHERE s.one);
END $$;

-- Queues a ticket mail for each of the orders that has an email address.
CREATE OR REPLACE FUNCTION ledger.mail_tickets(p_orders uuid[], p_delay interval) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF NOT ledger.mail_on() THEN RETURN; END IF;
    INSERT INTO ledger.mails(order_id, due_at)
        SELECT u.id, now() + p_delay FROM unnest(p_orders) u(id),
               LATERAL (SELECT 1 FROM ledger.contacts c WHERE c.order_id = u.id AND c.addressed OFFSET 0) c
         WHERE ledger.order_gets(u.id, 'mail') AND NOT ledger.order_has_goods(u.id);
END $$;

-- Drops the unsent mails with an order's tickets, before a newer one is queued.
CREATE OR REPLACE FUNCTION ledger.mail_supersede(p_order uuid) RETURNS void LANGUAGE sql AS $$
    UPDATE ledger.mails SET state = 'dropped'
     WHERE order_id = p_order AND notice IS NULL AND state IN ('queued', 'failed');
$$;

-- Queues an order's tickets for resending. Each kind of requester (p_asker) is limited to p_order_max mails per order
-- in p_within, and to p_mailbox_max per address and day. Returns 0 queued, -1 already queued under this ID, -2 no
-- address, -3 no valid ticket, -4 the order gets no mail, or the number of seconds until the limits allow a retry.
CREATE OR REPLACE FUNCTION ledger.mail_again(p_id uuid, p_order uuid, p_asker text, p_order_max int, p_within interval,
    p_mailbox_max int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    v_mailbox text;
    v_event int;
    v_free timestamptz;
BEGIN
    SELECT o.buyer_ref, o.event INTO v_mailbox, v_event FROM ledger.orders o WHERE o.id = p_order FOR NO KEY UPDATE;
    IF EXISTS (SELECT 1 FROM ledger.mails m WHERE m.id = p_id) THEN RETURN -1; END IF;
    PERFORM ledger.reject_if_halted();
    IF NOT ledger.order_gets(p_order, 'mail') THEN RETURN -4; END IF;
    IF NOT EXISTS (SELECT 1 FROM ledger.contacts c WHERE c.order_id = p_order AND c.addressed) THEN RETURN -2; END IF;
    IF NOT EXISTS (SELECT 1 FROM (SELECT x.voided_at FROM ledger.tickets x WHERE x.order_id = p_order OFFSET 0) t
                    WHERE t.voided_at IS NULL)
        OR (SELECT e.cancelled_at FROM ledger.events e WHERE e.id = v_event) IS NOT NULL THEN RETURN -3; END IF;
    PERFORM pg_advisory_xact_lock(hashtextextended('mailbox ' || v_mailbox, 0));
    WITH asked AS MATERIALIZED (
        SELECT m.order_id, m.queued_at FROM ledger.mails m WHERE m.mailbox = v_mailbox AND m.asker = p_asker)
    SELECT greatest(
        (SELECT queued_at + p_within FROM asked WHERE order_id = p_order
          ORDER BY 1 DESC OFFSET p_order_max - 1 LIMIT 1),
        (SELECT queued_at + interval '24 hours' FROM asked ORDER BY 1 DESC OFFSET p_mailbox_max - 1 LIMIT 1))
      INTO v_free;
    IF v_free > now() THEN RETURN ceil(extract(epoch FROM v_free - now())); END IF;
    PERFORM ledger.mail_supersede(p_order);
    INSERT INTO ledger.mails(id, order_id, asker, mailbox) VALUES (p_id, p_order, p_asker, v_mailbox);
    RETURN 0;
END $$;

-- Queues a pending notice for the next p_limit orders of its event. Recipients are the orders older than the notice
-- that have seats or were refunded by the cancellation. Returns false if no unlocked notice is pending.
CREATE OR REPLACE FUNCTION ledger.mail_notice_step(p_limit int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    n ledger.mail_notices;
    v_ids uuid[];
BEGIN
    SELECT x.* INTO n FROM ledger.mail_notices x WHERE x.after IS NOT NULL ORDER BY x.id LIMIT 1 FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN RETURN false; END IF;
    v_ids := ARRAY(SELECT o.id FROM ledger.orders o WHERE o.event = n.event AND o.id > n.after
                    ORDER BY o.id LIMIT p_limit);
    INSERT INTO ledger.mails(order_id, notice, queued_at)
        SELECT u.id, n.id, n.at FROM unnest(v_ids) u(id),
               LATERAL (SELECT x.state, x.created_at FROM ledger.orders x WHERE x.id = u.id OFFSET 0) o,
               LATERAL (SELECT 1 FROM ledger.contacts c WHERE c.order_id = u.id AND c.addressed OFFSET 0) c
         WHERE o.created_at <= n.at AND ledger.order_gets(u.id, 'mail')
           AND (ledger.order_has_seats(o.state)
                AND EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = u.id AND l.refund IS NULL OFFSET 0)
                OR EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.order_id = u.id AND r.mass IS NOT NULL OFFSET 0));
    UPDATE ledger.mail_notices SET after = v_ids[p_limit] WHERE id = n.id;
    RETURN true;
END $$;
