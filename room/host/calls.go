package host

import (
	"cmp"
	"context"
	"errors"
	"time"

	"ticketrush/room"
)

// applyToRoom calls f under the lock, and returns the sequence number of the batch that will contain its changes.
func (h *Host) applyToRoom(f func(rm *room.Room) error) (seq uint64, err error) {
	broken := h.withLock(func() {
		// Other Store errors may be transient, so accept the call and let it wait for the retry.
		if h.room == nil || errors.Is(h.failed, ErrNotReady) || errors.Is(h.failed, ErrLost) {
			err = ErrNotReady
			return
		}
		if err = f(h.room); err == nil {
			seq = h.room.Seq()
		}
	})
	if broken != nil {
		return 0, ErrNotReady
	}
	return seq, err
}

// waitStored blocks until batch seq is durable. It returns ErrNotReady if ctx or the host ends first.
func (h *Host) waitStored(ctx context.Context, seq uint64) error {
	h.mu.Lock()
	for h.stored < seq {
		changed := h.changed
		h.mu.Unlock()
		h.wakeLoop()
		select {
		case <-changed:
		case <-ctx.Done():
			return ErrNotReady
		case <-h.done:
			return ErrNotReady
		}
		h.mu.Lock()
	}
	h.mu.Unlock()
	return nil
}

// applyAndWait calls f under the lock and, if f succeeds, waits until its changes are stored.
func (h *Host) applyAndWait(ctx context.Context, f func(rm *room.Room) error) error {
	seq, err := h.applyToRoom(f)
	if err != nil {
		return err
	}
	return h.waitStored(ctx, seq)
}

// applyAndWaitOnError is like applyAndWait, but also waits if f fails, because the error may depend on unstored state.
func (h *Host) applyAndWaitOnError(ctx context.Context, f func(rm *room.Room) error) error {
	var refused error
	err := h.applyAndWait(ctx, func(rm *room.Room) error {
		refused = f(rm)
		return nil
	})
	return cmp.Or(err, refused)
}

func (h *Host) Sync(ctx context.Context, p *room.Report) (*room.Answer, error) {
	if err := h.applyAndWait(ctx, func(rm *room.Room) error { return rm.Sync(h.now(), p) }); err != nil {
		return nil, err
	}
	var a room.Answer
	_, err := h.applyToRoom(func(rm *room.Room) (err error) {
		if a, err = rm.Answer(h.now(), p); err == nil && p.Have != h.tag {
			a.Document, a.Tag = h.body, h.tag
		}
		return err
	})
	return &a, err
}

func (h *Host) Claim(ctx context.Context, c room.Claim) (Claimed, error) {
	var out Claimed
	var answer chan room.Decision // nil unless the claim is pending
	var refused error
	seq, err := h.applyToRoom(func(rm *room.Room) error {
		s, ok, waits, err := rm.Claim(h.now(), c)
		var moved *room.MovedError
		switch {
		case errors.As(err, &moved):
			out.Moved, out.Lapsed = moved.Rank, moved.Lapsed
			return nil
		case errors.Is(err, room.ErrHandedOver): // the handover may not be stored yet
			refused = err
			return nil
		case err == nil && ok:
			out.Granted, out.Session = true, s
		case err == nil && waits:
			answer = make(chan room.Decision, 1)
			h.waiters[c.Tid] = append(h.waiters[c.Tid], answer)
		}
		return err
	})
	switch {
	case err != nil:
		return Claimed{}, err
	case refused != nil:
		return Claimed{}, cmp.Or(h.waitStored(ctx, seq), refused)
	case answer == nil && (out.Granted || out.Moved != 0):
		return out, h.waitStored(ctx, seq)
	case answer == nil:
		return Claimed{}, nil
	}
	select {
	case d := <-answer:
		return Claimed{Granted: d.Granted, Session: d.Session}, nil
	case <-ctx.Done():
		return Claimed{}, ErrNotReady
	case <-h.done:
		return Claimed{}, ErrNotReady
	}
}

func (h *Host) Renew(ctx context.Context, tid room.Tid, renewal uint16, life time.Duration) (room.Session, error) {
	return h.renew(ctx, tid, room.Renewal{Renewal: renewal, Life: life})
}

func (h *Host) MoreTime(ctx context.Context, tid room.Tid, renewal uint16) (room.Session, error) {
	return h.renew(ctx, tid, room.Renewal{Renewal: renewal, More: true})
}

func (h *Host) renew(ctx context.Context, tid room.Tid, req room.Renewal) (s room.Session, err error) {
	err = h.applyAndWait(ctx, func(rm *room.Room) (err error) {
		s, err = rm.Renew(h.now(), tid, req)
		return err
	})
	return s, err
}

// Ended returns the indexes of the passes that are no longer valid. It waits until that state is durable.
func (h *Host) Ended(ctx context.Context, passes []room.Admission) (ended []int, err error) {
	seq, err := h.applyToRoom(func(rm *room.Room) error {
		now := h.now()
		for i, a := range passes {
			if rm.Admits(now, a) != nil {
				ended = append(ended, i)
			}
		}
		return nil
	})
	if err != nil || len(ended) == 0 {
		return nil, err
	}
	return ended, h.waitStored(ctx, seq)
}

func (h *Host) Leave(ctx context.Context, tid room.Tid) error {
	return h.applyAndWait(ctx, func(rm *room.Room) error {
		_ = rm.Leave(h.now(), tid) // a waiting visitor has no pass to end
		return nil
	})
}

func (h *Host) GiveUp(ctx context.Context, tid room.Tid) error {
	return h.applyAndWait(ctx, func(rm *room.Room) error {
		_ = rm.GiveUp(h.now(), tid)
		return nil
	})
}

func (h *Host) Ban(ctx context.Context, tid room.Tid, until time.Time) error {
	return h.applyAndWait(ctx, func(rm *room.Room) error {
		rm.Ban(h.now(), until, tid)
		return nil
	})
}

func (h *Host) Redeem(ctx context.Context, tid room.Tid, serial uint32, uses int) (rank uint64, err error) {
	err = h.applyAndWait(ctx, func(rm *room.Room) (err error) {
		rank, err = rm.Redeem(h.now(), tid, serial, uses)
		return err
	})
	return rank, err
}

func (h *Host) Offer(ctx context.Context, place room.Place, code room.Digest,
	peek bool) (left time.Duration, err error) {
	err = h.applyAndWaitOnError(ctx, func(rm *room.Room) (err error) {
		left, err = rm.Offer(h.now(), place, code, peek)
		return err
	})
	return left, err
}

func (h *Host) Handover(ctx context.Context, code, taker room.Digest) (place room.Place, err error) {
	err = h.applyAndWaitOnError(ctx, func(rm *room.Room) (err error) {
		place, err = rm.Handover(h.now(), code, taker)
		return err
	})
	return place, err
}

func (h *Host) IssueCodes(ctx context.Context, n uint32, reason string) (first uint32, err error) {
	err = h.applyAndWait(ctx, func(rm *room.Room) (err error) {
		if first, err = rm.IssueCodes(h.now(), n, reason); err != nil {
			err = invalid("%v", err)
		}
		return err
	})
	return first, err
}

var _ Owner = (*Host)(nil)
