package room

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"ticketrush/room/draw"
)

// Settings configures a room. A zero field selects its default. In JSON, durations are strings such as "10m0s".
type Settings struct {
	// Rate is the number of passes issued per second. Set it to what the protected site can handle. Default 50.
	Rate float64 `json:"rate,omitempty"`
	// Auto adjusts the rate between RateMin and RateMax according to the site's load. Rate then defaults to RateMin.
	Auto    bool    `json:"auto,omitempty"`
	RateMin float64 `json:"rate_min,omitempty"`
	RateMax float64 `json:"rate_max,omitempty"`
	// MaxActive is the maximum number of concurrently admitted visitors. Each takes about 200 bytes in memory and in the
	// snapshot. Default 1000.
	MaxActive int `json:"max_active,omitempty"`
	// PassLife is the TTL of a pass and of each renewal. A shorter one frees abandoned slots sooner. Default 10 min.
	PassLife time.Duration `json:"-"`
	// StayMax limits how long a visitor can stay admitted by renewing. It also sets the length of a turn: the total time
	// of all passes of a place before the place is requeued. If it is 0, a turn lasts 30 minutes or PassLife, whichever is
	// longer, and ends only while others wait.
	StayMax time.Duration `json:"-"`
	// StayNever removes the limit on how long a visitor can stay admitted.
	StayNever bool `json:"stay_never,omitempty"`
	// Grace is how long a slot stays occupied after its pass ends, to cover requests in flight. Default 5 s.
	Grace time.Duration `json:"-"`
	// Overlap is how long the previous pass stays valid after a renewal. Default 30 s.
	Overlap time.Duration `json:"-"`
	// OpensAt is the time at which admissions start. Earlier visitors join the lobby and are ordered by the draw. If it is
	// zero, the room opens immediately.
	OpensAt time.Time `json:"opens,omitzero"`
	// Lobby is how long before OpensAt visitors can start to join. If it is 0, they can join at any time.
	Lobby time.Duration `json:"-"`
	// Beacon is the public source of randomness for the draw's seed. It is one of:
	//   - "", for a draw that depends only on the room's secret (mode "operator");
	//   - space-separated URLs of drand relays, such as https://api.drand.sh;
	//   - the name of a source whose value the operator enters, such as "lotto of 2026-12-01".
	Beacon string `json:"beacon,omitempty"`
	// EndsAt is the time at which admissions stop. If it is zero, no end is scheduled.
	EndsAt time.Time `json:"ends,omitzero"`
	// Every is the interval at which the sale repeats. It requires OpensAt, Lobby and EndsAt. Each occurrence is a new
	// edition, which starts when its lobby opens and invalidates earlier places and passes. Default 0: no repetition.
	Every time.Duration `json:"-"`
	// Zone is an IANA time zone in which all openings have the same wall-clock time, across daylight saving changes. The
	// Every field must then be a whole number of days. Without a zone, the interval is exact.
	Zone string `json:"zone,omitempty"`
	// Latency is the target for the site's p99 response time. With Auto, the rate decreases while it is exceeded. Default
	// 0: latency is ignored.
	Latency time.Duration `json:"-"`
	// SlowShare is the fraction of admissions that goes to the slow lane while it has waiting visitors. Default 0.05.
	SlowShare float64 `json:"slow_share,omitempty"`
}

