-- Views for analysts, with names instead of codes and without personal data. docs/finance/sql.md describes them.
-- They are here because they call functions, which are installed after the migrations. Add columns only at the end.

CREATE OR REPLACE VIEW ledger.v_accounts AS
SELECT a.account, a.currency, split_part(a.account, ':', 1) AS number, ledger.account_name(a.account) AS name
  FROM ledger.accounts a;
COMMENT ON VIEW ledger.v_accounts IS 'Each account and currency, with its name.';
COMMENT ON COLUMN ledger.v_accounts.account IS 'The account, as postings refer to it.';
COMMENT ON COLUMN ledger.v_accounts.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.v_accounts.number IS 'The account without its suffix, such as 2400 for 2400:17.';
COMMENT ON COLUMN ledger.v_accounts.name IS 'The account''s name, with its event, organiser, provider or tax rate.';

CREATE OR REPLACE VIEW ledger.v_postings AS
WITH names AS MATERIALIZED (SELECT a.account, a.currency, a.name FROM ledger.v_accounts a)
SELECT t.id, t.day, t.effective_at, replace(split_part(t.source, ':', 1), '-', '_') AS cause, t.source, t.leg,
       t.debit, d.name AS debit_name, t.credit, c.name AS credit_name, t.currency, t.amount, t.order_id,
       e.slug AS event, e.name AS event_name, e.organiser, t.reverses, t.recorded_at
  FROM ledger.transfers t
  LEFT JOIN names d ON d.account = t.debit AND d.currency = t.currency
  LEFT JOIN names c ON c.account = t.credit AND c.currency = t.currency
  LEFT JOIN ledger.orders o ON o.id = t.order_id
  LEFT JOIN ledger.events e
         ON e.id = CASE WHEN t.source ~ '^event:[0-9]{1,9}(:|$)' THEN split_part(t.source, ':', 2)::int
                        ELSE o.event END;
COMMENT ON VIEW ledger.v_postings IS 'Each posting, with the names of its accounts and its event.';
COMMENT ON COLUMN ledger.v_postings.id IS 'The posting''s number.';
COMMENT ON COLUMN ledger.v_postings.day IS 'The business day.';
COMMENT ON COLUMN ledger.v_postings.effective_at IS 'When the cause took place.';
COMMENT ON COLUMN ledger.v_postings.cause IS
    'The kind of source: order, reversal, payment_event, refund, refund_payment, orphan, dispute, event (revenue '
    'recognition), payout, settlement, deposit or invoice_payment.';
COMMENT ON COLUMN ledger.v_postings.source IS 'The cause with its ID.';
COMMENT ON COLUMN ledger.v_postings.leg IS 'Distinguishes the postings of one source.';
COMMENT ON COLUMN ledger.v_postings.debit IS 'The account that is debited.';
COMMENT ON COLUMN ledger.v_postings.debit_name IS 'The name of that account.';
COMMENT ON COLUMN ledger.v_postings.credit IS 'The account that is credited.';
COMMENT ON COLUMN ledger.v_postings.credit_name IS 'The name of that account.';
COMMENT ON COLUMN ledger.v_postings.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.v_postings.amount IS 'The amount in minor units. Always positive.';
COMMENT ON COLUMN ledger.v_postings.order_id IS 'The order that the posting concerns, or null.';
COMMENT ON COLUMN ledger.v_postings.event IS
    'The slug of the order''s event or of the recognised event; otherwise null.';
COMMENT ON COLUMN ledger.v_postings.event_name IS 'That event''s name.';
COMMENT ON COLUMN ledger.v_postings.organiser IS 'That event''s organiser; null for the operator''s own events.';
COMMENT ON COLUMN ledger.v_postings.reverses IS 'The posting that this one cancels, or null.';
COMMENT ON COLUMN ledger.v_postings.recorded_at IS 'When the posting was written.';

