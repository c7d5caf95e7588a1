package mailbox

import (
	_ "embed"
	"encoding/json"
	"html/template"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

//go:embed page.html
var pageText string

var page = template.Must(template.New("").Parse(pageText))

// Handler serves the mailbox as HTML at / and as JSON at /mails.json. Both accept ?to=ADDRESS as a filter.
func (b *Box) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", b.servePage)
	mux.HandleFunc("GET /mails/{id}/{part}", b.servePart)
	mux.HandleFunc("GET /mails.json", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(b.Mails(r.FormValue("to"))) // fails if the client has disconnected
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy",
			"default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-src 'self'")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	})
}

func (b *Box) servePage(w http.ResponseWriter, r *http.Request) {
	mails := b.Mails(r.FormValue("to"))
	data := map[string]any{"Mails": mails, "To": r.FormValue("to"), "Received": b.Received()}
	if len(mails) > 0 {
		selected := slices.IndexFunc(mails, func(m Mail) bool { return strconv.Itoa(m.ID) == r.FormValue("mail") })
		data["Open"] = mails[max(0, selected)]
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_ = page.Execute(w, data) // fails if the client has disconnected
}

func (b *Box) servePart(w http.ResponseWriter, r *http.Request) {
	for _, m := range b.find(func(m Mail) bool { return strconv.Itoa(m.ID) == r.PathValue("id") }) {
		parts := map[string]File{
			"html": {Name: "mail.html", Type: "text/html; charset=utf-8",
				Body: []byte(strings.Replace(m.HTML, "<head>", `<head><base target="_blank">`, 1))},
			"text":   {Name: "mail.txt", Type: "text/plain; charset=utf-8", Body: []byte(m.Text)},
			"source": {Name: "mail.eml", Type: "message/rfc822", Body: m.Raw},
		}
		for i, file := range m.Files {
			parts[strconv.Itoa(i)] = file
		}
		if part, ok := parts[r.PathValue("part")]; ok {
			w.Header().Set("Content-Type", part.Type)
			w.Header().Set("Content-Disposition", mime.FormatMediaType("inline", map[string]string{"filename": part.Name}))
			w.Write(part.Body)
			return
		}
	}
	http.Error(w, "Not found. The mailbox keeps only the latest messages.", http.StatusNotFound)
}
