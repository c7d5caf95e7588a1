-- Exports for accounting. They follow the rules of the exports in finance.sql, and their columns match
-- ledger/finance/export_accounting.go. Each query begins with its arguments, which fixes their positions.

-- Sums the rows of ExportTransfers. targets maps the ledger's accounts to the user's; a sum between two accounts with
-- the same target changes no balance, and is omitted.
-- name: ExportJournal :many
WITH arg AS NOT MATERIALIZED (
    SELECT sqlc.arg(first_day)::date AS first_day, sqlc.arg(last_day)::date AS last_day, sqlc.arg(event)::int AS event,
           sqlc.arg(organiser)::text AS organiser, sqlc.arg(targets)::jsonb AS targets),
sums AS (
    SELECT t.day, t.currency, t.debit, t.credit, sum(t.amount) AS amount, count(*) AS postings
      FROM arg a JOIN ledger.transfers t ON t.day BETWEEN a.first_day AND a.last_day
      LEFT JOIN ledger.orders o ON o.id = t.order_id LEFT JOIN ledger.events e ON e.id = o.event
     WHERE (a.event = 0 OR o.event = a.event)
       AND (a.organiser = '' OR e.organiser = a.organiser OR '2200:' || a.organiser IN (t.debit, t.credit))
     GROUP BY 1, 2, 3, 4),
mapped AS (
    SELECT s.day, s.currency, coalesce(a.targets ->> s.debit, s.debit) COLLATE "C" AS debit,
           coalesce(a.targets ->> s.credit, s.credit) COLLATE "C" AS credit, s.amount, s.postings
      FROM sums s, arg a)
SELECT m.day::text, m.debit::text, m.credit::text, m.currency, sum(m.amount)::text, sum(m.postings)::text
  FROM mapped m WHERE m.debit <> m.credit
 GROUP BY m.day, m.currency, m.debit, m.credit ORDER BY m.day, m.currency, m.debit, m.credit;

-- The template of an account mapping: every family of accounts, and the accounts of providers, organisers and tax
-- rates. It does not depend on the days or the event.
-- name: ExportAccounts :many
WITH arg AS (
    SELECT sqlc.arg(first_day)::date AS first_day, sqlc.arg(last_day)::date AS last_day, sqlc.arg(event)::int AS event,
           sqlc.arg(organiser)::text AS organiser, sqlc.arg(families)::text[] AS families),
listed AS (
    SELECT unnest(a.families) AS account FROM arg a
     UNION
    SELECT c.account FROM arg a, ledger.accounts c
     WHERE c.account ~ '^(1100|2200|2300):' AND (a.organiser = '' OR EXISTS (
        SELECT 1 FROM ledger.transfers t LEFT JOIN ledger.orders o ON o.id = t.order_id
          LEFT JOIN ledger.events e ON e.id = o.event
         WHERE c.account IN (t.debit, t.credit)
           AND (e.organiser = a.organiser OR c.account = '2200:' || a.organiser))))
SELECT l.account::text, ledger.account_name(l.account)::text, NULL::text AS target, NULL::text AS target_name
  FROM listed l ORDER BY l.account COLLATE "C";

-- The lines of paid orders, by the business day of their sale. A type or category that has lost its price is named by
-- the event's former terms.
-- name: ExportLines :many
WITH arg AS NOT MATERIALIZED (
    SELECT sqlc.arg(first_day)::date AS first_day, sqlc.arg(last_day)::date AS last_day, sqlc.arg(event)::int AS event,
           sqlc.arg(organiser)::text AS organiser),
tiers AS (
    SELECT p.event, p.category, p.category_name, p.type, p.type_name, 2147483647 AS terms FROM ledger.price_tiers p
     UNION ALL
    SELECT f.event, (f.price ->> 'category')::smallint, f.price ->> 'category_name', (f.price ->> 'type')::smallint,
           f.price ->> 'type_name', f.terms
      FROM (SELECT x.event, x.terms, jsonb_array_elements(x.prices) AS price FROM ledger.former_terms x) f),
types AS (
    SELECT DISTINCT ON (p.event, p.type) p.event, p.type, p.type_name FROM tiers p
     ORDER BY p.event, p.type, p.terms DESC),
categories AS (
    SELECT DISTINCT ON (p.event, p.category) p.event, p.category, p.category_name FROM tiers p
     ORDER BY p.event, p.category, p.terms DESC),
