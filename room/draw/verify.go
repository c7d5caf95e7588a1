package draw

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"ticketrush/room/merkle"
)

// Check is the human-readable result of one verification step.
type Check struct {
	Step    Step
	Text    string // description of the check, with the compared values
	Err     error  // nil unless the check failed
	Skipped bool   // the check could not be performed; Text explains why
}

// Report is the result of VerifyDraw.
type Report struct {
	Header Header
	Checks []Check
	Places []Place // one for each requested tid, in order
}

// Place is one visitor's result in a draw.
type Place struct {
	Tid     Tid
	Member  bool // the tid is on the list; otherwise Rank and Ordinal are 0
	Rank    uint64
	Ordinal int64 // 1 is first
}

// OK reports whether no check failed. Skipped checks do not count as failures.
func (r *Report) OK() bool {
	return !slices.ContainsFunc(r.Checks, func(c Check) bool { return c.Err != nil })
}

func (r *Report) add(step Step, err error, format string, args ...any) {
	var f *Fault
	if errors.As(err, &f) {
		step, err = f.Step, f.Err
	}
	r.Checks = append(r.Checks, Check{Step: step, Text: fmt.Sprintf(format, args...), Err: err})
}

// VerifyDraw streams a published draw and verifies its commitment, beacon, seed, list and root. It also computes the
// rank and ordinal of each given tid. It returns an error only if the file cannot be read; failed checks are in the
// report.
//
// Only the room's log (package openlog) proves that the commitment and root were published in time.
func VerifyDraw(file io.Reader, tids ...Tid) (*Report, error) {
	r := new(Report)
	in, err := NewFileReader(file)
	if err != nil {
		if f := (*Fault)(nil); !errors.As(err, &f) {
			return nil, err
		}
		r.add(StepFormat, err, "a published draw, %s", FileFormat)
		return r, nil
	}
	h := &in.Header
	r.Header = *h
	seed := h.DeriveSeed()
	r.add(StepFormat, nil, "%s: the draw of room %q, edition %d, by the rule %s", h.Format, h.Room, h.Edition, h.Rule)
	r.add(StepSecret, h.checkSecret(), "C = SHA-256(S) = %v", h.Commitment)
	r.add(StepBeacon, h.checkBeacon(), "%s", h.Beacon.describe())
	r.Checks[len(r.Checks)-1].Skipped = h.Beacon.Mode() != ModeDrand
	var wrong error
	if seed != h.Seed {
		wrong = fmt.Errorf("by the rest of the header it is %v", seed)
	}
	r.add(StepSeed, wrong, "the seed is %v", h.Seed)
	if err := r.verifyList(in, seed, tids); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Report) verifyList(in *FileReader, seed Hash, tids []Tid) error {
	ranker := newRankHasher(seed)
	places := make([]Place, len(tids))
	for i, tid := range tids {
		places[i] = Place{Tid: tid, Rank: ranker.rank(&tid), Ordinal: 1}
	}
	var edge merkle.Edge
	for {
		tid, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if f := (*Fault)(nil); errors.As(err, &f) {
			r.add(StepList, err, "%d tids, sorted, each once", in.Header.N)
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the list after %d of %d tids: %w", edge.Size, in.Header.N, err)
		}
		edge.Append(leafHash(&tid))
		if len(places) > 0 {
			updatePlaces(places, tid, ranker.rank(&tid))
		}
	}
	for i := range places {
		if !places[i].Member {
			places[i] = Place{Tid: places[i].Tid}
		}
	}
	var wrong error
	if root := Hash(edge.Root()); root != in.Header.Root {
		wrong = fmt.Errorf("the list has the root %v", root)
	}
	r.add(StepList, wrong, "%d tids, sorted, each once, with the Merkle root R = %v", in.Header.N, in.Header.Root)
	r.Places = places
	return nil
}

// updatePlaces compares one participant of the draw, given by ID and rank, with each of the places being verified. It
// marks the participant's own place as a member, and increments the ordinal of each place behind the participant.
func updatePlaces(places []Place, tid Tid, rank uint64) {
	for i := range places {
		p := &places[i]
		switch {
		case p.Tid == tid:
			p.Member = true
		case rank < p.Rank, rank == p.Rank && keyOf(&tid).compare(keyOf(&p.Tid)) < 0:
			p.Ordinal++
		}
	}
}

// CheckReceipt verifies a receipt against the full draw, including its ordinal. The receipt's tid must have been passed
// to VerifyDraw.
func (r *Report) CheckReceipt(receipt *Receipt) error {
	if !r.OK() {
		return stepErrorf(StepList, "the draw itself does not hold")
	}
	if err := receipt.Verify(Trusted{Commitment: r.Header.Commitment, Root: r.Header.Root}); err != nil {
		return err
	}
	if receipt.Terms != r.Header.Terms {
		return stepErrorf(StepSeed, "the receipt is of another draw")
	}
	for _, p := range r.Places {
		if p.Tid == Tid(receipt.Tid) && p.Member {
			if p.Ordinal != receipt.Ordinal {
				return stepErrorf(StepOrdinal, "the receipt says %d of %d, by the list it is %d",
					receipt.Ordinal, receipt.N, p.Ordinal)
			}
			return nil
		}
	}
	return stepErrorf(StepOrdinal, "the list was not asked for the tid %v", receipt.Tid)
}

// describe returns a description of the beacon for a Check.
func (b *Beacon) describe() string {
	switch b.Mode() {
	case ModeDrand:
		return fmt.Sprintf("round %d of %s, signed by its network: %s", b.Round, b.Source, b.Value)
	case ModeEntered:
		return fmt.Sprintf("entered by hand, compare it with the source yourself: %q of %q, round %d",
			b.Value, b.Source, b.Round)
	}
	return "no beacon (mode operator): the operator knew S while the list was open"
}
