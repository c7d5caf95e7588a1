package room

import (
	"encoding/json"
	"os"
	"testing"
	"time"
)

// journal is a room's stored data, with the state that it should restore.
type journal struct {
	Settings Settings `json:"settings"`
	Snapshot State    `json:"snapshot"`
	Batches  []Batch  `json:"batches"`
	After    State    `json:"after"`
}

// firstJournal reads the journal that the first released version wrote. It has records of all its kinds.
func firstJournal(t *testing.T, into any) {
	t.Helper()
	text, err := os.ReadFile("testdata/journal.json")
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// sameState compares the stored form of two states. It ignores fields that a new owner changes, and those that the
// first version lacks.
func sameState(t *testing.T, got, want State) {
	t.Helper()
	got.Fence, got.Turns, got.Filter = want.Fence, want.Turns, want.Filter
	for name, e := range want.Edges {
		if other := got.Edges[name]; other != nil {
			other.Heard = e.Heard
		}
	}
	is, _ := json.Marshal(got)
	was, _ := json.Marshal(want)
	if string(is) != string(was) {
		t.Errorf("restored:\n%s\nwant:\n%s", is, was)
	}
}

func TestRestoreFirstVersionJournal(t *testing.T) {
	t.Parallel()
	var j journal
	firstJournal(t, &j)
	r, err := Restore(j.Settings, j.Snapshot, j.Batches, time.UnixMilli(j.After.At))
	if err != nil {
		t.Fatal(err)
	}
	sameState(t, r.state, j.After)
}

// In a rolling upgrade, a first-version owner may read this version's journal. It ignores unknown fields, but fails on
// an unknown record kind.
func TestTheFirstVersionReadsTheJournal(t *testing.T) {
	t.Parallel()
	type record map[string]json.RawMessage
	var first struct{ Batches []struct{ Records []record } }
	firstJournal(t, &first)
	kinds, fields := map[string]bool{}, map[string]bool{}
	for _, b := range first.Batches {
		for _, r := range b.Records {
			kinds[string(r["k"])] = true
			for name := range r {
				fields[name] = true
			}
		}
	}
	r := newFullRoom(t, Settings{})
	r.join(r.now, tid(10), ClassArrival)
	r.run(30 * time.Minute)
	requeuedRank(t, r.claim(tid(0), r.join(r.now, tid(0), ClassArrival)))
	if err := r.SetFilter(r.now, Filter{Mode: "shadow"}, false, "test"); err != nil {
		t.Fatal(err)
	}
	r.store(r.now)
	skipped := 0
	for i := range r.log {
		for j := range r.log[i].Records {
			text, err := json.Marshal(r.log[i].Records[j])
			var known record
			if err == nil {
				err = json.Unmarshal(text, &known)
			}
			if err != nil || !kinds[string(known["k"])] {
				t.Fatalf("the first version does not know the kind of %s, %v", text, err)
			}
			for name := range known {
				if !fields[name] {
					delete(known, name)
					skipped++
				}
			}
			text, _ = json.Marshal(known)
			r.log[i].Records[j] = Record{}
			if err := json.Unmarshal(text, &r.log[i].Records[j]); err != nil {
				t.Fatal(err)
			}
		}
	}
	old, err := Restore(r.set, r.base, r.log, r.now)
	if err != nil {
		t.Fatal(err)
	}
	old.state.Gone = r.state.Gone // the old version counts a requeued place only when it claims
	if sameState(t, old.state, r.state.clone()); skipped == 0 {
		t.Error("no field was skipped, so the test is vacuous")
	}
}
