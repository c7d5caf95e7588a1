package ledger_test

import (
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// lossyProxy sits between a lane and the server, and can drop the server's response.
type lossyProxy struct {
	server string
	armed  atomic.Bool
}

// startLossyProxy listens on a Unix socket in a new directory, and returns a connection string for it.
func startLossyProxy(t *testing.T, dsn string) (*lossyProxy, string) {
	t.Helper()
	host := strings.TrimPrefix(strings.Fields(dsn)[0], "host=")
	c := &lossyProxy{server: filepath.Join(host, ".s.PGSQL.5432")}
	dir := t.TempDir()
	listener, err := net.Listen("unix", filepath.Join(dir, ".s.PGSQL.5432"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go c.serve(client)
		}
	}()
	return c, strings.Replace(dsn, "host="+host, "host="+dir, 1)
}

func (c *lossyProxy) serve(client net.Conn) {
	defer client.Close()
	server, err := net.Dial("unix", c.server)
	if err != nil {
		return
	}
	defer server.Close()
	go func() {
		_, _ = io.Copy(server, client)
		server.Close()
	}()
	buffer := make([]byte, 64<<10)
	for {
		n, err := server.Read(buffer)
		if err != nil || c.armed.CompareAndSwap(true, false) {
			return // the server has committed; drop its response
		}
		if _, err := client.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// The server commits, but its response is lost. The resent batch returns the recorded outcomes, including rejections
// that would no longer apply.
func TestReplyLost(t *testing.T) {
	t.Parallel()
	cut, dsn := startLossyProxy(t, database(t).DSN)
	b := newBench(t, dsn)
	buyer := uuidOf("buyer")
	id, h := b.hold(seatID(0), seatID(1))
	_, over := b.hold(seatID(2), seatID(3))
	f := b.batch(limited(keyed(h), buyer, 3), limited(keyed(over), buyer, 3))
	cut.armed.Store(true)
	if _, err := b.lane.Flush(f); !errors.Is(err, ledger.ErrUnknown) {
		t.Fatalf("a lost response gives %v, want ErrUnknown", err)
	}
	b.exec(`UPDATE ledger.quota SET n = 0`)
	b.openLane()
	for range 2 {
		results, err := b.lane.Flush(f)
		if err != nil || !results[0].Resent {
			t.Fatalf("sent again: %+v, %v", results, err)
		}
		b.want(results[0].Outcomes, applied, stock.OutcomeLimit(1, 2))
	}
	b.exec(`UPDATE ledger.quota SET n = 2`)
	b.seq[testPart] = f.Works[0].Seq
	b.ver[seatID(0)], b.ver[seatID(1)] = 1, 1
	b.want(b.flush(limited(b.op(release, id, held, available, seatID(0), seatID(1)), buyer, 3)), applied)
	b.wantClean()
}

// A response is lost, and the partition changes owner before the resend. An applied batch is still recognised by its
// ID, and any other is fenced.
func TestReplyLostThenTakenOver(t *testing.T) {
	t.Parallel()
	cut, dsn := startLossyProxy(t, database(t).DSN)
	b := newBench(t, dsn)
	_, h := b.hold(seatID(0))
	f := b.batch(h)
	cut.armed.Store(true)
	if _, err := b.lane.Flush(f); !errors.Is(err, ledger.ErrUnknown) {
		t.Fatalf("a lost response gives %v, want ErrUnknown", err)
	}
	never := *f
	never.ID = uuidOf("never sent before")
	b.exec(`UPDATE ledger.sess SET dead = true`)
	b.claim("n2")
	_, g := b.hold(seatID(1))
	b.want(b.flush(g), applied) // the successor continues with the next sequence number
	results, err := b.lane.Flush(f)
	if err != nil || !results[0].Resent {
		t.Fatalf("the applied batch, sent again: %+v, %v", results, err)
	}
	if results, err = b.lane.Flush(&never); err != nil || !results[0].Fenced {
		t.Fatalf("the same numbers with another batch id: %+v, %v; want fenced", results, err)
	}
	b.wantClean()
}
