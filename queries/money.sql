-- Consistency checks between orders, sales, tickets, payments and postings. A Breaks query returns the rows that
-- violate the rule in its comment.

-- A sold seat belongs to an order with an unrefunded line for it, or with a pending job that frees it, or it is
-- written off by the refund of its line.
-- name: BreaksOfSoldOrders :many
SELECT s.event, s.seat, s.order_id, coalesce(o.state, 0)::smallint AS state
  FROM ledger.sales s LEFT JOIN ledger.orders o ON o.id = s.order_id LEFT
      JOIN ledger.order_lines l ON l.order_id = s.order_id AND l.seat = s.seat
 WHERE s.ended_seq IS NULL AND (sqlc.arg(event)::int = 0 OR s.event = sqlc.arg(event))
   AND NOT coalesce(ledger.order_has_seats(o.state) AND l.seat IS NOT NULL AND l.refund IS NULL, false)
   AND NOT EXISTS (SELECT 1 FROM ledger.write_offs w
       WHERE w.order_id = s.order_id AND w.seat = s.seat AND w.event = s.event AND w.refund = l.refund)
   AND NOT EXISTS (SELECT 1 FROM ledger.outbox x
       WHERE x.dedup = 'unsell:' || coalesce(l.refund, s.order_id)::text AND x.done_at IS NULL AND x.dead_at IS NULL)
 ORDER BY 1, 2;

-- A seat that is written off is still sold to its order.
-- name: BreaksOfWriteOffs :many
SELECT w.event, w.seat, w.order_id FROM ledger.write_offs w
 WHERE (sqlc.arg(event)::int = 0 OR w.event = sqlc.arg(event)) AND NOT EXISTS (SELECT 1 FROM ledger.sales s
       WHERE s.event = w.event AND s.seat = w.seat AND s.order_id = w.order_id AND s.ended_seq IS NULL)
 ORDER BY 1, 2;

-- A paid order's seats are sold, or were pinned only recently. The seats of an issued order's unrefunded lines are
-- sold.
-- name: BreaksOfPaidOrders :many
SELECT o.id, l.seat, o.state, coalesce(s.state, 0)::smallint AS seat_state
  FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id
  LEFT JOIN ledger.seats s ON s.event = o.event AND s.seat = l.seat AND s.order_id = o.id
 WHERE ledger.order_has_seats(o.state) AND l.refund IS NULL AND (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event))
   AND NOT coalesce(s.state = ledger.seat_state('sold')
       OR (o.state IN (ledger.order_state('paid'), ledger.order_state('disputed'))
           AND s.state = ledger.seat_state('paying') AND o.updated_at > sqlc.arg(before)::timestamptz), false)
 ORDER BY 1, 2;

-- A pin belongs to an order that is paying, or that changed state only recently.
-- name: BreaksOfPins :many
SELECT s.event, s.seat, s.order_id, coalesce(o.state, 0)::smallint AS state
  FROM ledger.seats s LEFT JOIN ledger.orders o ON o.id = s.order_id
 WHERE s.state = ledger.seat_state('paying') AND (sqlc.arg(event)::int = 0 OR s.event = sqlc.arg(event))
   AND NOT coalesce(o.state IN (ledger.order_state('paying'), ledger.order_state('stuck'))
       OR o.updated_at > sqlc.arg(before)::timestamptz, false)
 ORDER BY 1, 2;

-- Each unrefunded line of an issued order has a valid ticket, unless it is for goods. There are no other valid tickets.
-- name: BreaksOfTickets :many
SELECT coalesce(o.id, t.order_id)::uuid AS order_id, coalesce(o.seat, t.seat)::bigint AS seat,
    (t.order_id IS NOT NULL)::boolean AS has_ticket
  FROM (SELECT x.id, x.event, l.seat FROM ledger.orders x JOIN ledger.order_lines l ON l.order_id = x.id
          JOIN ledger.events e ON e.id = x.event AND NOT e.goods
         WHERE l.refund IS NULL AND (x.state IN (ledger.order_state('issued'), ledger.order_state('refunding'))
             OR x.state = ledger.order_state('disputed')
             AND EXISTS (SELECT 1 FROM ledger.disputes d WHERE d.order_id = x.id AND d.state = 'open'
             AND d.from_state = ledger.order_state('issued')))
           AND (sqlc.arg(event)::int = 0 OR x.event = sqlc.arg(event))) o
  FULL JOIN (SELECT order_id, event, seat FROM ledger.tickets
      WHERE voided_at IS NULL AND (sqlc.arg(event)::int = 0 OR event = sqlc.arg(event))) t ON t.order_id = o.id
      AND t.event = o.event AND t.seat = o.seat
 WHERE o.id IS NULL OR t.order_id IS NULL ORDER BY 1, 2;

