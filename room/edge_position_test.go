package room

import (
	"testing"
	"time"
)

// The owner has acknowledged both places, but its document counts only the first.
func TestPositionCountsPlacesThatTheDocumentLacks(t *testing.T) {
	t.Parallel()
	first := uint64(ClassArrival)<<61 + 100
	e := NewEdge("a", 1, time.Now())
	e.issued[ClassArrival].Add(first)
	e.issued[ClassArrival].Add(first + 50)
	e.doc = &Document{Histogram: histogram{{first - 1, 0}, {first, 1}}}
	if a, b := e.position(first), e.position(first+50); a != 1 || b != 2 {
		t.Errorf("got the positions %d and %d, want 1 and 2", a, b)
	}
}
