package cluster

import (
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/test/freeport"
)

// lineCounter counts the log lines that contain a text.
type lineCounter struct {
	text string
	n    atomic.Int32
}

func (c *lineCounter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), c.text) {
		c.n.Add(1)
	}
	return len(line), nil
}

func TestUnansweredSeedsAreReported(t *testing.T) {
	t.Parallel()
	own, other := freeport.Addr(), freeport.Addr()
	byName := strings.NewReplacer("127.0.0.1", "localhost").Replace
	warnings := &lineCounter{text: `level=WARN msg="no gossip seed answers`}
	first := start(t, "a", own, []string{byName(own), byName(other)}, func(c *Config) {
		c.Log, c.RejoinEvery = slog.New(slog.NewTextHandler(warnings, nil)), time.Hour
	})
	if got := first.UnansweredSeeds(); !first.Isolated() || !slices.Equal(got, []string{byName(other)}) {
		t.Errorf("a node that reaches only itself: isolated %v, unanswered %v", first.Isolated(), got)
	}
	if n := warnings.n.Load(); n != 1 {
		t.Errorf("%d warnings at the start, want 1", n)
	}
	start(t, "b", other, []string{own}, nil)
	testkit.Until(t, "the new member is recognized as the seed", func() bool { return len(first.UnansweredSeeds()) == 0 })

	only := freeport.Addr()
	if start(t, "c", only, []string{only, byName(only)}, nil).Isolated() {
		t.Error("a node that is its own only seed is isolated")
	}
}