-- An order's total is the sum of its lines. A paid order has a payment of that amount, and an issued one is fully
-- captured. A payment's refunded amount is the sum of its sent refunds.
-- name: BreaksOfTotals :many
SELECT o.id, o.state, o.currency, o.total, coalesce(l.total, 0)::bigint AS lines, coalesce(p.amount, 0)::bigint AS paid,
    coalesce(p.captured, 0)::bigint AS captured
  FROM ledger.orders o
  LEFT JOIN (SELECT order_id, sum(face + fee + tax) AS total FROM ledger.order_lines GROUP BY 1) l ON l.order_id = o.id
  LEFT JOIN ledger.payments p ON p.order_id = o.id AND p.placed
  LEFT JOIN (SELECT payment, sum(amount - charged_back) FILTER (WHERE state = 'sent') AS sent FROM ledger.refunds
      GROUP BY 1) r ON r.payment = p.id
 WHERE (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event))
   AND (o.total <> coalesce(l.total, 0)
       OR (o.state IN (ledger.order_state('paid'), ledger.order_state('issued'), ledger.order_state('disputed'))
           AND coalesce(p.amount, -1) <> o.total)
       OR (o.state = ledger.order_state('issued') AND coalesce(p.captured, -1) <> o.total)
        OR (p.captured > 0 AND p.refunded <> coalesce(r.sent, 0)))
 ORDER BY 1;

-- An order's postings match its rows: the receivable equals the total if it was ever paid, captures equal the captured
-- amount, and refunds payable equal the refunded lines.
-- name: BreaksOfPostings :many
SELECT o.id, o.state, o.currency, o.total, coalesce(t.recognised, 0)::bigint AS recognised,
    coalesce(t.settled, 0)::bigint AS settled, coalesce(p.captured, 0)::bigint AS captured,
       coalesce(t.returned, 0)::bigint AS returned, coalesce(l.refunded, 0)::bigint AS refunded
  FROM ledger.orders o
  LEFT JOIN (SELECT order_id,
                    sum(CASE WHEN debit = '1200' THEN amount WHEN credit = '1200' AND reverses IS NOT NULL THEN -amount
                        ELSE 0 END) AS recognised,
                    sum(CASE WHEN credit = '1200' AND debit LIKE '1100:%' AND reverses IS NULL THEN amount
                        ELSE 0 END) AS settled,
                    sum(CASE WHEN credit = '2500' AND debit <> '2900' AND reverses IS NULL THEN amount
                        ELSE 0 END) AS returned
               FROM ledger.transfers GROUP BY 1) t ON t.order_id = o.id
  LEFT JOIN (SELECT order_id, sum(captured) AS captured FROM ledger.payments WHERE placed
      GROUP BY 1) p ON p.order_id = o.id
  LEFT JOIN (SELECT x.order_id, sum(x.face + x.fee + x.tax) AS refunded
      FROM ledger.order_lines x JOIN ledger.refunds r ON r.id = x.refund AND r.lines GROUP BY 1) l ON l.order_id = o.id
 WHERE (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event))
   AND (coalesce(t.recognised, 0) <> CASE
       WHEN o.state IN (ledger.order_state('paid'), ledger.order_state('issued'), ledger.order_state('disputed'))
           OR o.state IN (ledger.order_state('refunding'), ledger.order_state('refunded')) AND p.order_id IS NOT NULL
       THEN o.total ELSE 0 END OR coalesce(t.settled, 0) <> coalesce(p.captured, 0)
        OR coalesce(t.returned, 0) <> CASE WHEN p.order_id IS NULL THEN 0 ELSE coalesce(l.refunded, 0) END)
 ORDER BY 1;

-- The reversal postings of a dispute equal the lines that it has ended.
-- name: BreaksOfChargebacks :many
SELECT d.id, d.order_id, o.currency, l.total::bigint AS lines, t.total::bigint AS posted
  FROM ledger.disputes d JOIN ledger.orders o ON o.id = d.order_id,
       LATERAL (SELECT coalesce(sum(x.face + x.fee + x.tax), 0) AS total FROM ledger.order_lines x
                 WHERE x.order_id = d.order_id AND x.refund = d.id) l,
       LATERAL (SELECT coalesce(sum(x.amount), 0) AS total FROM ledger.transfers x
                 WHERE x.source = 'dispute:' || d.id AND x.credit = '5200') t
 WHERE l.total <> t.total AND (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event)::int)
 ORDER BY 1 LIMIT sqlc.arg(count);

