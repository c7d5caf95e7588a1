package site

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"ticketrush/stockd/locale"
)

const (
	quantityMax     = 8  // tickets per type
	formFieldsMax   = 64 // quantities per form
	defaultQuantity = 2  // preselected tickets of the first type
)

// seatForm holds the fields of the form that requests the best available seats, or general admission.
type seatForm struct {
	Party      []ticketCount
	Accessible bool // the party needs one wheelchair space
}

// ticketCount is the quantity of one ticket type. An empty Type means the event's first type.
type ticketCount struct {
	Area string // empty for seats
	Type string
	N    int
}

// Name returns the translated name of the ticket type.
func (t ticketCount) Name(l locale.Language) string { return typeName(l, t.Type) }

// Wish returns the default seat form, with a field for each of the event's ticket types.
func (v view) Wish() seatForm {
	party := make([]ticketCount, max(1, len(v.About.Types)))
	for i, name := range v.About.Types {
		party[i].Type = name
	}
	party[0].N = defaultQuantity
	return seatForm{Party: party}
}

// Wish returns the submitted seat form, or the default one if none was submitted.
func (p plainPage) Wish() seatForm {
	if p.form.Party == nil || p.form.Party[0].Area != "" {
		return p.view.Wish()
	}
	return p.form
}

// Submitted returns an empty form, because a view has none.
func (view) Submitted() seatForm { return seatForm{} }

// Submitted returns the submitted form.
func (p plainPage) Submitted() seatForm { return p.form }

// parseSeatForm parses the submitted form. Empty or invalid quantities count as 0.
func parseSeatForm(r *http.Request) seatForm {
	w := seatForm{Accessible: r.PostFormValue("accessible") != ""}
	areas, types, numbers := r.PostForm["area"], r.PostForm["type"], r.PostForm["quantity"]
	for i, text := range numbers[:min(len(numbers), formFieldsMax)] {
		n, _ := strconv.Atoi(text)
		w.Party = append(w.Party, ticketCount{N: min(max(n, 0), quantityMax)})
		if i < len(types) {
			w.Party[i].Type = types[i]
		}
		if i < len(areas) {
			w.Party[i].Area = areas[i]
		}
	}
	return w
}

func (w seatForm) size() (n int) {
	for _, t := range w.Party {
		n += t.N
	}
	return n
}

// body returns the body of the API request that creates the hold.
func (w seatForm) body() map[string]any {
	if items := w.areaItems(); items != nil {
		return map[string]any{"items": items}
	}
	best := map[string]any{"quantity": w.size()}
	var types []string
	for _, t := range w.Party {
		if t.Type != "" {
			types = append(types, slices.Repeat([]string{t.Type}, t.N)...)
		}
	}
	if types != nil {
		best["types"] = types
	}
	if w.Accessible {
		best["accessible"] = 1
	}
	return map[string]any{"best_available": best}
}

// billingForm holds the fields for a company's invoice, with their names in the API.
type billingForm struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Country string `json:"country"`
	VATID   string `json:"vat_id"`
}

func parseBillingForm(r *http.Request) billingForm {
	field := func(name string) string { return strings.TrimSpace(r.PostFormValue(name)) }
	return billingForm{field("company"), field("address"), field("country"), field("vat_id")}
}

// Given reports whether the buyer filled in the form. A country alone does not count, because browsers autofill it.
func (b billingForm) Given() bool { return b.Name+b.Address+b.VATID != "" }

// orNamed returns the form with the buyer's name in place of a missing company name.
func (b billingForm) orNamed(buyer string) billingForm {
	b.Name = cmp.Or(b.Name, buyer)
	return b
}
