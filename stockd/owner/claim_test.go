package owner

import (
	"slices"
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

// claimRecorder records a core's claims, so that the test can respond to them.
type claimRecorder struct {
	core   *Core
	mono   time.Duration
	claims [][]stock.PartitionID
}

func newClaimRecorder(t *testing.T, stocked ...stock.PartitionID) *claimRecorder {
	t.Helper()
	core, err := New(Config{Node: "n1"})
	if err != nil {
		t.Fatal(err)
	}
	c := &claimRecorder{core: core, mono: time.Second}
	refs := make([]SegmentRef, 0, len(stocked))
	for i, p := range stocked {
		refs = append(refs, SegmentRef{Event: 1, Segment: stock.SegmentNo(i + 1), Part: p})
	}
	c.step(View{[]string{"n1"}})
	c.step(Segments{refs})
	c.step(SessionOpened{ID: 1, Sent: c.mono})
	c.step(Tick{})
	return c
}

func (c *claimRecorder) step(in Input) {
	for _, e := range c.core.Step(Now{c.mono, wallStart + c.mono.Milliseconds()}, in) {
		if claim, ok := e.(ClaimParts); ok {
			c.claims = append(c.claims, claim.Parts)
		}
	}
}

// denyLast responds to the last claim without granting any partition.
func (c *claimRecorder) denyLast() {
	c.step(Claimed{Session: 1, Asked: c.claims[len(c.claims)-1]})
	c.step(Tick{})
}

// A partition with stock that another node keeps must not block claims for free partitions, which may receive the next
// event or waiting room.
func TestClaimSkipsBusyPartition(t *testing.T) {
	t.Parallel()
	c := newClaimRecorder(t, 7, 9)
	if len(c.claims) != 1 || !slices.Equal(c.claims[0], []stock.PartitionID{7, 9}) {
		t.Fatalf("claims = %v, want one for partitions 7 and 9", c.claims)
	}
	c.denyLast()
	if len(c.claims) != 1 {
		t.Fatalf("empty partitions were claimed without waiting for those with stock: %d claims", len(c.claims))
	}
	for range 20 {
		c.mono += 100 * time.Millisecond
		c.step(Tick{})
		if len(c.claims[len(c.claims)-1]) > 2 {
			break
		}
		c.denyLast()
	}
	if len(c.claims[len(c.claims)-1]) != stock.Partitions-2 || c.mono < 2*time.Second {
		t.Fatalf("%d claims after a denied one, the last for %d partitions", len(c.claims), len(c.claims[len(c.claims)-1]))
	}
	c.denyLast()
	c.mono += time.Second
	c.step(Tick{})
	if last := c.claims[len(c.claims)-1]; !slices.Equal(last, []stock.PartitionID{7, 9}) {
		t.Errorf("retry claimed %d partitions (%v), want 7 and 9", len(last), last[:min(5, len(last))])
	}
}

// A release notification can arrive before the response to an earlier, unsuccessful claim.
func TestReleaseDuringAClaimIsNotForgotten(t *testing.T) {
	t.Parallel()
	c := newClaimRecorder(t, 7, 9)
	c.step(Nudged{[]stock.PartitionID{9, stock.Partitions}})
	c.denyLast()
	if last := c.claims[len(c.claims)-1]; !slices.Equal(last, []stock.PartitionID{9}) {
		t.Errorf("claimed %d partitions (%v) after the release, want only 9", len(last), last[:min(5, len(last))])
	}
}
