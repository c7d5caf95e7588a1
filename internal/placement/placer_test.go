package placement

import (
	"slices"
	"testing"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

func TestAdjacentSeatsArePreferredToTheBestSegment(t *testing.T) {
	t.Parallel()
	f := newFixture(stock.CodeOK, stock.CodeOK)
	f.respond = func(cmd stock.Command) stock.Code {
		if cmd.Segment == 1 && cmd.Ask.Together == stock.TogetherRequired {
			return stock.CodeNotTogether
		}
		return stock.CodeOK
	}
	if got := f.place(t, bestAvailable(4, stock.TogetherPreferred), stock.CodeOK).Answer.Hold.Segment; got != 2 {
		t.Errorf("got segment %d, want 2", got)
	}
}

func TestSoldOutRequiresEverySegment(t *testing.T) {
	t.Parallel()
	sold, held := stock.Counts{Capacity: 4, Sold: 4}, stock.Counts{Capacity: 4, Sold: 3, Held: 1}
	for name, c := range map[string]struct {
		owner  stock.Code // the response of segment 2; segment 1 is sold out
		counts map[stock.SegmentNo]stock.Counts
		stale  bool
		want   stock.Code
	}{
		"confirmed by owners": {stock.CodeSoldOut, nil, true, stock.CodeSoldOut},
		"confirmed by counts": {stock.CodeAllHeld, map[stock.SegmentNo]stock.Counts{2: sold}, false, stock.CodeSoldOut},
		"one seat is held":    {stock.CodeAllHeld, map[stock.SegmentNo]stock.Counts{2: held}, false, stock.CodeAllHeld},
		"stale counts":        {stock.CodeAllHeld, map[stock.SegmentNo]stock.Counts{2: sold}, true, stock.CodeAllHeld},
		"missing counts":      {stock.CodeAllHeld, nil, false, stock.CodeAllHeld},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(stock.CodeSoldOut, c.owner)
			f.counts, f.stale = c.counts, c.stale
			f.place(t, bestAvailable(1, stock.TogetherAny), c.want)
		})
	}
}

func TestSoldOutCacheExpires(t *testing.T) {
	t.Parallel()
	f := newFixture(stock.CodeSoldOut)
	wantQueries := func(when string, want int) {
		t.Helper()
		if f.place(t, bestAvailable(1, stock.TogetherAny), stock.CodeSoldOut); len(f.queried) != want {
			t.Errorf("%s: %d queries, want %d", when, len(f.queried), want)
		}
	}
	wantQueries("first request", 1)
	f.now = f.now.Add(SoldOutTTL - 1)
	wantQueries("within the TTL", 0)
	f.now = f.now.Add(1)
	wantQueries("after the TTL", 1)
	f.event.Version++
	wantQueries("after a change of the event", 1)
}

func TestQueriesAreLimited(t *testing.T) {
	t.Parallel()
	f := newFixture(slices.Repeat([]stock.Code{stock.CodeSoldOut}, 3*maxTries)...)
	if f.place(t, bestAvailable(1, stock.TogetherAny), stock.CodeAllHeld); len(f.queried) != maxTries {
		t.Errorf("%d queries, want %d", len(f.queried), maxTries)
	}
}

func TestSplitPartyKeepsTicketOrderAndHoldID(t *testing.T) {
	t.Parallel()
	f := newFixture(stock.CodeAllHeld, stock.CodeAllHeld, stock.CodeAllHeld)
	for i := range byte(3) {
		f.caller.Quotas = append(f.caller.Quotas, stock.Quota{Dimension: stock.DimensionDocument, Key: uuid.UUID{i}})
	}
	req := bestAvailable(3, stock.TogetherAny)
	req.Ask.Types = []int16{0, 1, 2}
	f.counts = map[stock.SegmentNo]stock.Counts{1: {Free: 2}, 3: {Free: 2}}
	f.place(t, req, stock.CodeOK)
	if !slices.Equal(f.wide.Segments, []stock.SegmentNo{1, 3}) || !slices.Equal(f.legs[1].Ask.Types, []int16{2}) ||
		!slices.Equal(f.legs[1].Quotas, f.caller.Quotas[2:]) {
		t.Errorf("got legs %+v", f.legs)
	}
	first := f.wide.ID
	f.counts = map[stock.SegmentNo]stock.Counts{2: {Free: 2}, 3: {Free: 2}}
	if f.place(t, req, stock.CodeOK); f.wide.ID != first {
		t.Errorf("a retry with a different split has ID %v, want %v", f.wide.ID, first)
	}
	f.place(t, bestAvailable(3, stock.TogetherRequired), stock.CodeAllHeld)
}

