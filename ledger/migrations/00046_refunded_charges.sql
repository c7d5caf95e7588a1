-- +goose Up
-- A shop refunds a charge at its external provider if the API rejects the payment. The ledger never learns of that
-- charge, so a settled charge and refund that cancel out are not a discrepancy. The rest of the view is unchanged.
CREATE OR REPLACE VIEW ledger.v_settlement_breaks AS
WITH led AS (
    SELECT provider, provider_ref, currency,
           coalesce(sum(amount) FILTER (WHERE kind = 'charge'), 0)::bigint AS captured,
           coalesce(-sum(amount) FILTER (WHERE kind = 'refund'), 0)::bigint AS refunded,
           coalesce(-sum(amount) FILTER (WHERE kind = 'dispute'), 0)::bigint AS disputed,
           coalesce(-sum(amount) FILTER (WHERE kind = 'refund' AND amount < 0), 0)::bigint AS ever_refunded,
           coalesce(-sum(amount) FILTER (WHERE kind = 'dispute' AND amount < 0), 0)::bigint AS ever_disputed,
           max(effective_at) AS at, bool_or(orphan AND kind = 'charge') AS orphan,
           (array_agg(order_id) FILTER (WHERE order_id IS NOT NULL))[1] AS order_id
      FROM (SELECT * FROM ledger.v_clearing OFFSET 0) c -- computes each expression once per row
     WHERE provider_ref IS NOT NULL AND kind IN ('charge', 'refund', 'dispute') GROUP BY 1, 2, 3),
stl AS ( -- a provider may settle a payment under an alias
    SELECT s.provider, coalesce(y.provider_ref, s.provider_ref) AS provider_ref,
           coalesce(s.sold_currency, s.currency) AS currency,
           sum(coalesce(s.sold_gross, s.gross)) FILTER (WHERE category = 'charge')::bigint AS captured,
           coalesce(-sum(coalesce(s.sold_gross, s.gross)) FILTER (WHERE category = 'refund'), 0)::bigint AS refunded,
           coalesce(-sum(coalesce(s.sold_gross, s.gross)) FILTER (WHERE category = 'dispute'), 0)::bigint AS disputed,
           count(*) FILTER (WHERE category = 'charge' AND gross > 0) AS charges, max(occurred_at) AS at
      FROM ledger.settlement_lines s
      LEFT JOIN ledger.payment_names n ON n.provider = s.provider AND n.name = s.provider_ref
      LEFT JOIN ledger.payments y ON y.id = n.payment
     WHERE category IN ('charge', 'refund', 'dispute') GROUP BY 1, 2, 3),
awaited AS (
    SELECT DISTINCT a.provider, coalesce(y.provider_ref, a.provider_ref) AS provider_ref, a.currency
      FROM ledger.v_settlement_awaited a
      LEFT JOIN ledger.payment_names n ON n.provider = a.provider AND n.name = a.provider_ref
      LEFT JOIN ledger.payments y ON y.id = n.payment
     WHERE a.category IN ('charge', 'refund', 'dispute')),
both_sides AS (
    SELECT coalesce(l.provider, s.provider) AS provider, coalesce(l.provider_ref, s.provider_ref) AS provider_ref,
           coalesce(l.currency, s.currency) AS currency, l.order_id,
           l.captured, s.captured AS settled, coalesce(l.refunded, 0) AS refunded,
           coalesce(s.refunded, 0) AS settled_refunded, coalesce(l.disputed, 0) AS disputed,
           coalesce(l.ever_refunded, 0) AS ever_refunded, coalesce(l.ever_disputed, 0) AS ever_disputed,
           coalesce(s.disputed, 0) AS settled_disputed,
           coalesce(s.charges, 0) AS charges, coalesce(l.orphan, false) AS orphan, coalesce(l.at, s.at) AS at,
           l.provider IS NULL AS unknown, w.provider IS NOT NULL AS awaited,
           coalesce(l.at > clock_timestamp() - interval '7 days', false)
             OR NOT EXISTS (SELECT 1 FROM ledger.settlement_files f WHERE f.provider = l.provider
                 AND f.id NOT IN (SELECT x.file FROM ledger.settlement_withdrawals x)) AS fresh
      FROM led l FULL JOIN stl s ON s.provider = l.provider AND s.provider_ref = l.provider_ref
          AND s.currency = l.currency
      LEFT JOIN awaited w ON w.provider = l.provider AND w.provider_ref = l.provider_ref AND w.currency = l.currency)
SELECT provider, provider_ref, currency, order_id, captured, settled, refunded, settled_refunded, disputed,
       settled_disputed, at,
       (coalesce(captured, 0) - refunded - disputed)::bigint AS ledger_net,
       (coalesce(settled, 0) - settled_refunded - settled_disputed)::bigint AS settled_net,
       CASE WHEN unknown AND settled = settled_refunded AND settled_disputed = 0
                AND provider NOT IN ('stripe', 'sandbox') THEN 'matched'
            WHEN unknown THEN 'missing_in_ledger'
            WHEN awaited AND (captured <> coalesce(settled, 0) OR refunded <> settled_refunded
                OR disputed <> settled_disputed) THEN 'in_transit'
            WHEN settled IS NULL AND captured <> 0
                THEN CASE WHEN fresh THEN 'in_transit' ELSE 'missing_in_settlement' END
            WHEN charges > 1 THEN 'charged_twice'
            WHEN captured <> coalesce(settled, 0) THEN 'amount_mismatch'
            WHEN refunded <> settled_refunded THEN CASE WHEN fresh AND settled_refunded <= ever_refunded
                THEN 'in_transit' ELSE 'refund_mismatch' END
            WHEN disputed <> settled_disputed THEN CASE WHEN fresh AND settled_disputed <= ever_disputed
                THEN 'in_transit' ELSE 'disputed' END
            WHEN orphan AND captured <> refunded THEN 'orphan'
            ELSE 'matched' END AS verdict
  FROM both_sides;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