-- name: DisputeCount :one
SELECT count(*)::bigint FROM ledger.disputes d JOIN ledger.orders o ON o.id = d.order_id
 WHERE sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event)::int;

-- The deferred accounts of cancelled and recognised events. pending is the justified balance: the lines of a cancelled
-- event that are not refunded yet, or at most the sales that were posted after the last recognition.
-- name: DeferredBalances :many
WITH legs AS (
    SELECT t.account, t.currency, t.id, t.amount, t.source LIKE 'order:%' AS sale,
           t.source LIKE 'event:%' AS recognition
      FROM (SELECT c.credit AS account, c.currency, c.id, c.amount, c.source FROM ledger.transfers c
            UNION ALL SELECT d.debit, d.currency, d.id, -d.amount, d.source FROM ledger.transfers d) t
     WHERE t.account IN (
           SELECT unnest(ARRAY['2400:' || e.id, '2410:' || e.id]) FROM ledger.events e
            WHERE (e.cancelled_at IS NOT NULL OR e.recognised_at IS NOT NULL)
              AND (sqlc.arg(event)::int = 0 OR e.id = sqlc.arg(event)::int))),
balances AS (
    SELECT g.account, g.currency, sum(g.amount) AS balance,
           coalesce(sum(g.amount) FILTER (WHERE g.sale AND g.id > coalesce(r.last, 0)), 0) AS later
      FROM legs g LEFT JOIN (SELECT y.account, max(y.id) AS last FROM legs y WHERE y.recognition GROUP BY 1) r
           ON r.account = g.account
     GROUP BY 1, 2)
SELECT b.account::text AS account, b.currency::text AS currency, e.slug,
       (e.cancelled_at IS NOT NULL)::boolean AS cancelled, b.balance::bigint AS balance,
       (CASE WHEN e.cancelled_at IS NULL THEN least(b.later, greatest(b.balance, 0))
             ELSE (SELECT coalesce(sum(CASE WHEN b.account LIKE '2400:%' THEN l.face ELSE l.fee END), 0)
                     FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id
                    WHERE o.event = e.id AND ledger.order_has_seats(o.state) AND l.refund IS NULL) END)::bigint
           AS pending
  FROM balances b JOIN ledger.events e ON e.id::text = substr(b.account, 6) ORDER BY 1, 2;

-- An unsent refund has a pending call or was rejected, and its amount is that of its lines. An order is refunding while
-- it has such a refund, and refunded when no line is left. A refund can fail after it was sent; its order's state then
-- stays as it is.
-- name: BreaksOfRefunds :many
SELECT r.id, r.order_id, r.state, r.currency, r.amount, coalesce(l.total, 0)::bigint AS lines, o.state AS order_state
  FROM ledger.refunds r JOIN ledger.orders o ON o.id = r.order_id
  LEFT JOIN (SELECT refund, sum(face + fee + tax) AS total FROM ledger.order_lines WHERE refund IS NOT NULL
      GROUP BY 1) l ON l.refund = r.id
 WHERE (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event))
   AND ((r.lines AND coalesce(l.total, -1) <> r.amount)
     OR (r.state <> 'sent' AND NOT EXISTS (SELECT 1 FROM ledger.outbox x
         WHERE x.dedup = 'refund:' || r.id::text AND x.done_at IS NULL
           AND (x.dead_at IS NULL OR x.dead_at = r.rejected_at))
         AND NOT (SELECT y.external FROM ledger.payments y WHERE y.id = r.payment))
     OR (r.lines AND r.state = 'decided' AND o.state <> ledger.order_state('refunding'))
     OR (o.state = ledger.order_state('refunding') AND NOT EXISTS (SELECT 1 FROM ledger.refunds x
         WHERE x.order_id = o.id AND x.lines AND x.state <> 'sent'))
     OR (o.state = ledger.order_state('refunded') AND EXISTS (SELECT 1 FROM ledger.order_lines x
         WHERE x.order_id = o.id AND x.refund IS NULL)))
 ORDER BY 1;