func TestRejectedRetryReplaysTheEarlierResult(t *testing.T) {
	t.Parallel()
	f, req := newFixture(stock.CodeSoldOut), bestAvailable(1, stock.TogetherAny)
	f.record, f.live = &Record{Fingerprint: f.caller.Idempotency.Fingerprint, Hold: uuid.UUID{9}}, true
	if got := f.place(t, req, stock.CodeReplay); !got.Held() || got.Answer.Hold.ID != f.record.Hold {
		t.Errorf("got %+v, want the recorded hold", got)
	}
	f.live = false
	if got := f.place(t, req, stock.CodeNoHold); !got.Expired {
		t.Errorf("got %+v, want Expired", got)
	}
	f.record.Fingerprint = uuid.UUID{8}
	f.place(t, req, stock.CodeKeyReused)
}

func TestVisitorYieldsToTheWaitlist(t *testing.T) {
	t.Parallel()
	f, req := newFixture(stock.CodeOK, stock.CodeOK), bestAvailable(1, stock.TogetherAny)
	f.turn = &returns.Turn{Position: 3}
	f.place(t, req, stock.CodeOK) // callers without a pass are exempt

	f.caller.Admitted = true
	if got := f.place(t, req, stock.CodeAllHeld); !got.Yielded || got.Turn.Position != 3 || len(f.queried) > 0 {
		t.Errorf("got %+v after querying %v", got, f.queried)
	}

	f.turn = &returns.Turn{Allowed: true, Segments: []stock.SegmentNo{2}}
	hold := f.place(t, req, stock.CodeOK).Answer.Hold
	if last := f.words[len(f.words)-1]; hold.Segment != 2 || last.Say != returns.Got || last.Hold != hold.ID {
		t.Errorf("got a hold in segment %d; the waitlist received %+v", hold.Segment, last)
	}
}

func TestPrivateAllocationsBypassTheWaitlist(t *testing.T) {
	t.Parallel()
	f, req := newFixture(stock.CodeOK), bestAvailable(1, stock.TogetherAny)
	f.caller.Admitted, f.turn = true, &returns.Turn{Position: 3}
	members := stock.Allocation(1).Mask()
	req.SetAllocations(stock.Public.Mask() | members)
	f.respond = func(cmd stock.Command) stock.Code {
		if cmd.Ask.Allocations != members {
			t.Errorf("requested allocations %b, want %b", cmd.Ask.Allocations, members)
		}
		return stock.CodeOK
	}
	f.place(t, req, stock.CodeOK)
}

func TestRejectedVisitorJoinsTheWaitlist(t *testing.T) {
	t.Parallel()
	f := newFixture(stock.CodeAllHeld)
	f.caller.Admitted = true
	got := f.place(t, bestAvailable(1, stock.TogetherAny), stock.CodeAllHeld)
	if !got.Waiting || got.Yielded || len(f.words) != 1 || f.words[0].Say != returns.Refused {
		t.Errorf("got %+v; the waitlist received %+v", got, f.words)
	}
}

func TestEmptyWaitlistCostsNoMessageOrAllocation(t *testing.T) {
	f, req := newFixture(stock.CodeOK), bestAvailable(1, stock.TogetherAny)
	at := attempt{Placer: f.placer, event: f.event, caller: Caller{Admitted: true}}
	if n := testing.AllocsPerRun(100, func() { at.checkWaitlist(t.Context(), &req) }); n != 0 || len(f.words) > 0 {
		t.Errorf("%v allocations and %d messages, want none", n, len(f.words))
	}
}
