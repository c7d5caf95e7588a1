package chaos

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// echo starts an echo server on a Unix socket and returns its connection string.
func echo(t *testing.T) (dsn string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "echo") // socket paths are limited to 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	l, err := net.Listen("unix", filepath.Join(dir, ".s.PGSQL.5432"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				_, _ = io.Copy(c, c)
			}()
		}
	}()
	return "host=" + dir + " user=x"
}

// dialThroughProxy returns a new proxy and a connection through it to an echo server.
func dialThroughProxy(t *testing.T) (*proxy, net.Conn) {
	t.Helper()
	p, err := newProxy(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.close)
	if dsn := p.dsn(echo(t)); !strings.Contains(dsn, "host=127.0.0.1 port=") || !strings.HasSuffix(dsn, " user=x") {
		t.Errorf("unexpected proxy connection string %q", dsn)
	}
	c, err := net.Dial("tcp", p.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(20 * time.Second))
	return p, c
}

// expectEcho sends text and fails unless it is echoed.
func expectEcho(t *testing.T, c net.Conn, text string) {
	t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(text))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != text {
		t.Fatalf("%q %v, want %q", got, err, text)
	}
}

func TestProxyCutsFlushAtOffset(t *testing.T) {
	t.Parallel()
	const prepare, flush = "P: SELECT ledger.flush($1)", "B0123456789"
	for _, c := range []struct {
		way  direction
		n    int
		want int // bytes echoed
	}{{toClient, 0, 0}, {toClient, 4, 4}, {toClient, -1, len(flush) - 1}, {toClient, 1000, len(flush)}, {toServer, 0, 0}} {
		p, conn := dialThroughProxy(t)
		expectEcho(t, conn, "B is no flush on a connection that has prepared none")
		expectEcho(t, conn, prepare)
		expectEcho(t, conn, flush)
		done := p.cutNext(c.way, c.n)
		expectEcho(t, conn, "X is no flush")
		if _, err := io.WriteString(conn, flush); err != nil {
			t.Fatal(err)
		}
		if length := <-done; length != len(flush) {
			t.Errorf("direction %d, offset %d: the cut message had %d bytes", c.way, c.n, length)
		}
		got, err := io.ReadAll(conn)
		if c.way == toClient && c.n != 0 && len(got) == 0 && err != nil {
			continue // the reset discarded the unread bytes
		}
		if len(got) != c.want && err == nil {
			t.Errorf("direction %d, offset %d: received %q, %v", c.way, c.n, got, err)
		}
	}
}

func TestProxyDelaysTrafficUntilHealed(t *testing.T) {
	t.Parallel()
	p, conn := dialThroughProxy(t)
	expectEcho(t, conn, "hello")
	p.silence(toClient)
	if _, err := io.WriteString(conn, "are you there?"); err != nil {
		t.Fatal(err)
	}
	_ = conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if n, err := conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("read %d bytes, %v; want a timeout", n, err)
	}
	p.heal()
	_ = conn.SetReadDeadline(time.Now().Add(20 * time.Second))
	got := make([]byte, len("are you there?"))
	if _, err := io.ReadFull(conn, got); err != nil || string(got) != "are you there?" {
		t.Fatalf("%q %v", got, err)
	}
	p.reject()
	if _, err := conn.Read(got); err == nil {
		t.Error("the connection is still open")
	}
	again, err := net.Dial("tcp", p.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if _, err := again.Read(got); err == nil {
		t.Error("a new connection was accepted")
	}
}
