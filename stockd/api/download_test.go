package api

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/ledger/finance"
	restfinance "ticketrush/stockd/internal/rest/finance"
)

// longExport is an export that writes a fixed number of chunks, unless the client disconnects.
type longExport struct {
	pieces int
	ended  chan error
}

const chunkSize = 32 << 10

func (l longExport) export(ctx context.Context, _ finance.ExportOptions, w io.Writer) (rows int64, err error) {
	defer func() { l.ended <- err }()
	for range l.pieces {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		if _, err := w.Write(make([]byte, chunkSize)); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

// memoryListener accepts in-memory connections, whose deadlines follow the synctest clock.
type memoryListener chan net.Conn

func (p memoryListener) Accept() (net.Conn, error) {
	c, ok := <-p
	if !ok {
		return nil, net.ErrClosed
	}
	return c, nil
}

func (p memoryListener) Close() error { return nil }

func (p memoryListener) Addr() net.Addr { return &net.UnixAddr{Name: "pipe"} }

// download requests an export over an in-memory connection, and returns the response with its body unread.
func (w *world) download(t *testing.T, l longExport) *http.Response {
	t.Helper()
	w.server.finance.Reports = &restfinance.Reports{Export: l.export}
	listener := make(memoryListener, 1)
	server := &http.Server{Handler: w.server.handler()}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	ours, theirs := net.Pipe()
	listener <- theirs
	t.Cleanup(func() {
		_ = ours.Close()
		close(listener)
		_ = server.Close()
		<-served
	})
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://books/admin/finance/exports/transfers", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+financeKey)
	if err := r.Write(ours); err != nil {
		t.Fatal(err)
	}
	answer, err := http.ReadResponse(bufio.NewReader(ours), r)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%+v, %v", answer, err)
	}
	return answer
}

// A client that reads one chunk every 20 seconds receives the whole export, although it takes 20 minutes.
func TestDownloadLastsAsLongAsDataFlows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := longExport{pieces: 60, ended: make(chan error, 1)}
		answer := newWorld(t).download(t, l)
		begin, got := time.Now(), int64(0)
		for {
			n, err := io.CopyN(io.Discard, answer.Body, chunkSize)
			got += n
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatalf("after %v and %d bytes: %v", time.Since(begin), got, err)
			}
			<-time.After(20 * time.Second)
		}
		if err := <-l.ended; err != nil || got != int64(l.pieces)*chunkSize {
			t.Errorf("%d bytes of %d, %v", got, l.pieces*chunkSize, err)
		}
	})
}

// A client that stops reading must not keep the export and its database snapshot open indefinitely.
func TestStalledDownloadEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := longExport{pieces: 60, ended: make(chan error, 1)}
		begin := time.Now()
		newWorld(t).download(t, l)
		if err := <-l.ended; err == nil {
			t.Error("everything was written to a client that reads nothing")
		}
		if took := time.Since(begin); took != writeTimeout {
			t.Errorf("it ended after %v, want %v", took, writeTimeout)
		}
	})
}
