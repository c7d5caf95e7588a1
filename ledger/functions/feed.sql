-- The feed. A writer appends to ledger.feed_staged in its own transaction, and takes no lock for that. One sequencer at
-- a time moves committed rows to ledger.feed and numbers them, so a transaction that commits late gets a late number,
-- and a reader never passes an entry that is not visible yet. The changes of one order are staged under its lock, so
-- the order of staging is the order of their commits.

CREATE OR REPLACE FUNCTION ledger.feed_enabled() RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT s.enabled FROM ledger.feed_state s WHERE s.one);
END $$;

-- Returns the number of the newest entry.
CREATE OR REPLACE FUNCTION ledger.feed_head() RETURNS bigint LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT greatest(s.trimmed, (SELECT max(f.seq) FROM ledger.feed f)) FROM ledger.feed_state s WHERE s.one);
END $$;

-- Returns when an entry got its number, in Unix µs, or 0 if there is no such entry. After a loss of commits, numbers
-- are assigned again; the stamp distinguishes the two assignments.
CREATE OR REPLACE FUNCTION ledger.feed_stamp(p_seq bigint) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN coalesce((SELECT extract(epoch FROM f.listed_at) * 1000000 FROM ledger.feed f WHERE f.seq = p_seq), 0);
END $$;

-- The advisory lock for all changes of ledger.feed and ledger.feed_state.
CREATE OR REPLACE FUNCTION ledger.feed_lock() RETURNS bigint LANGUAGE sql IMMUTABLE AS $$
    SELECT hashtextextended('ticketrush/feed', 0)
$$;

-- Stages the expired holds of a flush, and the events whose sales or capacity it has changed. Expiry and release write
-- the same hold row, so a trigger could not distinguish them.
CREATE OR REPLACE FUNCTION ledger.feed_stage_flush(v_out smallint[], o_kind smallint[], o_event int[], o_hold uuid[],
    p_now timestamptz) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF NOT ledger.feed_enabled() THEN RETURN; END IF;
    INSERT INTO ledger.feed_staged(type, at, event, subject)
        SELECT DISTINCT CASE o.kind WHEN ledger.kind('expire') THEN 'hold.expired' ELSE 'stock' END, p_now, o.event,
               CASE o.kind WHEN ledger.kind('expire') THEN o.hold END
          FROM unnest(v_out, o_kind, o_event, o_hold) o(outcome, kind, event, hold)
         WHERE o.outcome = 0
           AND o.kind IN (ledger.kind('expire'), ledger.kind('sell'), ledger.kind('refund'), ledger.kind('allot'));
END $$;

