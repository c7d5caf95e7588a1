package page

import (
	"fmt"
	"html/template"
	"io"
)

// FrameCSP is the Content-Security-Policy of the page that RenderFrame writes.
const FrameCSP = "default-src 'none'; style-src 'self'; img-src 'self' data:; base-uri 'none'"

// frame is the data of frame.html.
type frame struct {
	page                    *Page
	Lang, Base, Heading, To string
}

// Text returns a message in the visitor's language.
func (f frame) Text(key string) string { return f.page.locales[f.Lang][key] }

// Asset returns the versioned path of a file.
func (f frame) Asset(name string) (string, error) { return f.page.assetPath(name) }

var frameTemplate = func() *template.Template {
	text, err := embedded.ReadFile("static/frame.html")
	if err != nil {
		panic(err) // impossible: the file is embedded
	}
	return template.Must(template.New("frame.html").Parse(string(text)))
}()

// RenderFrame writes the page for cross-site frames. It shows a link that opens d.Return in a new tab.
func (p *Page) RenderFrame(w io.Writer, d Data) error {
	if p.locales[d.Lang] == nil {
		d.Lang = DefaultLocale
	}
	if err := frameTemplate.Execute(w, frame{p, d.Lang, d.Base, d.Title(), d.Return}); err != nil {
		return fmt.Errorf("render frame.html: %w", err)
	}
	return nil
}
