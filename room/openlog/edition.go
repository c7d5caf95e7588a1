package openlog

import (
	"errors"
	"fmt"

	"ticketrush/room/draw"
)

// editionState holds the entries of one edition that Verify has seen so far.
type editionState struct {
	commit *Commit
	seal   *Seal
	draw   *Draw
	at     Frontiers
	opened int64 // index of the entry whose frontier first reached lobby ranks, or -1
}

func newEditionState() *editionState { return &editionState{opened: -1} }

var (
	errTwice = errors.New("a second time in its edition")
	errOrder = errors.New("before what it follows")
)

// applyEntry applies one entry. If the entry is invalid, it returns the failed step and the error.
func (s *editionState) applyEntry(head Head, e []byte) (draw.Step, error) {
	switch head.Kind {
	case KindCommit:
		return decodeOnce(&s.commit, e, true)
	case KindSeal:
		return decodeOnce(&s.seal, e, s.commit != nil)
	case KindDraw:
		return decodeOnce(&s.draw, e, s.seal != nil)
	case KindFrontier:
		var f Frontier
		if err := decodeEntry(e, &f); err != nil {
			return StepEntries, err
		}
		return StepFrontier, s.moveFrontier(f)
	}
	return "", nil
}

// decodeOnce decodes a log entry into *field, and fails if the edition already has an entry of that kind. The inOrder
// parameter is true if the entry that must precede it has been seen.
func decodeOnce[T any](field **T, e []byte, inOrder bool) (draw.Step, error) {
	v := new(T)
	if err := decodeEntry(e, v); err != nil {
		return StepEntries, err
	}
	if *field != nil {
		return StepOnce, errTwice
	}
	*field = v
	if !inOrder {
		return StepOnce, errOrder
	}
	return "", nil
}

func (s *editionState) moveFrontier(f Frontier) error {
	was := s.at
	s.at = f.Frontier
	if s.opened < 0 && f.Frontier.Main>>draw.ClassShift >= draw.Class {
		s.opened = f.N
	}
	if s.at.Main < was.Main || s.at.Slow < was.Slow {
		return fmt.Errorf("the frontier goes back from %d and %d to %d and %d", was.Main, was.Slow, s.at.Main, s.at.Slow)
	}
	return nil
}

// checkDraw checks a published draw against the log's entries for its edition.
func (w *logVerifier) checkDraw(h *draw.Header) {
	r := w.report
	s := w.editions[h.Edition]
	if s == nil || s.commit == nil || s.seal == nil || s.draw == nil {
		r.add(StepOnce, fmt.Errorf("the log lacks the commitment, the seal or the draw of edition %d", h.Edition),
			"the draw is in the log")
		return
	}
	r.add(draw.StepCommitment, s.checkCommit(h), "entry %d commits to C = %v and the rule, before the lobby was sealed",
		s.commit.N, h.Commitment)
	r.add(draw.StepRoot, s.checkSeal(h), "entry %d seals %d tids with the root R, before the draw", s.seal.N, h.N)
	r.add(draw.StepBeacon, s.checkBeacon(h), "%s", s.beaconText(h))
	r.add(draw.StepSeed, s.checkSeed(h), "entry %d draws with S, beacon and seed of the published draw", s.draw.N)
	var early error
	if s.opened >= 0 && s.opened < s.draw.N {
		early = fmt.Errorf("entry %d let the lobby in before", s.opened)
	}
	r.add(StepFrontier, early, "nobody of the lobby was let in before the draw")
	if h.Log == nil {
		return
	}
	err := w.checkPrefix(r.Checkpoint.Origin, h.Log.Size, h.Log.Root)
	if err == nil && h.Log.Size <= s.draw.N {
		err = fmt.Errorf("the draw is entry %d, after that", s.draw.N)
	}
	r.add(StepLog, err, "the published draw names the log with %d entries", h.Log.Size)
}

func (s *editionState) checkCommit(h *draw.Header) error {
	c := s.commit
	switch {
	case c.Room != h.Room:
		return fmt.Errorf("the log is of room %q, the draw of %q", c.Room, h.Room)
	case c.Rule != h.Rule:
		return fmt.Errorf("the rule was to be %q, the draw is by %q", c.Rule, h.Rule)
	case c.Commitment != h.Commitment:
		return fmt.Errorf("committed was C = %v, the draw has %v", c.Commitment, h.Commitment)
	}
	return nil
}

func (s *editionState) checkSeal(h *draw.Header) error {
	if s.seal.Root != h.Root || s.seal.Count != h.N {
		return fmt.Errorf("sealed were %d tids with R = %v, the draw has %d with %v", s.seal.Count, s.seal.Root, h.N, h.Root)
	}
	return nil
}

// checkBeacon checks that the draw used the source of randomness that the log's Seal entry announced. For drand, it
// also checks that the entry predates the round, so that the random value was still unknown.
func (s *editionState) checkBeacon(h *draw.Header) error {
	if s.seal.Source != h.Beacon.Source || s.seal.Round != h.Beacon.Round {
		return fmt.Errorf("the seal names round %d of %q, the draw uses round %d of %q", s.seal.Round, s.seal.Source,
			h.Beacon.Round, h.Beacon.Source)
	}
	if h.Beacon.Mode() != draw.ModeDrand {
		return nil
	}
	if out := draw.Quicknet().TimeOf(h.Beacon.Round); !out.After(s.seal.At) {
		return fmt.Errorf("round %d came out at %v, and the list was sealed at %v: its value was known",
			h.Beacon.Round, out, s.seal.At)
	}
	return nil
}

func (s *editionState) beaconText(h *draw.Header) string {
	switch h.Beacon.Mode() {
	case draw.ModeDrand:
		out := draw.Quicknet().TimeOf(h.Beacon.Round)
		return fmt.Sprintf("the seal names the beacon, round %d of %s, %v before it came out", h.Beacon.Round,
			h.Beacon.Source, out.Sub(s.seal.At))
	case draw.ModeEntered:
		return fmt.Sprintf("the seal names the beacon, %q", h.Beacon.Source)
	}
	return "the seal says that there is no beacon"
}

func (s *editionState) checkSeed(h *draw.Header) error {
	d := s.draw
	switch {
	case d.Secret.Commitment() != s.commit.Commitment:
		return fmt.Errorf("SHA-256 of the secret is %v, committed was %v", d.Secret.Commitment(), s.commit.Commitment)
	case d.Secret != h.Secret || d.Beacon != h.Beacon:
		return errors.New("the log has another secret or another beacon")
	case d.Seed != h.DeriveSeed():
		return fmt.Errorf("the log has the seed %v, it should be %v", d.Seed, h.DeriveSeed())
	}
	return nil
}