paid AS MATERIALIZED (
    SELECT o.id, o.event, o.currency, o.reference, y.provider, h.at,
           ledger.source_day('order:' || o.id || ':' || o.attempt, h.at) AS day
      FROM arg a, ledger.orders o JOIN ledger.events e ON e.id = o.event
      JOIN ledger.payments y ON y.order_id = o.id AND y.placed
      LEFT JOIN (SELECT x.order_id, max(x.at) AS at FROM ledger.order_events x
                  WHERE x.to_state = ledger.order_state('paid') AND x.event <> 'dispute_won' GROUP BY 1) h
        ON h.order_id = o.id
     WHERE (a.event = 0 OR o.event = a.event) AND a.organiser IN ('', e.organiser))
SELECT o.id::text, o.day::text, o.at::text, e.organiser, e.slug,
       (CASE WHEN NOT e.goods THEN coalesce(s.label, g.name || '#' || (l.seat & 16777215)) END)::text,
       (CASE WHEN e.goods THEN c.category_name END)::text, c.category_name, n.type_name, o.currency,
       l.face::text, l.fee::text, l.tax::text, (l.face + l.fee + l.tax)::text,
       trim_scale(l.tax_rate / 1000.0)::text, trim_scale(l.fee_tax_rate / 1000.0)::text, l.fee_tax::text,
       (CASE WHEN r.complimentary THEN 0 ELSE r.reduction END)::text, r.complimentary::text,
       (CASE WHEN r.complimentary THEN r.reduction ELSE 0 END)::text,
       (CASE WHEN d.id IS NOT NULL THEN 'charged_back' WHEN l.refund IS NOT NULL THEN 'refunded' ELSE 'sold' END)::text,
       l.refund::text,
       (CASE WHEN d.id IS NOT NULL THEN ledger.source_day('dispute:' || d.id, d.ended_at)
             WHEN f.id IS NOT NULL THEN ledger.source_day('refund:' || f.id, f.created_at) END)::text,
       o.provider, o.reference
  FROM arg a JOIN paid o ON o.day BETWEEN a.first_day AND a.last_day JOIN ledger.events e ON e.id = o.event
  JOIN ledger.order_lines l ON l.order_id = o.id
  CROSS JOIN LATERAL (SELECT coalesce(l.list_face + l.list_fee + l.list_tax - l.face - l.fee - l.tax, 0) AS reduction,
                             (l.face + l.fee + l.tax = 0)::boolean AS complimentary) r
  LEFT JOIN ledger.seats s ON s.event = o.event AND s.seat = l.seat
  LEFT JOIN ledger.segments g ON g.event = o.event AND g.segment = l.seat >> 24
  LEFT JOIN types n ON n.event = o.event AND n.type = l.type
  LEFT JOIN categories c ON c.event = o.event AND c.category = coalesce(g.category, s.category)
  LEFT JOIN ledger.refunds f ON f.id = l.refund LEFT JOIN ledger.disputes d ON d.id = l.refund
 ORDER BY o.day, o.at, o.id, l.seat;

-- Net amounts and tax by period and rate. The postings give each sale, failed capture, refund and lost dispute its
-- business day; the order lines give its amounts, because postings do not divide net amounts by rate.
-- name: ExportTax :many
WITH arg AS NOT MATERIALIZED (
    SELECT sqlc.arg(first_day)::date AS first_day, sqlc.arg(last_day)::date AS last_day, sqlc.arg(event)::int AS event,
           sqlc.arg(organiser)::text AS organiser, sqlc.arg(period)::text AS period, sqlc.arg(length)::text AS length),
causes AS (
    SELECT DISTINCT t.source, split_part(t.source, ':', 1) AS kind, t.order_id, t.currency,
           date_trunc(a.period, t.day::timestamp) AS period
      FROM arg a JOIN ledger.transfers t ON t.day BETWEEN a.first_day AND a.last_day
     WHERE t.source LIKE 'order:%' OR t.source LIKE 'reversal:order:%' OR t.source LIKE 'dispute:%'
        OR t.source LIKE 'refund:%' AND t.credit = '2500' AND t.debit <> '2900' AND t.reverses IS NULL),
amounts AS (
    SELECT c.period, e.organiser, c.currency, x.rate, x.account, c.kind IN ('order', 'reversal') AS sale, c.kind,
           CASE c.kind WHEN 'order' THEN x.net ELSE -x.net END AS net,
           CASE c.kind WHEN 'order' THEN x.tax ELSE -x.tax END AS tax
      FROM arg a, causes c JOIN ledger.orders o ON o.id = c.order_id JOIN ledger.events e ON e.id = o.event
      JOIN ledger.v_line_taxes x ON x.order_id = c.order_id
       AND (c.kind IN ('order', 'reversal') OR c.source = c.kind || ':' || x.refund)
     WHERE (a.event = 0 OR o.event = a.event) AND a.organiser IN ('', e.organiser) AND x.net + x.tax > 0)
