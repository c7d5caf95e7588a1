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

// The account farmers are ten clients with a hundred accounts each, one in five of them older than the sale. They join
// the lobby with each account from ten browsers, at every edge. A hundred fans have one account and join once.
//
// The measure is how far the sealed list is from one place for each account that may join.
var (
	accountFarmer = accountsFrom("accounts", "over one for each account that is old enough",
		"since created_at 2026-01-01", 5)
	accountBuyer = accountsFrom("accounts-new", "over one for each account, new ones too", "", 1)
)

// accountsFrom returns the farmers for a room that admits one in oneIn of their accounts.
func accountsFrom(name, over, since string, oneIn int) adversary {
	return adversary{
		name: name, about: "places in a draw's sealed list, " + over,
		bound: atMost(0), aside: true, options: "opens {opens}",
		more: map[variant]string{filtered: accountsOption(since)},
		run: func(ctx context.Context, s *scene) (float64, error) {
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
				v := s.member(networks[i%clients], i, accountToken(name, created))
				at, err := v.Join(ctx, s.room)
				if err != nil || at.Settle != nil {
					refused.Add(1)
				}
			})
			sealed, err := s.sealed(ctx)
			if s.variant == filtered {
				fmt.Fprintf(s.options.Out, "  %s: %d joins, %d refused; a fan has a place, a client with %d accounts has %d\n",
					s.room, fans+accounts*browsers, refused.Load(), accounts/clients, (sealed-fans)/clients)
			}
			return math.Abs(float64(sealed - fans - accounts/oneIn)), err
		},
	}
}

// accountsOption requires an account of the site that the bench simulates.
func accountsOption(since string) string {
	return fmt.Sprintf(`accounts {folder}/account.jwks {
			required
			%s
			sign_in /login
		}`, since)
}

// accountSecret signs the accounts of that site.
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

// accountKeys is the file with the key that edges and nodes check accounts with.
const accountKeys = "account.jwks"

func writeAccountKeys(folder string) error {
	key := base64.RawURLEncoding.EncodeToString([]byte(accountSecret))
	set := fmt.Sprintf(`{"keys":[{"kty":"oct","alg":"HS256","k":%q}]}`, key)
	return os.WriteFile(filepath.Join(folder, accountKeys), []byte(set), 0o600)
}

// sealed waits for the end of the lobby, and returns the length of the list for the draw.
func (s *scene) sealed(ctx context.Context) (int, error) {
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
	return 0, errors.New("the lobby did not end")
}
