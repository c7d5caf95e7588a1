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
	"ticketrush/caddymodule/internal/live"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
	"ticketrush/room"
)

func init() {
	caddy.RegisterModule(new(Admin))
	live.RegisterCommand()
}

// Admin adds the waiting rooms to Caddy's admin API. A change is durable before the response is sent, and survives
// restarts and reloads. A changed rate or max_active applies until that value changes in the Caddyfile. If stockd owns
// the room, any edge accepts the call and forwards it.
//
// GET /waiting_room/rooms lists the rooms, and GET /waiting_room/live?span=15m adds their history. These routes are
// below /waiting_room/rooms/{room}, and every POST also accepts a "reason" field:
//
//	GET                                             returns the room's state, owner and last error
//	POST /pause, /resume                            stops and restarts admission
//	POST /passthrough                               admits every visitor; locally if the owner is unreachable
//	POST /enforce                                   ends passthrough and restores the configured mode
//	POST /rate        {"rate":80,"max_active":500}  changes the limits; omitted fields are unchanged
//	POST /frontier    {"open":50}                   lets 50 more visitors claim a pass
//	POST /edition                                   invalidates all places and passes
//	POST /beacon      {"beacon":"…"}                sets the draw's public value, once the lobby is sealed
//	POST /codes       {"count":100,"uses":1}        returns new access codes
//	POST /revoke_code {"code":"…"}                  disables an access code
//	GET  /filter                                    reports on this edge's bot filter; ?place= explains a reference
//	POST /filter      {"mode":"shadow","free":64,"ceiling":1000,"accounts":"optional"} or {"reset":true}
//	POST /end                                       ends the sale
type Admin struct{}

// CaddyModule returns the Caddy module information.
func (*Admin) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "admin.api.waiting_room", New: func() caddy.Module { return new(Admin) }}
}

// Routes implements caddy.AdminRouter.
func (*Admin) Routes() []caddy.AdminRoute { return admin.Routes(serveFilter, configOf) }

// configOf implements admin.ConfigFunc.
func configOf(name string) admin.Config {
	app := activeApp.Load()
	if app == nil || app.rooms[name] == nil {
		return admin.Config{}
	}
	return admin.Config{Mode: app.rooms[name].site.Mode, AutoRate: app.rooms[name].settings.Auto}
}

var _ caddy.AdminRouter = (*Admin)(nil)

// filterJSON is the admin API's report on a room's bot filter at this edge.
type filterJSON struct {
	Mode     string       `json:"mode"`
	Free     int          `json:"free"`
	Ceiling  int          `json:"ceiling"`
	Accounts string       `json:"accounts"`      // "required", "optional" or "none"
	Set      *room.Filter `json:"set,omitempty"` // the operator's overrides, which apply to all edges
	Open     int64        `json:"open"`          // places of the last ten minutes that have not passed the filter
	// Places counts the places that have passed the filter since this edge started, by how they passed.
	Places   map[string]float64  `json:"places"`
	Rules    map[string]float64  `json:"rules"`    // matches per Suspect rule
	Networks []botfilter.Network `json:"networks"` // the networks with the most places this hour
	Place    *referenceJSON      `json:"place,omitempty"`
	// UntrustedProxy is set if a proxy missing from trusted_proxies was detected since the last reload.
	UntrustedProxy *untrustedProxy `json:"untrusted_proxy,omitempty"`
}

// referenceJSON explains the reference code that a visitor delayed by the bot filter can give to support.
type referenceJSON struct {
	Network *botfilter.Network `json:"network,omitempty"` // nil if the network had no places in the last hour
	Rule    string             `json:"rule,omitempty"`    // the Suspect rule that matched
	Why     string             `json:"why"`
}

// largestNetworks is how many IP networks the admin API's bot filter report lists, those with the most places first.
const largestNetworks = 20

// serveFilter serves GET /waiting_room/rooms/{room}/filter.
func serveFilter(w http.ResponseWriter, r *http.Request, k *line.Room) error {
	app := activeApp.Load()
	if app == nil || app.rooms[k.Name] == nil || k.Networks == nil {
		return admin.Errorf(http.StatusServiceUnavailable, "the room is not ready at this edge yet")
	}
	h := app.rooms[k.Name].site
	now := k.Now()
	rules := h.filterRules()
	out := filterJSON{Mode: rules.mode, Free: rules.Free, Ceiling: rules.Ceiling, Accounts: "none", Set: k.Filter(),
		Open: k.OpenPlaces(), Places: admin.CountsByLabel(metrics.settled, k.Name),
		Rules:    admin.CountsByLabel(metrics.rules, k.Name),
		Networks: k.Networks.Largest(now, largestNetworks), UntrustedProxy: h.shared.proxy.Load()}
	switch {
	case rules.Accounts:
		out.Accounts = "required"
	case h.shared.accounts != nil:
		out.Accounts = "optional"
	}
	if reference := r.URL.Query().Get("place"); reference != "" {
		var err error
		if out.Place, err = h.explainReference(reference, rules, now); err != nil {
			return admin.Errorf(http.StatusBadRequest, "place %q: %v", reference, err)
		}
	}
	respond.JSON(w, http.StatusOK, out)
	return nil
}

// explainReference decodes the reference code that the waiting page shows to a delayed visitor, and reports why the bot
// filter delays that visitor.
func (h *Handler) explainReference(reference string, rules filterRules, now time.Time) (*referenceJSON, error) {
	raw, err := hex.DecodeString(strings.ReplaceAll(strings.TrimSpace(reference), "-", ""))
	if err != nil || len(raw) != 9 {
		return nil, errors.New("want the reference that the waiting page shows to a delayed visitor, such as ")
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
	case rules.mode != filterOn:
	case rules.Ceiling > 0 && network.Places >= rules.Ceiling:
		out.Why = "The network is over the ceiling, so its further places are in the slow lane. An access code helps."
	case network.Places >= rules.Free:
		out.Why = "The network has no free places left in this hour: the browser calculates, or waits 45 seconds. " +
			"An address with many places waits longer; a rule of trust, more free places or an access code helps."
	}
	return out, nil
}
