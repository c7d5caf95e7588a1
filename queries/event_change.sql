-- Changes to existing events.

-- name: TermsEnd :exec
SELECT ledger.terms_end(@event::int, @ver::int);

-- name: FormerTermsList :many
SELECT event, terms, prices, refunds_until FROM ledger.former_terms WHERE event = ANY (@events::int[])
 ORDER BY event, terms;

-- name: EventUpdate :one
UPDATE ledger.events e SET state = @state, name = @name, venue = @venue, description = @description, picture = @picture,
       doors_before_s = @doors_before_s, opens_at = sqlc.narg(opens_at), time_zone = @time_zone,
       ends_at = sqlc.narg(ends_at), sales_until = sqlc.narg(sales_until), refunds_until = sqlc.narg(refunds_until),
       hold_ttl_s = @hold_ttl_s, max_hold_ttl_s = @max_hold_ttl_s, limit_tid = @limit_tid,
       limit_account = @limit_account, limit_document = @limit_document, more_limits = @more_limits::int[],
       type_access = coalesce(@type_access::text[], '{}'), key_holds = @key_holds,
       external_invoices = @external_invoices, external_mail = @external_mail,
       type_days = coalesce(@type_days::bigint[], '{}'),
       closed_at = CASE WHEN @state = 'closed' THEN coalesce(e.closed_at, clock_timestamp()) END, ver = e.ver + 1
 WHERE e.id = @id AND e.ver = @ver RETURNING e.ver;

-- name: PictureSet :exec
INSERT INTO ledger.event_pictures(event, body) VALUES (@event, @body)
    ON CONFLICT (event) DO UPDATE SET body = excluded.body;

-- name: PictureGet :one
SELECT p.body FROM ledger.event_pictures p JOIN ledger.events e ON e.id = p.event
 WHERE p.event = @event AND e.picture = @digest;

-- name: EventChangeInsert :exec
INSERT INTO ledger.event_changes(event, ver, request, actor, differences)
VALUES (@event, @ver, @request, @actor, @differences);

-- name: EventChangeList :many
SELECT request, actor, differences FROM ledger.event_changes WHERE event = @event AND ver > @after ORDER BY ver;

-- Returns an order's event, with the name that it had when the order was opened.
-- name: EventAsOrdered :one
SELECT e.uid, coalesce((SELECT d.value ->> 'from'
                          FROM ledger.event_changes c, jsonb_array_elements(nullif(c.differences, 'null')) d
                         WHERE c.event = e.id AND c.changed_at > o.created_at AND d.value ->> 'member' = 'name'
                         ORDER BY c.ver LIMIT 1), e.name)::text AS name
  FROM ledger.orders o JOIN ledger.events e ON e.id = o.event WHERE o.id = @order_id;
