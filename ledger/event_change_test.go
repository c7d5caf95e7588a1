package ledger_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// A price changes between the read of the event's row and the read of its prices. The test runs with a node's
// privileges.
func TestAnEventIsReadWithThePricesOfItsVersion(t *testing.T) {
	t.Parallel()
	d, ctx := database(t), t.Context()
	newCloserAt(t, d.DSN)
	db := loginAs(t, d, "ledger_stockd")
	read := func(between func()) ledger.Event {
		events, err := db.EventsBeside(ctx, []int32{1}, func(uuid.UUID, int32) bool { between(); return false })
		if err != nil {
			t.Fatal(err)
		}
		return events[0]
	}
	first, next := read(func() {}), read(func() {})
	next.Tiers[0].Face++
	during := read(func() {
		if _, err := db.EventUpdate(ctx, next, ledger.EventChange{NewTerms: true, Picture: []byte{1}}); err != nil {
			t.Fatal(err)
		}
	})
	if !slices.Equal(during.Tiers, first.Tiers) || len(during.Former) != 0 {
		t.Errorf("during the change: %+v", during)
	}
	after := read(func() {})
	if !slices.Equal(after.Tiers, next.Tiers) || len(after.Former) != 1 ||
		!slices.Equal(after.Former[0].Tiers, first.Tiers) {
		t.Errorf("after it: %+v", after)
	}

	batch, codes := ledger.CodeBatch{ID: uuid.New(), Name: "club"}, []string{"A"}
	made := db.CodesInsert(ctx, first.ID, batch, codes, codes)
	_, revoked := db.CodesRevoke(ctx, time.Now(), batch.ID, "")
	if err := errors.Join(made, revoked); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		edition    int32
		sent, want string
	}{{1, "a", "a"}, {1, "b", "a"}, {2, "c", "c"}, {1, "d", "c"}} {
		if got, err := db.CodeAccessSet(ctx, step.edition, step.sent, first.ID, "A"); err != nil || got != step.want {
			t.Errorf("%+v: the access code is %q, %v", step, got, err)
		}
	}
}
