-- The mail outbox. Functions are in ledger/functions/mail.sql. All times use the database's clock.

-- name: MailSwitchOn :exec
UPDATE ledger.mail_switch SET on_until = now() + make_interval(secs => @seconds::float8) WHERE one;

-- name: MailNoticeStep :one
SELECT ledger.mail_notice_step(@most::int)::boolean;

-- name: MailAgain :one
SELECT ledger.mail_again(@id::uuid, @order_id::uuid, @asker::text, @order_max::int,
    make_interval(secs => @within_seconds::float8), @mailbox_max::int)::int;

-- name: MailKnown :one
SELECT EXISTS (SELECT 1 FROM ledger.mails WHERE id = @id)::boolean;

-- Leases the most urgent due mail. outdated is true if its event has a later notice, and rush if 50 orders have queued
-- their tickets in the last ten seconds. former_start is the start before the first postponement that the buyer has not
-- been told of, in Unix seconds, or 0.
-- name: MailLease :one
UPDATE ledger.mails m SET tries = m.tries + 1, due_at = now() + make_interval(secs => @seconds::float8)
 WHERE m.id = (SELECT x.id FROM ledger.mails x WHERE x.state = 'queued' AND x.due_at <= now()
                ORDER BY x.rank, x.due_at LIMIT 1 FOR UPDATE SKIP LOCKED)
RETURNING m.id, m.order_id, m.tries, m.reason, extract(epoch FROM now() - m.queued_at)::float8 AS age_seconds,
    coalesce((SELECT n.kind FROM ledger.mail_notices n WHERE n.id = m.notice), 'tickets')::text AS kind,
    coalesce((SELECT r.reason FROM ledger.mail_notices n JOIN ledger.mass_refunds r ON r.event = n.event
               WHERE n.id = m.notice), '')::text AS why_cancelled,
    coalesce((SELECT n.message FROM ledger.mail_notices n WHERE n.id = m.notice), '')::text AS message,
    coalesce((SELECT floor(extract(epoch FROM n.former_start)) FROM ledger.mail_notices n WHERE n.id = (
        SELECT min(u.notice) FROM (SELECT x.notice, max(x.notice) FILTER (WHERE x.state = 'sent') OVER () AS told
                                     FROM ledger.mails x WHERE m.notice IS NOT NULL AND x.order_id = m.order_id) u
         WHERE u.notice > coalesce(u.told, 0))), 0)::bigint AS former_start,
    EXISTS (SELECT 1 FROM ledger.mail_notices n JOIN ledger.mail_notices l ON l.event = n.event AND l.id > n.id
             WHERE n.id = m.notice)::boolean AS outdated,
    (m.asker IS NOT NULL)::boolean AS asked,
    (SELECT count(*) >= 50 FROM (SELECT y.queued_at, y.rank FROM ledger.mails y ORDER BY y.queued_at DESC LIMIT 100) z
      WHERE z.queued_at > now() - interval '10 seconds' AND z.rank = 1)::boolean AS rush;

-- Reports whether a lease is still valid. An erasure, a newer mail or a later lease ends it.
-- name: MailLeased :one
SELECT coalesce((SELECT m.state = 'queued' AND m.tries = @tries FROM ledger.mails m WHERE m.id = @id), false)::boolean;

-- Ends a lease. NOT IN keeps the planner off the index of all queued mails.
-- name: MailSettle :exec
UPDATE ledger.mails SET state = @state, reason = @reason, due_at = now() + make_interval(secs => @seconds::float8)
 WHERE id = @id AND tries = @tries AND state NOT IN ('sent', 'failed', 'dropped');

-- Returns each order's encrypted contact, and the state of the latest mail with its tickets.
-- name: MailsOfOrders :many
SELECT w.id::uuid AS id, c.sealed, coalesce(m.state, '')::text AS state, coalesce(m.reason, '')::text AS reason
  FROM unnest(@ids::uuid[]) AS w(id)
  LEFT JOIN LATERAL (SELECT x.sealed FROM ledger.contacts x WHERE x.order_id = w.id OFFSET 0) c ON true
  LEFT JOIN LATERAL (SELECT x.state, x.reason FROM ledger.mails x
      WHERE x.order_id = w.id AND x.notice IS NULL AND x.state <> 'dropped' ORDER BY x.seq DESC LIMIT 1) m ON true;

-- name: MailBacklog :one
SELECT count(*)::bigint AS queued, coalesce(extract(epoch FROM now() - min(queued_at)), 0)::float8 AS oldest_seconds
  FROM ledger.mails WHERE state = 'queued';

-- name: MailCounts :many
SELECT state, reason, count(*)::bigint AS mails, min(order_id::text)::text AS example FROM ledger.mails
 WHERE state <> 'dropped' GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT 50;

-- name: MailsRequeue :exec
UPDATE ledger.mails SET state = 'queued' WHERE id = ANY (@ids::uuid[]) AND state = 'failed';

-- name: MailsRetry :execrows
UPDATE ledger.mails SET state = 'queued', queued_at = now(), due_at = now() WHERE state = 'failed';
