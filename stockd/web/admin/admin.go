package admin

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"io/fs"
	"net/http"
	"path"
	"strings"
)

//go:embed static
var static embed.FS

// csp is the Content-Security-Policy. It allows only same-origin resources and no inline scripts or styles.
const csp = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

var contentTypes = map[string]string{".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
	".js": "text/javascript; charset=utf-8"}

// pages lists the routes of the single-page admin app. They all serve the same HTML document, so that one sign-in
// covers them all. The document's script selects the view by path.
var pages = []string{"/admin", "/admin/{$}", "/admin/events", "/admin/counter", "/admin/finance", "/admin/keys",
	"/admin/seller", "/admin/orders"}

// Handler serves the admin pages at and below /admin, and their assets under /admin/assets/, for GET and HEAD. Mount it
// at both /admin and /admin/. The API handles the more specific routes: GET /admin/status and those below
// /admin/finance/. Handler requires no authentication, because the pages are static and contain no data.
func Handler() http.Handler {
	return serveFiles(static, "static/*", func(name string) []string {
		if path.Ext(name) == ".html" {
			return pages
		}
		return []string{"/admin/assets/" + path.Base(name)}
	})
}

// serveFiles serves each file that matches the glob at the paths that pathsOf returns for its name.
func serveFiles(files embed.FS, glob string, pathsOf func(name string) []string) http.Handler {
	mux := http.NewServeMux()
	names, err := fs.Glob(files, glob)
	if err != nil {
		panic(err) // unreachable: the pattern is valid
	}
	for _, name := range names {
		body, err := files.ReadFile(name)
		if err != nil {
			panic(err)
		}
		for _, p := range pathsOf(name) {
			mux.Handle("GET "+p, fileHandler(name, body))
		}
	}
	return mux
}

func fileHandler(name string, body []byte) http.Handler {
	sum := sha256.Sum256(body)
	etag := `"` + base64.RawURLEncoding.EncodeToString(sum[:12]) + `"`
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", csp)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		h.Set("ETag", etag)
		if strings.Contains(r.Header.Get("If-None-Match"), etag) {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		h.Set("Content-Type", contentTypes[path.Ext(name)])
		if r.Method != http.MethodHead {
			_, _ = w.Write(body) // fails only if the client disconnected
		}
	})
}
