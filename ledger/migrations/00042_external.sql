-- +goose NO TRANSACTION
-- +goose Up
-- External payments, and a shop's own references. A sale continues meanwhile: each statement locks one table briefly,
-- and may run again after a failure.
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.holds
    -- The shop's reference and metadata (an object of strings). An order copies them when it is opened.
    ADD COLUMN IF NOT EXISTS reference text,
    ADD COLUMN IF NOT EXISTS metadata jsonb,
    -- The seats and ticket types of a hold that ended without an order, for a payment that is reported late.
    ADD COLUMN IF NOT EXISTS ended_seats bigint[],
    ADD COLUMN IF NOT EXISTS ended_types int[];
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.orders ADD COLUMN IF NOT EXISTS reference text, ADD COLUMN IF NOT EXISTS metadata jsonb;
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
-- The shop takes this payment at its own provider and reports the outcome. No node calls that provider.
ALTER TABLE ledger.payments ADD COLUMN IF NOT EXISTS external boolean NOT NULL DEFAULT false;
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
-- Whether orders with an external payment get invoices and mails.
ALTER TABLE ledger.events ADD COLUMN IF NOT EXISTS external_invoices boolean NOT NULL DEFAULT false,
    ADD COLUMN IF NOT EXISTS external_mail boolean NOT NULL DEFAULT false;
-- +goose StatementEnd

CREATE OR REPLACE VIEW ledger.v_refunds_unpaid AS
SELECT r.id, r.order_id, r.payment, r.currency, r.amount,
       CASE WHEN x.id IS NULL THEN 'external' WHEN x.dead_at = r.rejected_at THEN 'rejected'
            WHEN x.dead_at IS NOT NULL THEN 'given_up' ELSE 'failed' END AS status,
       coalesce(x.last_error, '') AS error, coalesce(x.dead_at, r.updated_at) AS at
  FROM ledger.refunds r LEFT JOIN ledger.outbox x ON x.dedup = 'refund:' || r.id::text
 WHERE r.state <> 'sent' AND CASE WHEN x.id IS NOT NULL THEN r.state = 'failed' OR x.dead_at IS NOT NULL
           ELSE (SELECT y.external FROM ledger.payments y WHERE y.id = r.payment) END;
COMMENT ON VIEW ledger.v_refunds_unpaid IS
    'Refunds that no node is sending: rejected, given up after errors, failed and retried, or external (the shop''s).';

GRANT SELECT (reference, metadata) ON ledger.orders TO ledger_finance, ledger_closer, ledger_audit;
GRANT UPDATE (metadata) ON ledger.orders TO ledger_checkout;
GRANT UPDATE (reference, metadata) ON ledger.holds TO ledger_checkout;
GRANT UPDATE (external_invoices, external_mail) ON ledger.events TO ledger_stockd;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
