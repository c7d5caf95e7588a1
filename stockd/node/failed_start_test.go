package node

import (
	"net"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// After a failed Start, users of the node's ledger, such as the waiting rooms, get errors.
func TestFailedStartClosesLedger(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	g := &gang{t: t, dsn: database(t)}
	n, err := New(g.config("n0", taken.Addr().String(), "127.0.0.1:9"), testLog(), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := n.Start(t.Context()); err == nil {
		t.Fatal("Start succeeded although the gossip port is in use")
	}
	if _, err := n.Ledger().Rooms(t.Context()); err == nil {
		t.Error("the ledger is still open after a failed start")
	}
}
