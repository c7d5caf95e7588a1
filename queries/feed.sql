-- The feed and its webhooks. Functions are in ledger/functions/feed.sql and feed_webhook.sql.

-- name: FeedEnable :exec
SELECT ledger.feed_enable(@webhooks::text[]);

-- name: FeedDisable :exec
SELECT ledger.feed_disable();

-- name: FeedSequence :one
SELECT ledger.feed_sequence(@count::int)::boolean;

-- name: FeedHead :one
SELECT ledger.feed_enabled()::boolean AS enabled, ledger.feed_head()::bigint AS head,
       EXISTS (SELECT 1 FROM ledger.feed_staged)::boolean AS staged;

-- name: FeedTrim :one
SELECT ledger.feed_trim(@before::timestamptz, @count::int)::boolean;

-- name: FeedRead :one
SELECT ledger.feed_read(@after::bigint, @count::int, @scan::int, @event::int, @organiser::text, @types::text[])::json;

-- Returns the number that precedes the first entry from a time on.
-- name: FeedBefore :one
SELECT coalesce((SELECT min(f.seq) - 1 FROM ledger.feed f WHERE f.at >= @since::timestamptz),
    ledger.feed_head())::bigint;

-- name: FeedStatus :one
SELECT ledger.feed_status()::json;

-- name: WebhookClaim :one
SELECT ledger.webhook_claim(@name::text, @lease::uuid, @seconds::float8, @count::int, @scan::int,
    @types::text[])::json;

-- name: WebhookRenew :execrows
UPDATE ledger.feed_webhooks SET busy_until = clock_timestamp() + make_interval(secs => @seconds::float8)
 WHERE name = @name AND lease = @lease::uuid;

-- name: WebhookRecord :exec
SELECT ledger.webhook_record(@name::text, @lease::uuid, @sent::bigint, @stamp::bigint, @delivered::bigint[],
    @failed::bigint[], @deferred::bigint[], @last_error::text, @pause::float8);

-- name: WebhookReplay :one
SELECT ledger.webhook_replay(@name::text, @after::bigint)::bigint;
