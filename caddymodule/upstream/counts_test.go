package upstream

import (
	"strings"
	"testing"
	"time"
)

// The segments of a section are summed, and the number of sections is limited.
func TestCountsSumSegmentsBySection(t *testing.T) {
	t.Parallel()
	c, err := newCounts()
	if err != nil {
		t.Fatal(err)
	}
	left := func(event string) []Left { sections, _ := c.Parts(event); return sections }
	const head = `{"totals":{"capacity":9,"free":6},"segments":[`
	c.recordAvailability("e",
		[]byte(head+`{"section":"A","free":1},{"section":"B","free":2},{"section":"A","free":3}]}`), time.Now())
	if got := left("e"); len(got) != 2 || got[0] != (Left{"A", 4}) || got[1] != (Left{"B", 2}) {
		t.Errorf("%v", got)
	}
	c.recordAvailability("e", []byte(`{"state":"closed",`+head[1:]+`{"section":"A","free":1}]}`), time.Now())
	if got := left("e"); got != nil || c.Left("e") != nil {
		t.Errorf("closed sale: got %v, want nil", got)
	}
	c.recordAvailability("k", []byte(head+`],"categories":[{"category":"I","free":2},{"category":"II","free":0}]}`),
		time.Now())
	if _, got := c.Parts("k"); len(got) != 2 || got[0] != (Left{"I", 2}) || got[1] != (Left{"II", 0}) {
		t.Errorf("by category: %v", got)
	}
	c.recordAvailability("k", []byte(head+`],"categories":[`+strings.Repeat(`{"category":"I","free":2},`,
		sectionsMax)+`{"category":"II","free":0}]}`), time.Now())
	if _, got := c.Parts("k"); len(got) != sectionsMax {
		t.Errorf("got %d categories, want %d", len(got), sectionsMax)
	}
	c.recordAvailability("h", []byte(`{"totals":{"free":1,"held":5},"segments":[{"section":"A","held":2},{"section":"A","held":3}],
		"categories":[{"category":"I"}],"held_by_category":{"I":5}}`), time.Now())
	if sections, categories := c.HeldParts("h"); c.Supply("h").Held != 5 || sections["A"] != 5 || categories["I"] != 5 {
		t.Errorf("held: %+v, by section %v, by category %v", c.Supply("h"), sections, categories)
	}
	if got := left("another"); got != nil {
		t.Errorf("unknown event: got %v, want nil", got)
	}
	many := make([]string, sectionsMax+50)
	for i := range many {
		many[i] = `{"section":"` + strings.Repeat("x", i+1) + `","free":1}`
	}
	c.recordAvailability("e", []byte(head+strings.Join(many, ",")+"]}"), time.Now())
	if got := left("e"); len(got) != sectionsMax {
		t.Errorf("got %d sections, want %d", len(got), sectionsMax)
	}
	c.recordAvailability("e", []byte(head+"]}"), time.Now().Add(-2*supplyTTL))
	if got := left("e"); got != nil {
		t.Errorf("expired counts: got %v, want nil", got)
	}
}
