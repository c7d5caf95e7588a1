package conns

import (
	"container/list"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// newConnGrace is the time that a new connection has for its first request before it can be evicted.
const newConnGrace = time.Second

// Limit limits the connections of one server. It is safe for concurrent use.
type Limit struct {
	maxOpen      int
	busyResponse []byte // sent to connections over the limit
	now          func() time.Time

	mu   sync.Mutex
	open int // guarded by mu
	// idle lists the idle connections by kind, oldest first. It is guarded by mu.
	idle [numKinds]list.List // of *conn

	rejecting        chan struct{} // semaphore for writing busyResponse
	closed, rejected prometheus.Counter
}

// The kinds of idle connections.
const (
	kindNew       = iota // before its first request
	kindKeepAlive        // between two requests
	numKinds
)

// conn is a tracked connection. Its fields are guarded by limit.mu.
type conn struct {
	net.Conn
	limit  *Limit
	since  time.Time     // earliest time at which it can be evicted
	entry  *list.Element // element of limit.idle, or nil while busy
	kind   int
	closed bool
}

// New returns a Limit of maxOpen connections, which must be at least 1, and sets server.ConnState. The name parameter
// is the value of the metrics' "listener" label. reg may be nil.
func New(maxOpen int, server *http.Server, name string, reg prometheus.Registerer) *Limit {
	l := &Limit{maxOpen: maxOpen, busyResponse: overloadResponse(), now: time.Now,
		rejecting: make(chan struct{}, maxRejecting)}
	labels, auto := prometheus.Labels{"listener": name}, promauto.With(reg)
	gauge := func(name, help string, read func() int) {
		auto.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, func() float64 {
			l.mu.Lock()
			defer l.mu.Unlock()
			return float64(read())
		})
	}
	gauge("stockd_connections", "Open connections.", func() int { return l.open })
	gauge("stockd_connections_silent",
		"Idle connections: between two requests, or before the first.",
		func() int { return l.idle[kindNew].Len() + l.idle[kindKeepAlive].Len() })
	l.closed = auto.NewCounter(prometheus.CounterOpts{Name: "stockd_connections_closed_total",
		Help: "Idle connections that were closed at the limit to make room for new ones.", ConstLabels: labels})
	l.rejected = auto.NewCounter(prometheus.CounterOpts{Name: "stockd_connections_refused_total",
		Help: "Connections that were rejected because all others were busy.", ConstLabels: labels})
	auto.NewGauge(prometheus.GaugeOpts{Name: "stockd_connections_max",
		Help: "Maximum number of open connections.", ConstLabels: labels}).Set(float64(maxOpen))
	server.ConnState = l.onStateChange
	return l
}

// Listen wraps a listener so that it enforces the connection limit. Only the server that was passed to New may serve
// the returned listener.
func (l *Limit) Listen(inner net.Listener) net.Listener { return &listener{inner, l} }

type listener struct {
	net.Listener
	limit *Limit
}

// Accept waits for the next admitted connection.
func (l *listener) Accept() (net.Conn, error) {
	for {
		inner, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if c := l.limit.admit(inner); c != nil {
			return c, nil
		}
	}
}

// admit registers a connection, evicting an idle one if necessary. If all are busy, it rejects the connection and
// returns nil.
func (l *Limit) admit(inner net.Conn) net.Conn {
	l.mu.Lock()
	var victim *conn
	if l.open >= l.maxOpen {
		if victim = l.oldestIdle(); victim == nil {
			l.mu.Unlock()
			l.rejected.Inc()
			l.reject(inner)
			return nil
		}
		l.unregister(victim)
	}
	l.open++
	c := &conn{Conn: inner, limit: l}
	l.markIdle(c, kindNew, newConnGrace)
	l.mu.Unlock()
	if victim != nil {
		l.closed.Inc()
		victim.Conn.Close()
	}
	return c
}

// oldestIdle returns the connection to evict, or nil if all are busy or in their grace period. l.mu must be held.
func (l *Limit) oldestIdle() (found *conn) {
	until := l.now()
	for i := range l.idle {
		if first := l.idle[i].Front(); first != nil {
			if c := first.Value.(*conn); !c.since.After(until) {
				found, until = c, c.since
			}
		}
	}
	return found
}

// markIdle marks c as idle, so that it can be evicted once the grace period has passed. l.mu must be held.
func (l *Limit) markIdle(c *conn, kind int, grace time.Duration) {
	if !c.closed && c.entry == nil {
		c.kind, c.since = kind, l.now().Add(grace)
		c.entry = l.idle[kind].PushBack(c)
	}
}

// unregister stops counting c as open. l.mu must be held.
func (l *Limit) unregister(c *conn) {
	if !c.closed {
		c.closed = true
		l.open--
		l.markBusy(c)
	}
}

// markBusy protects c from eviction. l.mu must be held.
func (l *Limit) markBusy(c *conn) {
	if c.entry != nil {
		l.idle[c.kind].Remove(c.entry)
		c.entry = nil
	}
}

// onStateChange is the server's ConnState hook.
func (l *Limit) onStateChange(nc net.Conn, state http.ConnState) {
	c, ours := nc.(*conn)
	if !ours {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch state {
	case http.StateActive:
		l.markBusy(c)
	case http.StateIdle:
		l.markIdle(c, kindKeepAlive, 0)
	case http.StateHijacked, http.StateClosed:
		l.unregister(c)
	case http.StateNew:
	}
}

// Close closes the connection and frees its slot.
func (c *conn) Close() error {
	c.limit.mu.Lock()
	c.limit.unregister(c)
	c.limit.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite shuts down the writing side. net/http calls it so that a client can read a response that was sent before
// the whole request body was read.
func (c *conn) CloseWrite() error {
	if half, ok := c.Conn.(halfCloser); ok {
		return half.CloseWrite()
	}
	return nil
}

// NetConn returns the underlying connection.
func (c *conn) NetConn() net.Conn { return c.Conn }

// halfCloser is a connection that supports half-close, such as *net.TCPConn.
type halfCloser interface{ CloseWrite() error }
