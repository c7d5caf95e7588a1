package room

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"ticketrush/room/draw"
)

// PointsMax is the maximum number of points in the published histogram.
const PointsMax = 256

// Document is the room's durable public state, served as JSON at the `frontier` endpoint. Ranks are encoded as decimal
// strings, because JavaScript numbers are exact only up to 2^53.
type Document struct {
	Room       string     `json:"room"`
	Edition    uint16     `json:"edition"`
	Phase      Phase      `json:"state"`
	LobbyAt    time.Time  `json:"lobby_at,omitzero"`    // zero when the lobby is open from the start, or there is none
	OpensAt    time.Time  `json:"-"`                    // zero if the room has no opening time
	EndsAt     time.Time  `json:"ends_at,omitzero"`     // zero if no end is scheduled
	NextAt     time.Time  `json:"next_at,omitzero"`     // next opening of a recurring room
	Through    bool       `json:"passthrough,omitzero"` // the queue is bypassed
	Frontier   [2]uint64  `json:"-"`                    // by Group
	Speed      [2]float64 `json:"speed"`                // places per second, by Group; 0 if unknown
	Rate       float64    `json:"rate"`
	ShowRate   float64    `json:"show_rate"`
	Inside     int        `json:"inside"`
	MaxActive  int        `json:"max_active"`
	Waiting    uint64     `json:"waiting"` // places behind the frontiers, including abandoned ones
	Joined     uint64     `json:"joined"`
	Granted    uint64     `json:"granted"`
	TurnsEnded uint64     `json:"turns_ended,omitzero"` // places that this owner moved to the end of the queue
	Lobby      uint64     `json:"lobby"`                // tids reported for the draw, including duplicates
	Commitment *draw.Hash `json:"commitment,omitempty"`
	Draw       *DrawView  `json:"draw,omitempty"`
	Histogram  histogram  `json:"histogram"`
	Stock      *Supply    `json:"-"` // remaining tickets; nil if unknown
	Poll       []PollStep `json:"poll"`
	Now        time.Time  `json:"-"`

	// Backlog is a histogram, by rank, of the visitors whom the frontier has passed and who are claiming but have no pass
	// yet. They precede all waiting visitors.
	Backlog histogram `json:"backlog,omitempty"`
	// Waits maps a position to its estimated wait, by Group.
	Waits []waitCurve `json:"waits,omitempty"`
	// TicketsPerPlace is the average number of tickets taken per place that the frontier has passed, or 0 if that is at
	// most one.
	TicketsPerPlace float64 `json:"tickets_per_place,omitzero"`
}

// Document returns the room's public state. The driver fills in the room's name.
func (r *Room) Document(now time.Time) Document {
	at := r.advanceClock(now)
	c := r.allLines()
	a := r.lobbyAnswer(&EdgeState{})
	d := Document{
		Phase: r.phase(at), Edition: r.state.Edition, LobbyAt: timeFromMillis(a.LobbyAt),
		OpensAt: timeFromMillis(a.OpensAt), EndsAt: timeFromMillis(a.EndsAt),
		NextAt: timeFromMillis(a.NextAt), Through: r.state.Through, Frontier: r.published,
		Rate: r.rate(), ShowRate: r.pacer.showRate(), Inside: len(r.state.Inside), MaxActive: r.state.Limits.MaxActive,
		Granted: r.state.Granted, TurnsEnded: r.turnsEnded,
		Lobby: r.state.Draw.Told, Commitment: r.state.Draw.Commitment, Draw: a.Draw, Histogram: c.points(PointsMax),
		Stock: r.supply, Poll: pollTable, Now: time.UnixMilli(at),
		Backlog: r.pacer.backlog.histogram, Waits: r.waitCurves(at), TicketsPerPlace: r.ticketsPerPlace(),
	}
	if r.pacer.warmingUp() {
		d.Poll = warmupPollTable
	}
	for g := range groups {
		total := c.total(g)
		d.Joined += total
		d.Waiting += total - min(total, c.countUpTo(g, r.published[g]))
		d.Speed[g] = r.speed(g)
	}
	return d
}

