package cluster

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"

	"ticketrush/client"
)

// KeySize is the length of the gossip key in bytes (AES-256).
const KeySize = 32

// Config configures a Cluster.
type Config struct {
	// Self holds this node's ID and advertised addresses.
	Self client.Node
	// FormatLevel is the newest ledger format that this node can read. Default 1.
	FormatLevel int
	// Bind is the host:port to listen on for gossip, over UDP and TCP. The host is a local address or name. An empty host,
	// 0.0.0.0 or [::] selects all interfaces.
	Bind string
	// Advertise is the host:port that peers connect to. It defaults to Bind, or to a private address of this machine if
	// Bind is a wildcard.
	Advertise string
	// Join lists the gossip addresses of seed nodes. It may include this node's own.
	Join []string
	// Label separates clusters that can reach each other. Default "ticketrush".
	Label string
	// Key encrypts the gossip. Required unless Bind is on loopback.
	Key []byte
	// RejoinEvery is the interval of attempts to join missing seeds. Default 5 s.
	RejoinEvery time.Duration
	// SuspectFor is how long an unresponsive member is suspected before it is declared dead. Default 900 ms. A longer time
	// tolerates stalled machines, but delays the takeover after a crash.
	SuspectFor time.Duration
	// Log receives the messages of this package and of memberlist. It may be nil.
	Log *slog.Logger
}

// Member is a live node.
type Member struct {
	client.Node
	Gossip  string    // gossip address
	Started time.Time // if two processes have the same ID, the later one wins
	Away    bool      // the node reports that it currently cannot own partitions
	// FormatLevel is the newest ledger format that the node can read.
	FormatLevel int
}

// Cluster tracks the cluster's membership. It is safe for concurrent use.
type Cluster struct {
	cfg     Config
	list    *memberlist.Memberlist
	started int64
	meta    atomic.Pointer[[]byte]
	wake    chan struct{} // signalled by the delegates; capacity 1
	seenMu  sync.Mutex
	// seen holds the live nodes by name. They are copies, because memberlist modifies its own under an internal lock.
	seen     map[string]memberlist.Node
	gone     map[string]int64 // node ID → start time of the process that left, Unix ms; guarded by seenMu
	changed  chan struct{}
	members  atomic.Pointer[[]Member]
	seeds    seedState
	stop     chan struct{}
	stopOnce sync.Once
	done     sync.WaitGroup
}

// meta is the metadata that a node gossips about itself.
type meta struct {
	ID       string `json:"id"`
	API      string `json:"api"`
	Internal string `json:"int"`
	TLS      bool   `json:"tls,omitempty"`
	Accounts bool   `json:"accounts,omitempty"`
	Started  int64  `json:"at"` // Unix ms
	Away     bool   `json:"away,omitempty"`
	Format   int    `json:"format,omitempty"`
}

// Validate returns all errors in the configuration.
func (cfg Config) Validate() error {
	var problems []error
	host, _, err := net.SplitHostPort(cfg.Bind)
	if err != nil {
		problems = append(problems, fmt.Errorf("gossip address %q is not host:port: %w", cfg.Bind, err))
	}
	if cfg.Advertise != "" {
		if to, _, err := net.SplitHostPort(cfg.Advertise); err != nil {
			problems = append(problems, fmt.Errorf("the advertised gossip address %q is not host:port: %w", cfg.Advertise, err))
		} else if isWildcardHost(to) {
			problems = append(problems, fmt.Errorf("the advertised gossip address %q has no host: name one that "+
				"others can reach", cfg.Advertise))
		}
	}
	ip := net.ParseIP(host)
	loopback := host == "localhost" || ip != nil && ip.IsLoopback()
	switch n := len(cfg.Key); {
	case n == 0 && !loopback:
		problems = append(problems, fmt.Errorf("gossip on %s needs a key of %d bytes: without one, any host that reaches it ",
			cfg.Bind, KeySize))
	case n != 0 && n != KeySize:
		problems = append(problems, fmt.Errorf("the gossip key has %d bytes, it needs %d", n, KeySize))
	}
	if cfg.Self.ID == "" {
		problems = append(problems, errors.New("the node id is empty"))
	}
	for _, seed := range cfg.Join {
		if _, _, err := net.SplitHostPort(seed); err != nil {
			problems = append(problems, fmt.Errorf("gossip seed %q is not host:port: %w", seed, err))
		}
	}
	return errors.Join(problems...)
}

