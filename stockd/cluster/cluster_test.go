package cluster

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/test/freeport"
)

var key = bytes.Repeat([]byte{7}, KeySize)

func start(t *testing.T, id, bind string, join []string, change func(*Config)) *Cluster {
	t.Helper()
	cfg := Config{Self: client.Node{ID: id, API: id + ":1", Internal: id + ":2"}, Bind: bind, Join: join, Key: key,
		RejoinEvery: 200 * time.Millisecond}
	if change != nil {
		change(&cfg)
	}
	c, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// waitForMembers waits until a node sees exactly these members.
func waitForMembers(t *testing.T, c *Cluster, want string) {
	t.Helper()
	timeout := time.After(2 * time.Minute) // only detects hangs
	for {
		var got []string
		for _, m := range c.Members() {
			got = append(got, m.ID+"="+m.API)
		}
		if strings.Join(got, " ") == want {
			return
		}
		select {
		case <-c.Changed():
		case <-timeout:
			t.Fatalf("members are %v, want %s", got, want)
		}
	}
}

func TestJoinLeaveAndRejoin(t *testing.T) {
	t.Parallel()
	seeds := []string{freeport.Addr(), freeport.Addr(), freeport.Addr()}
	var nodes []*Cluster
	for i, addr := range seeds {
		nodes = append(nodes, start(t, fmt.Sprintf("n%d", i), addr, seeds, nil))
	}
	all := "n0=n0:1 n1=n1:1 n2=n2:1"
	for _, n := range nodes {
		waitForMembers(t, n, all)
	}
	if err := nodes[1].Leave(2 * time.Second); err != nil {
		t.Error(err)
	}
	nodes[1].Close()
	waitForMembers(t, nodes[0], "n0=n0:1 n2=n2:1")
	// Crash, then restart immediately with the same ID and address.
	nodes[2].Close()
	self := client.Node{ID: "n2", API: "n2:9", Internal: "n2:10", TLS: true, Accounts: true}
	again := start(t, "n2", seeds[2], seeds, func(c *Config) { c.Self = self })
	waitForMembers(t, again, "n0=n0:1 n2=n2:9")
	waitForMembers(t, nodes[0], "n0=n0:1 n2=n2:9")
	if got := nodes[0].Members()[1].Node; got != self {
		t.Errorf("the node advertises %+v, but peers see %+v", self, got)
	}
}

// A node that announces that it is leaving is removed before gossip reports it. After a restart it is a member again.
func TestGoneRemovesMemberImmediately(t *testing.T) {
	t.Parallel()
	seeds := []string{freeport.Addr(), freeport.Addr()}
	first, second := start(t, "a", seeds[0], seeds, nil), start(t, "b", seeds[1], seeds, nil)
	waitForMembers(t, first, "a=a:1 b=b:1")
	first.Gone("b", second.Started()-1) // an earlier process
	first.Gone("x", second.Started())
	waitForMembers(t, first, "a=a:1 b=b:1")
	first.Gone("b", second.Started())
	waitForMembers(t, first, "a=a:1")
	if err := second.Leave(2 * time.Second); err != nil {
		t.Error(err)
	}
	second.Close()
	again := start(t, "b", seeds[1], seeds, func(c *Config) { c.Self.API = "b:2" })
	waitForMembers(t, first, "a=a:1 b=b:2")
	waitForMembers(t, again, "a=a:1 b=b:2")
}

func TestMissingSeedsAreRetried(t *testing.T) {
	t.Parallel()
	seeds := []string{freeport.Addr(), freeport.Addr()}
	first := start(t, "a", seeds[0], seeds, nil)
	waitForMembers(t, first, "a=a:1")
	second := start(t, "b", seeds[1], nil, nil) // it has no seeds
	waitForMembers(t, second, "a=a:1 b=b:1")
}

func TestWrongKeyOrLabelCannotJoin(t *testing.T) {
	t.Parallel()
	seeds := []string{freeport.Addr()}
	first := start(t, "a", seeds[0], nil, nil)
	key := start(t, "b", freeport.Addr(), seeds, func(c *Config) { c.Key = bytes.Repeat([]byte{8}, KeySize) })
	label := start(t, "c", freeport.Addr(), seeds, func(c *Config) { c.Label = "another" })
	waitForMembers(t, key, "b=b:1")
	waitForMembers(t, label, "c=c:1")
	waitForMembers(t, first, "a=a:1")
}

func TestBadConfig(t *testing.T) {
	t.Parallel()
	good := func() Config { return Config{Self: client.Node{ID: "a"}, Bind: freeport.Addr(), Key: key} }
	for want, change := range map[string]func(*Config){
		"needs a key":          func(c *Config) { c.Bind, c.Key = "0.0.0.0:7946", nil },
		"has 16 bytes":         func(c *Config) { c.Key = c.Key[:16] },
		"not host:port":        func(c *Config) { c.Bind = "nowhere" },
		"seed \"x\"":           func(c *Config) { c.Join = []string{"x"} },
		"advertised gossip":    func(c *Config) { c.Advertise = "10.0.0.1" },
		"has no host":          func(c *Config) { c.Advertise = "0.0.0.0:7946" },
		"node id is empty":     func(c *Config) { c.Self.ID = "" },
		"bytes of gossip meta": func(c *Config) { c.Self.API = strings.Repeat("x", 600) },
	} {
		cfg := good()
		change(&cfg)
		if c, err := Start(cfg); err == nil {
			c.Close()
			t.Errorf("%s: accepted", want)
		} else if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	taken := start(t, "a", freeport.Addr(), nil, nil)
	if _, err := Start(Config{Self: client.Node{ID: "b"}, Bind: taken.cfg.Bind, Key: key}); err == nil ||
		!strings.Contains(err.Error(), taken.cfg.Bind) {
		t.Errorf("port in use: got %v, want an error that names the address", err)
	}
}

func TestLogLines(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	w := &logWriter{slog.New(slog.NewTextHandler(&out, nil))}
	fmt.Fprintln(w, "2026/01/02 03:04:05 [ERR] memberlist: a failure")
	if !strings.Contains(out.String(), `level=ERROR msg="a failure"`) {
		t.Error(out.String())
	}
}

func TestSuspectForSetsSuspicionTimeout(t *testing.T) {
	t.Parallel()
	for configured, want := range map[time.Duration]time.Duration{0: 900 * time.Millisecond,
		100 * time.Millisecond: 900 * time.Millisecond, time.Minute: time.Minute} {
		s, err := (&Cluster{cfg: Config{Bind: "127.0.0.1:0", SuspectFor: configured,
			Log: slog.New(slog.DiscardHandler)}}).memberlistConfig()
		if err != nil {
			t.Fatal(err)
		}
		// memberlist's formula for up to ten members
		if got := time.Duration(s.SuspicionMult) * s.ProbeInterval; got != want {
			t.Errorf("%v: %v, want %v", configured, got, want)
		}
	}
}
