-- +goose Up
-- The feed and its webhooks; ledger/functions/feed.sql describes them. No table here refers to an existing one, so this
-- migration locks none, and neither does a write to the feed.
CREATE TABLE ledger.feed_state (
    one     boolean PRIMARY KEY DEFAULT true CHECK (one),
    enabled boolean NOT NULL DEFAULT false,
    trimmed bigint NOT NULL DEFAULT 0 -- entries up to this number are deleted
);
INSERT INTO ledger.feed_state DEFAULT VALUES;

-- Changes that have no number yet.
CREATE TABLE ledger.feed_staged (
    n       bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    id      uuid NOT NULL DEFAULT gen_random_uuid(),
    type    text NOT NULL, -- 'stock' is no entry: it requests a check whether the event is sold out
    at      timestamptz NOT NULL,
    event   int,           -- null: that of the order
    subject uuid,          -- a hold or an order
    ver     int,           -- of the order
    refund  uuid
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, vacuum_truncate = false);

CREATE TABLE ledger.feed (
    seq       bigint PRIMARY KEY, -- consecutive, and visible in this order
    id        uuid NOT NULL,
    at        timestamptz NOT NULL,
    listed_at timestamptz NOT NULL, -- when it got its number
    event     int NOT NULL,
    ver       int,
    area      int,                -- its primary segment
    subject   uuid,
    refund    uuid,
    type      text NOT NULL
);

-- The areas, and with area 0 the events, that the feed has last reported as sold out.
CREATE TABLE ledger.feed_sold_out (
    event int NOT NULL,
    area  int NOT NULL,
    PRIMARY KEY (event, area)
);

-- The progress of each webhook. URLs and secrets are in the nodes' configuration only.
CREATE TABLE ledger.feed_webhooks (
    name         text PRIMARY KEY,
    sent         bigint NOT NULL, -- entries up to this number are delivered, or are in feed_retries
    lease        uuid,            -- of the batch that is in flight
    busy_until   timestamptz NOT NULL DEFAULT '-infinity', -- the end of the lease, or of a pause
    delivered_at timestamptz,
    failed_at    timestamptz,
    last_error   text NOT NULL DEFAULT '',
    missed       bigint NOT NULL DEFAULT 0 -- entries that were deleted before their delivery
) WITH (fillfactor = 20);

CREATE TABLE ledger.feed_retries (
    webhook    text NOT NULL REFERENCES ledger.feed_webhooks ON DELETE CASCADE,
    seq        bigint NOT NULL,
    attempts   int NOT NULL,
    rejections int NOT NULL, -- the attempts that failed although the receiver accepted other entries
    tried_at   timestamptz NOT NULL,
    due_at     timestamptz NOT NULL,
    PRIMARY KEY (webhook, seq)
);
CREATE INDEX feed_retries_due ON ledger.feed_retries (webhook, due_at, seq);

GRANT SELECT ON ledger.feed_state TO ledger_stockd;
GRANT INSERT ON ledger.feed_staged TO ledger_stockd;
GRANT SELECT, UPDATE ON ledger.feed_state TO ledger_checkout;
GRANT SELECT, INSERT, DELETE ON ledger.feed_staged, ledger.feed, ledger.feed_sold_out TO ledger_checkout;
GRANT SELECT, INSERT, UPDATE, DELETE ON ledger.feed_webhooks, ledger.feed_retries TO ledger_checkout;
GRANT SELECT ON ledger.feed_state, ledger.feed_staged, ledger.feed, ledger.feed_sold_out, ledger.feed_webhooks,
    ledger.feed_retries TO ledger_finance, ledger_closer, ledger_audit;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
