-- Deposits of box office takings, and payments of sales on invoice. Functions are in ledger/functions/till.sql.

-- name: TillDeposit :one
SELECT (x.t).code::int AS code, (x.t).entry::uuid AS entry, (x.t).available::bigint AS available
  FROM (SELECT ledger.desk_deposit(@id::uuid, @method::text, @currency::text, @amount::bigint,
      @reference::text, (@audit::text)::jsonb, @now::timestamptz) AS t OFFSET 0) x;

-- name: TillInvoicePay :one
SELECT (x.t).code::int AS code, (x.t).entry::uuid AS entry, (x.t).available::bigint AS available
  FROM (SELECT ledger.desk_invoice_pay(@id::uuid, @order_id::uuid, @currency::text, @amount::bigint,
      @reference::text, (@audit::text)::jsonb, @now::timestamptz) AS t OFFSET 0) x;

-- name: TillReverse :one
SELECT (x.t).code::int AS code, (x.t).entry::uuid AS entry, (x.t).available::bigint AS available
  FROM (SELECT ledger.desk_entry_reverse(@id::uuid, @original::uuid,
      (@audit::text)::jsonb, @now::timestamptz) AS t OFFSET 0) x;

-- Returns the deposits and invoice payments of a period, and the entry with the given ID.
-- name: TillBankEntries :many
SELECT e.id, e.at, e.method, e.currency, e.amount, e.reference, e.actor,
       coalesce(e.order_id::text, '')::text AS order_id, coalesce(e.reverses::text, '')::text AS reverses
  FROM (SELECT d.id, d.at, d.method, d.currency, d.amount, d.reference, d.actor, NULL::uuid AS order_id, d.reverses
          FROM ledger.desk_deposits d
         UNION ALL
        SELECT p.id, p.at, 'invoice', p.currency, p.amount, p.reference, p.actor, p.order_id, p.reverses
          FROM ledger.desk_invoice_payments p) e
 WHERE e.at >= sqlc.arg(begins)::timestamptz AND e.at < sqlc.arg(ends)::timestamptz OR e.id = sqlc.arg(id)::uuid
 ORDER BY e.at, e.id;

-- Returns what the box office holds or is owed before and after a period, by currency and method.
-- name: TillBalances :many
SELECT e.currency::text AS currency, e.method::text AS method,
       coalesce(sum(e.amount) FILTER (WHERE e.at < sqlc.arg(begins)::timestamptz), 0)::bigint AS opening,
       coalesce(sum(e.amount) FILTER (WHERE e.at >= sqlc.arg(begins) AND e.kind IN ('sale', 'refund')), 0)::bigint
           AS net,
       sum(e.amount)::bigint AS closing
  FROM ledger.v_till_entries e WHERE e.at < sqlc.arg(ends)::timestamptz GROUP BY 1, 2 ORDER BY 1, 2;

-- Returns the sales on invoice that are not settled, oldest first. An empty organiser selects all.
-- name: TillOpenInvoices :many
SELECT s.order_id, s.event::text AS slug, s.sold_at, s.reference, s.currency, s.total, s.refunded::bigint AS refunded,
       s.paid::bigint AS paid, s.owed::bigint AS owed
  FROM ledger.v_invoice_sales s WHERE s.owed <> 0 AND sqlc.arg(organiser)::text IN ('', s.organiser)
 ORDER BY s.sold_at, s.order_id;

-- name: FinanceTillBalances :many
SELECT CASE method WHEN 'cash' THEN 'cash on hand' WHEN 'card' THEN 'card payments to be paid out'
           ELSE 'open invoices' END::text AS takings, currency,
       coalesce(sum(amount) FILTER (WHERE kind IN ('sale', 'refund')), 0)::text AS taken_minor,
       coalesce(-sum(amount) FILTER (WHERE kind IN ('deposit', 'invoice_payment')), 0)::text AS banked_minor,
       sum(amount)::text AS balance_minor
  FROM ledger.v_till_entries GROUP BY method, currency ORDER BY 2, 1 LIMIT sqlc.arg(count);

-- name: FinanceOpenInvoices :many
SELECT 'order ' || order_id AS detail, 'ord_' || order_id AS "order", event::text AS event,
       sold_at::text AS at, reference, currency,
       (total - refunded)::text AS due_minor, paid::text AS paid_minor, owed::text AS owed_minor
  FROM ledger.v_invoice_sales WHERE owed <> 0 ORDER BY sold_at, order_id LIMIT sqlc.arg(count);

-- name: FinanceBankEntries :many
SELECT at::text AS at, replace(kind, '_', ' ') || CASE WHEN reverses IS NULL THEN '' ELSE ', reversal' END AS entry,
       method, reference, currency, (-amount)::text AS amount_minor, 'till_' || id AS id
  FROM ledger.v_till_entries e WHERE kind IN ('deposit', 'invoice_payment') ORDER BY e.at DESC, e.id
 LIMIT sqlc.arg(count);
