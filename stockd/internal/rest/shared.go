package rest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"log/slog"
	"net/netip"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/stockd/internal/seller"
	"ticketrush/stockd/order"
)

// knownKeysMax is the size of the cache of valid API keys. After a key is evicted, its next request counts against the
// rate limit of the client's IP address.
const knownKeysMax = 4096

// Config holds the dependencies of all handlers. The fields of api.Config with the same names document them.
type Config struct {
	Node     Node
	Orders   Orders
	Checkout Checkout
	OwnShop  OwnShop
	Access   AccessLedger  // optional
	Sellers  *seller.Store // optional

	Tokens     *order.Tokens
	KeepAccess time.Duration
	RoomKeys   *pass.Keyring
	Admits     func(ctx context.Context, room string, token *pass.Token) bool
	Accounts   *account.Verifier
	Pseudonyms []byte

	TrustedProxies []netip.Prefix
	InternalKey    string

	Log *slog.Logger
	Now func() time.Time
}

// Shared holds the dependencies and the state that the handlers of all resources use. It is safe for concurrent use.
type Shared struct {
	Config
	// KnownKeys holds the hashes of API keys that were recently found to be valid.
	KnownKeys *lru.Cache[[sha256.Size]byte, struct{}]
	// LargeBodies is the semaphore for concurrent reads of bodies above SmallBodySize.
	LargeBodies chan struct{}
	// Uploads limits the memory of concurrent uploads.
	Uploads *Uploads

	readAudits *RateLimiter // limits identical audit entries
}

// NewShared applies the defaults to cfg and returns the shared state.
func NewShared(cfg Config) *Shared {
	if cfg.Log == nil {
		cfg.Log = slog.Default()
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.KeepAccess = cmp.Or(cfg.KeepAccess, DefaultKeepAccess)
	if cfg.TrustedProxies == nil {
		cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}
	}
	s := &Shared{Config: cfg, LargeBodies: make(chan struct{}, MaxLargeBodies), Uploads: newUploads(),
		readAudits: newReadAuditLimit()}
	s.KnownKeys, _ = lru.New[[sha256.Size]byte, struct{}](knownKeysMax) // fails only for a size below 1
	return s
}
