package node

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"runtime"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/stockd/owner"
)

// streamProtocol is the HTTP upgrade protocol for forwarded commands: a stream of gob-encoded frames in each direction.
// Commands are pipelined, so many share one system call; an HTTP request for each would cost more than the command
// itself. Gob matches fields by their Go names, so renaming a field changes the protocol.
const streamProtocol = "stockd-commands/2"

const (
	// frameSizeMax limits the bytes read for one frame. It far exceeds the largest command, a hold of 64 seats.
	frameSizeMax     = 1 << 20
	streamBufferSize = 16 << 10
)

// errConnClosed means that the connection closed before the response arrived.
var errConnClosed = errors.New("the connection to the owner was closed")

// frame is one message on a peer connection. A response carries its command's sequence number in the No field.
type frame[T commandDoc | commandAnswer] struct {
	No  uint64
	Doc T
}

// peerConns keeps one command connection per peer. It is safe for concurrent use.
type peerConns struct {
	peers *peers

	mu    sync.Mutex
	conns map[string]*peerConn // by internal address; guarded by mu
}

func newPeerConns(p *peers) *peerConns {
	return &peerConns{peers: p, conns: map[string]*peerConn{}}
}

// peerConn multiplexes commands and their responses over one connection to a peer.
type peerConn struct {
	opened chan struct{} // closed when the dial has finished and err is set
	err    error         // dial error
	out    chan *frame[commandDoc]
	ended  chan struct{}
	end    func()

	mu      sync.Mutex
	last    uint64                        // guarded by mu
	waiting map[uint64]chan commandAnswer // guarded by mu
	retired bool                          // guarded by mu
}

// roundTrip sends a command to a peer and waits for the response.
func (s *peerConns) roundTrip(ctx context.Context, to client.Node, in commandDoc,
	timeout time.Duration) (commandAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	h := s.get(to)
	select {
	case <-h.opened:
	case <-ctx.Done():
		return commandAnswer{}, context.Cause(ctx)
	}
	if h.err != nil {
		return commandAnswer{}, h.err
	}
	no, answer := h.register()
	defer h.unregister(no)
	select {
	case h.out <- &frame[commandDoc]{no, in}:
	case <-h.ended:
		return commandAnswer{}, errConnClosed
	case <-ctx.Done():
		s.retire(to, h)
		return commandAnswer{}, context.Cause(ctx)
	}
	select {
	case a := <-answer:
		return a, nil
	case <-h.ended:
		return commandAnswer{}, errConnClosed
	case <-ctx.Done():
		// The peer may be frozen or unreachable, and TCP is slow to recover, so use a new connection next time.
		s.retire(to, h)
		return commandAnswer{}, context.Cause(ctx)
	}
}

// get returns the connection to a peer, which may still be dialing.
func (s *peerConns) get(to client.Node) *peerConn {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.conns[to.Internal]; h != nil {
		return h
	}
	h := &peerConn{opened: make(chan struct{}), out: make(chan *frame[commandDoc], 64), ended: make(chan struct{}),
		waiting: map[uint64]chan commandAnswer{}}
	h.end = sync.OnceFunc(func() { close(h.ended) })
	s.conns[to.Internal] = h
	go s.run(to, h)
	return h
}

// run dials the peer, then writes commands and dispatches responses until the connection closes.
func (s *peerConns) run(to client.Node, h *peerConn) {
	defer h.end()
	defer s.retire(to, h)
	conn, err := s.peers.upgrade(to)
	h.err = err
	close(h.opened)
	if err != nil {
		return
	}
	defer conn.Close()
	go func() {
		writeFrames(conn, h.out, h.ended)
		conn.Close()
	}()
	for a := range readFrames[commandAnswer](conn) {
		h.mu.Lock()
		if answer := h.waiting[a.No]; answer != nil {
			answer <- a.Doc
			delete(h.waiting, a.No)
		}
		h.mu.Unlock()
	}
}