-- An authorised or captured payment that pays no order has a void or refund job, or is waiting for seats or adoption.
-- name: BreaksOfLooseMoney :many
SELECT p.id, p.order_id, p.state, p.currency, p.amount FROM ledger.payments p
 WHERE (sqlc.arg(event)::int = 0 OR EXISTS (SELECT 1 FROM ledger.orders o
     WHERE o.id = p.order_id AND o.event = sqlc.arg(event)::int)) AND p.state IN ('authorized', 'captured')
     AND NOT p.placed AND NOT ledger.order_awaits_adoption(p.order_id)
   AND NOT EXISTS (SELECT 1 FROM ledger.outbox x WHERE x.dedup = 'void:' || p.id::text AND x.dead_at IS NULL)
   AND NOT EXISTS (SELECT 1 FROM ledger.late_payments l
       WHERE l.payment = p.id AND l.state IN ('looking', 'offered', 'accepted'))
   AND NOT (p.external AND EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = p.id))
   AND NOT EXISTS (SELECT 1 FROM ledger.refunds r JOIN ledger.outbox x ON x.dedup = 'refund:' || r.id::text
       WHERE r.payment = p.id AND (x.dead_at IS NULL OR x.dead_at = r.rejected_at)) ORDER BY 1;

-- The balances of suspense (2900) and refunds payable (2500) equal the refunds in progress.
-- name: BreaksOfSuspense :many
SELECT b.account, b.currency, b.balance, b.pending FROM (
    SELECT a.account, a.currency,
           ((SELECT coalesce(sum(t.amount), 0) FROM ledger.transfers t
               WHERE t.credit = a.account AND t.currency = a.currency)
          - (SELECT coalesce(sum(t.amount), 0) FROM ledger.transfers t
              WHERE t.debit = a.account AND t.currency = a.currency))::bigint AS balance,
           (CASE a.account
                WHEN '2500' THEN (SELECT coalesce(sum(r.amount), 0) FROM ledger.refunds r
                    WHERE r.state <> 'sent' AND r.currency = a.currency
                                   AND EXISTS (SELECT 1 FROM ledger.transfers t WHERE t.source = 'refund:'
                                       || r.id::text))
                ELSE (SELECT coalesce(sum((x.payload ->> 'amount')::bigint), 0) FROM ledger.outbox x
                       WHERE x.topic = 'orphan' AND (x.payload ->> 'posted')::boolean AND x.done_at IS NULL
                           AND x.dead_at IS NULL AND x.payload ->> 'currency' = a.currency)
            END)::bigint AS pending
      FROM ledger.accounts a WHERE a.account IN ('2500', '2900')) b
 WHERE b.balance <> b.pending ORDER BY 1, 2;

-- Returns the debits and credits of each account by currency. They balance by construction, so this is only a report.
-- name: TrialBalance :many
SELECT a.account, a.currency, coalesce(b.debits, 0)::bigint AS debits, coalesce(b.credits, 0)::bigint AS credits
  FROM ledger.accounts a LEFT JOIN ledger.v_trial_balance b ON b.account = a.account AND b.currency = a.currency
      ORDER BY 1, 2;

-- name: OrderTotals :one
SELECT count(*) FILTER (WHERE ledger.order_has_seats(o.state))::bigint AS paid_orders,
       (SELECT count(*) FROM ledger.order_lines l JOIN ledger.orders x ON x.id = l.order_id
           WHERE ledger.order_has_seats(x.state) AND l.refund IS NULL
           AND (sqlc.arg(event)::int = 0 OR x.event = sqlc.arg(event)))::bigint AS paid_seats,
       (SELECT count(*) FROM ledger.tickets t WHERE t.voided_at IS NULL
           AND (sqlc.arg(event)::int = 0 OR t.event = sqlc.arg(event)))::bigint AS tickets,
       coalesce(sum(o.total) FILTER (WHERE ledger.order_has_seats(o.state)), 0)::bigint AS amount
  FROM ledger.orders o WHERE sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event);

-- Returns gaps in invoice series, and documents that differ from their lines. Events share series, so a gap has no
-- event.
-- name: BreaksOfInvoices :many
SELECT v.problem::text AS problem, v.series, v.number::bigint AS number, v.until::bigint AS until, v.order_id,
    coalesce(v.currency, '')::text AS currency, coalesce(v.net, 0)::bigint AS net, coalesce(v.tax, 0)::bigint AS tax,
       coalesce(v.lines_net, 0)::bigint AS lines_net, coalesce(v.lines_tax, 0)::bigint AS lines_tax
  FROM ledger.v_invoice_breaks v WHERE sqlc.arg(event)::int = 0 OR v.event = sqlc.arg(event)::int
      ORDER BY v.series, v.number, v.problem LIMIT sqlc.arg(count);