// Start listens for gossip, joins the cluster and retries missing seeds in the background. It succeeds even if no seed
// responds, since this may be the first node.
func Start(cfg Config) (*Cluster, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.RejoinEvery <= 0 {
		cfg.RejoinEvery = 5 * time.Second
	}
	c := &Cluster{
		cfg: cfg, started: time.Now().UnixMilli(), wake: make(chan struct{}, 1),
		changed: make(chan struct{}, 1), stop: make(chan struct{}),
		seen: map[string]memberlist.Node{}, gone: map[string]int64{},
	}
	if n := len(c.setMeta(true)); n > memberlist.MetaMaxSize {
		return nil, fmt.Errorf("node id and addresses take %d bytes of gossip metadata, at most %d: shorten them", n,
			memberlist.MetaMaxSize)
	}
	c.setMeta(false)
	c.seeds.retry = make(chan struct{}, 1)
	c.members.Store(&[]Member{})
	settings, err := c.memberlistConfig()
	if err != nil {
		return nil, err
	}
	if c.list, err = memberlist.Create(settings); err != nil {
		if strings.Contains(err.Error(), syscall.EADDRINUSE.Error()) { // memberlist does not wrap the error
			err = fmt.Errorf("%w: %w", syscall.EADDRINUSE, err)
		}
		return nil, fmt.Errorf("listen for gossip on %s: %w", cfg.Bind, err)
	}
	c.rejoin()
	c.updateMembers()
	c.done.Go(c.watch)
	c.done.Go(c.rejoinLoop)
	return c, nil
}

// setMeta updates this node's metadata and returns its encoding.
func (c *Cluster) setMeta(away bool) []byte {
	self := c.cfg.Self
	text, err := json.Marshal(meta{self.ID, self.API, self.Internal, self.TLS, self.Accounts, c.started, away,
		c.cfg.FormatLevel})
	if err != nil {
		panic(err) // unreachable: meta has only basic types
	}
	c.meta.Store(&text)
	return text
}

// awayTimeout is the timeout for sending changed metadata.
const awayTimeout = time.Second

// SetAway announces through gossip whether this node is currently unable to own partitions (Member.Away).
func (c *Cluster) SetAway(away bool) error {
	c.setMeta(away)
	return c.list.UpdateNode(awayTimeout)
}

// memberlistConfig returns settings for a local network that detect a crash in about a second.
func (c *Cluster) memberlistConfig() (*memberlist.Config, error) {
	s := memberlist.DefaultLANConfig()
	suffix := make([]byte, 4)
	_, _ = rand.Read(suffix) // never fails
	s.Name = c.cfg.Self.ID + "-" + hex.EncodeToString(suffix)
	if err := c.cfg.applyAddresses(s); err != nil {
		return nil, err
	}
	s.Label = c.cfg.Label
	if s.Label == "" {
		s.Label = "ticketrush"
	}
	s.SecretKey = c.cfg.Key
	s.GossipVerifyIncoming, s.GossipVerifyOutgoing = true, true
	s.ProbeInterval, s.ProbeTimeout = 300*time.Millisecond, 150*time.Millisecond
	s.SuspicionMult, s.SuspicionMaxTimeoutMult = max(3, int(c.cfg.SuspectFor/s.ProbeInterval)), 4
	s.GossipInterval, s.GossipNodes = 50*time.Millisecond, 4
	s.PushPullInterval = 15 * time.Second
	s.TCPTimeout = 2 * time.Second
	s.DeadNodeReclaimTime = time.Second
	s.Delegate, s.Events, s.Conflict = c, c, c
	s.Logger, s.LogOutput = nil, &logWriter{c.cfg.Log}
	return s, nil
}

// Members returns the live nodes, sorted by ID. They include this node until it leaves.
func (c *Cluster) Members() []Member { return *c.members.Load() }

// Changed returns a channel that is signalled when Members may have changed.
func (c *Cluster) Changed() <-chan struct{} { return c.changed }

// Leave broadcasts that this node is leaving, so that peers need not detect a failure. Call Close afterwards.
func (c *Cluster) Leave(timeout time.Duration) error {
	if err := c.list.Leave(timeout); err != nil {
		return fmt.Errorf("leave the cluster: %w", err)
	}
	return nil
}

// Started returns the start time that this process advertises to its peers, in Unix ms.
func (c *Cluster) Started() int64 { return c.started }

