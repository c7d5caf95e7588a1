package rooms

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"slices"
	"time"

	"ticketrush/room"
	"ticketrush/stockd/node"
)

// eventList is an immutable snapshot of a room's events, which the owner sends to the edges.
type eventList struct {
	events []room.Event
	tag    string // identifies the content
}

// addTo adds the list to the response to a sync, unless the edge has it already or is too old to request it.
func (l *eventList) addTo(answer *room.Answer, report *room.Report) {
	if l == nil || report.EventsTag == "" {
		return
	}
	if answer.EventsTag = l.tag; report.EventsTag != l.tag {
		answer.Events = l.events
	}
}

// supplyFunc returns an event's remaining tickets, or nil if they are unknown.
type supplyFunc func(*node.Event) *room.Supply

// isSelling reports whether an event has tickets on sale, or will have.
func isSelling(e *node.Event, now time.Time) bool {
	return e.State != "draft" && e.State != "closed" && !e.SalesOver(now)
}

// listEvents returns the published events of a room that are still selling or have not ended. If there are more than
// room.EventsMax, it prefers those that are selling, and then the earliest.
func listEvents(name string, all []*node.Event, now time.Time, supplyOf supplyFunc) *eventList {
	var selling, others []*node.Event
	for _, e := range all {
		switch {
		case e.Room != name || e.State == "draft":
		case isSelling(e, now):
			selling = append(selling, e)
		case !e.Over(now):
			others = append(others, e)
		}
	}
	byStart := func(a, b *node.Event) int { return cmp.Or(a.StartsAt.Compare(b.StartsAt), cmp.Compare(a.Slug, b.Slug)) }
	slices.SortFunc(selling, byStart)
	slices.SortFunc(others, byStart)
	listed := slices.Concat(selling, others)
	list := new(eventList)
	for _, e := range listed[:min(len(listed), room.EventsMax)] {
		list.events = append(list.events, describeEvent(e, now, supplyOf))
	}
	text, _ := json.Marshal(list.events) // strings and numbers cannot fail
	sum := sha256.Sum256(text)
	list.tag = base64.RawURLEncoding.EncodeToString(sum[:12])
	return list
}

func describeEvent(e *node.Event, now time.Time, supplyOf supplyFunc) room.Event {
	out := room.Event{Slug: e.Slug, State: room.EventOpen, About: aboutEvent(e)}
	switch {
	case !e.CancelledAt.IsZero():
		out.State = room.EventCancelled
	case !isSelling(e, now):
		out.State = room.EventClosed
	default:
		if supply := supplyOf(e); supply != nil {
			out.Left, out.Held = &supply.Left, supply.Held
			if supply.SoldOut {
				out.State = room.EventSoldOut
			}
		}
	}
	return out
}

// totalSupply returns the remaining tickets of all of a room's events, or nil if none is selling or a count is stale.
// The room is sold out only if no event has anything left to sell.
func totalSupply(name string, all []*node.Event, now time.Time, supplyOf supplyFunc) *room.Supply {
	var total *room.Supply
	for _, e := range all {
		if e.Room != name || !isSelling(e, now) {
			continue
		}
		s := supplyOf(e)
		if s == nil {
			return nil
		}
		if total == nil {
			total = new(room.Supply)
		}
		total.Left, total.Held = total.Left+s.Left, total.Held+s.Held
		total.Returning, total.WithCode = total.Returning+s.Returning, total.WithCode+s.WithCode
		total.SoldOut = total.SoldOut || s.SoldOut
	}
	if total != nil && total.Left+total.WithCode+total.Held > 0 {
		total.SoldOut = false
	}
	return total
}

// returnHorizon is how far ahead eventSupply estimates the expiry of holds.
const returnHorizon = time.Minute

// eventSupply implements supplyFunc. Only owners know when holds expire, so the estimate assumes that holds began at
// uniformly random times and last their full TTL.
func (r *Rooms) eventSupply(e *node.Event) *room.Supply {
	counts, _, stale := r.node.CountsIn(e.Number, e.Open())
	if stale {
		return nil
	}
	s := &room.Supply{WithCode: int64(e.FreeWithCode(r.node.CountsIn))}
	var held, sold int64
	for no, c := range counts {
		if segment := e.Segment(no); segment != nil {
			c = segment.Offered(c)
		}
		s.Left += int64(c.Free)
		held += int64(c.Held)
		sold += int64(c.Sold)
		s.Held += int64(c.Held + c.Paying)
	}
	s.Returning = int64(float64(held) * min(1, returnHorizon.Seconds()/e.HoldTTL.Seconds()))
	s.SoldOut = s.Left+s.WithCode == 0 && s.Held == 0 && sold > 0 // with nothing sold, all stock is merely withheld
	return s
}
