-- +goose Up
-- Each seat and each standing place belongs to one allocation. Number 0 is public, and has no row.
-- No step here reads or rewrites a large table. The locks are taken in the order of a flush.
SET LOCAL lock_timeout = '500ms';

-- added: by how much the capacity of an area was changed. kept: its free places in named allocations. Both stand at
-- the area's home.
ALTER TABLE ledger.segments ADD COLUMN added int NOT NULL DEFAULT 0, ADD COLUMN kept int NOT NULL DEFAULT 0,
    DROP CONSTRAINT segments_no_oversell,
    ADD CONSTRAINT segments_no_oversell CHECK (held + paying + sold + kept <= capacity) NOT VALID;

-- Only free seats move, so a sold seat, or unit of an area, has the allocation that it was sold from.
ALTER TABLE ledger.seats ADD COLUMN allocation smallint NOT NULL DEFAULT 0;

-- Kind 15, allot, 0→0: a free seat changes its allocation. Its hold is the id of the move.
ALTER TABLE ledger.seat_movements DROP CONSTRAINT seat_movements_legal;
ALTER TABLE ledger.seat_movements ADD CONSTRAINT seat_movements_legal
    CHECK (from_state BETWEEN 0 AND 9 AND to_state BETWEEN 0 AND 9 AND kind * 100 + from_state * 10 + to_state
        IN (101, 211, 312, 322, 420, 421, 510, 610, 723, 830, 1301, 1410, 1420, 1500)) NOT VALID;

-- false: the session is of a node that does not know allocations.
ALTER TABLE ledger.sess ADD COLUMN allots boolean NOT NULL DEFAULT false;

CREATE TABLE ledger.allocations (
    event      int NOT NULL REFERENCES ledger.events,
    allocation smallint NOT NULL CHECK (allocation BETWEEN 1 AND 63),
    name       text NOT NULL CHECK (name NOT IN ('', 'public')),
    access     text NOT NULL CHECK (access IN ('everybody', 'code', 'key', 'nobody')),
    PRIMARY KEY (event, allocation),
    UNIQUE (event, name)
);

-- The places that a named allocation has of an area, at the area's home. taken: held, paying or sold.
CREATE TABLE ledger.area_allocations (
    event      int NOT NULL,
    segment    int NOT NULL,
    allocation smallint NOT NULL CHECK (allocation BETWEEN 1 AND 63),
    capacity   int NOT NULL DEFAULT 0,
    taken      int NOT NULL DEFAULT 0,
    PRIMARY KEY (event, segment, allocation),
    CONSTRAINT area_allocations_no_oversell CHECK (taken BETWEEN 0 AND capacity)
) WITH (fillfactor = 40);

-- A move of free stock to another allocation, or a change of an area's capacity. The row decides; segments follow.
CREATE TABLE ledger.moves (
    id         uuid PRIMARY KEY,
    event      int NOT NULL REFERENCES ledger.events,
    state      text NOT NULL CHECK (state IN ('planned', 'running', 'done', 'cancelled')),
    target     smallint NOT NULL CHECK (target BETWEEN 0 AND 63),
    quantity   int NOT NULL CHECK (quantity >= 0),           -- the most that moves; 0: all
    resize     boolean NOT NULL,
    steps      jsonb NOT NULL,                               -- what each segment is asked for, in order
    request    jsonb NOT NULL,                               -- as the organiser has put it, with the reason
    person     text NOT NULL,
    due_at     timestamptz NOT NULL,
    created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    ended_at   timestamptz
);
CREATE INDEX moves_event ON ledger.moves (event, created_at);
CREATE INDEX moves_open ON ledger.moves (due_at) WHERE state IN ('planned', 'running');

-- What each segment did for a move, once, under its partition's fence. Allocation -1 is outside the area: a change of
-- capacity. The source of seats is 0: each of them has its history in seat_movements.
CREATE TABLE ledger.move_steps (
    move    uuid NOT NULL,
    event   int NOT NULL,
    segment int NOT NULL,
    source  smallint NOT NULL,
    target  smallint NOT NULL,
    n       int NOT NULL CHECK (n >= 0),
    part    int NOT NULL,
    seq     bigint NOT NULL,
    PRIMARY KEY (move, segment)
);
CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.move_steps
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();

GRANT SELECT ON ledger.allocations, ledger.area_allocations, ledger.moves, ledger.move_steps
    TO ledger_stockd, ledger_checkout, ledger_finance, ledger_closer, ledger_audit;
GRANT INSERT ON ledger.allocations, ledger.area_allocations, ledger.moves, ledger.move_steps TO ledger_stockd;
GRANT UPDATE (access) ON ledger.allocations TO ledger_stockd;
GRANT UPDATE (capacity, taken) ON ledger.area_allocations TO ledger_stockd;
GRANT UPDATE (state, ended_at) ON ledger.moves TO ledger_stockd;
GRANT UPDATE (added, kept) ON ledger.segments TO ledger_stockd;
GRANT UPDATE (allocation) ON ledger.seats TO ledger_stockd;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
