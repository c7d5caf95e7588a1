package doctor

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/ledger/db"
	"ticketrush/stockd/api/conns"
	"ticketrush/stockd/internal/checkup"
)

// node is a process that the ledger or gossip lists.
type node struct {
	name, addr string
	responded  bool // the report and the clock are set
	checkup.Report
	clock clockOffset
}

func (n *node) subject() string { return "node " + n.name + " (" + n.addr + ")" }

// discoveryRounds limits how often findNodes follows the member lists of newly found nodes.
const discoveryRounds = 3

// findNodes fetches the reports of the nodes that have a session, and of the members that those list. If the ledger
// lists none, it starts from the node of the configuration.
func (e *examination) findNodes(ctx context.Context, state *ledgerState) (nodes []*node) {
	done := 0
	add := func(name, addr string) {
		if !slices.ContainsFunc(nodes, func(n *node) bool { return n.addr == addr }) {
			nodes = append(nodes, &node{name: name, addr: addr})
		}
	}
	if state != nil {
		for _, s := range state.sessions {
			add(s.Node, s.InternalAddr)
		}
	}
	if len(nodes) == 0 {
		add(e.config.Node, e.config.InternalAdvertise)
	}
	for range discoveryRounds {
		round := nodes[done:]
		done = len(nodes)
		var probes sync.WaitGroup
		for _, n := range round {
			probes.Go(func() { e.fetchReport(ctx, n) })
		}
		probes.Wait()
		for _, n := range round {
			for _, m := range n.Members {
				add(m.Node, m.Internal)
			}
		}
	}
	return nodes[:done]
}

// fetchReport requests a node's report, and checks its certificate. It adds a finding if that fails.
func (e *examination) fetchReport(ctx context.Context, n *node) {
	dialer, subject := &transit.Dialer{Trust: e.trust}, n.subject()
	p := endpoint{base: "http://" + n.addr, timeout: e.Timeout, header: http.Header{},
		dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, addr)
			if secure, ok := conn.(*tls.Conn); ok {
				e.checkNodeCertificates(subject, secure.ConnectionState())
			}
			return conn, err
		}}
	p.header.Set(client.KeyHeader, e.secrets.Internal)
	var report checkup.Report
	resp, err := p.get(ctx, checkup.Path, &report)
	_, invalid := errors.AsType[*tls.CertificateVerificationError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case err == nil:
		n.responded, n.Report, n.clock = true, report, measureOffset(resp.sent, resp.received, report.Now, 0)
		e.describe(subject, report.Version)
	case errors.Is(err, statusError(http.StatusNotFound)):
		e.add(levelWarning, "versions", subject, "The node runs an older version, which cannot be checked.",
			"Upgrade it (docs/operate/upgrade.md).")
	case errors.Is(err, statusError(http.StatusUnauthorized)), errors.Is(err, statusError(http.StatusForbidden)):
		e.add(levelError, "keys", subject, "The node rejects this configuration's internal key.",
			"Use the same internal_key_file on all nodes.")
	case errors.Is(err, statusError(http.StatusMisdirectedRequest)):
		e.add(levelError, "certificates", subject, "The node requires TLS, and this configuration has none.",
			"Set tls_cert_file and tls_ca_file on all nodes (docs/operate/keys.md).")
	case invalid || plain:
		e.addMessage(levelError, "certificates", subject, err.Error(),
			"Issue a new certificate with stockd keys certificate.")
	default:
		e.add(levelUnreachable, "cluster", subject, err.Error(),
			"Start the node, or let this machine reach its internal address.")
	}
}

// checkNodes checks each node, and compares them. The state is nil if the ledger could not be read.
func (e *examination) checkNodes(all []*node, state *ledgerState) {
	nodes := slices.DeleteFunc(slices.Clone(all), func(n *node) bool { return !n.responded })
	e.compareSettings(nodes)
	for _, n := range nodes {
		e.checkNode(n)
		e.checkMembership(n, nodes)
		if state != nil {
			e.checkSession(n, state)
		}
	}
	if state != nil {
		e.checkConnections(all, state)
	}
	versions := groups{}
	for _, n := range nodes {
		versions.add(n.Version, n.subject())
	}
	if len(versions) > 1 {
		e.add(levelWarning, "versions", "nodes", "The nodes run different versions: "+versions.withValues()+".",
			"Finish the upgrade before the sale (docs/operate/upgrade.md).")
	}
}

