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
	away, wrong := fmt.Errorf("%w: refused", ledger.ErrUnavailable), errors.New("no such password")
	for name, c := range map[string]struct {
		answers []error
		wait    time.Duration
		want    error
		tries   int
		says    string
	}{
		"it comes":           {[]error{away, away, nil}, time.Hour, nil, 3, "unavailable; retrying"},
		"it is there":        {[]error{nil}, time.Hour, nil, 1, ""},
		"it refuses":         {[]error{away, wrong}, time.Hour, wrong, 2, "STOCKD_POSTGRES"},
		"for as long as set": {[]error{away, away, away}, time.Nanosecond, away, 1, ""},
	} {
		var log bytes.Buffer
		tries := 0
		err := openLedger(t.Context(), func(context.Context) error { tries++; return c.answers[tries-1] }, c.wait,
			slog.New(slog.NewTextHandler(&log, nil)))
		if !errors.Is(err, c.want) || tries != c.tries || !strings.Contains(log.String(), c.says) ||
			c.says == "" && log.Len() > 0 {
			t.Errorf("%s: %v after %d attempts, log %q", name, err, tries, log.String())
		}
	}
	ctx, stop := context.WithCancel(t.Context())
	err := openLedger(ctx, func(context.Context) error { stop(); return away }, time.Hour, slog.New(slog.DiscardHandler))
	if !errors.Is(err, away) || ctx.Err() == nil {
		t.Errorf("stopped while it waits: %v", err)
	}
}
