-- The owners of waiting rooms, and the API keys behind orders, guest lists and ticket offers.

-- name: RoomClaim :exec
SELECT ledger.room_claim(sqlc.arg(room)::text, sqlc.arg(organiser)::text, sqlc.arg(by_operator)::boolean);

-- Returns the named room, or all rooms if the name is empty.
-- name: RoomAccessList :many
SELECT a.room, a.organiser, a.open_to, a.assigned,
       EXISTS (SELECT 1 FROM ledger.rooms s WHERE s.room = a.room) AS served
  FROM ledger.room_access a WHERE sqlc.arg(name)::text IN ('', a.room)
 UNION ALL
SELECT r.room, '', '{}', false, true FROM ledger.rooms r
 WHERE sqlc.arg(name)::text IN ('', r.room) AND NOT EXISTS (SELECT 1 FROM ledger.room_access o WHERE o.room = r.room);

-- A null organiser keeps the owner.
-- name: RoomAccessChange :exec
INSERT INTO ledger.room_access AS a (room, organiser, open_to, assigned)
VALUES (sqlc.arg(room), coalesce(sqlc.narg(organiser)::text, ''),
        ARRAY(SELECT DISTINCT unnest(sqlc.arg(open_to)::text[]) ORDER BY 1), true)
    ON CONFLICT (room) DO UPDATE SET organiser = coalesce(sqlc.narg(organiser)::text, a.organiser), assigned = true,
       open_to = ARRAY(SELECT unnest(a.open_to || excluded.open_to)
                       EXCEPT SELECT unnest(sqlc.arg(withdraw_from)::text[]) ORDER BY 1);

-- An existing order keeps its origin, so replaying the request that opened it gains nothing.
-- name: KeyOriginsInsert :exec
INSERT INTO ledger.key_origins(id, api_key)
SELECT w.id, w.api_key FROM (SELECT unnest(@ids::uuid[]) AS id, unnest(@api_keys::uuid[]) AS api_key) w
 WHERE NOT EXISTS (SELECT 1 FROM ledger.orders o WHERE o.id = w.id OFFSET 0) ORDER BY w.id
    ON CONFLICT (id) DO NOTHING;

-- The order of a guest has the origin of its list.
-- name: KeyOrigins :many
SELECT w.id::uuid AS id, o.api_key FROM unnest(@ids::uuid[]) AS w(id),
       LATERAL (SELECT x.api_key FROM ledger.key_origins x
           WHERE x.id = coalesce((SELECT g.list FROM ledger.guests g WHERE g.order_id = w.id), w.id) OFFSET 0) o;
