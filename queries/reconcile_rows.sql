-- The numbers of rows that checks examine. Event 0 means all events.

-- name: RefundCount :one
SELECT count(*)::bigint FROM ledger.refunds r
 WHERE @event::int = 0 OR r.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int);

-- Counts the payments that hold money.
-- name: FundedPaymentCount :one
SELECT count(*)::bigint FROM ledger.payments p WHERE p.state IN ('authorized', 'captured')
   AND (@event::int = 0 OR p.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int));

-- name: TillCount :one
SELECT count(*)::bigint FROM ledger.payments p WHERE p.provider = 'desk'
   AND (@event::int = 0 OR p.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int));

-- name: InvoiceCount :one
SELECT count(*)::bigint FROM ledger.invoices i
 WHERE @event::int = 0 OR i.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int);

-- name: SuspenseAccountCount :one
SELECT count(*)::bigint FROM ledger.accounts a WHERE a.account IN ('2500', '2900');

-- name: ClosedBalanceCount :one
SELECT count(*)::bigint FROM ledger.account_day_balances;

-- name: ClosedPartCount :one
SELECT count(*)::bigint FROM ledger.day_closing_parts p WHERE p.day = (SELECT max(c.day) FROM ledger.day_closings c);

-- name: LineCount :one
SELECT count(*)::bigint FROM ledger.order_lines l
 WHERE @event::int = 0 OR l.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int);

-- name: PaymentCount :one
SELECT count(*)::bigint FROM ledger.payments p
 WHERE @event::int = 0 OR p.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int);

-- name: PostingCount :one
SELECT count(*)::bigint FROM ledger.transfers t
 WHERE @event::int = 0 OR t.order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = @event::int);

-- Counts payouts and recognised events.
-- name: OrganiserRowCount :one
SELECT ((SELECT count(*) FROM ledger.payouts) + (SELECT count(e.recognised_at) FROM ledger.events e))::bigint;

-- name: SettlementEntryCount :one
SELECT count(*)::bigint FROM ledger.settlement_entries;
