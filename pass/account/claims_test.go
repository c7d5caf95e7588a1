package account

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

func TestDateClaimFormats(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	v := s.verifier()
	date := func(value any) (time.Time, error) {
		t.Helper()
		text := sign(t, jwt.SigningMethodHS256, s.secret, kid("mac"), claims(map[string]any{"created_at": value}))
		got, err := v.Claims(text, noon)
		if err != nil || got.Subject != "u_812" {
			t.Fatalf("%v: %+v, %v", value, got, err)
		}
		return got.Date("created_at")
	}
	at := time.Date(2026, 11, 1, 10, 0, 0, 0, time.UTC)
	for _, value := range []any{
		"2026-11-01T10:00:00Z", "2026-11-01T11:00:00+01:00", "2026-11-01T10:00:00.000Z", "2026-11-01T11:00:00+0100",
		"2026-11-01T10:00:00", "2026-11-01 10:00:00", "2026-11-01 10:00:00.123456", "2026-11-01 11:00:00+01:00",
		"2026-11-01 10:00:00 +0000", " 2026-11-01T10:00:00Z\n", at.Unix(), float64(at.Unix()) + 0.5, at.UnixMilli(),
	} {
		if got, err := date(value); err != nil || !got.Truncate(time.Second).Equal(at) {
			t.Errorf("%v: got %v, %v", value, got, err)
		}
	}
	if got, err := date("1962-05-01"); err != nil || !got.Equal(time.Date(1962, 5, 1, 0, 0, 0, 0, time.UTC)) {
		t.Errorf("a date alone: got %v, %v", got, err)
	}
	for _, value := range []any{
		nil, "", "yesterday", "01.11.2026", "2026-02-30", "0001-01-01T00:00:00Z", "1970-01-01T00:00:00Z", "1970-01-01",
		0, -1, 20261101, 1e15, "1793527200", true, []int{1}, strings.Repeat("9", 1000),
	} {
		got, err := date(value)
		var tokenErr *Fault
		if !errors.As(err, &tokenErr) || tokenErr.Reason != "claim" || !strings.Contains(tokenErr.Detail, "created_at") ||
			len(tokenErr.Detail) > 250 || !got.IsZero() {
			t.Errorf("%v: got %v, %v", value, got, err)
		}
	}
}
