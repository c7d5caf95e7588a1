package host

import (
	"context"
	"fmt"
	"time"

	"ticketrush/room"
)

// Change is an operator's command to a room. Only the fields that belong to its Action are used.
type Change struct {
	Action    string  `json:"action"`               // one of actions
	Reason    string  `json:"reason"`               // stored with the change and published
	Rate      float64 `json:"rate,omitempty"`       // rate: passes per second; 0 for no change
	MaxActive int     `json:"max_active,omitempty"` // rate: concurrent visitors; 0 for no change
	Open      uint64  `json:"open,omitempty"`       // frontier: number of places to call
	Serial    uint32  `json:"serial,omitempty"`     // revoke_code: the code's serial number
	Beacon    string  `json:"beacon,omitempty"`     // beacon: the agreed source's value, after the seal

	room.Filter      // filter: omitted fields keep their values
	Reset       bool `json:"reset,omitempty"` // filter: omitted fields revert to the configuration
}

// InvalidChange is the error for a Change that is malformed or cannot be applied.
type InvalidChange struct {
	Text    string
	Unknown bool // there is no such action
}

func (e *InvalidChange) Error() string { return e.Text }

func invalid(format string, args ...any) error {
	return &InvalidChange{Text: fmt.Sprintf(format, args...)}
}

// actions lists the valid values of Change.Action, for error messages.
const actions = "pause, resume, passthrough, enforce, rate, filter, frontier, edition, end, beacon, revoke_code"

// CheckReason returns an *InvalidChange if the reason for a change is missing or too long for the public log.
func CheckReason(reason string) error {
	if reason == "" {
		return invalid(`give a "reason": it is kept with the change, and published`)
	}
	if len(reason) > reasonMax {
		return invalid(`"reason" has %d bytes, at most %d`, len(reason), reasonMax)
	}
	return nil
}

// Change applies an operator's command and waits until it is stored.
func (h *Host) Change(ctx context.Context, c Change) error {
	if err := CheckReason(c.Reason); err != nil {
		return err
	}
	seq, err := h.applyToRoom(func(rm *room.Room) error {
		if c.Action == "beacon" {
			return h.enterBeacon(c.Beacon)
		}
		return apply(rm, c, h.now())
	})
	if err != nil {
		return err
	}
	h.log.Info("room changed by an operator", "action", c.Action, "reason", c.Reason)
	return h.waitStored(ctx, seq)
}

func apply(rm *room.Room, c Change, now time.Time) error {
	switch c.Action {
	case "pause":
		rm.Pause(now, c.Reason)
	case "resume":
		rm.Resume(now, c.Reason)
	case "passthrough":
		rm.Passthrough(now, c.Reason)
	case "enforce":
		rm.Enforce(now, c.Reason)
	case "end":
		rm.End(now, c.Reason)
	case "edition":
		rm.NewEdition(now, c.Reason)
	case "rate":
		if c.Rate == 0 && c.MaxActive == 0 {
			return invalid(`give "rate" or "max_active"`)
		}
		if err := rm.SetLimits(now, room.Limits{Rate: c.Rate, MaxActive: c.MaxActive}, c.Reason); err != nil {
			return invalid("%v", err)
		}
	case "filter":
		if err := rm.SetFilter(now, c.Filter, c.Reset, c.Reason); err != nil {
			return invalid("%v", err)
		}
	case "frontier":
		if c.Open == 0 {
			return invalid(`give "open", the number of places to call`)
		}
		rm.OpenPlaces(now, c.Open, c.Reason)
	case "revoke_code":
		if err := rm.RevokeCode(now, c.Serial, c.Reason); err != nil {
			return invalid("%v", err)
		}
	default:
		return &InvalidChange{Text: fmt.Sprintf("no action %q: %s", c.Action, actions), Unknown: true}
	}
	return nil
}