CREATE OR REPLACE VIEW ledger.v_orders AS
SELECT o.id AS order_id, right(o.id::text, 12) AS number, e.slug AS event, e.name AS event_name, e.organiser,
       s.name AS state, o.created_at,
       (SELECT min(h.at) FROM ledger.order_events h WHERE h.order_id = o.id AND p.placed
           AND h.to_state = ledger.order_state('paid')) AS paid_at,
       p.provider, d.method AS box_office_method, o.currency, l.quantity, l.face, l.fee, l.tax, o.total,
       l.discount, l.refunded, l.charged_back
  FROM ledger.orders o JOIN ledger.events e ON e.id = o.event JOIN ledger.order_states s ON s.state = o.state
  LEFT JOIN ledger.payments p ON p.order_id = o.id AND p.placed
  LEFT JOIN ledger.desk_payments d ON d.payment = p.id
 CROSS JOIN LATERAL (
       SELECT count(*) AS quantity, sum(x.face)::bigint AS face, sum(x.fee)::bigint AS fee, sum(x.tax)::bigint AS tax,
              coalesce(sum(x.list_face + x.list_fee + x.list_tax - x.face - x.fee - x.tax), 0)::bigint AS discount,
              coalesce(sum(x.face + x.fee + x.tax)
                  FILTER (WHERE p.placed AND x.refund IS NOT NULL AND u.id IS NULL), 0)::bigint AS refunded,
              coalesce(sum(x.face + x.fee + x.tax) FILTER (WHERE u.id IS NOT NULL), 0)::bigint AS charged_back
         FROM ledger.order_lines x LEFT JOIN ledger.disputes u ON u.id = x.refund WHERE x.order_id = o.id) l;
COMMENT ON VIEW ledger.v_orders IS
    'Each order, paid or not. For a paid order, total - refunded - charged_back is what remains sold.';
COMMENT ON COLUMN ledger.v_orders.order_id IS 'The order''s ID. The API adds the prefix ord_.';
COMMENT ON COLUMN ledger.v_orders.number IS 'The short order number that buyers see.';
COMMENT ON COLUMN ledger.v_orders.event IS 'The event''s slug.';
COMMENT ON COLUMN ledger.v_orders.event_name IS 'The event''s name.';
COMMENT ON COLUMN ledger.v_orders.organiser IS 'The event''s organiser; null for the operator''s own events.';
COMMENT ON COLUMN ledger.v_orders.state IS
    'pending_payment, paying, paid, issued, expired, cancelled, refunding, refunded, disputed or stuck.';
COMMENT ON COLUMN ledger.v_orders.created_at IS 'When the order was opened.';
COMMENT ON COLUMN ledger.v_orders.paid_at IS 'When it was paid; null if no payment pays it.';
COMMENT ON COLUMN ledger.v_orders.provider IS 'The provider of that payment; desk for the box office.';
COMMENT ON COLUMN ledger.v_orders.box_office_method IS 'cash, card, invoice or free; null for other sales.';
COMMENT ON COLUMN ledger.v_orders.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.v_orders.quantity IS 'The number of tickets or items, including refunded ones.';
COMMENT ON COLUMN ledger.v_orders.face IS 'The face values without tax, in minor units.';
COMMENT ON COLUMN ledger.v_orders.fee IS 'The fees without tax, in minor units.';
COMMENT ON COLUMN ledger.v_orders.tax IS 'The tax in minor units.';
COMMENT ON COLUMN ledger.v_orders.total IS 'face + fee + tax, in minor units.';
COMMENT ON COLUMN ledger.v_orders.discount IS
    'What sale codes and box office waivers took off the price with tax, in minor units.';
COMMENT ON COLUMN ledger.v_orders.refunded IS
    'The price of the refunded lines, in minor units, even if the money is not sent yet.';
COMMENT ON COLUMN ledger.v_orders.charged_back IS
    'The price of the lines that lost disputes have ended, in minor units.';

CREATE OR REPLACE VIEW ledger.v_ticket_lines AS
WITH prices AS MATERIALIZED (
    SELECT t.event, 2147483647 AS terms, t.category, t.type, t.category_name, t.type_name FROM ledger.price_tiers t
     UNION ALL -- a category or type that is no longer sold keeps its last name
    SELECT f.event, f.terms, x.category, x.type, x.category_name, x.type_name FROM ledger.former_terms f,
           jsonb_to_recordset(f.prices) AS x(category smallint, type smallint, category_name text, type_name text)),
categories AS (SELECT DISTINCT ON (p.event, p.category) p.event, p.category, p.category_name FROM prices p
                ORDER BY p.event, p.category, p.terms DESC),
types AS (SELECT DISTINCT ON (p.event, p.type) p.event, p.type, p.type_name FROM prices p
           ORDER BY p.event, p.type, p.terms DESC)