// Gone immediately removes a member that has announced that it is leaving, without waiting for gossip. The started
// parameter is the start time of the leaving process, in Unix ms.
func (c *Cluster) Gone(id string, started int64) {
	c.seenMu.Lock()
	c.gone[id] = max(c.gone[id], started)
	c.seenMu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Close stops gossip and background work. Unless Leave was called first, peers treat this as a crash.
func (c *Cluster) Close() {
	c.stopOnce.Do(func() {
		close(c.stop)
		if err := c.list.Shutdown(); err != nil {
			c.cfg.Log.Warn("gossip did not shut down cleanly", "error", err)
		}
	})
	c.done.Wait()
}

// watch rebuilds the member list whenever a delegate signals a change.
func (c *Cluster) watch() {
	for {
		select {
		case <-c.stop:
			return
		case <-c.wake:
			c.updateMembers()
		}
	}
}

func (c *Cluster) updateMembers() {
	c.seenMu.Lock()
	seen, gone := slices.Collect(maps.Values(c.seen)), maps.Clone(c.gone)
	c.seenMu.Unlock()
	var members []Member
	for _, n := range seen {
		var m meta
		if err := json.Unmarshal(n.Meta, &m); err != nil || m.ID == "" {
			c.cfg.Log.Warn("a member has invalid metadata", "name", n.Name, "error", err)
			continue
		}
		if m.Started <= gone[m.ID] {
			continue
		}
		node := client.Node{ID: m.ID, API: m.API, Internal: m.Internal, TLS: m.TLS, Accounts: m.Accounts}
		members = append(members, Member{node, n.Address(), time.UnixMilli(m.Started), m.Away, max(m.Format, 1)})
	}
	slices.SortFunc(members, func(a, b Member) int {
		if by := strings.Compare(a.ID, b.ID); by != 0 {
			return by
		}
		return b.Started.Compare(a.Started)
	})
	members = slices.CompactFunc(members, func(a, b Member) bool { return a.ID == b.ID })
	c.members.Store(&members)
	c.retrySeeds()
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// recordNode stores a membership change. It runs under memberlist's lock, so it must neither block nor call memberlist.
func (c *Cluster) recordNode(n *memberlist.Node, alive bool) {
	c.seenMu.Lock()
	if alive {
		c.seen[n.Name] = memberlist.Node{Name: n.Name, Addr: slices.Clone(n.Addr), Port: n.Port, Meta: slices.Clone(n.Meta)}
	} else {
		delete(c.seen, n.Name)
		var m meta
		if err := json.Unmarshal(n.Meta, &m); err == nil && m.Started <= c.gone[m.ID] {
			delete(c.gone, m.ID) // the gossip has caught up
		}
	}
	c.seenMu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// NotifyJoin, NotifyLeave and NotifyUpdate implement memberlist.EventDelegate.
func (c *Cluster) NotifyJoin(n *memberlist.Node)   { c.recordNode(n, true) }
func (c *Cluster) NotifyLeave(n *memberlist.Node)  { c.recordNode(n, false) }
func (c *Cluster) NotifyUpdate(n *memberlist.Node) { c.recordNode(n, true) }

// NotifyConflict logs that two nodes use the same gossip name.
func (c *Cluster) NotifyConflict(existing, other *memberlist.Node) {
	c.cfg.Log.Error("two nodes use one gossip name", "name", existing.Name, "address",
		existing.Address(), "other", other.Address())
}

// NodeMeta returns this node's metadata.
func (c *Cluster) NodeMeta(int) []byte { return *c.meta.Load() }

// NotifyMsg and the remaining methods of memberlist.Delegate do nothing, because gossip carries only membership.
func (c *Cluster) NotifyMsg([]byte)                {}
func (c *Cluster) GetBroadcasts(int, int) [][]byte { return nil }
func (c *Cluster) LocalState(bool) []byte          { return nil }
func (c *Cluster) MergeRemoteState([]byte, bool)   {}

// logWriter converts memberlist's log lines, such as "2006/01/02 15:04:05 [WARN] memberlist: text", to slog records.
type logWriter struct{ log *slog.Logger }

var _ io.Writer = (*logWriter)(nil)

func (w *logWriter) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	level := slog.LevelInfo
	for tag, l := range map[string]slog.Level{"[DEBUG]": slog.LevelDebug, "[INFO]": slog.LevelInfo,
		"[WARN]": slog.LevelWarn, "[ERR]": slog.LevelError} {
		if _, after, ok := strings.Cut(text, tag); ok {
			level, text = l, strings.TrimSpace(after)
			break
		}
	}
	w.log.Log(context.Background(), level, strings.TrimPrefix(text, "memberlist: "), "from", "memberlist")
	return len(line), nil
}
