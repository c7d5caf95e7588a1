package waitpage

import (
	"cmp"
	"encoding/json"
	"math"
	"strconv"
	"time"
)

// This file mirrors the waiting page's line.js, which computes the polling interval.

// Frontier is the room's public status document, which the waiting page polls.
type Frontier struct {
	State       string
	Edition     int
	Passthrough bool
	Now         time.Time
	LobbyAt     time.Time `json:"lobby_at"`
	OpensAt     time.Time `json:"opens_at"`
	AsOfMs      int64     `json:"as_of_ms"`
	Rate        float64
	ShowRate    float64 `json:"show_rate"`
	Inside      int
	Waiting     int
	MaxActive   int `json:"max_active"`
	Frontier    struct{ Main, Slow rank }
	Histogram   histogram
	Backlog     histogram      // places that the frontier has passed but that have not entered yet
	Waits       [][][2]float64 // per lane, pairs of position and wait in seconds
	Poll        [][2]int64     // pairs of maximum wait in seconds (0: unlimited) and poll interval in ms
	Stock       struct {
		SoldOut bool `json:"sold_out"`
	}
	Draw struct{ Sealed struct{ Count int } }
}

// DecodeFrontier decodes a response of the frontier endpoint. Pages do not modify the result, so they may share it.
func DecodeFrontier(res Response) (*Frontier, error) {
	d := new(Frontier)
	if err := res.decode(d); err != nil {
		return nil, err
	}
	d.Passthrough = d.Passthrough || res.Header.Get("Wr-Local-Passthrough") == "true"
	return d, nil
}

// rank is a queue rank. It decodes from a JSON number or string.
type rank uint64

// UnmarshalJSON implements json.Unmarshaler.
func (r *rank) UnmarshalJSON(text []byte) error {
	if len(text) > 2 && text[0] == '"' {
		text = text[1 : len(text)-1]
	}
	n, err := strconv.ParseUint(string(text), 10, 64)
	*r = rank(n)
	return err
}

// place is the room's response to a join or a claim.
type place struct {
	Rank       rank
	Class      int
	State      string
	Position   int
	WaitS      float64 `json:"wait_s"`
	NextPollMs int64   `json:"next_poll_ms"`
	InDraw     bool    `json:"in_draw"`
	ExpiresInS int64   `json:"expires_in_s"` // of the pass
	Challenge  string
	Frontier   *Frontier // a summary that replaces the first poll
	Settle     *struct { // the bot filter's requirement; nil once the place is confirmed
		WaitS  int64 `json:"wait_s"`
		DelayS int64 `json:"delay_s"`
		LobbyS int64 `json:"lobby_s"`
		Work   json.RawMessage
		SignIn string `json:"sign_in"`
	}
}

// Queue priority classes that the waiting page treats specially: visitors ranked by the draw, and suspected bots.
const (
	classDrawn = 1
	classSlow  = 3
)

// slowRanks is the first rank of the slow lane, the low-priority queue for suspected bots.
const slowRanks = classSlow << 61

// histogram converts a queue rank to an estimated number of visitors up to that rank. Each point pairs a rank with the
// cumulative number of places.
type histogram [][2]rank

// countUpTo returns the number of places up to a rank, interpolated between the histogram's points.
func (h histogram) countUpTo(r rank) int {
	var low [2]rank
	for i, point := range h {
		if point[0] > r {
			if i == 0 {
				return 0
			}
			return int(low[1]) + int(float64(point[1]-low[1])*float64(r-low[0])/float64(point[0]-low[0]))
		}
		low = point
	}
	return int(low[1])
}

// limit returns the highest rank that may currently enter from p's queue, which is the main queue or the slow lane.
func (d *Frontier) limit(p *place) rank {
	if p.Class == classSlow {
		return d.Frontier.Slow
	}
	return d.Frontier.Main
}

