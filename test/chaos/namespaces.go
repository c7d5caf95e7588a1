package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// namespaces puts each node in its own network namespace, connected through a router in another. The router can drop
// packets silently in either direction, so that neither side gets an error. Postgres uses a Unix socket and is not
// affected.
//
//	node 1 ── 10.213.1.0/30 ──┐
//	node 2 ── 10.213.2.0/30 ──┼── router ── 10.213.9.0/30 ── this machine: Caddy, the crowd
//	node 3 ── 10.213.3.0/30 ──┘
type namespaces struct {
	name string // prefix of the namespace names
	undo [][]string
}

const (
	network  = "10.213."
	outside  = 9 // subnet number of the host's link to the router
	ruleBase = 100
)

// newNamespaces creates the namespaces and their links. It returns errUnsupported if that fails, usually for lack of
// privileges.
func newNamespaces(ctx context.Context) (s *namespaces, err error) {
	s = &namespaces{name: "trc" + strconv.Itoa(os.Getpid()%10000)}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("%w: make network namespaces: %w", errUnsupported, err), s.close())
		}
	}()
	router := s.name + "r"
	if err := s.make(ctx, router); err != nil {
		return s, err
	}
	for i := 1; i <= nodes; i++ {
		if err := s.make(ctx, s.node(i)); err != nil {
			return s, err
		}
		if err := s.connect(ctx, i, s.node(i), router); err != nil {
			return s, err
		}
	}
	if err := s.connect(ctx, outside, "", router); err != nil {
		return s, err
	}
	return s, ip(ctx, "netns", "exec", router, "sysctl", "-qw", "net.ipv4.ip_forward=1")
}

func (s *namespaces) node(i int) string { return s.name + strconv.Itoa(i) }

func (s *namespaces) make(ctx context.Context, name string) error {
	if err := ip(ctx, "netns", "add", name); err != nil {
		return err
	}
	s.undo = append(s.undo, []string{"netns", "del", name})
	return ip(ctx, "-n", name, "link", "set", "lo", "up")
}

// connect links a network namespace to the router with a veth pair. If the from parameter is empty, it links the host
// instead.
func (s *namespaces) connect(ctx context.Context, i int, from, router string) error {
	near, far := fmt.Sprintf("%sv%d", s.name, i), fmt.Sprintf("%sw%d", s.name, i)
	if err := ip(ctx, "link", "add", near, "type", "veth", "peer", "name", far); err != nil {
		return err
	}
	s.undo = append(s.undo, []string{"link", "del", near})
	lines := [][]string{
		{"link", "set", far, "netns", router},
		{"-n", router, "addr", "add", fmt.Sprintf("%s%d.1/30", network, i), "dev", far},
		{"-n", router, "link", "set", far, "up"},
	}
	if from == "" {
		lines = append(lines,
			[]string{"addr", "add", host(i) + "/30", "dev", near}, []string{"link", "set", near, "up"},
			[]string{"route", "add", network + "0.0/16", "via", fmt.Sprintf("%s%d.1", network, i)})
	} else {
		lines = append(lines,
			[]string{"link", "set", near, "netns", from},
			[]string{"-n", from, "addr", "add", host(i) + "/30", "dev", near}, []string{"-n", from, "link", "set", near, "up"},
			[]string{"-n", from, "route", "add", "default", "via", fmt.Sprintf("%s%d.1", network, i)})
	}
	for _, line := range lines {
		if err := ip(ctx, line...); err != nil {
			return err
		}
	}
	return nil
}

func host(i int) string { return fmt.Sprintf("%s%d.2", network, i) }

// hosts returns the nodes' IP addresses.
func (s *namespaces) hosts() (list []string) {
	for i := 1; i <= nodes; i++ {
		list = append(list, host(i))
	}
	return list
}

// prefix returns the command prefix that runs a node in its namespace.
func (s *namespaces) prefix(node int) []string {
	return []string{"ip", "netns", "exec", s.node(node + 1)}
}

// drop silently discards the packets from one node to another.
func (s *namespaces) drop(ctx context.Context, from, to int) error {
	return ip(ctx, "-n", s.name+"r", "rule", "add", "pref", strconv.Itoa(ruleBase+10*from+to), "from", host(from+1),
		"to", host(to+1), "blackhole")
}

// restore undoes drop.
func (s *namespaces) restore(ctx context.Context, from, to int) error {
	return ip(ctx, "-n", s.name+"r", "rule", "del", "pref", strconv.Itoa(ruleBase+10*from+to))
}

func (s *namespaces) close() error {
	var errs []error
	for i := len(s.undo) - 1; i >= 0; i-- {
		// A link may already have been deleted with its namespace.
		if err := ip(context.Background(), s.undo[i]...); err != nil && !strings.Contains(err.Error(), "Cannot find device") {
			errs = append(errs, err)
		}
	}
	s.undo = nil
	return errors.Join(errs...)
}

func ip(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, "ip", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}
