package serve

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
)

// TestOpenLedgerWaits checks that startup retries and logs while Postgres is unavailable, but fails immediately on
// other errors.
func TestOpenLedgerWaits(t *testing.T) {
	t.Parallel()
	unavailable, permanent := fmt.Errorf("%w: refused", ledger.ErrUnavailable), errors.New("no such password")
	for name, c := range map[string]struct {
		results []error
		wait    time.Duration
		want    error
		tries   int
		wantLog string
	}{
		"becomes available": {[]error{unavailable, unavailable, nil}, time.Hour, nil, 3, "unavailable; retrying"},
		"available":         {[]error{nil}, time.Hour, nil, 1, ""},
		"permanent error":   {[]error{unavailable, permanent}, time.Hour, permanent, 2, "STOCKD_POSTGRES"},
		"wait expires":      {[]error{unavailable, unavailable, unavailable}, time.Nanosecond, unavailable, 1, ""},
	} {
		var log bytes.Buffer
		tries := 0
		err := openLedger(t.Context(), func(context.Context) error { tries++; return c.results[tries-1] }, c.wait,
			slog.New(slog.NewTextHandler(&log, nil)))
		if !errors.Is(err, c.want) || tries != c.tries || !strings.Contains(log.String(), c.wantLog) ||
			c.wantLog == "" && log.Len() > 0 {
			t.Errorf("%s: %v after %d attempts, log %q", name, err, tries, log.String())
		}
	}
	ctx, stop := context.WithCancel(t.Context())
	err := openLedger(ctx, func(context.Context) error { stop(); return unavailable }, time.Hour,
		slog.New(slog.DiscardHandler))
	if !errors.Is(err, unavailable) || ctx.Err() == nil {
		t.Errorf("cancelled while waiting: got %v, want the last error", err)
	}
}
