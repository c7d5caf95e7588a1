package demo

import (
	"context"
	"net"
	"time"
)

// lockPorts acquires a machine-wide lock, which a demo holds from picking its ports until it listens on them. The lock
// is an abstract Unix socket, so it leaves no file and the kernel releases it when the holder exits.
func lockPorts(ctx context.Context) (release func(), err error) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		l, err := new(net.ListenConfig).Listen(ctx, "unix", "@ticketrush-demo-ports")
		if err == nil {
			return func() { _ = l.Close() }, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-tick.C:
		}
	}
}
