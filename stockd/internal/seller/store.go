package seller

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"math"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"ticketrush/ledger/db"
)

const (
	// CacheTTL is how long a node may serve a profile after another node has replaced it.
	CacheTTL = 2 * time.Second

	cachedOrganisers = 512
	cachedVersions   = 64 // earlier versions, which few visitors read
	queryTimeout     = 2 * time.Second
	// bypassesPerSecond limits the queries for versions that are newer than the cache, which any visitor can request.
	bypassesPerSecond = 10
)

// Errors of a Store.
var (
	ErrNoVersion = errors.New("the seller profile has no such version")
	ErrStale     = errors.New("the seller profile has changed since it was read")
)

// Ledger lists the queries that a Store uses.
type Ledger interface {
	SellerGet(ctx context.Context, organiser string, after, upTo int32) (db.SellerGetRow, error)
	SellerInsert(ctx context.Context, arg db.SellerInsertParams) (int64, error)
}

// Store reads and writes profiles by organiser; the operator's is under the empty name, as in an event. It is safe for
// concurrent use. Callers must not modify the logos that it returns.
type Store struct {
	ledger Ledger
	now    func() time.Time

	refreshes singleflight.Group
	bypasses  singleflight.Group
	current   *lru.Cache[string, cacheEntry]

	readingEarlier sync.Mutex // allows one query for an earlier version at a time
	earlier        *lru.Cache[versionKey, Profile]

	mu           sync.Mutex // makes remember atomic, and guards the fields below
	secondStart  time.Time
	bypassesUsed int // since secondStart
}

type cacheEntry struct {
	Profile
	checkedAt time.Time
}

type versionKey struct {
	organiser string
	version   int32
}

// NewStore returns a Store that reads the time from now.
func NewStore(l Ledger, now func() time.Time) *Store {
	s := &Store{ledger: l, now: now}
	s.current, _ = lru.New[string, cacheEntry](cachedOrganisers) // fails only for a size below 1
	s.earlier, _ = lru.New[versionKey, Profile](cachedVersions)
	return s
}

// Lookup returns an organiser's current profile, or the zero Profile if there is none or s is nil. It queries the
// ledger once per CacheTTL, and keeps returning the cached profile while the ledger is unavailable.
func (s *Store) Lookup(ctx context.Context, organiser string) (Profile, error) {
	if s == nil {
		return Profile{}, nil
	}
	cached, known := s.current.Get(organiser)
	if known && s.now().Sub(cached.checkedAt).Abs() < CacheTTL {
		return cached.Profile, nil
	}
	p, err, _ := s.refreshes.Do(organiser, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout) // other callers share the result
		defer cancel()
		p, err := s.Latest(ctx, organiser)
		if err != nil && known {
			return s.remember(organiser, cached.Profile), nil
		}
		return p, err
	})
	return p.(Profile), err
}

// Latest is like Lookup, but always queries the ledger.
func (s *Store) Latest(ctx context.Context, organiser string) (Profile, error) {
	if s == nil {
		return Profile{}, nil
	}
	cached, _ := s.current.Peek(organiser)
	p, err := s.read(ctx, organiser, cached.Version, math.MaxInt32) // transfers nothing if the cache is current
	if errors.Is(err, ErrNoVersion) {
		p = cached.Profile
	} else if err != nil {
		return Profile{}, err
	}
	return s.remember(organiser, p), nil
}

// LookupAtLeast is like Lookup, but bypasses the cache if it is older than version, which another node may have served.
// It returns ErrNoVersion if that version does not exist, and above bypassesPerSecond if the cache lacks it.
func (s *Store) LookupAtLeast(ctx context.Context, organiser string, version int32) (Profile, error) {
	p, err := s.Lookup(ctx, organiser)
	if err == nil && p.Version < version && s != nil {
		p, err = s.bypassCache(ctx, organiser)
	}
	if err == nil && (version < 1 || p.Version < version) {
		return Profile{}, ErrNoVersion
	}
	return p, err
}

