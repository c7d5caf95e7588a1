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

// hopProtocol is what both sides speak after an HTTP upgrade: a stream of gob values in each direction. Each side
// writes without waiting for the other, so many commands share a call of the kernel. A request of HTTP for each would
// cost the two nodes more than the command itself. Gob matches fields by their names in Go: renaming one changes the
// protocol.
const hopProtocol = "stockd-commands/2"

const (
	// hopValueMax bounds what is read for one value: many times a command for a party of 64 with all its limits.
	hopValueMax = 1 << 20
	hopBuffer   = 16 << 10
	// hopRefused is how long a node that does not know the protocol gets requests, until it is asked again.
	hopRefused = 10 * time.Second
)

var (
	// errNoHop means that the other node takes commands by request only.
	errNoHop = errors.New("the node does not speak " + hopProtocol)
	// errHopEnded means that the connection broke before the answer came.
	errHopEnded = errors.New("the connection to the owner has ended")
)

// numbered is what nodes say to each other on a hop. An answer has the number of its command.
type numbered[T commandDoc | commandAnswer] struct {
	No  uint64
	Doc T
}

// hops has a connection for commands to each other node. It is safe for concurrent use.
type hops struct {
	peers *peers

	mu      sync.Mutex
	to      map[string]*hop      // by internal address; guarded by mu
	without map[string]time.Time // until when nodes that do not know the protocol are not asked again; guarded by mu
}

func newHops(p *peers) *hops {
	return &hops{peers: p, to: map[string]*hop{}, without: map[string]time.Time{}}
}

// hop is a connection that carries commands to one node and their answers back.
type hop struct {
	opened chan struct{} // closed when err is set
	err    error         // why there is no connection
	out    chan *numbered[commandDoc]
	ended  chan struct{}
	end    func()

	mu      sync.Mutex
	last    uint64                        // guarded by mu
	waiting map[uint64]chan commandAnswer // guarded by mu
	retired bool                          // guarded by mu
}

// ask sends a command and waits for its answer.
func (s *hops) ask(ctx context.Context, to client.Node, in commandDoc, timeout time.Duration) (commandAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	h := s.get(to)
	if h == nil {
		return commandAnswer{}, errNoHop
	}
	select {
	case <-h.opened:
	case <-ctx.Done():
		return commandAnswer{}, context.Cause(ctx)
	}
	if h.err != nil {
		return commandAnswer{}, h.err
	}
	no, answer := h.expect()
	defer h.forget(no)
	select {
	case h.out <- &numbered[commandDoc]{no, in}:
	case <-h.ended:
		return commandAnswer{}, errHopEnded
	case <-ctx.Done():
		s.retire(to, h)
		return commandAnswer{}, context.Cause(ctx)
	}
	select {
	case a := <-answer:
		return a, nil
	case <-h.ended:
		return commandAnswer{}, errHopEnded
	case <-ctx.Done():
		// The other node may be frozen or cut off, and a connection needs long to recover from that.
		s.retire(to, h)
		return commandAnswer{}, context.Cause(ctx)
	}
}

// get returns the connection to a node, which may not be open yet. It is nil while the node is known not to take one.
func (s *hops) get(to client.Node) *hop {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.to[to.Internal]; h != nil {
		return h
	}
	if time.Now().Before(s.without[to.Internal]) {
		return nil
	}
	h := &hop{opened: make(chan struct{}), out: make(chan *numbered[commandDoc], 64), ended: make(chan struct{}),
		waiting: map[uint64]chan commandAnswer{}}
	h.end = sync.OnceFunc(func() { close(h.ended) })
	s.to[to.Internal] = h
	go s.carry(to, h)
	return h
}

