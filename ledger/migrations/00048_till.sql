-- +goose Up
-- Money that moves between the box office and the bank. ledger/functions/till.sql writes both tables. Each row has one
-- posting, leg 1, without an order: 1000 → 1100:desk for a positive amount, and 1100:desk → 1000 for a negative one.
-- There are no foreign keys to orders and business days, because adding them would lock those tables during a sale.
CREATE TABLE ledger.desk_deposits (
    id        uuid PRIMARY KEY,
    method    text NOT NULL CHECK (method IN ('cash', 'card')),
    currency  text NOT NULL CHECK (currency ~ '^[A-Z]{3}$'),
    amount    bigint NOT NULL CHECK (amount <> 0),
    reference text NOT NULL CHECK (reference <> ''),
    reverses  uuid UNIQUE REFERENCES ledger.desk_deposits,
    actor     text NOT NULL,
    day       date NOT NULL,
    at        timestamptz NOT NULL,
    CHECK ((amount < 0) = (reverses IS NOT NULL))
);
CREATE UNIQUE INDEX desk_deposits_reference ON ledger.desk_deposits (reference, method, currency, amount);
CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.desk_deposits
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();
COMMENT ON TABLE ledger.desk_deposits IS 'Box office takings that have reached the bank: cash deposits and payouts of the card terminal. Append-only. The source of each row''s posting is deposit:ID.';
COMMENT ON COLUMN ledger.desk_deposits.id IS 'The ID of the entry.';
COMMENT ON COLUMN ledger.desk_deposits.method IS 'How the money was taken: cash or card.';
COMMENT ON COLUMN ledger.desk_deposits.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.desk_deposits.amount IS 'The amount in minor units. Negative for a reversal.';
COMMENT ON COLUMN ledger.desk_deposits.reference IS 'The number of the paying-in slip or payout. A reversal repeats that of its original.';
COMMENT ON COLUMN ledger.desk_deposits.reverses IS 'The mistaken entry that this one cancels, or null.';
COMMENT ON COLUMN ledger.desk_deposits.actor IS 'The staff member who recorded the entry.';
COMMENT ON COLUMN ledger.desk_deposits.day IS 'The business day of the posting.';
COMMENT ON COLUMN ledger.desk_deposits.at IS 'When the entry was recorded.';

CREATE TABLE ledger.desk_invoice_payments (
    id        uuid PRIMARY KEY,
    order_id  uuid NOT NULL,
    currency  text NOT NULL CHECK (currency ~ '^[A-Z]{3}$'),
    amount    bigint NOT NULL CHECK (amount <> 0),
    reference text NOT NULL CHECK (reference <> ''),
    reverses  uuid UNIQUE REFERENCES ledger.desk_invoice_payments,
    actor     text NOT NULL,
    day       date NOT NULL,
    at        timestamptz NOT NULL
);
CREATE UNIQUE INDEX desk_invoice_payments_reference
    ON ledger.desk_invoice_payments (order_id, reference, amount, (reverses IS NULL));
CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.desk_invoice_payments
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();
COMMENT ON TABLE ledger.desk_invoice_payments IS 'Bank transfers that pay box office sales on invoice, or repay them after a refund. Append-only. The source of each row''s posting is invoice-payment:ID.';
COMMENT ON COLUMN ledger.desk_invoice_payments.id IS 'The ID of the entry.';
COMMENT ON COLUMN ledger.desk_invoice_payments.order_id IS 'The order that was sold on invoice.';
COMMENT ON COLUMN ledger.desk_invoice_payments.currency IS 'ISO 4217 currency code; that of the order.';
COMMENT ON COLUMN ledger.desk_invoice_payments.amount IS 'The amount received, in minor units. Negative for a repayment to the buyer. A reversal has the opposite sign of its original.';
COMMENT ON COLUMN ledger.desk_invoice_payments.reference IS 'The reference of the bank transfer. A reversal repeats that of its original.';
COMMENT ON COLUMN ledger.desk_invoice_payments.reverses IS 'The mistaken entry that this one cancels, or null.';
COMMENT ON COLUMN ledger.desk_invoice_payments.actor IS 'The staff member who recorded the entry.';
COMMENT ON COLUMN ledger.desk_invoice_payments.day IS 'The business day of the posting.';
COMMENT ON COLUMN ledger.desk_invoice_payments.at IS 'When the entry was recorded.';

CREATE VIEW ledger.v_till_entries AS
SELECT 'sale'::text AS kind, d.payment AS id, d.at, d.method, p.currency, d.amount, p.order_id, d.reference,
       NULL::uuid AS reverses
  FROM ledger.desk_payments d JOIN ledger.payments p ON p.id = d.payment WHERE d.method <> 'free'
UNION ALL
SELECT 'refund', r.id, r.created_at, d.method, r.currency, -r.amount, r.order_id, d.reference, NULL
  FROM ledger.desk_payments d JOIN ledger.refunds r ON r.payment = d.payment WHERE d.method <> 'free'
UNION ALL
SELECT 'deposit', x.id, x.at, x.method, x.currency, -x.amount, NULL, x.reference, x.reverses
  FROM ledger.desk_deposits x
UNION ALL
SELECT 'invoice_payment', x.id, x.at, 'invoice', x.currency, -x.amount, x.order_id, x.reference, x.reverses
  FROM ledger.desk_invoice_payments x;