// bypassCache is like Latest, but concurrent calls share a query, and calls above the rate limit use the cache.
func (s *Store) bypassCache(ctx context.Context, organiser string) (Profile, error) {
	p, err, _ := s.bypasses.Do(organiser, func() (any, error) {
		if !s.allowBypass() {
			return s.Lookup(ctx, organiser)
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout) // other callers share the result
		defer cancel()
		return s.Latest(ctx, organiser)
	})
	return p.(Profile), err
}

func (s *Store) allowBypass() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := s.now(); now.Sub(s.secondStart).Abs() >= time.Second {
		s.secondStart, s.bypassesUsed = now, 0
	}
	s.bypassesUsed++
	return s.bypassesUsed <= bypassesPerSecond
}

// Version returns one version of an organiser's profile, or ErrNoVersion.
func (s *Store) Version(ctx context.Context, organiser string, version int32) (Profile, error) {
	p, err := s.LookupAtLeast(ctx, organiser, version)
	if err != nil || p.Version == version {
		return p, err
	}
	key := versionKey{organiser, version}
	if p, ok := s.earlier.Get(key); ok {
		return p, nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	s.readingEarlier.Lock()
	defer s.readingEarlier.Unlock()
	if p, ok := s.earlier.Get(key); ok {
		return p, nil
	}
	if p, err = s.read(ctx, organiser, version-1, version); err == nil {
		s.earlier.Add(key, p)
	}
	return p, err
}

// Save stores a validated profile as the successor of base, which is a result of Latest. It returns ErrStale if base
// has a successor already. A profile with the same content as base is not stored.
func (s *Store) Save(ctx context.Context, organiser string, base, next Profile) (Profile, error) {
	if next = next.Succeeding(base, s.now()); next.Version == base.Version {
		return base, nil
	}
	pages, err := json.Marshal(next.Pages)
	if err != nil {
		return Profile{}, err
	}
	n, err := s.ledger.SellerInsert(ctx, db.SellerInsertParams{Organiser: organiser, Version: next.Version,
		TermsSince: next.TermsSince, CreatedAt: next.CreatedAt, Name: next.Name, Address: next.Address, Email: next.Email,
		SenderName: next.SenderName, Colour: next.Colour, LogoDigest: next.Logo.Digest(), Logo: next.Logo, Pages: pages,
		ConsentRequired: next.ConsentRequired})
	if err != nil {
		return Profile{}, err
	}
	if n == 0 {
		return Profile{}, ErrStale
	}
	s.remember(organiser, next)
	return next, nil
}

// Succeeding returns p numbered as the version after base, or base if both have the same content.
func (p Profile) Succeeding(base Profile, now time.Time) Profile {
	if p.hasSameContent(&base) {
		return base
	}
	p.Version, p.TermsSince, p.CreatedAt = base.Version+1, base.Version+1, now.Truncate(time.Microsecond)
	if p.hasSameTerms(&base.Details) {
		p.TermsSince = base.TermsSince
	}
	return p
}

// remember caches p, unless a concurrent call has cached a later version. It returns the cached profile.
func (s *Store) remember(organiser string, p Profile) Profile {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cached, _ := s.current.Peek(organiser); cached.Version > p.Version {
		p = cached.Profile
	}
	s.current.Add(organiser, cacheEntry{p, s.now()})
	return p
}

// read returns the newest version in the range (after, upTo], or ErrNoVersion.
func (s *Store) read(ctx context.Context, organiser string, after, upTo int32) (Profile, error) {
	r, err := s.ledger.SellerGet(ctx, organiser, after, upTo)
	if errors.Is(err, sql.ErrNoRows) {
		return Profile{}, ErrNoVersion
	} else if err != nil {
		return Profile{}, err
	}
	p := Profile{Version: r.Version, TermsSince: r.TermsSince, CreatedAt: r.CreatedAt, Logo: r.Logo,
		Details: Details{Name: r.Name, Address: r.Address, Email: r.Email, SenderName: r.SenderName, Colour: r.Colour,
			ConsentRequired: r.ConsentRequired}}
	err = json.Unmarshal(r.Pages, &p.Pages)
	return p, err
}
