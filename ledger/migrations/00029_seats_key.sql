-- +goose Up
-- A standing place's row is made from the row of its segment, so the foreign key only looked that row up a second time,
-- and locked it: a tenth of a flush. No role may delete a segment, and reconcile names seats that have none.
SET LOCAL lock_timeout = '500ms';
-- In the order of a flush. ALTER TABLE alone takes them the other way round.
LOCK TABLE ledger.segments, ledger.seats;
ALTER TABLE ledger.seats DROP CONSTRAINT seats_event_segment_fkey;

-- +goose Down
ALTER TABLE ledger.seats ADD FOREIGN KEY (event, segment) REFERENCES ledger.segments;
