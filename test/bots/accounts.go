package bots

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"ticketrush/client/shop"
)

// These account farming (Sybil) attacks try to gain extra entries in the draw, the lobby's lottery. They use ten
// clients with 100 accounts each. One account in five predates the sale. Each account joins the lobby from ten
// browsers, across all edges. In addition, 100 fans (legitimate visitors) join once, with one account each.
//
// The metric is the difference between the number of entries in the draw and the number of eligible accounts.
var (
	accountFarmer = newAccountFarmer("accounts", "over one for each account that is old enough",
		"since created_at 2026-01-01", 5)
	accountBuyer = newAccountFarmer("accounts-new", "over one for each account, new ones too", "", 1)
)

// newAccountFarmer returns an account farming attack. The room accepts the fraction 1/oneIn of the attacker's accounts.
func newAccountFarmer(name, over, since string, oneIn int) adversary {
	return adversary{
		name: name, about: "places in a draw's sealed list, " + over,
		bound: atMost(0), parallel: true, options: "opens {opens}",
		variantOptions: map[variant]string{filtered: accountsOption(since)},
		run: func(ctx context.Context, s *scenario) (float64, error) {
			const fans, browsers, clients = 100, 10, 10
			accounts := s.size(1000, 100)
			networks := s.networksOf(clients)
			var refused atomic.Int64
			spread(ctx, fans+accounts*browsers, 5*time.Second, func(i int) {
				name, created := fmt.Sprintf("fan-%d", i), "2020-01-01"
				if i >= fans {
					n := (i - fans) / browsers
					if name = fmt.Sprintf("bot-%d", n); n%5 > 0 {
						created = "2026-06-01"
					}
				}
				v := s.visitorWithAccount(networks[i%clients], i, accountToken(name, created))
				at, err := v.Join(ctx, s.room)
				if err != nil || at.Settle != nil {
					refused.Add(1)
				}
			})
			sealed, err := s.awaitSealedCount(ctx)
			if s.variant == filtered {
				fmt.Fprintf(s.options.Out, "  %s: %d joins, %d refused; a fan has a place, a client with %d accounts has %d\n",
					s.room, fans+accounts*browsers, refused.Load(), accounts/clients, (sealed-fans)/clients)
			}
			return math.Abs(float64(sealed - fans - accounts/oneIn)), err
		},
	}
}

// accountsOption returns the Caddyfile block that requires an account on the simulated site.
func accountsOption(since string) string {
	return fmt.Sprintf(`accounts {folder}/account.jwks {
			required
			%s
			sign_in /login
		}`, since)
}

// accountSecret is the HMAC key that signs the simulated site's account tokens.
const accountSecret = "the site of make bots has 32 bytes"

func accountToken(name, created string) string {
	now := time.Now()
	text, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{
		"sub": name, "aud": "ticketrush", "iat": now.Unix(), "exp": now.Add(10 * time.Minute).Unix(), "created_at": created,
	}).SignedString([]byte(accountSecret))
	if err != nil {
		panic(err) // only for a key of the wrong type
	}
	return text
}

// accountKeys names the JWKS file with which edges and nodes verify account tokens.
const accountKeys = "account.jwks"

func writeAccountKeys(dir string) error {
	key := base64.RawURLEncoding.EncodeToString([]byte(accountSecret))
	set := fmt.Sprintf(`{"keys":[{"kty":"oct","alg":"HS256","k":%q}]}`, key)
	return os.WriteFile(filepath.Join(dir, accountKeys), []byte(set), 0o600)
}

// awaitSealedCount waits for the lobby to close and returns the number of places in the draw.
func (s *scenario) awaitSealedCount(ctx context.Context) (int, error) {
	v := s.visitor(s.network(), 0)
	for range 300 {
		f, err := v.Frontier(ctx, s.room)
		if err == nil && f.Draw.Sealed.Count > 0 {
			return f.Draw.Sealed.Count, nil
		}
		if err := errors.Join(err, shop.Sleep(ctx, time.Second)); err != nil {
			return 0, err
		}
	}
	return 0, errors.New("timed out waiting for the lobby to close")
}
