package ledger_test

import (
	"bytes"
	"errors"
	"testing"

	"ticketrush/ledger"
)

func TestRecordKeys(t *testing.T) {
	t.Parallel()
	type start struct {
		keys                        string // a letter for each key; a is the file's first key
		old, force, rejected, fresh bool   // old: a release up to schema 31; fresh: from `keys new`
	}
	for name, starts := range map[string][]start{
		"rotation": {{keys: "a"}, {keys: "ab"}, {keys: "ba"}, {keys: "b"}, {keys: "ba"}, {keys: "b"},
			{keys: "a", rejected: true}},
		"foreign file": {{keys: "a"}, {keys: "x", fresh: true, rejected: true}, {keys: "y", rejected: true}, {keys: "a"}},
		"lost keys":    {{keys: "a"}, {keys: "x", force: true}, {keys: "x"}, {keys: "a", rejected: true}},
		"upgrade":      {{keys: "a", old: true}, {keys: "x", fresh: true, rejected: true}, {keys: "ba"}, {keys: "b"}},
		"upgrade that ends a rotation": {{keys: "a", old: true}, {keys: "ba", old: true}, {keys: "b"},
			{keys: "y", rejected: true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newBench(t, database(t).DSN).db
			for i, s := range starts {
				keys := ledger.NodeKeys{Force: s.force, Rotated: !s.fresh && !bytes.ContainsRune([]byte(s.keys), 'a')}
				for _, key := range []byte(s.keys) {
					keys.Marks = append(keys.Marks, bytes.Repeat([]byte{key}, 16))
				}
				var want error
				if s.rejected {
					want = ledger.ErrKeysMismatch
				}
				if !s.old {
					checked := l.CheckKeys(t.Context(), keys)
					if err := l.RecordKeys(t.Context(), keys); !errors.Is(checked, want) || !errors.Is(err, want) {
						t.Fatalf("start %d: check %v, record %v; want %v", i, checked, err, want)
					}
				}
				if !s.rejected {
					if _, _, err := l.LimitsKey(t.Context(), keys.Marks); err != nil {
						t.Fatal(err)
					}
				}
			}
		})
	}
}
