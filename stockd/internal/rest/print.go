package rest

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
)

// symbologies lists the barcode types that a client may request.
var symbologies = []paper.Symbology{paper.QR, paper.Aztec}

// PrintOptions holds the language, barcode type, time zone and format of a printed document.
type PrintOptions struct {
	Code   paper.Symbology
	Lang   locale.Language
	zone   *time.Location // nil means the venue's time zone
	Format string         // the query string, for links to other formats
}

// Text returns a translated string for a printed document.
func (p PrintOptions) Text(key string, pairs ...any) string {
	return paper.Texts.Text(p.Lang, key, pairs...)
}

// ParsePrintOptions reads the print options from the query and the Accept-Language header.
func ParsePrintOptions(r *http.Request) (PrintOptions, error) {
	p, query := PrintOptions{Code: paper.QR}, r.URL.Query()
	p.Lang = locale.Match(query.Get("lang"), r.Header.Get("Accept-Language"))
	var f problem.FieldErrors
	if text := query.Get("code"); text != "" {
		p.Code = paper.Symbology(text)
	}
	if !slices.Contains(symbologies, p.Code) {
		f.Add("code", "Must be qr or aztec.")
	}
	if name := query.Get("tz"); name != "" {
		zone, err := time.LoadLocation(name)
		if err != nil || !IsTimeZone(name) {
			f.Add("tz", "Unknown time zone. Use an IANA name, such as Europe/Berlin.")
		}
		p.zone = zone
	}
	if r.URL.RawQuery != "" {
		p.Format = "?" + query.Encode()
	}
	if len(f) > 0 {
		return p, problem.Validation(f...)
	}
	return p, nil
}

// WriteDocument sends a printable document, or returns err if it is not nil. It forbids caching, because documents
// contain ticket codes and names.
func WriteDocument(w http.ResponseWriter, contentType, name string, body []byte, err error) error {
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Cache-Control", "private, no-store")
	h.Set("Content-Type", contentType)
	h.Set("Content-Security-Policy", paper.PageCSP)
	h.Set("Referrer-Policy", "no-referrer")
	if name != "" {
		h.Set("Content-Disposition", `inline; filename="`+name+`"`)
	}
	w.Write(body)
	return nil
}

// PrintedTime converts a time to the time zone of the print options, which defaults to the venue's.
func (ev *Event) PrintedTime(at time.Time, p PrintOptions) time.Time {
	return at.In(cmp.Or(p.zone, ev.Location()))
}

// PrintedDate returns the event's date and time for printing, or "" for a sale of goods.
func (ev *Event) PrintedDate(p PrintOptions) string {
	if ev.Settings.Goods {
		return ""
	}
	return p.Lang.When(ev.PrintedTime(ev.StartsAt, p), ev.EndsAt)
}

// PrintedSeat returns the names of a seat for printing.
func (ev *Event) PrintedSeat(id stock.SeatID) paper.Place {
	p := ev.Item(id, 0, PriceDoc{})
	if p.SKU != "" && p.SectionName != p.SKU {
		return paper.Place{Section: p.SectionName + " (" + p.SKU + ")"}
	}
	if p.SKU != "" {
		return paper.Place{Section: p.SKU}
	}
	return paper.Place{Code: p.Section, Section: p.SectionName, Row: p.Row, Number: p.Number, Space: p.Space}
}
