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

// In a rolling upgrade, an owner of the last release may read this version's journal. It ignores unknown fields, but
// fails on an unknown record kind. It knows the same kinds as the first version.
func TestJournalHasOnlyReleasedRecordKinds(t *testing.T) {
	t.Parallel()
	var first journal
	firstJournal(t, &first)
	kinds := map[Kind]bool{}
	for _, b := range first.Batches {
		for _, r := range b.Records {
			kinds[r.Kind] = true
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
	if len(r.log) == 0 {
		t.Fatal("the journal is empty")
	}
	for _, b := range r.log {
		for _, record := range b.Records {
			if !kinds[record.Kind] {
				t.Errorf("the last release does not know the kind %q", record.Kind)
			}
		}
	}
}
