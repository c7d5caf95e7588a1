package caddymodule

import (
	"net/http"

	"github.com/caddyserver/caddy/v2"

	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/upstream"
)

func init() { caddy.RegisterModule(checkupAdmin{}) }

// checkupAdmin serves /waiting_room/checkup in the admin API: the edge's version, the fingerprints of its keys, the
// status of its configured nodes, and each room's event and its forward-auth and CAPTCHA errors since the last reload.
// `stockd doctor` reads it.
type checkupAdmin struct{}

// CaddyModule returns the Caddy module information.
func (c checkupAdmin) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "admin.api.waiting_room_checkup", New: func() caddy.Module { return c }}
}

// Routes implements caddy.AdminRouter.
func (c checkupAdmin) Routes() []caddy.AdminRoute {
	return []caddy.AdminRoute{{Pattern: "/waiting_room/checkup", Handler: c}}
}

func (checkupAdmin) ServeHTTP(w http.ResponseWriter, r *http.Request) error {
	version, _ := caddy.Version()
	keys, fixes, captchas := []string{}, map[string][]any{}, map[string]string{}
	events, nodes := map[string]string{}, map[string]upstream.NodeStatus{}
	app := activeApp.Load()
	if app != nil {
		nodes = upstream.ProbeNodes(r.Context(), app.clusters)
	}
	if app != nil && app.keys != nil {
		keys = app.keys.Marks()
		for name, shared := range app.rooms {
			events[name] = shared.event
			for fix := range shared.loggedFixes.Range {
				fixes[name] = append(fixes[name], fix)
			}
			for _, verifier := range shared.captchas {
				if warning := verifier.Warning(); warning != "" {
					captchas[name] = warning
				}
			}
		}
	}
	respond.JSON(w, http.StatusOK, map[string]any{"version": version, "keys": keys, "forward_auth": fixes,
		"captcha": captchas, "events": events, "nodes": nodes})
	return nil
}
