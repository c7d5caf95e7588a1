package room

import (
	"fmt"
	"time"
)

// schedule holds a room's opening, lobby and end times, which may recur. Times are Unix milliseconds, and 0 means
// never.
type schedule struct {
	first int64 // first opening; 0 if the room is always open
	lobby int64 // ms before the opening; 0: from the start
	// lasts is the duration from opening to end in ms, or the end time itself if first is 0. It is 0 if there is no end.
	lasts int64
	every int64          // ms between openings; 0 if not recurring
	zone  *time.Location // openings keep their wall-clock time in this zone; nil for exact intervals
}

func (s Settings) schedule() (out schedule) {
	if !s.OpensAt.IsZero() {
		out.first, out.lobby, out.every = s.OpensAt.UnixMilli(), s.Lobby.Milliseconds(), s.Every.Milliseconds()
		if s.Zone != "" {
			out.zone, _ = time.LoadLocation(s.Zone) // already checked by Validate
		}
	}
	if !s.EndsAt.IsZero() {
		out.lasts = s.EndsAt.UnixMilli() - out.first
	}
	return out
}

const dayMs = 24 * 60 * 60 * 1000

// nth returns the opening time of occurrence n, counting from 0.
func (s *schedule) nth(n int64) int64 {
	if s.zone == nil {
		return s.first + n*s.every
	}
	return time.UnixMilli(s.first).In(s.zone).AddDate(0, 0, int(n*s.every/dayMs)).UnixMilli()
}

// number returns the index of the occurrence that contains the given time. An occurrence starts when its lobby opens.
func (s *schedule) number(at int64) int64 {
	at += s.lobby
	n := max(0, (at-s.first)/s.every)
	for n > 0 && s.nth(n) > at { // daylight saving time may shift an opening by an hour
		n--
	}
	for s.nth(n+1) <= at {
		n++
	}
	return n
}

// opening returns the opening time of the occurrence that contains the given time. For a time before all occurrences,
// it returns the first opening.
func (s *schedule) opening(at int64) int64 {
	if s.every == 0 {
		return s.first
	}
	return s.nth(s.number(at))
}

// has reports whether an occurrence opens at exactly the given time.
func (s *schedule) has(opening int64) bool { return s.opening(opening) == opening }

// ends returns the end time of the occurrence with the given opening, or 0 if it has none.
func (s *schedule) ends(opening int64) int64 {
	if s.lasts == 0 {
		return 0
	}
	return opening + s.lasts
}

// next returns the opening that follows the given one, or 0 if the schedule does not recur.
func (s *schedule) next(opening int64) int64 {
	if s.every == 0 {
		return 0
	}
	return s.nth(s.number(opening) + 1)
}

// validateEvery checks a recurring schedule. It requires a lobby and an end, so that occurrences cannot overlap.
func (s Settings) validateEvery() error {
	room := s.Every
	if s.Zone != "" {
		if _, err := time.LoadLocation(s.Zone); err != nil || s.Zone == "Local" {
			return fmt.Errorf("every %v %s: want a time zone such as Europe/Berlin", s.Every, s.Zone)
		}
		if s.Every == 0 || s.Every%(24*time.Hour) != 0 {
			return fmt.Errorf("every %v %s: with a time zone, want whole days, such as 168h", s.Every, s.Zone)
		}
		room -= time.Hour // a day is an hour shorter when daylight saving time starts
	}
	switch {
	case s.Every == 0:
		return nil
	case s.Every < time.Minute || s.Every > 366*24*time.Hour:
		return fmt.Errorf("every %v: must be from 1m to 8784h", s.Every)
	case s.OpensAt.IsZero() || s.EndsAt.IsZero() || s.Lobby == 0:
		return fmt.Errorf("every %v: needs opens, ends and lobby, which it repeats", s.Every)
	case s.EndsAt.Sub(s.OpensAt)+s.Lobby > room:
		return fmt.Errorf("every %v: the next lobby would open before the sale ends: lobby and sale take %v", s.Every,
			s.EndsAt.Sub(s.OpensAt)+s.Lobby)
	}
	return nil
}

// Times is the configured schedule as stored in the journal. Times are Unix milliseconds and durations are
// milliseconds; 0 means unset.
type Times struct {
	Opens int64 `json:"opens,omitempty"`
	Lobby int64 `json:"lobby,omitempty"`
	Ends  int64 `json:"ends,omitempty"`
	Every int64 `json:"every,omitempty"`

	Zone string `json:"zone,omitempty"` // IANA time zone; see Settings.Zone
}

func (s Settings) times() Times {
	unix := func(t time.Time) int64 {
		if t.IsZero() {
			return 0
		}
		return t.UnixMilli()
	}
	return Times{Opens: unix(s.OpensAt), Lobby: s.Lobby.Milliseconds(), Ends: unix(s.EndsAt),
		Every: s.Every.Milliseconds(), Zone: s.Zone}
}

// applySchedule adopts the schedule in r.set. A schedule change does not start a new edition, so places and passes stay
// valid.
func (r *Room) applySchedule() {
	if times := r.set.times(); times != r.state.Times {
		r.record(Record{Kind: KindTimes, Times: &times, Reason: "configuration"})
	}
	r.schedule = r.set.schedule()
	if r.schedule.every == 0 {
		if r.state.Opens != 0 {
			r.record(Record{Kind: KindOccurrence})
		}
		return
	}
	// Keep the stored opening if it is still on the schedule. If that occurrence is over, the next tick starts a new one.
	if r.state.Opens == 0 || !r.schedule.has(r.state.Opens) {
		r.record(Record{Kind: KindOccurrence, Opens: r.schedule.opening(r.now)})
	}
}

// rollOccurrence starts a new edition when the lobby of the next occurrence opens. An ended room reopens, but pause and
// passthrough carry over.
func (r *Room) rollOccurrence(at int64) {
	if r.schedule.every == 0 {
		return
	}
	if opens := r.schedule.opening(at); opens > r.state.Opens {
		r.beginEdition(at, Record{Kind: KindOccurrence, Opens: opens, Base: at, Reason: "schedule"})
	}
}

// opens returns the opening time of the current occurrence, or 0 if the room is always open.
func (r *Room) opens() int64 {
	if r.schedule.every != 0 {
		return r.state.Opens
	}
	return r.schedule.first
}

// ends returns the end time of the current occurrence, or 0 if it has none.
func (r *Room) ends() int64 {
	return r.schedule.ends(r.opens())
}
