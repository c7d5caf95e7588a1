-- Webhooks. A node leases a batch, sends it without holding a connection, and records the results. Every function
-- locks the webhook's row before its retries.

-- Leases a webhook and returns its batch: up to p_limit new entries in 'page', and as many due retries. Returns JSON
-- null if it is leased or paused, has nothing to send, or sales are halted: an entry may make a shop send money.
CREATE OR REPLACE FUNCTION ledger.webhook_claim(p_name text, p_lease uuid, p_seconds float8, p_limit int, p_scan int,
    p_types text[]) RETURNS json LANGUAGE plpgsql AS $$
DECLARE
    v_now timestamptz := clock_timestamp();
    v_sent bigint;
BEGIN
    UPDATE ledger.feed_webhooks w SET lease = p_lease, busy_until = v_now + make_interval(secs => p_seconds)
     WHERE w.name = p_name AND w.busy_until <= v_now AND NOT ledger.halted()
       AND (w.sent < ledger.feed_head()
           OR EXISTS (SELECT 1 FROM ledger.feed_retries r WHERE r.webhook = p_name AND r.due_at <= v_now))
    RETURNING w.sent INTO v_sent;
    IF NOT FOUND THEN RETURN 'null'; END IF;
    RETURN json_build_object('page', ledger.feed_read(v_sent, p_limit, p_scan, 0, '', p_types),
        'retries', ledger.feed_entries(ARRAY(SELECT r.seq FROM ledger.feed_retries r
            WHERE r.webhook = p_name AND r.due_at <= v_now ORDER BY r.due_at, r.seq LIMIT p_limit)));
END $$;

-- Returns the delay before a retry. It doubles up to 15 seconds while the receiver accepts nothing, so that a receiver
-- gets its backlog soon after an outage. For an entry that fails while others succeed, it doubles up to an hour.
CREATE OR REPLACE FUNCTION ledger.webhook_backoff(p_attempts int, p_rejections int) RETURNS interval
    LANGUAGE sql IMMUTABLE AS $$
    SELECT make_interval(secs => greatest(least(2 ^ least(p_attempts - 1, 4), 15),
        least(2 ^ least(p_rejections, 12), 3600)))
$$;

-- Records the results of a batch, ends its lease, and pauses the webhook for p_pause seconds, or until a replay if that
-- is negative. Deferred entries are due after the pause, without a backoff of their own. It does nothing if the lease
-- is lost, or if the entry p_sent has been renumbered; the batch is then sent again.
CREATE OR REPLACE FUNCTION ledger.webhook_record(p_name text, p_lease uuid, p_sent bigint, p_stamp bigint,
    p_delivered bigint[], p_failed bigint[], p_deferred bigint[], p_error text, p_pause float8) RETURNS void
    LANGUAGE plpgsql AS $$
DECLARE
    v_now timestamptz := clock_timestamp();
    v_jitter float8 := 0.8 + 0.2 * random(); -- one for the batch, so that its entries stay in order
    v_delivered_at timestamptz;
BEGIN
    UPDATE ledger.feed_webhooks w SET sent = greatest(w.sent, p_sent), lease = NULL,
           busy_until = CASE WHEN p_pause < 0 THEN 'infinity' ELSE v_now + make_interval(secs => p_pause) END,
           delivered_at = CASE WHEN cardinality(p_delivered) > 0 THEN v_now ELSE w.delivered_at END,
           failed_at = CASE WHEN p_error <> '' THEN v_now ELSE w.failed_at END,
           last_error = coalesce(nullif(p_error, ''), w.last_error)
     WHERE w.name = p_name AND w.lease = p_lease AND (p_sent <= w.sent OR ledger.feed_stamp(p_sent) = p_stamp)
    RETURNING w.delivered_at INTO v_delivered_at;
    IF NOT FOUND THEN RETURN; END IF;
    DELETE FROM ledger.feed_retries r WHERE r.webhook = p_name AND r.seq = ANY (p_delivered);
    INSERT INTO ledger.feed_retries AS r (webhook, seq, attempts, rejections, tried_at, due_at)
        SELECT p_name, f.seq, 1, 0, v_now, v_now + ledger.webhook_backoff(1, 0) * v_jitter
          FROM ledger.feed f WHERE f.seq = ANY (p_failed)
        ON CONFLICT (webhook, seq) DO UPDATE SET attempts = r.attempts + 1, tried_at = v_now,
           rejections = r.rejections + coalesce(v_delivered_at > r.tried_at, false)::int,
           due_at = v_now + ledger.webhook_backoff(r.attempts + 1, r.rejections) * v_jitter;
    INSERT INTO ledger.feed_retries(webhook, seq, attempts, rejections, tried_at, due_at)
        SELECT p_name, f.seq, 0, 0, v_now, v_now FROM ledger.feed f WHERE f.seq = ANY (p_deferred)
        ON CONFLICT DO NOTHING;
END $$;

-- Makes a webhook send all entries after a number again, and returns how many those are, or -1 if there is no such
-- webhook. It never skips an entry, and ends any pause. Ending the lease discards the results of a batch in flight.
CREATE OR REPLACE FUNCTION ledger.webhook_replay(p_name text, p_after bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    v_sent bigint;
BEGIN
    UPDATE ledger.feed_webhooks w SET lease = NULL, busy_until = '-infinity',
           sent = least(w.sent, greatest(p_after, (SELECT s.trimmed FROM ledger.feed_state s WHERE s.one)))
     WHERE w.name = p_name RETURNING w.sent INTO v_sent;
    IF NOT FOUND THEN RETURN -1; END IF;
    DELETE FROM ledger.feed_retries r WHERE r.webhook = p_name AND r.seq > v_sent;
    RETURN ledger.feed_head() - v_sent;
END $$;

-- Returns the feed's state and the progress of each webhook. A lag is the age of the oldest undelivered entry.
CREATE OR REPLACE FUNCTION ledger.feed_status() RETURNS json LANGUAGE sql STABLE AS $$
    SELECT json_build_object('enabled', s.enabled, 'entries', ledger.feed_head() - s.trimmed,
        'oldest', (SELECT f.at FROM ledger.feed f WHERE f.seq = s.trimmed + 1),
        'lag_s', coalesce((SELECT greatest(0, extract(epoch FROM now() - x.at)) FROM ledger.feed_staged x
                            ORDER BY x.n LIMIT 1), 0),
        'webhooks', (SELECT coalesce(json_agg(json_build_object('name', w.name,
                'pending', ledger.feed_head() - w.sent + r.n, 'retrying', r.n, 'missed', w.missed,
                'lag_s', coalesce((SELECT greatest(0, extract(epoch FROM now() - f.listed_at)) FROM ledger.feed f
                                    WHERE f.seq = least(r.first, w.sent + 1)), 0),
                'delivered_at', w.delivered_at, 'failed_at', w.failed_at, 'last_error', w.last_error)
                ORDER BY w.name), '[]')
            FROM ledger.feed_webhooks w, LATERAL (SELECT count(*) AS n, min(x.seq) AS first FROM ledger.feed_retries x
                                                   WHERE x.webhook = w.name) r))
      FROM ledger.feed_state s WHERE s.one
$$;