// compareSettings reports the settings that must be equal on all nodes and are not.
func (e *examination) compareSettings(nodes []*node) {
	for setting, value := range e.local.Shared {
		values := groups{value: {configSubject}}
		for _, n := range nodes {
			if value, ok := n.Shared[setting]; ok {
				values.add(value, n.subject())
			}
		}
		if len(values) > 1 {
			e.add(levelError, "settings", "nodes", "These groups differ in "+setting+": "+values.String()+".",
				"Use the same on all nodes, and restart those whose configuration has changed.")
		}
		if setting == "gossip_key_file" || setting == "cluster" {
			e.gossipSplit = e.gossipSplit || slices.ContainsFunc(nodes, func(n *node) bool {
				return n.Shared[setting] != nodes[0].Shared[setting]
			})
		}
	}
}

// checkNode reports the problems that a node's report shows by itself.
func (e *examination) checkNode(n *node) {
	e.checkSettings(n.subject(), &n.Settings)
	if len(n.NotReady) > 0 && !e.gossipSplit {
		e.add(levelError, "cluster", n.subject(), "The node is not ready: "+strings.Join(n.NotReady, ", and ")+".",
			e.notReadyFix("If it has just started, run the check again. Otherwise see its log."))
	}
	for _, seed := range n.UnansweredSeeds {
		if !e.gossipSplit {
			e.add(levelUnreachable, "cluster", "seed "+seed, "The gossip seed "+seed+" does not answer.",
				"Start that node, or correct join: it lists the nodes' gossip_addr.")
		}
	}
	if fitting, warning := conns.Within(n.ConnectionsMax, n.FilesMax); fitting < n.ConnectionsMax {
		e.addMessage(levelWarning, "files", n.subject(), warning+", or lower connections_max", "")
	}
	for _, alarm := range n.Alarms {
		e.add(levelError, "services", n.subject(), alarm.Text, alarm.Fix)
	}
}

// notReadyFix returns the fix for a node or room that is not ready. Neither can be ready without the ledger.
func (e *examination) notReadyFix(fix string) string {
	if e.ledgerDown {
		return "Make Postgres reachable first, and run the check again."
	}
	return fix
}

// checkMembership reports the running nodes that n does not see in gossip, and those that have its name.
func (e *examination) checkMembership(n *node, nodes []*node) {
	var missing []string
	for _, other := range nodes {
		if other != n && other.Node == n.Node {
			e.add(levelError, "cluster", n.subject(), "Several processes have the name "+n.Node+".",
				"Stop all but one, or give each its own name in the setting node (STOCKD_NODE).")
		} else if !slices.ContainsFunc(n.Members, func(m checkup.Member) bool { return m.Node == other.Node }) {
			missing = append(missing, other.Node)
		}
	}
	if len(missing) > 0 && !e.gossipSplit {
		e.add(levelError, "cluster", n.subject(), "Gossip does not reach "+strings.Join(missing, ", ")+".",
			"Set join to the other nodes' gossip_addr, and open that port for TCP and UDP.")
	}
}

// checkSession compares a node and the members that it lists with the ledger.
func (e *examination) checkSession(n *node, state *ledgerState) {
	if !slices.ContainsFunc(state.sessions, func(s db.LiveNodesRow) bool { return s.InternalAddr == n.addr }) {
		e.add(levelError, "cluster", n.subject(), "The node has no session in this ledger: it cannot reach Postgres, or "+
			"it uses another database or another primary.",
			"Give all nodes the same connection string, and make sure that only one primary runs.")
	}
	if state.standbys > 0 && !n.StateFile {
		e.add(levelWarning, "replication", n.subject(),
			"state_file is not set, so a failover that loses sales while all nodes are stopped goes unnoticed.",
			"Set state_file (docs/operate/high-availability.md).")
	}
	for _, m := range n.Members {
		if m.FormatLevel < state.formatLevel {
			e.add(levelError, "versions", (&node{name: m.Node, addr: m.Internal}).subject(), fmt.Sprintf("The node cannot "+
				"sell: it supports format level %d, and the ledger has level %d.", m.FormatLevel, state.formatLevel),
				"Upgrade stockd on that node, or stop it.")
		}
	}
}
