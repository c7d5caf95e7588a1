-- +goose Up
-- The outbox of mails. A row has no address and no text: the sender reads both from the order.
CREATE TABLE ledger.mails (
    id        uuid PRIMARY KEY DEFAULT gen_random_uuid(),    -- in the Message-ID
    seq       bigint GENERATED ALWAYS AS IDENTITY,
    order_id  uuid NOT NULL,                                 -- no foreign key: it would lock the order
    notice    bigint,                                        -- null: the mail carries the tickets
    asker     text,                                          -- who asked to send it again
    mailbox   text,                                          -- with asker: the buyer's pseudonym, which limits count by
    rank      smallint GENERATED ALWAYS AS (CASE WHEN asker IS NOT NULL THEN 0 WHEN notice IS NULL THEN 1 ELSE 2 END) STORED,
    state     text NOT NULL DEFAULT 'queued' CHECK (state IN ('queued', 'sent', 'failed', 'dropped')),
    tries     int NOT NULL DEFAULT 0,                        -- counts leases, and fences their results
    reason    text NOT NULL DEFAULT '',
    queued_at timestamptz NOT NULL DEFAULT now(),
    due_at    timestamptz NOT NULL DEFAULT now()             -- the end of a lease or of a backoff
);
CREATE INDEX mails_due ON ledger.mails (rank, due_at) INCLUDE (queued_at) WHERE state = 'queued';
CREATE INDEX mails_order ON ledger.mails (order_id, seq);
CREATE INDEX mails_mailbox ON ledger.mails (mailbox) WHERE mailbox IS NOT NULL;
CREATE INDEX mails_age ON ledger.mails (queued_at);

-- News for all buyers of an event. Nodes turn a notice into mails, a batch of orders at a time.
CREATE TABLE ledger.mail_notices (
    id    bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event int NOT NULL,
    kind  text NOT NULL CHECK (kind IN ('postponed', 'cancelled')),
    at    timestamptz NOT NULL DEFAULT clock_timestamp(),
    after uuid DEFAULT '00000000-0000-0000-0000-000000000000' -- the last order that was looked at; null: all were
);
CREATE INDEX mail_notices_event ON ledger.mail_notices (event, id);
CREATE INDEX mail_notices_open ON ledger.mail_notices (id) WHERE after IS NOT NULL;

-- The ledger queues mails until this time. Nodes that send mail keep moving it on.
CREATE TABLE ledger.mail_switch (
    one      boolean PRIMARY KEY DEFAULT true CHECK (one),
    on_until timestamptz NOT NULL
);
INSERT INTO ledger.mail_switch(on_until) VALUES ('-infinity');

GRANT SELECT, INSERT, UPDATE, DELETE ON ledger.mails TO ledger_checkout;
GRANT SELECT, INSERT, UPDATE (after) ON ledger.mail_notices TO ledger_checkout;
GRANT SELECT, UPDATE (on_until) ON ledger.mail_switch TO ledger_checkout;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
