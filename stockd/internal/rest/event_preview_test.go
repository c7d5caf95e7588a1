package rest

import (
	"bytes"
	"context"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

// validKeys is a ledger in which every API key is valid.
type validKeys struct{ AccessLedger }

func (validKeys) APIKeyByID(_ context.Context, id uuid.UUID) (ledger.APIKey, error) {
	return ledger.APIKey{ID: id}, nil
}

func TestPreviewTokenExpires(t *testing.T) {
	tokens, err := order.NewTokens(bytes.Repeat([]byte{1}, 32))
	if err != nil {
		t.Fatal(err)
	}
	ev, until := &Event{ID: uuid.New()}, time.Now().Truncate(time.Second)
	for now, want := range map[time.Time]bool{until.Add(-time.Second): true, until: false} {
		s := NewShared(Config{Tokens: tokens, Access: validKeys{}, Now: func() time.Time { return now }})
		r := httptest.NewRequest("GET", "/?preview="+s.PreviewToken(ev, Key{ID: uuid.New()}, until), nil)
		if got, err := s.hasPreviewToken(r, ev); got != want || err != nil {
			t.Errorf("%s before the expiry: got %t, %v", until.Sub(now), got, err)
		}
	}
}