SELECT l.order_id, e.slug AS event, e.name AS event_name, e.organiser, e.starts_at, g.section,
       coalesce(s.label, g.name || '#' || (l.seat & 16777215)) AS seat, c.category_name AS category,
       y.type_name AS type,
       CASE WHEN l.refund IS NULL THEN 'sold' WHEN u.id IS NULL THEN 'refunded' ELSE 'charged_back' END AS status,
       (SELECT min(h.at) FROM ledger.order_events h
         WHERE h.order_id = o.id AND h.to_state = ledger.order_state('paid')) AS sold_at,
       coalesce(r.created_at, u.ended_at) AS ended_at, p.provider, o.currency, l.face, l.fee, l.tax,
       l.face + l.fee + l.tax AS total, trim_scale(l.tax_rate * 0.001) AS tax_percent,
       trim_scale(l.fee_tax_rate * 0.001) AS fee_tax_percent, l.fee_tax,
       coalesce(l.list_face + l.list_fee + l.list_tax - l.face - l.fee - l.tax, 0) AS discount,
       l.face + l.fee + l.tax = 0 AS complimentary
  FROM ledger.order_lines l JOIN ledger.orders o ON o.id = l.order_id JOIN ledger.events e ON e.id = o.event
  JOIN ledger.payments p ON p.order_id = o.id AND p.placed
  LEFT JOIN ledger.segments g ON g.event = o.event AND g.segment = (l.seat >> 24)::int
  LEFT JOIN ledger.seats s ON s.event = o.event AND s.seat = l.seat
  LEFT JOIN categories c ON c.event = o.event AND c.category = coalesce(g.category, s.category)
  LEFT JOIN types y ON y.event = o.event AND y.type = l.type
  LEFT JOIN ledger.refunds r ON r.id = l.refund
  LEFT JOIN ledger.disputes u ON u.id = l.refund;
COMMENT ON VIEW ledger.v_ticket_lines IS
    'Each ticket or item that was sold, including those that were later refunded or charged back.';
COMMENT ON COLUMN ledger.v_ticket_lines.order_id IS 'The order''s ID.';
COMMENT ON COLUMN ledger.v_ticket_lines.event IS 'The event''s slug.';
COMMENT ON COLUMN ledger.v_ticket_lines.event_name IS 'The event''s name.';
COMMENT ON COLUMN ledger.v_ticket_lines.organiser IS 'The event''s organiser; null for the operator''s own events.';
COMMENT ON COLUMN ledger.v_ticket_lines.starts_at IS 'When the event starts; null for goods.';
COMMENT ON COLUMN ledger.v_ticket_lines.section IS 'The section or area, or the SKU.';
COMMENT ON COLUMN ledger.v_ticket_lines.seat IS 'The seat''s label, or the area and number of a unit.';
COMMENT ON COLUMN ledger.v_ticket_lines.category IS 'The name of the price category.';
COMMENT ON COLUMN ledger.v_ticket_lines.type IS 'The name of the ticket type.';
COMMENT ON COLUMN ledger.v_ticket_lines.status IS 'sold, refunded or charged_back.';
COMMENT ON COLUMN ledger.v_ticket_lines.sold_at IS 'When the order was paid.';
COMMENT ON COLUMN ledger.v_ticket_lines.ended_at IS
    'When the refund was decided or the dispute was lost; null while it is sold.';
COMMENT ON COLUMN ledger.v_ticket_lines.provider IS 'The payment provider; desk for the box office.';
COMMENT ON COLUMN ledger.v_ticket_lines.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.v_ticket_lines.face IS 'The face value without tax, after any discount, in minor units.';
COMMENT ON COLUMN ledger.v_ticket_lines.fee IS 'The fee without tax, in minor units.';
COMMENT ON COLUMN ledger.v_ticket_lines.tax IS 'The tax on face value and fee, in minor units.';
COMMENT ON COLUMN ledger.v_ticket_lines.total IS 'face + fee + tax, in minor units.';
COMMENT ON COLUMN ledger.v_ticket_lines.tax_percent IS
    'The tax rate of the face value, in percent; null if the price had only a tax amount.';
COMMENT ON COLUMN ledger.v_ticket_lines.fee_tax_percent IS
    'The tax rate of the fee, in percent; null with tax_percent.';
COMMENT ON COLUMN ledger.v_ticket_lines.fee_tax IS
    'The part of tax that is on the fee, in minor units; null with tax_percent.';
COMMENT ON COLUMN ledger.v_ticket_lines.discount IS
    'What a sale code or a box office waiver took off the price with tax, in minor units.';
COMMENT ON COLUMN ledger.v_ticket_lines.complimentary IS 'Whether the buyer paid nothing for it.';

GRANT SELECT ON ledger.v_accounts, ledger.v_postings, ledger.v_orders, ledger.v_ticket_lines
    TO ledger_checkout, ledger_finance, ledger_closer, ledger_audit;
