package site

import (
	"net/http"
	"slices"
	"strconv"

	"ticketrush/stockd/locale"
)

const (
	plainMost   = 8  // tickets of one type to choose from
	plainTypes  = 32 // ticket types that a form may name
	plainPreset = 2  // tickets of the first type
)

// wish is the form that asks for the best seats.
type wish struct {
	Party      []tickets
	Accessible bool // one of them needs a wheelchair space
}

// tickets is a number of one ticket type. Without a Type it is the event's first.
type tickets struct {
	Type string
	N    int
}

// Name returns the type's name.
func (t tickets) Name(l locale.Language) string { return typeName(l, t.Type) }

// Wish returns the preset form, with a field for each of the event's ticket types.
func (v view) Wish() wish {
	party := make([]tickets, max(1, len(v.About.Types)))
	for i, name := range v.About.Types {
		party[i].Type = name
	}
	party[0].N = plainPreset
	return wish{Party: party}
}

// Wish returns the form as the visitor has sent it, or else the preset one.
func (p plainPage) Wish() wish {
	if p.asked.Party == nil {
		return p.view.Wish()
	}
	return p.asked
}

// wishOf reads the form. An empty field counts as 0.
func wishOf(r *http.Request) wish {
	w := wish{Accessible: r.PostFormValue("accessible") != ""}
	types, numbers := r.PostForm["type"], r.PostForm["quantity"]
	for i, text := range numbers[:min(len(numbers), plainTypes)] {
		n, _ := strconv.Atoi(text)
		w.Party = append(w.Party, tickets{N: min(max(n, 0), plainMost)})
		if i < len(types) {
			w.Party[i].Type = types[i]
		}
	}
	return w
}

func (w wish) size() (n int) {
	for _, t := range w.Party {
		n += t.N
	}
	return n
}

// body returns the wish as the API takes it.
func (w wish) body() map[string]any {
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
