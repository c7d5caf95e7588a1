-- +goose Up
SET LOCAL lock_timeout = '500ms';

-- What may change while an event is on sale, and sale codes.
ALTER TABLE ledger.events
    ADD COLUMN description    text NOT NULL DEFAULT '',
    ADD COLUMN picture        text NOT NULL DEFAULT '',     -- the digest of its row of event_pictures; empty: none
    ADD COLUMN doors_before_s int NOT NULL DEFAULT 0,       -- before the start; 0: not known
    ADD COLUMN type_access    text[] NOT NULL DEFAULT '{}', -- by ticket type; empty: all are open to everybody
    ADD COLUMN terms          int NOT NULL DEFAULT 0;       -- how many rows of former_terms it has

CREATE TABLE ledger.event_pictures (
    event int PRIMARY KEY REFERENCES ledger.events,
    body  bytea NOT NULL
);

-- Prices and rights to a refund that an event had. Holds name them by their number, from 0.
CREATE TABLE ledger.former_terms (
    event         int NOT NULL REFERENCES ledger.events,
    terms         int NOT NULL,
    prices        jsonb NOT NULL, -- rows of price_tiers
    refunds_until timestamptz,
    PRIMARY KEY (event, terms)
);

-- What each change changed, for whoever decided on an earlier version.
CREATE TABLE ledger.event_changes (
    event       int NOT NULL REFERENCES ledger.events,
    ver         int NOT NULL, -- that it made
    request     uuid NOT NULL,
    actor       text NOT NULL,
    differences jsonb NOT NULL,
    PRIMARY KEY (event, ver)
);

CREATE TABLE ledger.code_batches (
    id         uuid PRIMARY KEY,
    event      int NOT NULL REFERENCES ledger.events,
    name       text NOT NULL,
    terms      jsonb NOT NULL,
    created_at timestamptz NOT NULL,
    UNIQUE (event, name)
);

-- No foreign key: codes are written with their batch, and a check of each would double the time.
CREATE TABLE ledger.codes (
    event       int NOT NULL,
    plain       text COLLATE "C" NOT NULL,               -- without what people mistype
    code        text NOT NULL,                           -- as it is handed out
    batch       uuid NOT NULL,
    no          int NOT NULL,                            -- within the batch
    id          uuid NOT NULL DEFAULT gen_random_uuid(), -- the key of its counter in ledger.quota
    revoked_at  timestamptz,
    edition     int NOT NULL DEFAULT -1,                 -- of the waiting room, in which access_code is good
    access_code text NOT NULL DEFAULT '',
    PRIMARY KEY (event, plain),
    UNIQUE (batch, no)
);

GRANT UPDATE (description, picture, doors_before_s, type_access, refunds_until, more_limits) ON ledger.events
    TO ledger_stockd;
GRANT SELECT ON ledger.former_terms TO ledger_stockd;
GRANT SELECT, INSERT ON ledger.event_pictures, ledger.event_changes, ledger.code_batches,
    ledger.codes TO ledger_stockd;
GRANT UPDATE (body) ON ledger.event_pictures TO ledger_stockd;
GRANT UPDATE (revoked_at, edition, access_code) ON ledger.codes TO ledger_stockd;
-- Codes are worth money: only nodes read them.
GRANT SELECT ON ledger.event_pictures, ledger.former_terms, ledger.event_changes, ledger.code_batches
    TO ledger_checkout, ledger_finance, ledger_closer, ledger_audit;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
