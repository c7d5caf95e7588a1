package caddymodule

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"

	"ticketrush/caddymodule/directive"
	"ticketrush/caddymodule/page"
)

// About describes the event that people wait for.
type About struct {
	// Name is required.
	Name  string `json:"name"`
	Venue string `json:"venue,omitempty"`
	// Starts is when the event begins (RFC 3339). The page shows Ends for events of more than a day.
	Starts *time.Time `json:"starts,omitempty"`
	Ends   *time.Time `json:"ends,omitempty"`
	// Zone is the venue's time zone (`Europe/Berlin`). Default: the offset of Starts.
	Zone string `json:"zone,omitempty"`
}

// parseAbout reads `about <name> { venue, starts, ends, zone }`.
func (h *Handler) parseAbout(d *caddyfile.Dispenser) error {
	a := new(About)
	if !d.Args(&a.Name) || d.CountRemainingArgs() > 0 {
		return d.Err(`about takes the event's name, in quotes: about "Northern Lights"`)
	}
	if err := directive.Block(d, "about", map[string]directive.Reader{
		"venue": directive.Text(&a.Venue), "starts": directive.Moment(&a.Starts), "ends": directive.Moment(&a.Ends),
		"zone": directive.Text(&a.Zone),
	}); err != nil {
		return err
	}
	h.About = a
	_, err := a.event()
	return refuse(d, err)
}

func (a *About) event() (*page.Event, error) {
	e := &page.Event{Name: strings.TrimSpace(a.Name), Venue: a.Venue}
	if e.Name == "" {
		return nil, errors.New("about: give the event a name")
	}
	if a.Starts != nil {
		e.Starts = *a.Starts
	}
	if a.Ends != nil {
		if e.Ends = *a.Ends; a.Starts == nil || !e.Ends.After(e.Starts) {
			return nil, errors.New("about: ends needs an earlier starts")
		}
	}
	if a.Zone != "" {
		zone, err := time.LoadLocation(a.Zone)
		if err != nil {
			return nil, fmt.Errorf("about: zone %q: want a name of the IANA database, such as Europe/Berlin", a.Zone)
		}
		e.Starts = e.Starts.In(zone)
	}
	return e, nil
}

// shownEvent returns the event of the configuration, or else the one that stockd names; nil when there is neither.
func (h *Handler) shownEvent() *page.Event {
	if h.about != nil {
		return h.about
	}
	return h.keeper.Event()
}
