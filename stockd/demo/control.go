package demo

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"

	"ticketrush/client"
	"ticketrush/ledger/pgdev"
	"ticketrush/pass"
)

// Nodes returns the number of nodes.
func (d *Demo) Nodes() int { return d.options.Nodes }

// KillNode sends SIGKILL to node i, to simulate a crash, and waits for it to exit. StartNode restarts it.
func (d *Demo) KillNode(i int) error {
	c := d.node(i)
	c.stopped.Store(true)
	if err := c.process.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", c.name, err)
	}
	<-c.done
	return nil
}

// SignalNode sends node i a signal that does not terminate it, such as SIGSTOP or SIGCONT.
func (d *Demo) SignalNode(i int, sig syscall.Signal) error {
	c := d.node(i)
	if err := c.process.Signal(sig); err != nil {
		return fmt.Errorf("%v to %s: %w", sig, c.name, err)
	}
	return nil
}

// StopNode shuts node i down gracefully, so that it hands over its partitions, and waits for it to exit.
func (d *Demo) StopNode(i int) error {
	c := d.node(i)
	if err := c.stop(stopTimeout); err != nil {
		return err
	}
	if c.waitErr != nil {
		return c.exitError()
	}
	return nil
}

// StartNode restarts a node that was killed or stopped. It does not wait for the node to be ready.
func (d *Demo) StartNode(i int) error {
	c, err := d.startNode(i)
	if err != nil {
		return err
	}
	d.mu.Lock()
	d.nodes[i] = c
	d.mu.Unlock()
	d.watch(c)
	return nil
}

// ChangeNode restarts node i gracefully and waits until it is ready.
func (d *Demo) ChangeNode(ctx context.Context, i int) error {
	if err := d.StopNode(i); err != nil {
		return err
	}
	if err := d.StartNode(i); err != nil {
		return err
	}
	return d.WaitNode(ctx, i)
}

func (d *Demo) node(i int) *child {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.nodes[i]
}

// WaitNode waits until node i passes its readiness check.
func (d *Demo) WaitNode(ctx context.Context, i int) error {
	return pollUntilOK(ctx, "http://"+d.nodeAddr(i, d.ports.API)+"/readyz")
}

// Postgres returns the ledger's database server, or nil if Options.Ledger is set.
func (d *Demo) Postgres() *pgdev.Server { return d.postgres }

// Processes returns the process IDs of Postgres and the nodes.
func (d *Demo) Processes() []int {
	var pids []int
	if d.postgres != nil {
		pids = append(pids, d.postgres.Pid())
	}
	for i := range d.nodes {
		pids = append(pids, d.node(i).process.Pid)
	}
	return pids
}

// Client returns the configuration for a client that calls the nodes' internal API, as the edge does.
func (d *Demo) Client() (client.Config, error) {
	key, err := os.ReadFile(d.dir.path("keys", "internal.key"))
	return client.Config{Seeds: d.nodeAddrs(d.ports.Internal), InternalKey: strings.TrimSpace(string(key))}, err
}

// RotateKeys advances the key rotation of room.keys and secrets.keys by one step, like `stockd keys rotate`. Nodes read
// the new keys on restart, and the edge on reload.
func (d *Demo) RotateKeys() error {
	for _, name := range []string{"room.keys", "secrets.keys"} {
		path := d.dir.path("keys", name)
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		next, err := pass.RotateKeysFile(string(text))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := os.WriteFile(path, []byte(next), 0o600); err != nil {
			return err
		}
	}
	return nil
}