// carry connects, and carries commands and answers until the connection ends.
func (s *hops) carry(to client.Node, h *hop) {
	defer h.end()
	defer s.retire(to, h)
	conn, err := s.peers.upgrade(to)
	if errors.Is(err, errNoHop) {
		s.mu.Lock()
		s.without[to.Internal] = time.Now().Add(hopRefused)
		s.mu.Unlock()
	}
	h.err = err
	close(h.opened)
	if err != nil {
		return
	}
	defer conn.Close()
	go func() {
		writeValues(conn, h.out, h.ended)
		conn.Close()
	}()
	for a := range readValues[commandAnswer](conn) {
		h.mu.Lock()
		if answer := h.waiting[a.No]; answer != nil {
			answer <- a.Doc
			delete(h.waiting, a.No)
		}
		h.mu.Unlock()
	}
}

func (h *hop) expect() (no uint64, answer <-chan commandAnswer) {
	c := make(chan commandAnswer, 1)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last++
	h.waiting[h.last] = c
	return h.last, c
}

func (h *hop) forget(no uint64) {
	h.mu.Lock()
	delete(h.waiting, no)
	over := h.retired && len(h.waiting) == 0
	h.mu.Unlock()
	if over {
		h.end()
	}
}

// retire has later commands take a new connection. This one ends when it owes no more answers.
func (s *hops) retire(to client.Node, h *hop) {
	s.mu.Lock()
	if s.to[to.Internal] == h {
		delete(s.to, to.Internal)
	}
	s.mu.Unlock()
	h.mu.Lock()
	h.retired = true
	h.mu.Unlock()
}

func (s *hops) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.to {
		h.end()
	}
}

// upgrade opens a connection for commands.
func (p *peers) upgrade(to client.Node) (io.ReadWriteCloser, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.upgradeWithin)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+to.Internal+"/internal/v1/commands", nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set(client.KeyHeader, p.key)
	req.Header.Set("Connection", "Upgrade")
	req.Header.Set("Upgrade", hopProtocol)
	resp, err := p.http.Do(req)
	if err != nil {
		return nil, err
	}
	if conn, ok := resp.Body.(io.ReadWriteCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		return conn, nil
	}
	resp.Body.Close()
	if resp.StatusCode == http.StatusMethodNotAllowed || resp.StatusCode == http.StatusUpgradeRequired {
		return nil, errNoHop
	}
	return nil, fmt.Errorf("open a connection for commands to %s: %s", to.ID, resp.Status)
}

// serveHop takes commands from another node until either side closes the connection.
func (n *Node) serveHop(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") != hopProtocol {
		w.Header().Set("Allow", http.MethodPost) // a node of another version then sends its commands by request
		http.Error(w, "this takes an upgrade to "+hopProtocol, http.StatusMethodNotAllowed)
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
		hopProtocol+"\r\n\r\n"); err != nil {
		return
	}
	out := make(chan *numbered[commandAnswer], 64)
	go func() {
		writeValues(conn, out, ctx.Done())
		cancel()
	}()
	for in := range readValues[commandDoc](buffered) {
		go func() {
			answer, err := n.command(ctx, in.Doc)
			if err != nil {
				answer = commandAnswer{Problem: owner.ProblemMoving, RetryMs: hopPause.Milliseconds()}
			}
			select {
			case out <- &numbered[commandAnswer]{in.No, answer}:
			case <-ctx.Done():
			}
		}()
	}
}

// readValues returns what a connection brings, until it ends or brings something else.
func readValues[T commandDoc | commandAnswer](from io.Reader) iter.Seq[*numbered[T]] {
	return func(yield func(*numbered[T]) bool) {
		limited := &io.LimitedReader{R: from}
		values := gob.NewDecoder(bufio.NewReaderSize(limited, hopBuffer))
		for {
			limited.N = hopValueMax
			value := new(numbered[T]) // a new one each time: gob sends no zeros
			if values.Decode(value) != nil || !yield(value) {
				return
			}
		}
	}
}

// writeValues writes what comes until done. Values that come during a write go out together with the next one.
func writeValues[T any](to io.Writer, values <-chan T, done <-chan struct{}) {
	w := bufio.NewWriterSize(to, hopBuffer)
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
