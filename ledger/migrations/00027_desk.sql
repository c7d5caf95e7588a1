-- +goose Up
-- Who took a payment at the box office, and how.
CREATE TABLE ledger.desk_payments (
    payment   uuid PRIMARY KEY REFERENCES ledger.payments,
    person    text NOT NULL,
    method    text NOT NULL CHECK (method IN ('cash', 'card', 'invoice', 'free')),
    amount    bigint NOT NULL CHECK (amount >= 0 AND (amount = 0) = (method = 'free')),
    waived    bigint NOT NULL CHECK (waived >= 0),           -- what free tickets would have cost
    reference text NOT NULL,                                 -- of a slip or an invoice
    at        timestamptz NOT NULL
);
CREATE INDEX desk_payments_at ON ledger.desk_payments (at);
CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.desk_payments
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();
CREATE INDEX refunds_created ON ledger.refunds (created_at);

-- A line of a guest list. Erasure empties name, email and note.
CREATE TABLE ledger.guests (
    order_id    uuid PRIMARY KEY REFERENCES ledger.orders,
    event       int NOT NULL,
    list        uuid NOT NULL,                               -- names the request
    position    int NOT NULL,
    fingerprint uuid NOT NULL,                               -- a keyed hash of the request
    name        text NOT NULL,
    email       text NOT NULL,
    note        text NOT NULL,
    CHECK (name <> '' OR email = '' AND note = '')
);
CREATE INDEX guests_event ON ledger.guests (event);
CREATE UNIQUE INDEX guests_list ON ledger.guests (list, position);
CREATE INDEX guests_named ON ledger.guests (event) WHERE name <> '';

GRANT SELECT ON ledger.desk_payments TO ledger_checkout, ledger_finance, ledger_closer, ledger_audit;
GRANT INSERT ON ledger.desk_payments TO ledger_checkout;
GRANT SELECT, INSERT, UPDATE (name, email, note) ON ledger.guests TO ledger_checkout;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
