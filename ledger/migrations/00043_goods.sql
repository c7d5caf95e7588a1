-- +goose NO TRANSACTION
-- +goose Up
-- Sales of goods, holds by API key only, and refunds that do not restock. A sale continues meanwhile: each statement
-- locks one table briefly, and may run again after a failure.
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.events
    -- A sale of goods has no start and issues no tickets. Each area of its generated chart is a SKU.
    ADD COLUMN IF NOT EXISTS goods boolean NOT NULL DEFAULT false
        CONSTRAINT events_start CHECK (goods = (starts_at IS NULL)),
    ADD COLUMN IF NOT EXISTS key_holds boolean NOT NULL DEFAULT false, -- only API keys may create holds
    ADD COLUMN IF NOT EXISTS closed_at timestamptz,                    -- when an organiser closed the sale
    ALTER COLUMN starts_at DROP NOT NULL;
-- +goose StatementEnd

-- Seats and units that were refunded without restocking. They stay sold to their order, and earn nothing.
CREATE TABLE IF NOT EXISTS ledger.write_offs (
    order_id uuid NOT NULL,
    seat     bigint NOT NULL,
    event    int NOT NULL,
    refund   uuid NOT NULL,
    PRIMARY KEY (order_id, seat),
    UNIQUE (event, seat)
);

CREATE OR REPLACE VIEW ledger.v_seat_order_breaks AS
SELECT s.event, s.seat, s.order_id, 'sold, but its order is ' || coalesce(n.name, 'missing') AS problem
  FROM ledger.sales s LEFT JOIN ledger.orders o ON o.id = s.order_id
  LEFT JOIN ledger.order_states n ON n.state = o.state
 WHERE s.ended_seq IS NULL AND coalesce(o.state, 0) NOT IN (3, 4, 7, 9)
   AND NOT EXISTS (SELECT 1 FROM ledger.write_offs w WHERE w.order_id = s.order_id AND w.seat = s.seat)
   AND NOT EXISTS (SELECT 1 FROM ledger.outbox x WHERE x.topic = 'unsell' AND x.payload ->> 'order' = s.order_id::text
       AND x.done_at IS NULL AND x.dead_at IS NULL)
UNION ALL
SELECT o.event, l.seat, o.id, 'issued, but not sold'
  FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id
 WHERE o.state = 4 AND l.refund IS NULL AND NOT EXISTS (SELECT 1 FROM ledger.sales s
       WHERE s.event = o.event AND s.seat = l.seat AND s.order_id = o.id AND s.ended_seq IS NULL)
UNION ALL
SELECT t.event, t.seat, t.order_id, 'a live ticket, but its sale has ended'
  FROM ledger.tickets t JOIN ledger.sales s ON s.event = t.event AND s.seat = t.seat AND s.sold_ver = t.sold_ver
 WHERE t.voided_at IS NULL AND s.ended_seq IS NOT NULL;

GRANT UPDATE (key_holds, closed_at) ON ledger.events TO ledger_stockd;
GRANT SELECT ON ledger.write_offs TO ledger_stockd, ledger_checkout, ledger_finance, ledger_closer, ledger_audit;
GRANT INSERT ON ledger.write_offs TO ledger_checkout;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