SELECT greatest(m.period::date, a.first_day)::text, least((m.period + a.length::interval)::date - 1, a.last_day)::text,
       m.organiser, m.currency, trim_scale(m.rate / 1000.0)::text, m.account,
       coalesce(sum(m.net) FILTER (WHERE m.sale), 0)::text, coalesce(sum(m.tax) FILTER (WHERE m.sale), 0)::text,
       coalesce(sum(m.net + m.tax) FILTER (WHERE m.sale), 0)::text,
       coalesce(-sum(m.net) FILTER (WHERE m.kind = 'refund'), 0)::text,
       coalesce(-sum(m.tax) FILTER (WHERE m.kind = 'refund'), 0)::text,
       coalesce(-sum(m.net + m.tax) FILTER (WHERE m.kind = 'refund'), 0)::text,
       coalesce(-sum(m.net) FILTER (WHERE m.kind = 'dispute'), 0)::text,
       coalesce(-sum(m.tax) FILTER (WHERE m.kind = 'dispute'), 0)::text,
       coalesce(-sum(m.net + m.tax) FILTER (WHERE m.kind = 'dispute'), 0)::text,
       sum(m.net)::text, sum(m.tax)::text, sum(m.net + m.tax)::text
  FROM amounts m, arg a
 GROUP BY a.first_day, a.last_day, a.length, m.period, m.organiser, m.currency, m.rate, m.account
 ORDER BY m.period, m.organiser COLLATE "C" NULLS FIRST, m.currency, m.rate NULLS LAST;

-- For each organiser and currency: the opening balance, a row per event and per payout, and their total. Tickets are
-- counted from the order lines, and money is summed from the postings. Payouts and balances belong to no event, so the
-- statement of one event has only that event's row.
-- name: ExportStatement :many
WITH arg AS NOT MATERIALIZED (
    SELECT sqlc.arg(first_day)::date AS first_day, sqlc.arg(last_day)::date AS last_day, sqlc.arg(event)::int AS event,
           sqlc.arg(organiser)::text AS organiser),
chosen AS (
    SELECT e.id, e.slug, e.organiser, e.currency FROM arg a, ledger.events e
     WHERE a.event IN (0, e.id) AND a.organiser IN ('', e.organiser)),
paid AS MATERIALIZED (
    SELECT o.id, o.event,
           ledger.source_day('order:' || o.id || ':' || o.attempt, h.at) BETWEEN a.first_day AND a.last_day AS included
      FROM arg a, chosen e JOIN ledger.orders o ON o.event = e.id
      JOIN ledger.payments y ON y.order_id = o.id AND y.placed
      LEFT JOIN (SELECT x.order_id, max(x.at) AS at FROM ledger.order_events x
                  WHERE x.to_state = ledger.order_state('paid') AND x.event <> 'dispute_won' GROUP BY 1) h
        ON h.order_id = o.id),
tickets AS (
    SELECT o.event, count(*) FILTER (WHERE o.included AND NOT r.complimentary) AS sold,
           count(*) FILTER (WHERE o.included AND r.complimentary) AS complimentary,
           count(*) FILTER (WHERE f.id IS NOT NULL
               AND ledger.source_day('refund:' || f.id, f.created_at) BETWEEN a.first_day AND a.last_day) AS refunded,
           count(*) FILTER (WHERE d.id IS NOT NULL
               AND ledger.source_day('dispute:' || d.id, d.ended_at) BETWEEN a.first_day AND a.last_day)
               AS charged_back,
           sum(r.reduction) FILTER (WHERE o.included AND NOT r.complimentary) AS discounts,
           sum(r.reduction) FILTER (WHERE o.included AND r.complimentary) AS waived
      FROM arg a, paid o JOIN ledger.order_lines l ON l.order_id = o.id
      CROSS JOIN LATERAL (SELECT l.list_face + l.list_fee + l.list_tax - l.face - l.fee - l.tax AS reduction,
                                 (l.face + l.fee + l.tax = 0)::boolean AS complimentary) r
      LEFT JOIN ledger.refunds f ON f.id = l.refund LEFT JOIN ledger.disputes d ON d.id = l.refund
     GROUP BY 1),
