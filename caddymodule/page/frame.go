package page

import (
	"fmt"
	"html/template"
	"io"
)

// FrameCSP is the Content-Security-Policy of the page that leads out of a frame.
const FrameCSP = "default-src 'none'; style-src 'self'; img-src 'self' data:; base-uri 'none'"

// frame is what its template sees.
type frame struct {
	page                    *Page
	Lang, Base, Heading, To string
}

// Text returns a text of the visitor's language.
func (f frame) Text(key string) string { return f.page.locales[f.Lang][key] }

// Asset returns the name of a file with its version.
func (f frame) Asset(name string) (string, error) { return f.page.assetPath(name) }

var frameTemplate = func() *template.Template {
	text, err := embedded.ReadFile("static/frame.html")
	if err != nil {
		panic(err) // it is embedded
	}
	return template.Must(template.New("frame.html").Parse(string(text)))
}()

// RenderFrame writes the document for frames: a link that opens Return in a new tab.
func (p *Page) RenderFrame(w io.Writer, d Data) error {
	if p.locales[d.Lang] == nil {
		d.Lang = DefaultLocale
	}
	if err := frameTemplate.Execute(w, frame{p, d.Lang, d.Base, d.Title(), d.Return}); err != nil {
		return fmt.Errorf("fill frame.html: %w", err)
	}
	return nil
}
