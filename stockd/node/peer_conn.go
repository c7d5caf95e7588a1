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

// streamProtocol is what both sides speak after an HTTP upgrade: a stream of gob values in each direction. Each side
// writes without waiting for the other, so many commands share a call of the kernel. A request of HTTP for each would
// cost the two nodes more than the command itself. Gob matches fields by their names in Go: renaming one changes the
// protocol.
const streamProtocol = "stockd-commands/2"

const (
	// frameSizeMax bounds what is read for one value: many times a command for a party of 64 with all its limits.
	frameSizeMax     = 1 << 20
	streamBufferSize = 16 << 10
	// upgradeRetryAfter is how long a node that does not know the protocol gets requests, until it is asked again.
	upgradeRetryAfter = 10 * time.Second
)

var (
	// errUpgradeUnsupported means that the other node takes commands by request only.
	errUpgradeUnsupported = errors.New("the node does not speak " + streamProtocol)
	// errConnClosed means that the connection broke before the answer came.
	errConnClosed = errors.New("the connection to the owner has ended")
)

// frame is what nodes say to each other on a hop. An answer has the number of its command.
type frame[T commandDoc | commandAnswer] struct {
	No  uint64
	Doc T
}

// peerConns has a connection for commands to each other node. It is safe for concurrent use.
type peerConns struct {
	peers *peers

	mu             sync.Mutex
	conns          map[string]*peerConn // by internal address; guarded by mu
	noUpgradeUntil map[string]time.Time // until when nodes that do not know the protocol are not asked again; guarded by mu
}

func newPeerConns(p *peers) *peerConns {
	return &peerConns{peers: p, conns: map[string]*peerConn{}, noUpgradeUntil: map[string]time.Time{}}
}

// peerConn is a connection that carries commands to one node and their answers back.
type peerConn struct {
	opened chan struct{} // closed when err is set
	err    error         // why there is no connection
	out    chan *frame[commandDoc]
	ended  chan struct{}
	end    func()

	mu      sync.Mutex
	last    uint64                        // guarded by mu
	waiting map[uint64]chan commandAnswer // guarded by mu
	retired bool                          // guarded by mu
}

// roundTrip sends a command and waits for its answer.
func (s *peerConns) roundTrip(ctx context.Context, to client.Node, in commandDoc, timeout time.Duration) (commandAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	h := s.get(to)
	if h == nil {
		return commandAnswer{}, errUpgradeUnsupported
	}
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
		// The other node may be frozen or cut off, and a connection needs long to recover from that.
		s.retire(to, h)
		return commandAnswer{}, context.Cause(ctx)
	}
}

// get returns the connection to a node, which may not be open yet. It is nil while the node is known not to take one.
func (s *peerConns) get(to client.Node) *peerConn {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.conns[to.Internal]; h != nil {
		return h
	}
	if time.Now().Before(s.noUpgradeUntil[to.Internal]) {
		return nil
	}
	h := &peerConn{opened: make(chan struct{}), out: make(chan *frame[commandDoc], 64), ended: make(chan struct{}),
		waiting: map[uint64]chan commandAnswer{}}
	h.end = sync.OnceFunc(func() { close(h.ended) })
	s.conns[to.Internal] = h
	go s.run(to, h)
	return h
}

// run connects, and carries commands and answers until the connection ends.
func (s *peerConns) run(to client.Node, h *peerConn) {
	defer h.end()
	defer s.retire(to, h)
	conn, err := s.peers.upgrade(to)
	if errors.Is(err, errUpgradeUnsupported) {
		s.mu.Lock()
		s.noUpgradeUntil[to.Internal] = time.Now().Add(upgradeRetryAfter)
		s.mu.Unlock()
	}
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

// retire has later commands take a new connection. This one ends when it owes no more answers.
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

// upgrade opens a connection for commands.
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
	if resp.StatusCode == http.StatusMethodNotAllowed || resp.StatusCode == http.StatusUpgradeRequired {
		return nil, errUpgradeUnsupported
	}
	return nil, fmt.Errorf("open a connection for commands to %s: %s", to.ID, resp.Status)
}

// serveCommandStream takes commands from another node until either side closes the connection.
func (n *Node) serveCommandStream(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") != streamProtocol {
		w.Header().Set("Allow", http.MethodPost) // a node of another version then sends its commands by request
		http.Error(w, "this takes an upgrade to "+streamProtocol, http.StatusMethodNotAllowed)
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

// readFrames returns what a connection brings, until it ends or brings something else.
func readFrames[T commandDoc | commandAnswer](from io.Reader) iter.Seq[*frame[T]] {
	return func(yield func(*frame[T]) bool) {
		limited := &io.LimitedReader{R: from}
		values := gob.NewDecoder(bufio.NewReaderSize(limited, streamBufferSize))
		for {
			limited.N = frameSizeMax
			value := new(frame[T]) // a new one each time: gob sends no zeros
			if values.Decode(value) != nil || !yield(value) {
				return
			}
		}
	}
}

// writeFrames writes what comes until done. Values that come during a write go out together with the next one.
func writeFrames[T any](to io.Writer, values <-chan T, done <-chan struct{}) {
	w := bufio.NewWriterSize(to, streamBufferSize)
	encoder := gob.NewEncoder(w)
	for {
		select {
		case value := <-values:
			err := encoder.Encode(value)
			if len(values) == 0 {
				runtime.Gosched() // a commit wakes many senders, and the first of them wakes this goroutine ahead of the rest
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
