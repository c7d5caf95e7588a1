package site

import (
	"cmp"
	"path"
	"strings"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper"
)

// holdDoc is a hold as returned by the API.
type holdDoc struct {
	ID      string `json:"id"`
	Token   string `json:"token"`
	Expires int    `json:"expires_in_s"`
	Items   []item `json:"items"`
}

// Minutes returns the whole minutes until the hold expires, at least 1.
func (h *holdDoc) Minutes() int { return max(1, h.Expires/60) }

type item struct {
	Code    string `json:"section"`
	Section string `json:"section_name"`
	Row     string `json:"row"`
	Number  string `json:"number"`
	Type    string `json:"type"`
	Space   string `json:"space"`
	Price   struct {
		Face     int64  `json:"face"`
		Fee      int64  `json:"fee"`
		Tax      int64  `json:"tax"`
		Currency string `json:"currency"`
	} `json:"price"`
}

// Text returns the item's label: the seat or area, and the ticket type.
func (i item) Text(l locale.Language) string {
	place := paper.Place{Code: i.Code, Section: i.Section, Row: i.Row, Number: i.Number, Space: i.Space}
	return place.Line(l) + " · " + typeName(l, i.Type)
}

// typeName translates the common ticket types.
func typeName(l locale.Language, name string) string {
	return cmp.Or(optionalText(l, "type."+name), name)
}

// Cost returns the formatted price, including fee and tax.
func (i item) Cost(l locale.Language) string {
	return l.Money(i.Price.Face+i.Price.Fee+i.Price.Tax, i.Price.Currency)
}

// problemDoc is an error response from the API.
type problemDoc struct {
	Type      string `json:"type"`
	Status    int    `json:"status"`
	Reason    string `json:"reason"`
	Position  int    `json:"position"`
	Version   int    `json:"version"` // of the seller
	Limit     int    `json:"limit"`
	Used      int    `json:"used"`
	Dimension string `json:"dimension"`
	Errors    []struct {
		Pointer string `json:"pointer"`
	} `json:"errors"`
}

// text returns the translated message for the problem. It uses the same translation keys as the explain function in
// words.js.
func (r *problemDoc) text(l locale.Language) string {
	switch {
	case r.Position == 1:
		return texts().Text(l, "sale.next")
	case r.Position > 1:
		return texts().Text(l, "sale.ahead", "n", r.Position-1)
	case strings.HasPrefix(r.Dimension, "code"):
		return texts().Text(l, "limit.code", "used", r.Used, "limit", r.Limit)
	}
	key, reason := "problem."+path.Base(r.Type), r.Reason
	if len(r.Errors) > 0 {
		reason = path.Base(r.Errors[0].Pointer)
	}
	return cmp.Or(optionalText(l, key+"."+reason), optionalText(l, key, "limit", r.Limit), texts().Text(l, "site.refused"))
}

// optionalText returns the translation of key, or "" if there is none.
func optionalText(l locale.Language, key string, pairs ...any) string {
	if texts()[l][key] == nil {
		return ""
	}
	return texts().Text(l, key, pairs...)
}
