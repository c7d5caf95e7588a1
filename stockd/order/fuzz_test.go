package order_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// fuzzTTL is longer than any fuzz run.
const fuzzTTL = 10 * time.Minute

func (w *world) exec(sql string, args ...any) {
	w.t.Helper()
	if _, err := w.ledger.SQL().ExecContext(w.t.Context(), sql, args...); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) release(o ledger.Order) {
	w.t.Helper()
	a, err := w.node.Do(w.t.Context(), stock.Command{Kind: stock.KindRelease, Event: w.event.Number, Segment: 1,
		Hold: o.Hold, Request: request(), Order: o.ID})
	if err != nil || a.Code != stock.CodeOK {
		w.t.Fatalf("release: %+v %v", a, err)
	}
}

func FuzzTicketCode(f *testing.F) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	good := order.TicketCode{Event: uuid.New(), Ticket: uuid.New(), Seat: 1<<24 | 7, Type: 2,
		ValidFrom: time.Unix(1_800_000_000, 0), ValidUntil: time.Unix(1_900_000_000, 0)}.Sign(key)
	f.Add(good)
	f.Add("")
	f.Add(strings.Repeat("A", len(good)))
	f.Add(good[:9] + "\n" + good[9:])
	keys := order.TicketKeys{Good: order.PublicKeys([]ed25519.PrivateKey{key})}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := keys.Parse(text)
		if err != nil {
			if !errors.Is(err, order.ErrTicketCode) {
				t.Errorf("Parse(%q) = %v, want ErrTicketCode", text, err)
			}
			return
		}
		if c.Sign(key) != text {
			t.Errorf("Parse(%q) = %+v, which signs to a different code", text, c)
		}
	})
}

func TestTamperedTicketCodeIsInvalid(t *testing.T) {
	t.Parallel()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	keys := order.TicketKeys{Good: order.PublicKeys([]ed25519.PrivateKey{key})}
	code := order.TicketCode{Ticket: uuid.New()}.Sign(key)
	for i := range code {
		tampered := code[:i] + string(rune('A'+(code[i]+1)%26)) + code[i+1:]
		if tampered == code {
			continue
		}
		if _, err := keys.Parse(tampered); err == nil {
			t.Errorf("a code with letter %d changed is valid", i)
		}
	}
}

func FuzzToken(f *testing.F) {
	tokens, err := order.NewTokens(make([]byte, 32))
	if err != nil {
		f.Fatal(err)
	}
	id := uuid.MustParse("11111111-2222-8333-8444-555555555555")
	good := tokens.New(order.PurposeHold, id)
	f.Add(good)
	f.Add("sh1.1..")
	f.Add(good + "\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		if err := tokens.Check(order.PurposeHold, text, id); err == nil && text != good {
			t.Errorf("%q was accepted", text)
		}
		if tokens.Check(order.PurposeOrder, text, id) == nil {
			t.Errorf("%q was accepted as an order token", text)
		}
	})
}

// After a key rotation, the new key signs and the tokens and links of earlier keys stay valid.
func TestTokenKeyRotation(t *testing.T) {
	t.Parallel()
	key := func(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }
	tokens := func(keys ...[]byte) *order.Tokens {
		made, err := order.NewTokens(keys...)
		if err != nil {
			t.Fatal(err)
		}
		return made
	}
	id, until := uuid.New(), time.Now().Add(time.Hour)
	old, now, both := tokens(key(1)), tokens(key(2)), tokens(key(2), key(1))
	text, link := old.New(order.PurposeOrder, id), old.Link(id, until)
	if err := now.Check(order.PurposeOrder, text, id); !errors.Is(err, order.ErrToken) {
		t.Errorf("token of an unknown key: got %v, want ErrToken", err)
	}
	if got, err := both.Verify(order.PurposeOrder, text); err != nil || got != id {
		t.Errorf("token of an earlier key: got %v, %v", got, err)
	}
	if got, _, err := both.OpenLink(link, time.Now()); err != nil || got != id {
		t.Errorf("link of an earlier key: got %v, %v", got, err)
	}
	if err := both.Check(order.PurposeOrder, text, uuid.New()); !errors.Is(err, order.ErrToken) {
		t.Errorf("token of another order: got %v, want ErrToken", err)
	}
	if text := both.New(order.PurposeHold, id); now.Check(order.PurposeHold, text, id) != nil {
		t.Error("a new token is not signed with the first key")
	}
	for _, keys := range [][][]byte{nil, {key(1)[:31]}, {key(1), nil}} {
		if _, err := order.NewTokens(keys...); err == nil {
			t.Errorf("%d keys were accepted although one is too short", len(keys))
		}
	}
}

// A code signed by any configured key verifies, and Parse reports whether that key was withdrawn.
func TestTicketKeys(t *testing.T) {
	t.Parallel()
	key := func(b byte) ed25519.PrivateKey {
		return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{b}, ed25519.SeedSize))
	}
	keys := order.TicketKeys{
		Good:      order.PublicKeys([]ed25519.PrivateKey{key(2), key(1)}),
		Withdrawn: order.PublicKeys([]ed25519.PrivateKey{key(3)}),
	}
	from := time.Unix(1_800_000_000, 0).UTC()
	code := order.TicketCode{Ticket: uuid.New(), ValidFrom: from, ValidUntil: from.Add(time.Hour)}
	leaked := code
	leaked.Withdrawn = true
	for name, c := range map[string]struct {
		text string
		want order.TicketCode
		err  error
	}{
		"current":          {code.Sign(key(2)), code, nil},
		"previous":         {code.Sign(key(1)), code, nil},
		"withdrawn":        {code.Sign(key(3)), leaked, nil},
		"unknown key":      {code.Sign(key(4)), order.TicketCode{}, order.ErrTicketSignature},
		"empty":            {"", order.TicketCode{}, order.ErrTicketCode},
		"invalid encoding": {"%%%", order.TicketCode{}, order.ErrTicketCode},
	} {
		if got, err := keys.Parse(c.text); got != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func FuzzSandboxWebhook(f *testing.F) {
	provider, err := sandbox.New(nil, []byte(sandboxSecret), "")
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(`{}`), "t=1800000000,v1=00")
	f.Fuzz(func(t *testing.T, body []byte, signature string) {
		if _, err := provider.Verify(body, http.Header{"Sandbox-Signature": {signature}},
			time.Unix(1_800_000_000, 0)); err == nil {
			t.Errorf("%q was accepted with signature %q", body, signature)
		}
	})
}