-- The credit balance of each family of accounts, by event and kind of source.
credits AS (
    SELECT coalesce(o.event, CASE WHEN t.source LIKE 'event:%' THEN split_part(t.source, ':', 2)::int END) AS event,
           split_part(t.source, ':', 1) AS kind, left(s.account, 4) AS family, sum(s.amount) AS amount
      FROM arg a JOIN ledger.transfers t ON t.day BETWEEN a.first_day AND a.last_day
      LEFT JOIN ledger.orders o ON o.id = t.order_id
      CROSS JOIN LATERAL (SELECT t.credit::text AS account, t.amount::bigint AS amount
                           UNION ALL SELECT t.debit::text, -t.amount) s
     WHERE left(s.account, 4) IN ('2200', '2300', '2400', '2410', '4000', '4100') GROUP BY 1, 2, 3),
posted AS (
    SELECT c.event, sum(c.amount) FILTER (WHERE c.kind IN ('order', 'reversal')) AS sales,
           -sum(c.amount) FILTER (WHERE c.kind = 'refund') AS refunds,
           -sum(c.amount) FILTER (WHERE c.kind = 'dispute') AS chargebacks,
           sum(c.amount) FILTER (WHERE c.family IN ('2410', '4100')) AS fees,
           sum(c.amount) FILTER (WHERE c.family = '2300') AS tax,
           sum(c.amount) FILTER (WHERE c.family = '2400') AS deferred,
           sum(c.amount) FILTER (WHERE c.family IN ('2200', '4000')) AS recognised,
           sum(c.amount) FILTER (WHERE c.family = '2200') AS balance
      FROM credits c GROUP BY 1),
entries AS (
    SELECT e.organiser, e.currency, 2 AS rank, e.slug, NULL::date AS day, NULL::text AS reference, n.sold,
           n.complimentary, n.refunded, n.charged_back, n.discounts, n.waived, p.sales, p.refunds, p.chargebacks,
           p.fees, p.tax, p.deferred, p.recognised, 0 AS paid_out, p.balance
      FROM chosen e LEFT JOIN tickets n ON n.event = e.id LEFT JOIN posted p ON p.event = e.id
     WHERE p.event IS NOT NULL OR n.sold + n.complimentary + n.refunded + n.charged_back > 0
     UNION ALL
    SELECT y.organiser, y.currency, 3, NULL, t.day, y.reference, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
           t.amount, -t.amount
      FROM arg a, ledger.payouts y JOIN ledger.transfers t ON t.source = 'payout:' || y.id
     WHERE t.day BETWEEN a.first_day AND a.last_day AND a.event = 0 AND a.organiser IN ('', y.organiser)
     UNION ALL
    SELECT substr(s.account, 6), t.currency, 1, NULL, NULL, NULL, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
           sum(s.amount)
      FROM arg a JOIN ledger.transfers t ON t.day < a.first_day
      CROSS JOIN LATERAL (SELECT t.credit::text AS account, t.amount::bigint AS amount
                           UNION ALL SELECT t.debit::text, -t.amount) s
     WHERE s.account LIKE '2200:%' AND a.event = 0 AND a.organiser IN ('', substr(s.account, 6))
     GROUP BY 1, 2 HAVING sum(s.amount) <> 0)
SELECT r.organiser, coalesce((ARRAY['opening', 'event', 'payout'])[r.rank], 'total')::text, r.slug, r.day::text,
       r.reference, r.currency, coalesce(sum(r.sold), 0)::text, coalesce(sum(r.complimentary), 0)::text,
       coalesce(sum(r.refunded), 0)::text, coalesce(sum(r.charged_back), 0)::text, coalesce(sum(r.discounts), 0)::text,
       coalesce(sum(r.waived), 0)::text, coalesce(sum(r.sales), 0)::text, coalesce(sum(r.refunds), 0)::text,
       coalesce(sum(r.chargebacks), 0)::text, coalesce(sum(r.fees), 0)::text, coalesce(sum(r.tax), 0)::text,
       coalesce(sum(r.deferred), 0)::text, coalesce(sum(r.recognised), 0)::text, sum(r.paid_out)::text,
       coalesce(sum(r.balance), 0)::text
  FROM entries r, arg a
 GROUP BY a.event, r.organiser, r.currency, ROLLUP ((r.rank, r.slug, r.day, r.reference))
HAVING a.event = 0 OR r.rank IS NOT NULL
 ORDER BY r.organiser COLLATE "C" NULLS FIRST, r.currency, r.rank NULLS LAST, r.slug COLLATE "C", r.day,
       r.reference COLLATE "C";

-- name: OrganiserExists :one
SELECT EXISTS (SELECT 1 FROM ledger.events e WHERE e.organiser = sqlc.arg(organiser)::text)::boolean;
