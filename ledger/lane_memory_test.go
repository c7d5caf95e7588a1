package ledger_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/uuid"
)

// A lane's backend keeps its heap between flushes, instead of freeing it and faulting it in again.
func TestLaneKeepsItsMemory(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	pid := b.queryInt(`SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND query LIKE '%ledger.flush(%'
		AND pid <> pg_backend_pid()`)
	faults := func() int {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			t.Skip(err)
		}
		_, fields, _ := strings.Cut(string(text), ") ")
		n, err := strconv.Atoi(strings.Fields(fields)[7])
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	const flushes, bound = 40, 5 // page faults per flush
	var before int
	for i := range 2 * flushes {
		if i == flushes { // warm-up is over: the plans are cached
			before = faults()
		}
		buyer := uuid.New()
		id, h := b.hold(seatID(0), seatID(1))
		b.want(b.flush(keyed(limited(h, buyer, 4))), applied)
		b.want(b.flush(keyed(limited(b.op(release, id, held, available, seatID(0), seatID(1)), buyer, 4))), applied)
	}
	n := (faults() - before) / (2 * flushes)
	t.Log(n)
	if n > bound {
		t.Errorf("a flush costs %d page faults, at most %d are expected", n, bound)
	}
}
