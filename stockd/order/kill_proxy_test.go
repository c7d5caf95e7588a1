package order_test

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// killProxy is a Postgres proxy that kills its client process at a chosen statement, either before forwarding the
// statement or before returning the response.
type killProxy struct {
	socket string // the server's socket

	mu    sync.Mutex
	kill  func()
	at    int  // the statement to kill at, counted from arm; 0 disables killing
	after bool // kill after the server has responded
	seen  int
	fired bool
}

// startKillProxy starts a proxy on a socket in its own directory and returns a connection string for it.
func startKillProxy(t *testing.T, dsn string) (*killProxy, string) {
	t.Helper()
	host := strings.TrimPrefix(strings.Fields(dsn)[0], "host=")
	r := &killProxy{socket: filepath.Join(host, ".s.PGSQL.5432")}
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
			go r.serve(client)
		}
	}()
	return r, strings.Replace(dsn, "host="+host, "host="+dir, 1)
}

// arm starts counting statements and schedules the kill.
func (r *killProxy) arm(at int, after bool, kill func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.at, r.after, r.kill, r.seen, r.fired = at, after, kill, 0, false
}

// disarm cancels the kill. It returns whether the kill happened and the number of statements seen.
func (r *killProxy) disarm() (fired bool, seen int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.at = 0
	return r.fired, r.seen
}

// statement counts a statement and reports whether to kill before forwarding it (now) or on its response (then).
func (r *killProxy) statement() (now, then bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen++
	due := r.at != 0 && !r.fired && r.seen == r.at
	return due && !r.after, due && r.after
}

func (r *killProxy) fire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fired = true
	r.kill()
}

func (r *killProxy) serve(client net.Conn) {
	defer client.Close()
	server, err := net.Dial("unix", r.socket)
	if err != nil {
		return
	}
	defer server.Close()
	var marked sync.Map // set while the chosen statement is in flight
	go func() {
		defer client.Close()
		_ = frames(bufio.NewReader(server), false, func(kind byte, frame []byte) error {
			if _, due := marked.Load(true); due && kind == 'Z' { // ReadyForQuery ends the response
				r.fire()
				return io.EOF
			}
			_, err := client.Write(frame)
			return err
		})
	}()
	_ = frames(bufio.NewReader(client), true, func(kind byte, frame []byte) error {
		if kind == 'S' || kind == 'Q' { // Sync or a simple Query
			now, then := r.statement()
			if now {
				r.fire()
				return io.EOF
			}
			if then {
				marked.Store(true, true)
			}
		}
		_, err := server.Write(frame)
		return err
	})
}

// frames reads Postgres protocol messages and calls each for them. A client's startup message has no type byte.
func frames(from *bufio.Reader, client bool, each func(kind byte, frame []byte) error) error {
	for first := client; ; first = false {
		head := make([]byte, 5)
		if first {
			head = head[:4]
		}
		if _, err := io.ReadFull(from, head); err != nil {
			return err
		}
		size := binary.BigEndian.Uint32(head[len(head)-4:])
		frame := make([]byte, len(head)+int(size)-4)
		copy(frame, head)
		if _, err := io.ReadFull(from, frame[len(head):]); err != nil {
			return err
		}
		kind := byte(0)
		if !first {
			kind = head[0]
		}
		if err := each(kind, frame); err != nil {
			return err
		}
	}
}
