-- Storage of waiting rooms.

-- Reports whether a session owns a partition at an epoch. If so, a shared lock keeps that true until the transaction
-- ends.
CREATE OR REPLACE FUNCTION ledger.room_owned(p_part int, p_session bigint, p_epoch bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE AS $$
BEGIN
    PERFORM 1 FROM ledger.part p WHERE p.part = p_part AND p.session = p_session AND p.epoch = p_epoch
        AND p_session <> 0 FOR SHARE OF p;
    RETURN FOUND;
END $$;

-- Opens a room for a new owner by raising its fence, which rejects all writes from earlier openings, even of the same
-- session. Read the room's state in a later statement. Returns the fence, or 0 if the session does not own the
-- partition or the partition has no such room.
CREATE OR REPLACE FUNCTION ledger.room_open(p_part int, p_session bigint, p_epoch bigint, p_room text) RETURNS bigint
    LANGUAGE plpgsql VOLATILE AS $$
DECLARE
    v_fence bigint := 0;
BEGIN
    IF ledger.room_owned(p_part, p_session, p_epoch) THEN
        UPDATE ledger.rooms r SET fence = r.fence + 1 + ledger.halt_jump(), session = p_session, epoch = p_epoch
            WHERE r.room = p_room AND r.part = p_part RETURNING r.fence INTO v_fence;
    END IF;
    RETURN coalesce(v_fence, 0);
END $$;

-- Appends one batch with its lobby tids and log entries. Returns 1 written, 2 already written (same number and digest),
-- 0 the room has another owner or was reopened, 3 the sequence number is taken or leaves a gap.
CREATE OR REPLACE FUNCTION ledger.room_append(p_part int, p_session bigint, p_epoch bigint, p_room text, p_fence bigint,
    p_seq bigint, p_digest bytea, p_body bytea,
    p_edition int, p_tids bytea, p_log bytea[], p_now timestamptz) RETURNS int LANGUAGE plpgsql VOLATILE AS $$
DECLARE
    r record;
    v_lobby bigint;
BEGIN
    IF NOT ledger.room_owned(p_part, p_session, p_epoch) THEN RETURN 0; END IF;
    SELECT x.seq, x.digest, x.edition, x.lobby, x.entries INTO r FROM ledger.rooms x
        WHERE x.room = p_room AND x.part = p_part AND x.fence = p_fence FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN 0; END IF;
    IF r.seq = p_seq AND r.digest = p_digest THEN RETURN 2; END IF;
    IF r.seq <> p_seq - 1 THEN RETURN 3; END IF;
    v_lobby := CASE WHEN r.edition = p_edition THEN r.lobby ELSE 0 END;
    UPDATE ledger.rooms SET seq = p_seq, digest = p_digest, edition = p_edition, lobby = v_lobby + length(p_tids) / 16,
        entries = r.entries + cardinality(p_log) WHERE room = p_room;
    INSERT INTO ledger.room_batches(room, seq, epoch, fence, digest, body)
        VALUES (p_room, p_seq, p_epoch, p_fence, p_digest, p_body);
    IF length(p_tids) > 0 THEN
        INSERT INTO ledger.room_lobby(room, edition, first, tids) VALUES (p_room, p_edition, v_lobby, p_tids);
    END IF;
    IF cardinality(p_log) > 0 THEN
        INSERT INTO ledger.room_log(room, n, at, entry) SELECT p_room, r.entries + e.i - 1, p_now, e.entry
            FROM unnest(p_log) WITH ORDINALITY e(entry, i);
    END IF;
    RETURN 1;
END $$;

-- Replaces the batches up to p_seq with a snapshot. That changes no visible state, so the room's fence suffices, and
-- the partition is not locked while a large snapshot is written. A room's first snapshot counts as its first batch.
-- Returns the codes of room_append.
CREATE OR REPLACE FUNCTION ledger.room_compact(p_room text, p_fence bigint, p_seq bigint, p_body bytea,
    p_now timestamptz) RETURNS int LANGUAGE plpgsql VOLATILE AS $$
DECLARE
    v_seq bigint;
BEGIN
    SELECT x.seq INTO v_seq FROM ledger.rooms x WHERE x.room = p_room AND x.fence = p_fence FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN 0; END IF;
    IF v_seq = 0 THEN
        UPDATE ledger.rooms SET seq = p_seq WHERE room = p_room;
    ELSIF v_seq <> p_seq THEN
        RETURN 3;
    END IF;
    INSERT INTO ledger.room_snapshots(room, seq, body, at) VALUES (p_room, p_seq, p_body, p_now)
        ON CONFLICT (room) DO UPDATE SET seq = excluded.seq, body = excluded.body, at = excluded.at;
    DELETE FROM ledger.room_batches b WHERE b.room = p_room AND b.seq <= p_seq;
    RETURN 1;
END $$;