func (d *Frontier) ahead(p *place) int {
	if len(d.Histogram) == 0 || p.Rank == 0 {
		return max(0, p.Position-1)
	}
	waiting := max(0, d.Histogram.countUpTo(p.Rank)-d.Histogram.countUpTo(d.limit(p)))
	called := d.Backlog.countUpTo(p.Rank)
	if p.Class == classSlow {
		called -= d.Backlog.countUpTo(slowRanks - 1)
	}
	if p.Class > classDrawn && p.Rank > d.Histogram[len(d.Histogram)-1][0] {
		waiting++ // the document is older than the place
	}
	return max(0, waiting+called-1)
}

// estimate returns the room's published wait for a place, in seconds, or 0 if it is unknown.
func (d *Frontier) estimate(p *place) float64 {
	lane := 0
	if p.Class == classSlow {
		lane = 1
	}
	if lane >= len(d.Waits) {
		return 0
	}
	position, low := float64(d.ahead(p)+1), [2]float64{}
	for _, point := range d.Waits[lane] {
		if position <= point[0] {
			return low[1] + (point[1]-low[1])*(position-low[0])/(point[0]-low[0])
		}
		low = point
	}
	return 0
}

func (d *Frontier) full() bool { return d.MaxActive > 0 && d.Inside >= d.MaxActive }

// pollInterval returns the polling interval for an expected wait in seconds. Pass +Inf for an unknown wait.
func (d *Frontier) pollInterval(wait float64) time.Duration {
	if len(d.Poll) == 0 {
		return 10 * time.Second
	}
	if wait < 3 {
		return time.Duration(max(wait, 1) * float64(time.Second))
	}
	var every int64
	for _, row := range d.Poll {
		if every = row[1]; row[0] == 0 || wait < float64(row[0]) {
			break
		}
	}
	return time.Duration(every) * time.Millisecond
}

// pace holds samples of the queue's progress, from which the page estimates its speed.
type pace []paceSample

type paceSample struct {
	atMs   int64
	called int
}

func (s *pace) add(d *Frontier, p *place) {
	next := paceSample{d.AsOfMs, d.Histogram.countUpTo(d.limit(p))}
	if n := len(*s); n > 0 && (next.atMs <= (*s)[n-1].atMs || next.called < (*s)[n-1].called) {
		return
	}
	*s = append(*s, next)
	for len(*s) > 2 && next.atMs-(*s)[0].atMs > 120_000 {
		*s = (*s)[1:]
	}
}

// speed returns the queue's speed in places per second, or 0 if it is unknown. It uses the room's rate until the
// samples span 20 seconds.
func (s *pace) speed(d *Frontier, p *place) float64 {
	rate := d.Rate / cmp.Or(d.ShowRate, 1)
	if d.full() {
		rate = 0
	} else if p.Class == classSlow {
		rate *= 0.05
	}
	if len(*s) == 0 {
		return rate
	}
	first, last := (*s)[0], (*s)[len(*s)-1]
	if last.atMs-first.atMs < 20_000 || last.called == first.called {
		return rate
	}
	seen := float64(last.called-first.called) * 1000 / float64(last.atMs-first.atMs)
	return min(cmp.Or(rate, seen), seen*1.15)
}

// nextPoll returns the interval until the page polls again, before jitter.
func (s *pace) nextPoll(d *Frontier, p *place) time.Duration {
	ahead, wait := d.ahead(p), math.Inf(1)
	speed := s.speed(d, p)
	if estimate := d.estimate(p); estimate > 0 {
		speed = max(speed, float64(ahead+1)/estimate)
	}
	switch {
	case d.State == "paused" || d.Stock.SoldOut:
	case speed > 0:
		wait = float64(ahead) / speed
	case !d.full() && p.WaitS > 0:
		wait = p.WaitS
	}
	every := d.pollInterval(wait)
	switch {
	case ahead < 20:
		return min(every, 3*time.Second)
	case ahead < 200:
		return min(every, 10*time.Second)
	}
	return every
}
