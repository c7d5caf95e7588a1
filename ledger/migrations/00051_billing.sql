-- +goose Up
-- No foreign key: adding one would lock the orders during a sale.
CREATE TABLE ledger.billing (
    order_id uuid PRIMARY KEY,
    event    int NOT NULL,
    sealed   bytea,
    given_at timestamptz NOT NULL,
    reviewed boolean NOT NULL DEFAULT false
);
CREATE INDEX billing_event ON ledger.billing (event, given_at) WHERE sealed IS NOT NULL;
CREATE INDEX billing_unreviewed ON ledger.billing (given_at) WHERE NOT reviewed;

COMMENT ON TABLE ledger.billing IS
    'The recipient of an order''s invoice and credit notes, if the buyer named one. Erasable, and not signed.';
COMMENT ON COLUMN ledger.billing.order_id IS 'The order.';
COMMENT ON COLUMN ledger.billing.event IS 'The event of the order, whose end starts the retention period.';
COMMENT ON COLUMN ledger.billing.sealed IS
    'Name, address, country and VAT ID, encrypted. Null once erased; the row stays, so that a retry cannot refill it.';
COMMENT ON COLUMN ledger.billing.given_at IS 'When the details were given or last corrected.';
COMMENT ON COLUMN ledger.billing.reviewed IS
    'Whether retention has checked that the order was paid, or the details are erased.';

GRANT SELECT, INSERT, UPDATE (sealed, given_at, reviewed) ON ledger.billing TO ledger_checkout;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