func timeFromMillis(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// speed returns the queue's speed in places per second, which visitors use to schedule their polls. It prefers the
// measured speed. Without a measurement, it returns 0 if the room is full, and otherwise an estimate from the admission
// rate.
func (r *Room) speed(g Group) float64 {
	speed := r.pacer.speed(g)
	if speed > 0 || len(r.state.Inside) >= r.state.Limits.MaxActive {
		return speed
	}
	speed = r.rate() / r.pacer.showRate()
	if g == GroupSlow {
		speed *= r.set.SlowShare
	}
	return speed
}

// documentJSON is the wire form of an unsigned Document. It overrides the fields that need a custom encoding.
type documentJSON struct {
	*Document
	OpensAt  *time.Time `json:"opens_at"`
	Frontier struct {
		Main uint64 `json:"main,string"`
		Slow uint64 `json:"slow,string"`
	} `json:"frontier"`
	Stock struct {
		Left    *int64 `json:"left"`
		Held    int64  `json:"held,omitempty"`
		SoldOut bool   `json:"sold_out,omitempty"`
	} `json:"stock"`
	Now    string `json:"now"`
	AsOfMs int64  `json:"as_of_ms"`
}

// histogram is a list of points with its own JSON encoder. Marshalling each point separately took half of the time to
// encode a document.
type histogram []Point

// MarshalJSON encodes h as a list of ["rank", count].
func (h histogram) MarshalJSON() ([]byte, error) {
	text := make([]byte, 0, 2+40*len(h))
	text = append(text, '[')
	for i, p := range h {
		if i > 0 {
			text = append(text, ',')
		}
		text = p.append(text)
	}
	return append(text, ']'), nil
}

func (p Point) append(text []byte) []byte {
	text = strconv.AppendUint(append(text, '[', '"'), p.Rank, 10)
	text = strconv.AppendUint(append(text, '"', ','), p.Count, 10)
	return append(text, ']')
}

// MarshalJSON returns ["rank", count].
func (p Point) MarshalJSON() ([]byte, error) { return p.append(nil), nil }

// UnmarshalJSON reads ["rank", count].
func (p *Point) UnmarshalJSON(text []byte) error {
	if p.parseCompact(text) {
		return nil
	}
	var rank string
	pair := [2]any{&rank, &p.Count}
	if err := json.Unmarshal(text, &pair); err != nil {
		return err
	}
	var err error
	p.Rank, err = strconv.ParseUint(rank, 10, 64)
	return err
}

// parseCompact reads a point without whitespace, as owners write it. Every sync has hundreds of points, and a JSON
// decoder for each would be most of the cost of reading a document.
func (p *Point) parseCompact(text []byte) bool {
	rank, count, _ := bytes.Cut(bytes.TrimPrefix(text, []byte(`["`)), []byte(`",`))
	var rankErr, countErr error
	p.Rank, rankErr = strconv.ParseUint(string(rank), 10, 64)
	p.Count, countErr = strconv.ParseUint(string(bytes.TrimSuffix(count, []byte("]"))), 10, 64)
	return rankErr == nil && countErr == nil
}

// MarshalJSON encodes s as [seconds, milliseconds]. The seconds are null in the last row of a table.
func (s PollStep) MarshalJSON() ([]byte, error) {
	if s.Under == 0 {
		return fmt.Appendf(nil, "[null,%d]", s.Every.Milliseconds()), nil
	}
	return fmt.Appendf(nil, "[%d,%d]", int64(s.Under/time.Second), s.Every.Milliseconds()), nil
}

// UnmarshalJSON reads [seconds, milliseconds].
func (s *PollStep) UnmarshalJSON(text []byte) error {
	var pair [2]*int64
	if err := json.Unmarshal(text, &pair); err != nil {
		return err
	}
	if pair[1] == nil {
		return fmt.Errorf("poll step %s has no interval", text)
	}
	*s = PollStep{Every: time.Duration(*pair[1]) * time.Millisecond}
	if pair[0] != nil {
		s.Under = time.Duration(*pair[0]) * time.Second
	}
	return nil
}

// Encode returns the signed JSON of the document and a tag that identifies its content. The last field, "signature",
// covers the object without that field: to verify it, remove `,"signature":"…"` before the closing brace.
func (d *Document) Encode(key ed25519.PrivateKey) (body []byte, tag string, err error) {
	out := documentJSON{Document: d, Now: d.Now.UTC().Format("2006-01-02T15:04:05.000Z07:00"),
		AsOfMs: d.Now.UnixMilli()}
	if !d.OpensAt.IsZero() {
		out.OpensAt = &d.OpensAt
	}
	out.Frontier.Main, out.Frontier.Slow = d.Frontier[GroupMain], d.Frontier[GroupSlow]
	if d.Stock != nil {
		out.Stock.Left, out.Stock.Held, out.Stock.SoldOut = &d.Stock.Left, d.Stock.Held, d.Stock.SoldOut
	}
	if body, err = json.Marshal(out); err != nil {
		return nil, "", err
	}
	signature := base64.StdEncoding.EncodeToString(ed25519.Sign(key, body))
	body = fmt.Appendf(body[:len(body)-1:len(body)-1], `,"signature":%q}`, signature)
	sum := sha256.Sum256(body)
	return body, base64.RawURLEncoding.EncodeToString(sum[:12]), nil
}

// ReadDocument parses the output of Encode. It does not verify the signature.
func ReadDocument(body []byte) (*Document, error) {
	d := &Document{}
	in := documentJSON{Document: d}
	if err := json.Unmarshal(body, &in); err != nil {
		return nil, fmt.Errorf("frontier document: %w", err)
	}
	if in.OpensAt != nil {
		d.OpensAt = *in.OpensAt
	}
	if in.Stock.Left != nil {
		d.Stock = &Supply{Left: *in.Stock.Left, Held: in.Stock.Held, SoldOut: in.Stock.SoldOut}
	}
	d.Frontier, d.Now = [2]uint64{in.Frontier.Main, in.Frontier.Slow}, time.UnixMilli(in.AsOfMs).UTC()
	return d, nil
}

// countUpTo estimates how many ranks are at most the given rank, by linear interpolation.
func (h histogram) countUpTo(rank uint64) uint64 {
	low := Point{}
	for _, p := range h {
		if p.Rank > rank {
			if rank <= low.Rank || p.Count == low.Count {
				return low.Count
			}
			return low.Count + mulDiv(p.Count-low.Count, rank-low.Rank, p.Rank-low.Rank)
		}
		low = p
	}
	return low.Count
}

// Signed reports whether body, the output of Document.Encode, has a valid signature by key.
func Signed(body []byte, key ed25519.PublicKey) bool {
	mark := []byte(`,"signature":"`)
	i := bytes.LastIndex(body, mark)
	if i < 0 || !bytes.HasSuffix(body, []byte(`"}`)) || len(key) != ed25519.PublicKeySize {
		return false
	}
	signature, err := base64.StdEncoding.DecodeString(string(body[i+len(mark) : len(body)-2]))
	return err == nil && ed25519.Verify(key, append(bytes.Clone(body[:i]), '}'), signature)
}