// WithDefaults returns the settings with each zero field replaced by its default.
func (s Settings) WithDefaults() Settings {
	if s.Rate == 0 && s.Auto {
		s.Rate = s.RateMin
	}
	setDefault(&s.Rate, 50)
	setDefault(&s.MaxActive, 1000)
	setDefault(&s.PassLife, 10*time.Minute)
	setDefault(&s.Grace, 5*time.Second)
	setDefault(&s.Overlap, 30*time.Second)
	setDefault(&s.SlowShare, 0.05)
	return s
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// IsRelay reports whether a Settings.Beacon value names drand relays rather than a manually entered source.
func IsRelay(beacon string) bool {
	return strings.HasPrefix(beacon, "https://") || strings.HasPrefix(beacon, "http://")
}

// Relays returns the drand relay URLs in a Settings.Beacon value. They are interchangeable, because their responses are
// signed.
func Relays(beacon string) []string { return strings.Fields(beacon) }

// Upper limits of Rate and MaxActive.
const (
	rateLimit      = 100_000
	maxActiveLimit = 1_000_000
)

// Validate returns all errors in the settings, joined. Call it on the result of WithDefaults.
func (s Settings) Validate() error {
	var errs []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	check(s.Rate > 0 && s.Rate <= rateLimit, "rate %v: must be over 0 and at most %d per second", s.Rate, rateLimit)
	check(!s.Auto || (s.RateMin > 0 && s.RateMin <= s.RateMax && s.RateMax <= rateLimit),
		"rate auto %v %v: want a lower and an upper bound over 0, at most %d", s.RateMin, s.RateMax, rateLimit)
	check(s.MaxActive >= 1 && s.MaxActive <= maxActiveLimit, "max_active %d: must be from 1 to %d",
		s.MaxActive, maxActiveLimit)
	check(s.PassLife >= time.Second && s.PassLife <= 24*time.Hour, "pass %v: must be from 1s to 24h", s.PassLife)
	check(s.StayMax == 0 || s.StayMax >= s.PassLife, "stay %v: must not be shorter than pass %v", s.StayMax, s.PassLife)
	check(s.StayMax == 0 || !s.StayNever, "stay %v: never and a bound exclude each other", s.StayMax)
	check(s.Grace >= 0 && s.Grace <= time.Hour, "grace %v: must be from 0s to 1h", s.Grace)
	check(s.Overlap >= 0 && s.Overlap <= time.Hour, "overlap %v: must be from 0s to 1h", s.Overlap)
	check(s.Lobby == 0 || s.Lobby >= time.Minute && s.Lobby <= 7*24*time.Hour,
		"lobby %v: must be from 1m to 168h", s.Lobby)
	if s.Beacon != "" && !IsRelay(s.Beacon) {
		err := draw.CheckSource(s.Beacon)
		check(err == nil, "beacon %q: %w", s.Beacon, err)
	}
	if IsRelay(s.Beacon) {
		for _, relay := range Relays(s.Beacon) {
			check(IsRelay(relay), "beacon: %q is not a relay URL", relay)
		}
	}
	check(len(s.Beacon) <= 200, "beacon: at most 200 bytes")
	check(s.Lobby == 0 || !s.OpensAt.IsZero(), "lobby %v: needs opens", s.Lobby)
	check(s.EndsAt.IsZero() || s.EndsAt.After(s.OpensAt), "ends %v: must be after opens %v", s.EndsAt, s.OpensAt)
	if err := s.validateEvery(); err != nil {
		errs = append(errs, err)
	}
	check(s.Latency == 0 || s.Latency >= time.Millisecond && s.Latency <= time.Minute,
		"latency %v: must be from 1ms to 1m", s.Latency)
	check(s.Latency == 0 || s.Auto, "latency %v: needs rate auto, which it moves", s.Latency)
	check(s.SlowShare > 0 && s.SlowShare <= 0.5, "slow share %v: must be over 0 and at most 0.5", s.SlowShare)
	return errors.Join(errs...)
}

// textDuration is a time.Duration that is marshalled as a string such as "10m0s".
type textDuration time.Duration

// IsZero reports whether d is 0, for the omitzero JSON option.
func (d textDuration) IsZero() bool { return d == 0 }

// MarshalText formats d with time.Duration.String.
func (d textDuration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText parses text with time.ParseDuration.
func (d *textDuration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	*d = textDuration(v)
	return err
}

// document returns the JSON form of s. Its fields point into s, so it also serves for decoding.
func (s *Settings) document() any {
	type fields Settings
	return &struct {
		*fields
		Pass    *textDuration `json:"pass,omitzero"`
		Stay    *textDuration `json:"stay,omitzero"`
		Grace   *textDuration `json:"grace,omitzero"`
		Overlap *textDuration `json:"overlap,omitzero"`
		Lobby   *textDuration `json:"lobby,omitzero"`
		Every   *textDuration `json:"every,omitzero"`
		Latency *textDuration `json:"latency,omitzero"`
	}{
		(*fields)(s), (*textDuration)(&s.PassLife), (*textDuration)(&s.StayMax), (*textDuration)(&s.Grace),
		(*textDuration)(&s.Overlap), (*textDuration)(&s.Lobby), (*textDuration)(&s.Every), (*textDuration)(&s.Latency),
	}
}

// MarshalJSON encodes the settings, omitting zero fields.
func (s Settings) MarshalJSON() ([]byte, error) { return json.Marshal(s.document()) }

// UnmarshalJSON decodes the settings without validating them. It ignores unknown fields, which a later version may have
// written.
func (s *Settings) UnmarshalJSON(text []byte) error {
	*s = Settings{}
	return json.Unmarshal(text, s.document())
}