-- Stages the expiry of a multi-segment hold.
CREATE OR REPLACE FUNCTION ledger.feed_stage_expiry(p_event int, p_hold uuid, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger.feed_staged(type, at, event, subject)
        SELECT 'hold.expired', p_now, p_event, p_hold WHERE ledger.feed_enabled();
END $$;

CREATE OR REPLACE FUNCTION ledger.feed_stage_orders() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NOT ledger.feed_enabled() THEN RETURN NULL; END IF;
    INSERT INTO ledger.feed_staged(type, at, subject, ver)
        SELECT 'order.' || (SELECT s.name FROM ledger.order_states s WHERE s.state = c.to_state), c.at, c.order_id,
               c.ver
          FROM changes c ORDER BY c.ver;
    RETURN NULL;
END $$;

CREATE OR REPLACE FUNCTION ledger.feed_stage_offer() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger.feed_staged(type, at, subject, ver)
        SELECT 'order.seats_offered', clock_timestamp(), o.id, o.ver FROM ledger.orders o
         WHERE o.id = NEW.order_id AND ledger.feed_enabled();
    RETURN NULL;
END $$;

CREATE OR REPLACE FUNCTION ledger.feed_stage_refund() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'UPDATE' AND (OLD.state, OLD.failures) = (NEW.state, NEW.failures) THEN RETURN NULL; END IF;
    INSERT INTO ledger.feed_staged(type, at, subject, refund)
        SELECT 'refund.' || NEW.state, NEW.updated_at, NEW.order_id, NEW.id WHERE ledger.feed_enabled();
    RETURN NULL;
END $$;

CREATE OR REPLACE TRIGGER feed AFTER INSERT OR UPDATE OF state ON ledger.refunds FOR EACH ROW
    EXECUTE FUNCTION ledger.feed_stage_refund();
CREATE OR REPLACE TRIGGER feed AFTER UPDATE OF state ON ledger.late_payments FOR EACH ROW
    WHEN (NEW.state = 'offered' AND (OLD.state <> 'offered' OR OLD.hold <> NEW.hold))
    EXECUTE FUNCTION ledger.feed_stage_offer();
CREATE OR REPLACE TRIGGER feed AFTER INSERT ON ledger.order_events REFERENCING NEW TABLE AS changes FOR EACH STATEMENT
    EXECUTE FUNCTION ledger.feed_stage_orders();

-- Returns whether each area of an event, and as area 0 the event itself, has sold its whole capacity. It sums opened
-- and added, because the column capacity omits units that are in transit between segments.
CREATE OR REPLACE FUNCTION ledger.feed_stock(p_event int) RETURNS TABLE (area int, sold_out boolean)
    LANGUAGE sql STABLE AS $$
    SELECT coalesce(g.home, 0), sum(g.sold) >= sum(g.opened + g.added) FROM ledger.segments g WHERE g.event = p_event
     GROUP BY ROLLUP (g.home) HAVING g.home IS NULL OR bool_and(g.area)
$$;

-- Numbers up to p_limit staged changes, unless another session is doing so or sales are halted. Returns whether more
-- may be waiting.
CREATE OR REPLACE FUNCTION ledger.feed_sequence(p_limit int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    v_head bigint;
    v_now timestamptz;
    v_moved int;
    v_events int[];
BEGIN
    IF NOT EXISTS (SELECT 1 FROM ledger.feed_staged) OR ledger.halted() THEN RETURN false; END IF;
    IF NOT pg_try_advisory_xact_lock(ledger.feed_lock()) THEN RETURN false; END IF;
    -- Each statement from here on has a snapshot that includes the previous sequencer's commit.
    IF NOT ledger.feed_enabled() THEN RETURN false; END IF;
    v_head := ledger.feed_head();
    v_now := clock_timestamp();
    WITH moved AS (
        DELETE FROM ledger.feed_staged s
         WHERE s.n = ANY (ARRAY(SELECT x.n FROM ledger.feed_staged x ORDER BY x.n LIMIT p_limit)) RETURNING s.*),
    listed AS (
        INSERT INTO ledger.feed(seq, id, at, listed_at, event, ver, subject, refund, type)
        SELECT v_head + row_number() OVER (ORDER BY m.n), m.id, m.at, v_now,
               coalesce(m.event, (SELECT o.event FROM ledger.orders o WHERE o.id = m.subject), 0), m.ver, m.subject,
               m.refund, m.type
          FROM moved m WHERE m.type <> 'stock')
    SELECT count(*), v_head + count(*) FILTER (WHERE m.type <> 'stock'),
           array_agg(DISTINCT m.event) FILTER (WHERE m.type = 'stock')
      INTO v_moved, v_head, v_events FROM moved m;
    IF v_events IS NOT NULL THEN
        WITH changed AS (
            SELECT e.event, s.area, s.sold_out FROM unnest(v_events) e(event), ledger.feed_stock(e.event) s
             WHERE s.sold_out <> EXISTS (SELECT 1 FROM ledger.feed_sold_out x
                                          WHERE x.event = e.event AND x.area = s.area OFFSET 0)),
        sold_out AS (INSERT INTO ledger.feed_sold_out SELECT c.event, c.area FROM changed c WHERE c.sold_out),
        restocked AS (
            DELETE FROM ledger.feed_sold_out x USING changed c
             WHERE x.event = ANY (v_events) AND x.event = c.event AND x.area = c.area AND NOT c.sold_out)
        INSERT INTO ledger.feed(seq, id, at, listed_at, event, area, type)
        SELECT v_head + row_number() OVER (ORDER BY c.event, c.area = 0, c.area), gen_random_uuid(), v_now, v_now,
               c.event, nullif(c.area, 0), CASE c.area WHEN 0 THEN 'event.' ELSE 'area.' END
                   || CASE WHEN c.sold_out THEN 'sold_out' ELSE 'restocked' END
          FROM changed c;
    END IF;
    RETURN v_moved = p_limit;
END $$;

-- Enables the feed, and adds the webhooks that are new. They start at the newest entry.
CREATE OR REPLACE FUNCTION ledger.feed_enable(p_webhooks text[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF NOT ledger.feed_enabled() THEN
        PERFORM pg_advisory_xact_lock(ledger.feed_lock());
        UPDATE ledger.feed_state SET enabled = true WHERE one AND NOT enabled;
        IF FOUND THEN
            INSERT INTO ledger.feed_sold_out
                SELECT e.id, s.area FROM ledger.events e, ledger.feed_stock(e.id) s WHERE s.sold_out;
        END IF;
    END IF;
    INSERT INTO ledger.feed_webhooks(name, sent)
        SELECT w.name, ledger.feed_head() FROM unnest(p_webhooks) w(name) ORDER BY 1 ON CONFLICT DO NOTHING;
END $$;

-- Disables the feed and deletes it. It skips a number, so that every cursor expires: its reader would miss changes.
CREATE OR REPLACE FUNCTION ledger.feed_disable() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock(ledger.feed_lock());
    UPDATE ledger.feed_state SET enabled = false, trimmed = ledger.feed_head() + 1 WHERE one AND enabled;
    DELETE FROM ledger.feed_webhooks;
    DELETE FROM ledger.feed_staged;
    DELETE FROM ledger.feed_sold_out;
    DELETE FROM ledger.feed;
END $$;

-- Deletes up to p_limit of the oldest entries that were numbered before a time. Returns whether more may be due.
CREATE OR REPLACE FUNCTION ledger.feed_trim(p_before timestamptz, p_limit int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    v_from bigint;
    v_to bigint;
BEGIN
    PERFORM pg_advisory_xact_lock(ledger.feed_lock());
    SELECT s.trimmed INTO v_from FROM ledger.feed_state s WHERE s.one;
    v_to := least(v_from + p_limit, ledger.feed_head());
    v_to := coalesce((SELECT min(f.seq) - 1 FROM ledger.feed f
                       WHERE f.seq > v_from AND f.seq <= v_to AND f.listed_at >= p_before), v_to);
    IF v_to = v_from THEN RETURN false; END IF;
    UPDATE ledger.feed_state SET trimmed = v_to WHERE one;
    PERFORM 1 FROM ledger.feed_webhooks w ORDER BY w.name FOR NO KEY UPDATE;
    WITH lost AS (
        DELETE FROM ledger.feed_retries r
         WHERE r.webhook = ANY (ARRAY(SELECT x.name FROM ledger.feed_webhooks x)) AND r.seq <= v_to RETURNING r.webhook)
    UPDATE ledger.feed_webhooks w SET sent = greatest(w.sent, v_to),
           missed = w.missed + greatest(v_to - w.sent, 0) + (SELECT count(*) FROM lost l WHERE l.webhook = w.name);
    DELETE FROM ledger.feed f WHERE f.seq > v_from AND f.seq <= v_to;
    RETURN v_to = v_from + p_limit;
END $$;

-- Describes the payment of an entry. Only the shop's own payments show their reference.
CREATE OR REPLACE FUNCTION ledger.feed_payment(y ledger.payments) RETURNS json LANGUAGE sql STABLE AS $$
    SELECT json_build_object('id', 'pay_' || y.id, 'provider', y.provider, 'external', y.external,
        'reference', CASE WHEN y.external THEN y.provider_ref END)
$$;

-- Returns entries as the API shows them. References and metadata are read now, so the feed keeps no copy that an
-- erasure would miss. OFFSET 0 forces lookups by key.
CREATE OR REPLACE FUNCTION ledger.feed_entries(p_seqs bigint[]) RETURNS json LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT json_agg(json_build_object('seq', f.seq, 'id', f.id, 'type', f.type, 'at', f.at,
            'stamp', (extract(epoch FROM f.listed_at) * 1000000)::bigint,
            'subject', coalesce(coalesce(o.id, f.subject)::text, f.event::text),
            'data', json_strip_nulls(json_build_object('event', 'evt_' || e.uid, 'event_slug', e.slug,
                'area', (SELECT g.section FROM ledger.segments g WHERE g.event = f.event AND g.segment = f.area),
                'hold', 'hold_' || coalesce(h.id, o.hold), 'order', 'ord_' || o.id,
                'reference', coalesce(o.reference, h.reference),
                'metadata', CASE WHEN o.id IS NULL THEN h.metadata ELSE o.metadata END,
                'version', f.ver, 'total', o.total, 'currency', o.currency,
                'previous_state', (SELECT s.name FROM ledger.order_states s
                                    WHERE s.state = c.from_state AND s.state > 0 AND f.type <> 'order.seats_offered'),
                'refund', 'ref_' || r.id, 'amount', r.amount,
                'owed', (SELECT y.external AND r.state <> 'sent' FROM ledger.payments y WHERE y.id = r.payment),
                'payment', CASE WHEN r.id IS NULL
                    THEN (SELECT ledger.feed_payment(y) FROM ledger.payments y
                           WHERE y.order_id = o.id AND y.attempt = c.attempt
                           ORDER BY y.placed DESC, y.created_at DESC LIMIT 1)
                    ELSE (SELECT ledger.feed_payment(y) FROM ledger.payments y WHERE y.id = r.payment) END)))
            ORDER BY f.seq)
        FROM ledger.feed f
        LEFT JOIN LATERAL (SELECT x.uid, x.slug FROM ledger.events x WHERE x.id = f.event OFFSET 0) e ON true
        LEFT JOIN LATERAL (SELECT x.id, x.order_id, x.reference, x.metadata FROM ledger.holds x
            WHERE f.type = 'hold.expired' AND x.id = f.subject OFFSET 0) h ON true
        LEFT JOIN LATERAL (SELECT x.id, x.hold, x.reference, x.metadata, x.total, x.currency FROM ledger.orders x
            WHERE x.id = CASE WHEN h.id IS NULL THEN f.subject ELSE h.order_id END OFFSET 0) o ON true
        LEFT JOIN LATERAL (SELECT x.from_state, x.attempt FROM ledger.order_events x
            WHERE x.order_id = f.subject AND x.ver = f.ver OFFSET 0) c ON true
        LEFT JOIN LATERAL (SELECT x.id, x.amount, x.payment, x.state FROM ledger.refunds x
            WHERE x.id = f.refund OFFSET 0) r ON true
       WHERE f.seq = ANY (p_seqs));
END $$;

-- Returns, from one snapshot, the feed's state and up to p_limit entries after a number. p_after may be -1 for the
-- oldest entry, or -2 for the newest. It examines at most p_scan entries; 'next' is the last of those. The filters
-- match everything if they are 0 or empty.
CREATE OR REPLACE FUNCTION ledger.feed_read(p_after bigint, p_limit int, p_scan int, p_event int, p_organiser text,
    p_types text[]) RETURNS json LANGUAGE plpgsql STABLE AS $$
DECLARE
    s ledger.feed_state;
    v_head bigint := ledger.feed_head();
    v_next bigint;
    v_seqs bigint[];
BEGIN
    SELECT x.* INTO s FROM ledger.feed_state x WHERE x.one;
    p_after := CASE p_after WHEN -1 THEN s.trimmed WHEN -2 THEN v_head ELSE p_after END;
    v_next := least(v_head, least(p_after, v_head) + p_scan);
    v_seqs := ARRAY(SELECT f.seq FROM ledger.feed f
        WHERE f.seq > p_after AND f.seq <= v_next AND p_event IN (0, f.event)
          AND (coalesce(cardinality(p_types), 0) = 0 OR f.type = ANY (p_types))
          AND (p_organiser = '' OR p_organiser = (SELECT e.organiser FROM ledger.events e WHERE e.id = f.event))
        ORDER BY f.seq LIMIT p_limit);
    v_next := coalesce(v_seqs[p_limit], v_next);
    RETURN (SELECT json_build_object('ledger', i.id, 'generation', i.generation, 'enabled', s.enabled,
        'trimmed', s.trimmed, 'head', v_head, 'afterStamp', ledger.feed_stamp(p_after), 'next', v_next,
        'nextStamp', ledger.feed_stamp(v_next), 'entries', ledger.feed_entries(v_seqs))
        FROM ledger.identity i WHERE i.one);
END $$;
