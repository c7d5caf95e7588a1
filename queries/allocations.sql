-- Allocations, and the moves between them.

-- name: AllocationList :many
SELECT event, allocation, name, access FROM ledger.allocations WHERE event = ANY (@events::int[])
 ORDER BY event, allocation;
