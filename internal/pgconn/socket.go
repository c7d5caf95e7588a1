package pgconn

import (
	"context"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// unacknowledgedTimeout is how long the kernel waits for a silent peer before it breaks the connection.
const unacknowledgedTimeout = 10 * time.Second

// socket is the network connection below TLS and lib/pq. It records why it failed, which lib/pq does not report.
type socket struct {
	net.Conn
	owner *connector
	epoch uint64

	aborted atomic.Pointer[error] // the cause, if this process closed it
	failure atomic.Pointer[error] // the first error of a read or write

	// unbuffered makes Read return single bytes, so that TLS and lib/pq cannot buffer data that awaitData would then miss.
	unbuffered bool
	peeked     []byte // read by awaitData
}

func (s *socket) Read(p []byte) (int, error) {
	if s.unbuffered && len(p) > 0 {
		if len(s.peeked) > 0 {
			p[0], s.peeked = s.peeked[0], nil
			return 1, nil
		}
		p = p[:1]
	}
	n, err := s.Conn.Read(p)
	if err != nil {
		s.fail(err)
	}
	return n, err
}

func (s *socket) Write(p []byte) (int, error) {
	n, err := s.Conn.Write(p)
	if err != nil {
		s.fail(err)
	}
	return n, err
}

func (s *socket) fail(err error) { s.failure.CompareAndSwap(nil, &err) }

// Close closes the socket and removes it from its group.
func (s *socket) Close() error {
	s.abort(errClosed)
	s.owner.group.remove(s)
	return nil
}

// abort closes the socket. A call in flight fails with cause.
func (s *socket) abort(cause error) {
	if s.aborted.CompareAndSwap(nil, &cause) {
		_ = s.Conn.Close()
	}
}

// awaitData blocks until an unbuffered socket has data or has failed, or until the timeout.
func (s *socket) awaitData(timeout time.Duration) {
	_ = s.SetReadDeadline(time.Now().Add(timeout)) // fails only on a closed socket, and so does the read
	first := make([]byte, 1)
	n, err := s.Conn.Read(first)
	s.peeked = first[:n]
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		s.fail(err)
	}
}

// dialer opens the socket of one connection attempt. lib/pq dials twice if sslmode is prefer or allow.
type dialer struct {
	owner *connector
	epoch uint64
	// The attempt context limits the duration of the dial and the handshake.
	attempt context.Context

	socket *socket
	detach func() bool // stops attempt from closing the socket; false if it already has
}

// Dial implements pq.Dialer.
func (d *dialer) Dial(network, address string) (net.Conn, error) {
	d.close()
	tcp := net.Dialer{Control: setUserTimeout, KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: unacknowledgedTimeout / 2, Interval: unacknowledgedTimeout / 10, Count: 5}}
	raw, err := tcp.DialContext(d.attempt, network, address)
	if err != nil {
		return nil, err
	}
	s := &socket{Conn: raw, owner: d.owner, epoch: d.epoch}
	if !d.owner.group.add(s) {
		s.abort(errClosed)
		return nil, unavailable(errClosed)
	}
	d.socket, d.detach = s, context.AfterFunc(d.attempt, func() { _ = s.Close() })
	return s, nil
}

// DialTimeout implements pq.Dialer. The timeout is already part of the attempt's context.
func (d *dialer) DialTimeout(network, address string, _ time.Duration) (net.Conn, error) {
	return d.Dial(network, address)
}

func (d *dialer) close() {
	if d.socket != nil {
		d.detach()
		_ = d.socket.Close()
	}
}
