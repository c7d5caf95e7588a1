package page

import (
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
)

// Preview is the content of a link preview. Only the title, the language and the event of its Data are used.
type Preview struct {
	Data
	// URL is the shared link and Image the event's image, both absolute. Image may be empty.
	URL, Image string
}

var previewTemplate = template.Must(template.ParseFS(embedded, "static/preview.html"))

// Summary returns the event's date and venue on one line, or "" if neither is known.
func (d Data) Summary() string {
	if d.Event == nil {
		return ""
	}
	known := slices.DeleteFunc([]string{d.When(), d.Event.Venue}, func(part string) bool { return part == "" })
	return strings.Join(known, " · ")
}

// RenderPreview writes a document with Open Graph tags for a link preview fetcher.
func (p *Page) RenderPreview(w io.Writer, preview Preview) error {
	if p.locales[preview.Lang] == nil {
		preview.Lang = DefaultLocale
	}
	description := preview.Summary()
	if description == "" { // WhatsApp requires one
		description = p.locales[preview.Lang]["h_new"]
	}
	if err := previewTemplate.Execute(w, struct {
		Preview
		Description string
	}{preview, description}); err != nil {
		return fmt.Errorf("render preview.html: %w", err)
	}
	return nil
}
