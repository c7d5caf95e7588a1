package room

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func filterOf(mode string, free, ceiling int, accounts string) *Filter {
	return &Filter{Mode: mode, Free: &free, Ceiling: &ceiling, Accounts: accounts}
}

// Filter overrides reach every edge, and survive partial updates, new editions and new owners until they are reset.
func TestFilterOverridesReachEdges(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	base := newState(start.UnixMilli())
	now := start
	set := func(change Filter, reset bool, want *Filter) {
		t.Helper()
		now = now.Add(time.Second)
		if err := r.SetFilter(now, change, reset, "test"); err != nil {
			t.Fatal(err)
		}
		if r.sync(now); !reflect.DeepEqual(r.edge.owner.Filter, want) {
			t.Fatalf("the edge has filter %+v, want %+v", r.edge.owner.Filter, want)
		}
		restored, err := Restore(Settings{}, base, throughJSON(t, r.log), now)
		if err != nil || !reflect.DeepEqual(restored.state.Filter, want) {
			t.Fatalf("filter after Restore = %+v, %v", restored.state.Filter, err)
		}
	}
	none := 0
	if r.edge.owner.Filter != nil {
		t.Fatalf("the edge's initial filter is %+v", r.edge.owner.Filter)
	}
	set(*filterOf("on", 64, 1000, "required"), false, filterOf("on", 64, 1000, "required"))
	set(Filter{Accounts: "optional"}, false, filterOf("on", 64, 1000, "optional"))
	set(Filter{Mode: "shadow", Ceiling: &none}, false, filterOf("shadow", 64, 0, "optional"))
	r.NewEdition(now, "test")
	set(Filter{Free: &none}, false, filterOf("shadow", 0, 0, "optional"))
	set(Filter{Mode: "off"}, true, &Filter{Mode: "off"})
	set(Filter{}, true, nil)
}

func TestInvalidFilterIsRejected(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	below, much := -1, filterMax+1
	for _, c := range []struct {
		change  Filter
		wantErr string
	}{
		{Filter{}, `give "mode"`},
		{Filter{Mode: "of"}, `"mode" "of"`},
		{Filter{Accounts: "yes"}, `"accounts" "yes"`},
		{Filter{Free: &below}, `"free" -1`},
		{Filter{Ceiling: &much}, `"ceiling" 1000001`}, {*filterOf("", 64, 32, ""), `at least "free", which is 64`},
	} {
		err := r.SetFilter(start, c.change, false, "test")
		if err == nil || !strings.Contains(err.Error(), c.wantErr) || r.state.Filter != nil {
			t.Errorf("%+v: %v, want %s; in force: %+v", c.change, err, c.wantErr, r.state.Filter)
		}
	}
}
