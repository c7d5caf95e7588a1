package room

import "fmt"

// SwitchesMax is the maximum length of Report.Switches.
const SwitchesMax = 64

// LocalSwitch is a change between passthrough and enforce that an operator made at one edge while the owner was
// unreachable. The edge reports it afterwards, so that the public log shows every period without a queue.
type LocalSwitch struct {
	At          int64  `json:"at"` // Unix milliseconds; increases with each switch of an edge
	Passthrough bool   `json:"passthrough,omitempty"`
	Reason      string `json:"reason"`
}

func validateSwitches(switches []LocalSwitch) error {
	if len(switches) > SwitchesMax {
		return fmt.Errorf("%w: %d local switches, at most %d", ErrReport, len(switches), SwitchesMax)
	}
	for _, s := range switches {
		if s.At <= 0 || s.At > timestampMax {
			return fmt.Errorf("%w: a local switch at %d ms, not a time from 1970 to 9999", ErrReport, s.At)
		}
	}
	return nil
}

// recordSwitches records the local passthrough changes in an edge's report, skipping duplicates. It uses KindMark
// records, which earlier versions replay without effect.
func (r *Room) recordSwitches(e *EdgeState, p *Report) {
	for _, s := range p.Switches {
		if s.At > r.state.Switched[p.Edge] {
			r.record(Record{Kind: KindMark, Edge: p.Edge, ID: e.ID, Switch: &s})
		}
	}
}

func (s *State) applySwitch(r *Record) {
	if s.Switched == nil {
		s.Switched = map[string]int64{}
	}
	s.Switched[r.Edge] = r.Switch.At
}
