package line

import (
	"slices"
	"testing"

	"ticketrush/room"
)

func TestStateChangesEmitEvents(t *testing.T) {
	t.Parallel()
	open := eventState{connected: true, phase: room.PhaseOpen, edition: 1}
	with := func(change func(*eventState)) eventState {
		a := open
		change(&a)
		return a
	}
	uncovered := map[string]bool{ // events that no test case has covered yet
		eventAnnounced: true, eventLobby: true, eventDrawing: true, eventOpened: true, eventPaused: true, eventResumed: true,
		eventEnded: true, eventEdition: true,
		eventSoldOut: true, eventRestocked: true, eventPassthrough: true, eventEnforced: true,
		eventOwnerAway: true, eventOwnerBack: true,
	}
	phase := func(p room.Phase) eventState { return with(func(a *eventState) { a.phase = p }) }
	for name, c := range map[string]struct {
		from, to eventState
		want     []string
	}{
		"first state": {eventState{}, open, nil},
		"nothing":     {open, open, nil},
		"lobby":       {phase(room.PhaseAnnounced), phase(room.PhaseLobby), []string{eventLobby}},
		"announced":   {phase(room.PhaseEnded), phase(room.PhaseAnnounced), []string{eventAnnounced}},
		"drawing":     {phase(room.PhaseLobby), phase(room.PhaseDrawing), []string{eventDrawing}},
		"opened":      {phase(room.PhaseDrawing), open, []string{eventOpened}},
		"paused":      {phase(room.PhaseLobby), phase(room.PhasePaused), []string{eventPaused}},
		"resumed":     {phase(room.PhasePaused), phase(room.PhaseLobby), []string{eventResumed}},
		"ended":       {phase(room.PhasePaused), phase(room.PhaseEnded), []string{eventEnded}},
		"sold out":    {open, with(func(a *eventState) { a.soldOut = true }), []string{eventSoldOut}},
		"restocked":   {with(func(a *eventState) { a.soldOut = true }), open, []string{eventRestocked}},
		"owner down":  {open, with(func(a *eventState) { a.ownerDown = true }), []string{eventOwnerAway}},
		"owner back":  {with(func(a *eventState) { a.ownerDown = true }), open, []string{eventOwnerBack}},
		"the next lobby": {phase(room.PhaseEnded), with(func(a *eventState) { a.phase, a.edition = room.PhaseLobby, 2 }),
			[]string{eventEdition, eventLobby}},
		"passthrough on":  {open, with(func(a *eventState) { a.passthrough = true }), []string{eventPassthrough}},
		"passthrough off": {with(func(a *eventState) { a.passthrough = true }), open, []string{eventEnforced}},
	} {
		for _, name := range c.want {
			delete(uncovered, name)
		}
		if got := c.from.changes(c.to); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	if len(uncovered) > 0 {
		t.Errorf("no case covers the events %v", uncovered)
	}
}