func (h *peerConn) register() (no uint64, answer <-chan commandAnswer) {
	c := make(chan commandAnswer, 1)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last++
	h.waiting[h.last] = c
	return h.last, c
}

func (h *peerConn) unregister(no uint64) {
	h.mu.Lock()
	delete(h.waiting, no)
	over := h.retired && len(h.waiting) == 0
	h.mu.Unlock()
	if over {
		h.end()
	}
}

// retire removes h from the pool. The connection closes when its last pending command finishes.
func (s *peerConns) retire(to client.Node, h *peerConn) {
	s.mu.Lock()
	if s.conns[to.Internal] == h {
		delete(s.conns, to.Internal)
	}
	s.mu.Unlock()
	h.mu.Lock()
	h.retired = true
	h.mu.Unlock()
}

func (s *peerConns) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.conns {
		h.end()
	}
}

// upgrade opens a connection to a peer and switches it to streamProtocol.
func (p *peers) upgrade(to client.Node) (io.ReadWriteCloser, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.upgradeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+to.Internal+"/internal/v1/commands", nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set(client.KeyHeader, p.key)
	req.Header.Set("Connection", "Upgrade")
	req.Header.Set("Upgrade", streamProtocol)
	resp, err := p.http.Do(req)
	if err != nil {
		return nil, err
	}
	if conn, ok := resp.Body.(io.ReadWriteCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		return conn, nil
	}
	resp.Body.Close()
	return nil, fmt.Errorf("open a connection for commands to %s: %s", to.ID, resp.Status)
}

// serveCommandStream accepts an upgrade to streamProtocol and runs the peer's commands until either side closes the
// connection.
func (n *Node) serveCommandStream(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") != streamProtocol {
		w.Header().Set("Upgrade", streamProtocol)
		http.Error(w, "this route requires an upgrade to "+streamProtocol, http.StatusUpgradeRequired)
		return
	}
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	if conn.SetDeadline(time.Time{}) != nil {
		return
	}
	if _, err := io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+
		streamProtocol+"\r\n\r\n"); err != nil {
		return
	}
	out := make(chan *frame[commandAnswer], 64)
	go func() {
		writeFrames(conn, out, ctx.Done())
		cancel()
	}()
	for in := range readFrames[commandDoc](buffered) {
		go func() {
			answer, err := n.doForwarded(ctx, in.Doc)
			if err != nil {
				answer = commandAnswer{Problem: owner.ProblemMoving, RetryMs: retryBackoff.Milliseconds()}
			}
			select {
			case out <- &frame[commandAnswer]{in.No, answer}:
			case <-ctx.Done():
			}
		}()
	}
}

// readFrames yields the frames from a connection until it closes or a frame is invalid.
func readFrames[T commandDoc | commandAnswer](from io.Reader) iter.Seq[*frame[T]] {
	return func(yield func(*frame[T]) bool) {
		limited := &io.LimitedReader{R: from}
		values := gob.NewDecoder(bufio.NewReaderSize(limited, streamBufferSize))
		for {
			limited.N = frameSizeMax
			value := new(frame[T]) // do not reuse: gob omits zero fields
			if values.Decode(value) != nil || !yield(value) {
				return
			}
		}
	}
}

// writeFrames encodes values until done is closed or a write fails. It flushes only when the channel is empty, so
// concurrent values share a write.
func writeFrames[T any](to io.Writer, values <-chan T, done <-chan struct{}) {
	w := bufio.NewWriterSize(to, streamBufferSize)
	encoder := gob.NewEncoder(w)
	for {
		select {
		case value := <-values:
			err := encoder.Encode(value)
			if len(values) == 0 {
				runtime.Gosched() // a commit wakes many senders; let the others enqueue before flushing
			}
			if err == nil && len(values) == 0 {
				err = w.Flush()
			}
			if err != nil {
				return
			}
		case <-done:
			return
		}
	}
}
