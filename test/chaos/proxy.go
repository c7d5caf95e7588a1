package chaos

import (
	"bytes"
	"context"
	"net"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
)

// direction is the direction of traffic on a connection to Postgres.
type direction int

const (
	toServer direction = iota
	toClient
)

// proxy is a TCP proxy between a node and Postgres. It can stall traffic in either direction, reset connections, and
// cut a flush at a byte offset.
type proxy struct {
	listener net.Listener
	running  sync.WaitGroup
	flushes  atomic.Int64 // number of flushes started

	mu        sync.Mutex // guards the fields below
	changed   *sync.Cond // signals changes to the fields below
	silent    [2]bool    // stalled, by direction
	rejecting bool       // new connections are closed immediately
	closed    bool
	target    string // the server's Unix socket, or its host:port
	links     map[*link]bool
	plan      *cut
}

// link is one connection through the proxy.
type link struct {
	ends      [2]net.Conn // client and server connection
	flushConn bool        // has prepared the flush statement
	cut       *cut        // the cut assigned to this connection, or nil
}

// cut is a planned connection reset after n bytes of a flush's request or response. A negative n counts back from the
// end of the first chunk that the proxy reads.
type cut struct {
	way  direction
	n    int
	done chan int // receives the uncut length once
}

func newProxy(ctx context.Context) (*proxy, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &proxy{listener: l, links: map[*link]bool{}}
	p.changed = sync.NewCond(&p.mu)
	p.running.Go(p.accept)
	return p, nil
}

var hostOf = regexp.MustCompile(`host=(\S+)`)

// dsn points the proxy at the server of a connection string, and returns a connection string for the proxy.
func (p *proxy) dsn(direct string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = hostOf.FindStringSubmatch(direct)[1] + "/.s.PGSQL.5432"
	addr := p.listener.Addr().(*net.TCPAddr)
	return hostOf.ReplaceAllString(direct, "host="+addr.IP.String()+" port="+strconv.Itoa(addr.Port))
}

func (p *proxy) addr() string { return p.listener.Addr().String() }

// route sends new connections to another server. Open connections stay where they are, as after a DNS change.
func (p *proxy) route(addr string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = addr
}

func (p *proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return // the listener is closed
		}
		p.running.Go(func() { p.serve(client) })
	}
}

func (p *proxy) serve(client net.Conn) {
	defer client.Close()
	p.mu.Lock()
	refuse, target := p.rejecting || p.closed, p.target
	p.mu.Unlock()
	if refuse {
		return
	}
	network := "tcp"
	if filepath.IsAbs(target) {
		network = "unix"
	}
	server, err := new(net.Dialer).DialContext(context.Background(), network, target)
	if err != nil {
		return // Postgres is down; the node sees a closed connection
	}
	l := &link{ends: [2]net.Conn{client, server}}
	p.mu.Lock()
	p.links[l] = true
	p.mu.Unlock()
	var both sync.WaitGroup
	both.Go(func() { p.pump(l, toServer) })
	both.Go(func() { p.pump(l, toClient) })
	both.Wait()
	p.mu.Lock()
	delete(p.links, l)
	p.mu.Unlock()
}

// chunk is a buffer size that fits a whole flush, which the driver sends in one write.
const chunk = 256 << 10

// pump copies data in one direction until either end closes, and then closes both.
func (p *proxy) pump(l *link, w direction) {
	defer l.end()
	from, to := l.ends[w], l.ends[1-w]
	buffer := make([]byte, chunk)
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			keep, live := p.pass(l, w, buffer[:n])
			if _, err := to.Write(buffer[:keep]); err != nil || !live {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

func (l *link) end() {
	for _, c := range l.ends {
		if tcp, ok := c.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // best effort: close with a TCP reset
		}
		_ = c.Close()
	}
}

// flushMark is the SQL text by which the proxy recognises a connection that sends flushes. It appears in the Postgres
// protocol's Parse message, which prepares the statement.
var flushMark = []byte("ledger.flush(")

// warmUpMark is the batch ID of the flushes that only warm a connection. Cutting one would test nothing.
var warmUpMark = []byte("00000000-0000-0000-0000-000000000000")

// pass applies the injected faults to data that was read from connection l. It blocks while direction w is stalled, and
// then returns how many bytes of data to forward and whether the connection stays open.
func (p *proxy) pass(l *link, w direction, data []byte) (keep int, live bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.silent[w] && p.links[l] && !p.closed {
		p.changed.Wait()
	}
	if !p.links[l] || p.closed {
		return 0, false
	}
	if w == toServer {
		l.flushConn = l.flushConn || data[0] == 'P' && bytes.Contains(data, flushMark)
		if l.flushConn && data[0] == 'B' && !bytes.Contains(data, warmUpMark) { // a Bind message starts a flush
			if p.flushes.Add(1); p.plan != nil {
				l.cut, p.plan = p.plan, nil
			}
		}
	}
	if l.cut == nil || l.cut.way != w {
		return len(data), true
	}
	keep = l.cut.n
	if keep < 0 {
		keep += len(data)
	}
	keep = min(max(keep, 0), len(data))
	l.cut.done <- len(data)
	return keep, false
}

// cutNext schedules a connection reset for the next flush. The returned channel receives the full length of the
// interrupted message.
func (p *proxy) cutNext(w direction, n int) (done <-chan int) {
	c := &cut{way: w, n: n, done: make(chan int, 1)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.plan = c
	return c.done
}

// disarm cancels a scheduled connection reset that has not been assigned to a flush yet.
func (p *proxy) disarm() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.plan = nil
}

// silence stalls traffic in the given directions until heal is called. The data is delayed but not lost, as in a
// temporary network partition.
func (p *proxy) silence(ways ...direction) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range ways {
		p.silent[w] = true
	}
}

// reject resets all connections and rejects new ones until heal is called.
func (p *proxy) reject() {
	p.mu.Lock()
	p.rejecting = true
	p.mu.Unlock()
	p.breakAll()
}

// heal restores normal traffic after a call of the silence or reject method.
func (p *proxy) heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.silent, p.rejecting = [2]bool{}, false
	p.changed.Broadcast()
}

// breakAll resets all open connections.
func (p *proxy) breakAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range p.links {
		l.end()
		delete(p.links, l)
	}
	p.changed.Broadcast()
}

func (p *proxy) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	_ = p.listener.Close()
	p.breakAll()
	p.running.Wait()
}
