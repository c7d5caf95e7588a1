package rooms_test

import (
	"ticketrush/pass"
	"ticketrush/room"
)

// pass returns the token that an edge would issue for a session.
func (e *edge) pass(tid room.Tid, s room.Session) *pass.Token {
	e.mu.Lock()
	defer e.mu.Unlock()
	return &pass.Token{Type: pass.Pass, Tid: tid, Edition: e.edition, Renewal: s.Renewal}
}

// countAccepting returns how many nodes accept a pass, and how many reject it.
func (g *gang) countAccepting(name string, p *pass.Token) (yes, no int) {
	for _, m := range g.alive() {
		if m.Rooms.Admits(g.t.Context(), name, p) {
			yes++
		} else {
			no++
		}
	}
	return yes, no
}