COMMENT ON VIEW ledger.v_till_entries IS 'Each sale, refund, deposit and invoice_payment of the box office. amount is in minor units, and is positive if it adds to what the box office holds or is owed. Its sum for the method cash is the cash on hand.';

CREATE VIEW ledger.v_invoice_sales AS
SELECT o.id AS order_id, e.slug AS event, e.organiser, d.at AS sold_at, d.reference, o.currency, d.amount AS total,
       r.amount AS refunded, b.amount AS paid, d.amount - r.amount - b.amount AS owed
  FROM ledger.desk_payments d JOIN ledger.payments p ON p.id = d.payment JOIN ledger.orders o ON o.id = p.order_id
  JOIN ledger.events e ON e.id = o.event
 CROSS JOIN LATERAL (SELECT coalesce(sum(x.amount), 0)::bigint AS amount FROM ledger.refunds x
                      WHERE x.order_id = o.id AND x.payment = d.payment) r
 CROSS JOIN LATERAL (SELECT coalesce(sum(x.amount), 0)::bigint AS amount FROM ledger.desk_invoice_payments x
                      WHERE x.order_id = o.id) b
 WHERE d.method = 'invoice';
COMMENT ON VIEW ledger.v_invoice_sales IS 'Each box office sale on invoice, in minor units: owed = total - refunded - paid. If owed is negative, the buyer is due a repayment.';

GRANT SELECT ON ledger.desk_deposits, ledger.desk_invoice_payments, ledger.v_till_entries, ledger.v_invoice_sales
    TO ledger_checkout, ledger_finance, ledger_closer, ledger_audit;

-- Adds the kind banked.
CREATE OR REPLACE VIEW ledger.v_clearing AS
SELECT t.id AS transfer, c.provider, t.currency, c.amount, t.order_id, t.day, t.effective_at, t.source,
       CASE WHEN t.source LIKE 'settlement:%' THEN 'settlement' WHEN c.other = '5200' THEN 'dispute'
            WHEN c.other = '2500' THEN 'refund'
            WHEN c.other = '2900' AND (c.amount < 0 OR t.reverses IS NOT NULL) THEN 'refund'
            WHEN c.other IN ('1200', '2900') THEN 'charge'
            WHEN c.other = '1000' AND c.provider = 'desk'
                AND split_part(t.source, ':', 1) IN ('deposit', 'invoice-payment') THEN 'banked'
            ELSE 'unknown' END AS kind,
       coalesce(named.provider_ref, e.provider_ref, y.provider_ref, CASE WHEN t.source LIKE 'orphan:%'
           THEN substr(t.source, length('orphan:' || c.provider || ':') + 1) END) AS provider_ref,
       (c.other = '2900' AND t.order_id IS NULL) AS orphan
  FROM ledger.transfers t
 CROSS JOIN LATERAL (SELECT substr(CASE WHEN t.debit LIKE '1100:%' THEN t.debit ELSE t.credit END, 6) AS provider,
                            CASE WHEN t.debit LIKE '1100:%' THEN t.amount ELSE -t.amount END AS amount,
                            CASE WHEN t.debit LIKE '1100:%' THEN t.credit ELSE t.debit END AS other) c
  LEFT JOIN ledger.payment_events e ON t.source = 'payment_event:' || e.provider || ':' || e.event_id
  LEFT JOIN ledger.payment_names n ON n.provider = e.provider AND n.name = e.provider_ref
  LEFT JOIN ledger.payments named ON named.id = n.payment
  LEFT JOIN ledger.refunds r ON t.source = 'refund:' || r.id::text
  LEFT JOIN ledger.payments y ON y.id = r.payment
 WHERE t.debit LIKE '1100:%' OR t.credit LIKE '1100:%';

-- Box office takings that have reached the bank are no longer in transit.
CREATE OR REPLACE VIEW ledger.v_clearing_accounts AS
SELECT a.provider, a.currency, a.balance, (coalesce(p.in_transit, 0) - coalesce(b.banked, 0))::bigint AS in_transit,
       coalesce(p.broken, 0)::bigint AS broken, coalesce(s.net, 0)::bigint AS at_provider,
       (a.balance - coalesce(p.in_transit, 0) + coalesce(b.banked, 0) - coalesce(p.broken, 0)
           - coalesce(s.net, 0))::bigint AS unexplained
  FROM (SELECT substr(account, 6) AS provider, currency, balance FROM ledger.v_trial_balance
         WHERE account LIKE '1100:%') a
  LEFT JOIN (SELECT provider, currency, sum(ledger_net - settled_net) FILTER (WHERE verdict = 'in_transit') AS in_transit,
                    sum(ledger_net - settled_net) FILTER (WHERE verdict <> 'in_transit') AS broken
               FROM ledger.v_settlement_breaks GROUP BY 1, 2) p ON p.provider = a.provider AND p.currency = a.currency
  LEFT JOIN (SELECT provider, currency, sum(net) AS net FROM ledger.settlement_lines GROUP BY 1, 2) s
         ON s.provider = a.provider AND s.currency = a.currency
  LEFT JOIN (SELECT currency, -sum(amount) AS banked FROM ledger.v_till_entries
              WHERE kind IN ('deposit', 'invoice_payment') GROUP BY 1) b
         ON a.provider = 'desk' AND b.currency = a.currency;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate/backup.md)';
END $$;
-- +goose StatementEnd
