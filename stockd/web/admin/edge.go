package admin

import (
	"embed"
	"net/http"
	"path"
)

// edgeFiles holds the live page of an edge, and the files that it shares with the cluster's pages.
//
//go:embed edge/edge.html edge/edge.css edge/edge.js edge/room.js
//go:embed static/admin.css static/charts.css static/forms.css
//go:embed static/api.js static/charts.js static/dom.js static/form.js static/format.js static/steer.js
var edgeFiles embed.FS

// EdgeHandler serves the live page of an edge at /, and its assets below /edge/ and /static/. The page is static. It
// calls the waiting room's routes of Caddy's admin API at its own origin, with its URL's fragment as a bearer token.
func EdgeHandler() http.Handler {
	return serveFiles(edgeFiles, "*/*", func(name string) []string {
		if path.Ext(name) == ".html" {
			return []string{"/{$}"}
		}
		return []string{"/" + name}
	})
}
