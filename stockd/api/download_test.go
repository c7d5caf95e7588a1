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

// longExport writes pieces until it has written them all, or the client is gone.
type longExport struct {
	pieces int
	ended  chan error
}

const piece = 32 << 10

func (l longExport) export(ctx context.Context, _ finance.ExportOptions, w io.Writer) (rows int64, err error) {
	defer func() { l.ended <- err }()
	for range l.pieces {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		if _, err := w.Write(make([]byte, piece)); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

// pipes is a listener whose connections are in memory, so that they obey the clock of the test.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	c, ok := <-p
	if !ok {
		return nil, net.ErrClosed
	}
	return c, nil
}

func (p pipes) Close() error { return nil }

func (p pipes) Addr() net.Addr { return &net.UnixAddr{Name: "pipe"} }

// download asks for an export over a connection in memory and returns the answer's beginning.
func (w *world) download(t *testing.T, l longExport) *http.Response {
	t.Helper()
	w.server.finance.Reports = &restfinance.Reports{Export: l.export}
	listener := make(pipes, 1)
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

// TestDownloadLastsAsLongAsDataFlows runs with a clock of its own: a client that takes a piece every 20 seconds gets
// the whole export, which takes it 20 minutes.
func TestDownloadLastsAsLongAsDataFlows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := longExport{pieces: 60, ended: make(chan error, 1)}
		answer := newWorld(t).download(t, l)
		begin, got := time.Now(), int64(0)
		for {
			n, err := io.CopyN(io.Discard, answer.Body, piece)
			got += n
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatalf("after %v and %d bytes: %v", time.Since(begin), got, err)
			}
			<-time.After(20 * time.Second)
		}
		if err := <-l.ended; err != nil || got != int64(l.pieces)*piece {
			t.Errorf("%d bytes of %d, %v", got, l.pieces*piece, err)
		}
	})
}

// TestStalledDownloadEnds: a client that stays connected and takes nothing more does not keep the export, and its
// snapshot of the ledger, for ever.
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
