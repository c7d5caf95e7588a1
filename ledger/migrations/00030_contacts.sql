-- +goose NO TRANSACTION
-- +goose Up
-- A sale goes on while the indexes are built. Each statement may run again; a build that failed left an invalid index.

-- The buyer of an order. Erasure empties the row and leaves it, so that a repeated request cannot fill it again.
-- No foreign key: it would lock the order.
CREATE TABLE IF NOT EXISTS ledger.contacts (
    order_id  uuid PRIMARY KEY,
    event     int NOT NULL,
    sealed    bytea,                                         -- address, name and language, encrypted
    addressed boolean NOT NULL,                              -- sealed has an address
    words     bigint[],                                      -- keyed hashes of the name's words
    opened_at timestamptz,                                   -- null once retention has looked whether the order was paid
    CHECK (sealed IS NOT NULL OR NOT addressed AND words IS NULL)
);
-- Without a pending list, which each search would have to read whole.
CREATE INDEX IF NOT EXISTS contacts_words ON ledger.contacts USING gin (words) WITH (fastupdate = off)
    WHERE words IS NOT NULL;
CREATE INDEX IF NOT EXISTS contacts_event ON ledger.contacts (event) WHERE sealed IS NOT NULL;
CREATE INDEX IF NOT EXISTS contacts_opened ON ledger.contacts (opened_at) WHERE opened_at IS NOT NULL;
GRANT SELECT, INSERT, UPDATE (sealed, addressed, words, opened_at) ON ledger.contacts TO ledger_checkout;

-- Nodes move these addresses into contacts; the ledger has no key to do so.
DROP INDEX CONCURRENTLY IF EXISTS ledger.guests_plain;
CREATE INDEX CONCURRENTLY guests_plain ON ledger.guests (order_id) WHERE email <> '';

-- Support finds orders by their short number, and by the slip of a payment at the desk.
DROP INDEX CONCURRENTLY IF EXISTS ledger.orders_number;
CREATE INDEX CONCURRENTLY orders_number ON ledger.orders (substr(uuid_send(id), 11));
DROP INDEX CONCURRENTLY IF EXISTS ledger.desk_payments_reference;
CREATE INDEX CONCURRENTLY desk_payments_reference ON ledger.desk_payments (lower(reference)) WHERE reference <> '';

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
