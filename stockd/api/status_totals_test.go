package api

import (
	"testing"

	"ticketrush/stockd/web/admin"
)

func TestStatusOmitsStockWithoutPrice(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	// Only category A has a price: two seats of Mixed, and the 30 units of Floor, which has several shards.
	c.event("partly", "section,row,seat,category,capacity\nMixed,1,1,A,\nMixed,1,2,A,\nMixed,1,3,B,\nClosed,1,1,B,\n"+
		"Floor,,,A,30\nTerrace,,,B,40\n", "text/csv", `"adult"`, `{"category":"A","type":"adult","face":1000}`)
	var status admin.Status
	c.until("the counts are current and in the history", func() bool {
		status = decoded[admin.Status](t, c.do(0, "GET", "/admin/status", "", bearerKey(opsKey)).want(t, 200, ""))
		return !status.Events[0].Stale && len(status.History) > 0 && status.History[len(status.History)-1].Free > 0
	})
	sections := status.Events[0].Sections
	if len(sections) != 2 {
		t.Errorf("got %d sections, want only the two that are on sale", len(sections))
	}
	for _, s := range sections {
		if want := map[string]int{"Mixed": 2, "Floor": 30}[s.Name]; s.Capacity != want || s.Free != want {
			t.Errorf("%s: %d free of %d, want %d", s.Name, s.Free, s.Capacity, want)
		}
	}
	if free := status.History[len(status.History)-1].Free; free != 32 {
		t.Errorf("the history has %d free, want 32", free)
	}
}
