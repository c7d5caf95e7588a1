package cluster

import (
	"log/slog"
	"net"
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

// An unreachable seed takes seconds to fail, which must not add up during a shutdown.
func TestCloseSkipsRemainingSeeds(t *testing.T) {
	t.Parallel()
	seeds := []string{freeport.Addr(), freeport.Addr()}
	c := start(t, "a", freeport.Addr(), seeds, func(c *Config) { c.RejoinEvery = time.Hour })
	var listeners []net.Listener
	for _, seed := range seeds {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", seed)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		listeners = append(listeners, l)
	}
	c.seeds.retry <- struct{}{}
	attempt, err := listeners[0].Accept()
	if err != nil {
		t.Fatal(err)
	}
	go func() { <-c.stop; _ = attempt.Close() }()
	c.Close()

	// Connections are accepted in order, so the test's own comes first unless the cluster has connected.
	own, err := new(net.Dialer).DialContext(t.Context(), "tcp", seeds[1])
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	first, err := listeners[1].Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if first.RemoteAddr().String() != own.LocalAddr().String() {
		t.Error("the cluster contacted a seed after Close")
	}
}
