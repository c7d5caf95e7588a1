//go:build fault

package order_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// killProxy is a Postgres proxy that kills its client process at a chosen step, either before forwarding the request or
// before returning the response. A step is the execution of a named query, or captureStep. Steps are not chosen by
// their number, because background work and the preparation of statements change that from run to run.
type killProxy struct {
	socket string // the server's socket

	mu      sync.Mutex
	plan    killPlan
	chosen  bool     // the plan's step has begun, so the kill has happened or is imminent
	related []string // the queries whose parameters contained one of the plan's marks
}

// killPlan describes one kill.
type killPlan struct {
	step  string
	after bool     // kill after the server has responded
	marks []string // identifiers of the order and its payment
	kill  func()
}

// captureStep is the request that captures the payment at the provider.
const captureStep = "capture"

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

// arm schedules a kill.
func (r *killProxy) arm(plan killPlan) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.plan, r.chosen, r.related = plan, false, nil
}

// disarm cancels the kill, unless its step has begun. It returns whether it has, and the queries about the order.
func (r *killProxy) disarm() (chosen bool, related []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.plan = killPlan{}
	return r.chosen, r.related
}

// begin records the start of a step. It returns the plan if the process must be killed at this step, and otherwise nil.
func (r *killProxy) begin(step string, parameters []byte) *killPlan {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.plan.marks, func(mark string) bool { return bytes.Contains(parameters, []byte(mark)) }) {
		r.related = append(r.related, step)
	}
	if r.chosen || r.plan.kill == nil || step != r.plan.step {
		return nil
	}
	r.chosen = true
	return new(r.plan)
}

// wrapProvider returns a handler that makes the provider's captures a step.
func (r *killProxy) wrapProvider(provider http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if strings.HasSuffix(req.URL.Path, "/capture") {
			if plan := r.begin(captureStep, nil); plan != nil {
				if plan.after {
					provider.ServeHTTP(httptest.NewRecorder(), req)
				}
				plan.kill()
				panic(http.ErrAbortHandler)
			}
		}
		provider.ServeHTTP(w, req)
	})
}

func (r *killProxy) serve(client net.Conn) {
	defer client.Close()
	server, err := net.Dial("unix", r.socket)
	if err != nil {
		return
	}
	defer server.Close()
	var inFlight atomic.Pointer[killPlan] // set while the chosen statement is in flight
	go func() {
		defer client.Close()
		_ = frames(bufio.NewReader(server), false, func(kind byte, frame []byte) error {
			if plan := inFlight.Load(); plan != nil && kind == 'Z' { // ReadyForQuery ends the response
				plan.kill()
				return io.EOF
			}
			_, err := client.Write(frame)
			return err
		})
	}()
	queries := map[string]string{} // the query's name for each prepared statement
	_ = frames(bufio.NewReader(client), true, func(kind byte, frame []byte) error {
		switch kind {
		case 'P': // Parse begins with the statement's name and its text
			fields := strings.SplitN(string(frame[5:]), "\x00", 3)
			line, _, _ := strings.Cut(strings.TrimPrefix(fields[1], "-- name: "), "\n")
			queries[fields[0]], _, _ = strings.Cut(line, " :")
		case 'B': // Bind begins with the names of the portal and the statement
			plan := r.begin(queries[strings.SplitN(string(frame[5:]), "\x00", 3)[1]], frame)
			if plan != nil && !plan.after {
				plan.kill()
				return io.EOF
			} else if plan != nil {
				inFlight.Store(plan)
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
