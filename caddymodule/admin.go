package caddymodule

import (
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/caddymodule/internal/admin"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
	"ticketrush/room"
)

func init() {
	caddy.RegisterModule(new(Admin))
}

// Admin is the waiting rooms' part of Caddy's admin API. What it changes is stored before it answers, and holds over
// restarts and reloads: a rate or max_active stays until the Caddyfile's own value for it changes. Where stockd owns
// the room every call goes to it, and any edge may be asked.
//
//	GET  /waiting_room/rooms               all rooms
//	GET  /waiting_room/rooms/{room}          its state, who owns it, and what is wrong
//	POST /waiting_room/rooms/{room}/pause    {"reason":"…"}
//	POST /waiting_room/rooms/{room}/resume   {"reason":"…"}
//	POST /waiting_room/rooms/{room}/passthrough {"reason":"…"}        admits all; locally if the owner is unreachable
//	POST /waiting_room/rooms/{room}/enforce  {"reason":"…"}                              ends that; the configuration's mode holds again
//	POST /waiting_room/rooms/{room}/rate     {"rate":80,"max_active":500,"reason":"…"}   a member left out stays
//	POST /waiting_room/rooms/{room}/frontier {"open":50,"reason":"…"}                    lets 50 more claim
//	POST /waiting_room/rooms/{room}/edition  {"reason":"…"}                              voids every place and pass
//	POST /waiting_room/rooms/{room}/beacon   {"beacon":"…","reason":"…"}                 the draw's public value, once the list is sealed
//	POST /waiting_room/rooms/{room}/codes    {"count":100,"uses":1,"reason":"…"}         answers with that many access codes
//	POST /waiting_room/rooms/{room}/revoke_code {"code":"…","reason":"…"}                the code opens no more places
//	GET  /waiting_room/rooms/{room}/filter   what the filter asks for here, and the largest networks; ?place=… explains a reference
//	POST /waiting_room/rooms/{room}/filter   {"mode":"shadow","free":64,"ceiling":1000,"accounts":"optional","reason":"…"}; {"reset":true,…}
//	POST /waiting_room/rooms/{room}/end      {"reason":"…"}                              nobody is let in any more
type Admin struct{}

// CaddyModule returns the Caddy module information.
func (*Admin) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "admin.api.waiting_room", New: func() caddy.Module { return new(Admin) }}
}

// Routes implements caddy.AdminRouter.
func (*Admin) Routes() []caddy.AdminRoute { return admin.Routes(serveFilter) }

var _ caddy.AdminRouter = (*Admin)(nil)

// filterJSON is the filter of a room as ops see it at one edge.
type filterJSON struct {
	Mode     string       `json:"mode"`
	Free     int          `json:"free"`
	Ceiling  int          `json:"ceiling"`
	Accounts string       `json:"accounts"`      // required, optional, none
	Set      *room.Filter `json:"set,omitempty"` // by ops, at all edges
	Open     int64        `json:"open"`          // places of the last ten minutes that do not count yet
	// that count, by what their visitors have shown, since this edge started
	Places   map[string]float64  `json:"places"`
	Rules    map[string]float64  `json:"rules"`    // how often each was met
	Networks []botfilter.Network `json:"networks"` // the largest of this hour
	Place    *referenceJSON      `json:"place,omitempty"`
	// a proxy that is missing from trusted_proxies, if one was detected since the last reload
	UntrustedProxy *untrustedProxy `json:"untrusted_proxy,omitempty"`
}

// referenceJSON is what a reference says.
type referenceJSON struct {
	Network *botfilter.Network `json:"network,omitempty"` // of the place; none: it had no places within the hour
	Rule    string             `json:"rule,omitempty"`    // that suspects the place
	Why     string             `json:"why"`
}

// largestNetworks is how many networks ops see.
const largestNetworks = 20

// serveFilter answers GET /waiting_room/rooms/{room}/filter.
func serveFilter(w http.ResponseWriter, r *http.Request, k *line.Keeper) error {
	app := activeApp.Load()
	if app == nil || app.rooms[k.Name] == nil || k.Networks == nil {
		return admin.Errorf(http.StatusServiceUnavailable, "the room is not kept here yet")
	}
	h := app.rooms[k.Name].site
	now := k.Now()
	in := h.filterRules()
	out := filterJSON{Mode: in.mode, Free: in.Free, Ceiling: in.Ceiling, Accounts: "none", Set: k.Filter(),
		Open: k.OpenPlaces(), Places: admin.CountsByLabel(metrics.settled, k.Name),
		Rules:    admin.CountsByLabel(metrics.rules, k.Name),
		Networks: k.Networks.Largest(now, largestNetworks), UntrustedProxy: h.shared.proxy.Load()}
	switch {
	case in.Accounts:
		out.Accounts = "required"
	case h.shared.accounts != nil:
		out.Accounts = "optional"
	}
	if reference := r.URL.Query().Get("place"); reference != "" {
		var err error
		if out.Place, err = h.explainReference(reference, in, now); err != nil {
			return admin.Errorf(http.StatusBadRequest, "place %q: %v", reference, err)
		}
	}
	respond.JSON(w, http.StatusOK, out)
	return nil
}

// explainReference reads a reference.
func (h *Handler) explainReference(reference string, in filterRules, now time.Time) (*referenceJSON, error) {
	raw, err := hex.DecodeString(strings.ReplaceAll(strings.TrimSpace(reference), "-", ""))
	if err != nil || len(raw) != 9 {
		return nil, errors.New("want the reference that the page shows to somebody who is held up, such as " +
			"3f2a91c0-5be1d204-00")
	}
	out := &referenceJSON{Why: "Nothing holds this place up now."}
	if n := int(raw[8]); n > 0 && n <= len(h.Suspect) {
		out.Rule = h.Suspect[n-1].Name
		out.Why = "A rule suspects the visitor, so free places do not count: the browser calculates, or waits 45 seconds."
	}
	network, ok := h.keeper.Networks.Marked(now, [4]byte(raw[4:8]))
	if ok {
		out.Network = &network
	}
	switch {
	case in.mode != filterOn:
	case in.Ceiling > 0 && network.Places >= in.Ceiling:
		out.Why = "The network is over the ceiling, so its further places are in the slow lane. An access code helps."
	case network.Places >= in.Free:
		out.Why = "The network has no free places left in this hour: the browser calculates, or waits 45 seconds. " +
			"An address with many places waits longer; a rule of trust, more free places or an access code helps."
	}
	return out, nil
}
