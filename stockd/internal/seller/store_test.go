package seller

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
)

// countingLedger counts reads, and fails them while err is set.
type countingLedger struct {
	Ledger
	reads int
	err   error
}

func (l *countingLedger) SellerGet(ctx context.Context, organiser string, after, upTo int32) (db.SellerGetRow, error) {
	if l.reads++; l.err != nil {
		return db.SellerGetRow{}, l.err
	}
	return l.Ledger.SellerGet(ctx, organiser, after, upTo)
}

func TestStoreOnTwoNodes(t *testing.T) {
	t.Parallel()
	ctx, now := t.Context(), time.Now()
	l, err := ledger.Open(ctx, ledgertest.Database(t).DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	counted, clock := &countingLedger{Ledger: l.Queries}, func() time.Time { return now }
	writer, reader := NewStore(l.Queries, clock), NewStore(counted, clock)
	save := func(base Profile, name string) Profile {
		t.Helper()
		p, err := writer.Save(ctx, "arts", base, Profile{Details: Details{Name: name}, Logo: Logo("logo")})
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	expect := func(what, name string, reads int) {
		t.Helper()
		if p, err := reader.Lookup(ctx, "arts"); err != nil || p.Name != name || counted.reads != reads {
			t.Errorf("%s: got %q after %d reads, %v", what, p.Name, counted.reads, err)
		}
	}
	expect("no profile", "", 1)
	first := save(Profile{}, "First")
	expect("within the TTL", "", 1)
	now = now.Add(CacheTTL)
	expect("after the TTL", "First", 2)

	save(first, "Second")
	if _, err := writer.Save(ctx, "arts", first, Profile{Details: Details{Name: "Lost"}}); !errors.Is(err, ErrStale) {
		t.Errorf("saving over an outdated version: %v", err)
	}
	if p, err := reader.LookupAtLeast(ctx, "arts", 2); err != nil || p.Name != "Second" || string(p.Logo) != "logo" {
		t.Errorf("a version that another node served: %+v, %v", p, err)
	}
	now, counted.err = now.Add(CacheTTL), ledger.ErrUnavailable
	expect("during an outage", "Second", 4)
	expect("later in the outage", "Second", 4)
	if _, err := reader.Lookup(ctx, "other"); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("an unknown organiser during an outage: %v", err)
	}
	if _, err := l.SQL().ExecContext(ctx, "UPDATE ledger.sellers SET name = 'Changed'"); err == nil {
		t.Error("a stored version was changed")
	}
}

// fixedLedger has the versions from 1 to latest of every organiser.
type fixedLedger struct {
	Ledger
	latest int32
}

func (l *fixedLedger) SellerGet(_ context.Context, _ string, after, upTo int32) (db.SellerGetRow, error) {
	if l.latest <= after {
		return db.SellerGetRow{}, sql.ErrNoRows
	}
	return db.SellerGetRow{Version: min(l.latest, upTo), Pages: []byte("{}")}, nil
}

func TestUnknownVersionsAreRateLimited(t *testing.T) {
	t.Parallel()
	now, stored := time.Now(), &fixedLedger{latest: 1}
	counted := &countingLedger{Ledger: stored}
	s := NewStore(counted, func() time.Time { return now })
	for version := range int32(1000) {
		if _, err := s.Version(t.Context(), "arts", 2+version); !errors.Is(err, ErrNoVersion) {
			t.Fatalf("version %d: %v", 2+version, err)
		}
	}
	if counted.reads > 1+bypassesPerSecond {
		t.Errorf("the ledger received %d queries", counted.reads)
	}
	now, stored.latest = now.Add(time.Second), 2
	if p, err := s.Version(t.Context(), "arts", 2); err != nil || p.Version != 2 {
		t.Errorf("a new version, before the cache has expired: %+v, %v", p, err)
	}
}
