-- The recipients and tax rates of invoices and credit notes.

-- name: BillingSet :one
SELECT ledger.billing_set(@order_id::uuid, @sealed::bytea, @replace::boolean, @now::timestamptz)::boolean;

-- name: BillingGet :one
SELECT sealed FROM ledger.billing WHERE order_id = @order_id;

-- name: InvoiceLineTaxes :many
SELECT t.seat::bigint AS seat, (t.rate IS NOT NULL)::boolean AS rated, coalesce(t.rate, 0)::int AS rate,
       t.net::bigint AS net, t.tax::bigint AS tax
  FROM ledger.v_line_taxes t WHERE t.order_id = @order_id ORDER BY t.rate;

-- Returns one row for each document and rate. Credit notes are negative. Tax without a rate comes last.
-- name: ExportInvoiceTaxes :many
SELECT upper(i.series) || '-' || lpad(i.number::text, greatest(6, length(i.number::text)), '0'), i.series,
       i.number::text, i.kind, i.order_id::text, e.slug, i.currency, trim_scale(r.rate * 0.001)::text, r.account,
       (x.sign * r.net)::text, (x.sign * r.tax)::text, (x.sign * (r.net + r.tax))::text, i.at::text, i.refund::text
  FROM ledger.invoices i JOIN ledger.orders o ON o.id = i.order_id JOIN ledger.events e ON e.id = o.event
  CROSS JOIN LATERAL (SELECT CASE WHEN i.refund IS NULL THEN 1 ELSE -1 END AS sign) x
  CROSS JOIN LATERAL (SELECT t.rate, t.account, sum(t.net) AS net, sum(t.tax) AS tax FROM ledger.v_line_taxes t
                       WHERE t.order_id = i.order_id AND (i.refund IS NULL OR t.refund = i.refund)
                       GROUP BY t.rate, t.account) r
 WHERE i.at >= (SELECT ledger.business_day_end(sqlc.arg(first_day)::date - 1))
   AND i.at < (SELECT ledger.business_day_end(sqlc.arg(last_day)::date))
   AND (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event)::int) AND sqlc.arg(organiser)::text IN ('', e.organiser)
 ORDER BY i.series, i.number, r.rate;
