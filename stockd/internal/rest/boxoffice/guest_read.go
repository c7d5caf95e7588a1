package boxoffice

import (
	"cmp"
	"fmt"
	"net/http"
	"net/mail"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"ticketrush/internal/placement"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/table"
)

// Limits of one guest list.
const (
	guestBytesMax   = 2 << 20
	guestLinesMax   = 2000
	guestTicketsMax = 10_000
)

// guestBody is one entry of a guest list in a request.
type guestBody struct {
	Name     rest.Text `json:"name"`
	Email    string    `json:"email,omitempty"`
	Tickets  *int64    `json:"tickets,omitempty"`
	Type     string    `json:"type,omitempty"`
	Category string    `json:"category,omitempty"`
	Section  string    `json:"section,omitempty"`
	Seats    []string  `json:"seats,omitempty"`
	Note     rest.Text `json:"note,omitempty"`
}

// guest is one entry of a guest list, with the state of its validation, planning and hold.
type guest struct {
	guestBody
	line       int    // line number in a table; 0 for JSON
	index      int    // position in a JSON list
	Row        string // row of Seats, if the table has a row column
	quantity   int32
	typ        int16
	categories uint64 // mask of the acceptable categories
	seats      []stock.SeatID
	parts      []placement.Part // set by seating.place
	hold       *stock.HoldView  // nil until the seats are held
}

// fail adds a field error that points to the guest's line or JSON entry.
func (g *guest) fail(f *problem.FieldErrors, format string, args ...any) {
	if g.line == 0 {
		f.Add(fmt.Sprintf("/guests/%d", g.index), format, args...)
		return
	}
	f.Add(fmt.Sprintf("/line/%d", g.line), format, args...)
}

// guestFile is a parsed guest list.
type guestFile struct {
	guests   []*guest
	warnings []string
	Errors   problem.FieldErrors
}

// ReadGuests parses a guest list from a table or JSON. It collects errors about single lines in the result, so that
// later checks can add to them.
func (s *Server) ReadGuests(w http.ResponseWriter, r *http.Request) (*guestFile, error) {
	file := &guestFile{}
	err := s.Uploads.Parse(w, r, guestBytesMax, rest.TableTypes, func(body []byte, contentType string) error {
		if contentType == "application/json" {
			return file.fromJSON(body)
		}
		return file.fromTable(body)
	})
	switch {
	case err != nil:
		return nil, err
	case len(file.guests) > guestLinesMax:
		return nil, problem.InvalidField("", fmt.Sprintf("A list can have at most %d guests. Split it.", guestLinesMax))
	case len(file.guests) == 0 && len(file.Errors) == 0:
		return nil, problem.InvalidField("", strings.Join(append([]string{"The list has no guests."}, file.warnings...), " "))
	}
	return file, nil
}

func (file *guestFile) fromJSON(body []byte) error {
	var list struct {
		Guests []guestBody `json:"guests"`
	}
	err := rest.DecodeJSON(body, &list)
	for i, b := range list.Guests[:min(len(list.Guests), guestLinesMax+1)] {
		file.guests = append(file.guests, &guest{guestBody: b, index: i})
	}
	return err
}

func oneLine(t rest.Text) rest.Text { return rest.Text(strings.Join(strings.Fields(t.String()), " ")) }

// checkPerson normalizes and validates the guest's name, note and e-mail address.
func (g *guest) checkPerson(f *problem.FieldErrors) {
	g.Name, g.Note = oneLine(g.Name), oneLine(g.Note)
	if !strings.ContainsFunc(string(g.Name), unicode.IsLetter) || g.Name.Length() > rest.HolderNameMax {
		g.fail(f, "The guest needs a name of 1 to %d characters.", rest.HolderNameMax)
	}
	if g.Note.Length() > rest.HolderNameMax {
		g.fail(f, "A note can have at most %d characters.", rest.HolderNameMax)
	}
	if strings.ContainsFunc(string(g.Name+g.Note), unicode.IsControl) {
		g.fail(f, "The name or the note has a control character. Type it again.")
	}
	if g.Email == "" {
		return
	}
	if a, err := mail.ParseAddress(strings.TrimPrefix(g.Email, "mailto:")); err == nil && len(a.Address) <= 254 {
		g.Email = a.Address
	} else {
		g.fail(f, "%.80q is not a single e-mail address. Correct it, or leave it out.", g.Email)
	}
}

// indexFolded is like rest.IndexText, but falls back to ignoring case and character width.
func indexFolded(names []string, name string) int {
	if i := rest.IndexText(names, name); i >= 0 {
		return i
	}
	name = width.Fold.String(name)
	return slices.IndexFunc(names, func(n string) bool {
		return strings.EqualFold(width.Fold.String(rest.Text(n).String()), name)
	})
}

// resolve looks up the guest's ticket type, categories, section and seats in the event.
func (g *guest) resolve(ev *rest.Event, defaultType string, f *problem.FieldErrors) {
	g.typ = int16(indexFolded(ev.Types, cmp.Or(g.Type, defaultType)))
	category := indexFolded(ev.Categories, g.Category)
	section, found := sectionID(ev, g.Section)
	tickets := rest.ValueOr(g.Tickets, int64(max(len(g.Seats), 1)))
	for c := range ev.Categories {
		if _, sold := ev.NodeEvent().Price(int16(c), g.typ); sold && (g.Category == "" || c == category) {
			g.categories |= 1 << c
		}
	}
	switch {
	case g.typ < 0:
		g.fail(f, "There is no ticket type %.80q; there are %q.", g.Type, ev.Types)
	case ev.AccessOfType(int(g.typ)) == node.AccessNobody:
		g.fail(f, "The ticket type %q is off sale. Choose another, or change its access to key.", ev.Types[g.typ])
	case g.Category != "" && category < 0:
		g.fail(f, "There is no category %.80q; there are %q.", g.Category, ev.Categories)
	case !found:
		g.fail(f, "There is no section or area %.80q.", g.Section)
	case g.categories == 0:
		g.fail(f, "The type %q has no price in this category.", ev.Types[g.typ])
	case tickets < 1 || tickets > stock.QuantityMax:
		g.fail(f, "A guest gets 1 to %d tickets, not %d.", stock.QuantityMax, tickets)
	case len(g.Seats) > 0 && int64(len(g.Seats)) != tickets:
		g.fail(f, "The guest has %d tickets and %d seats. Name a seat for each ticket, or none.", tickets, len(g.Seats))
	case g.Row != "" && (len(g.Seats) == 0 || section == ""):
		g.fail(f, "A row also needs a section and seats.")
	default:
		g.Section, g.quantity = section, int32(tickets)
		g.resolveSeats(ev, f)
	}
}

func (g *guest) resolveSeats(ev *rest.Event, f *problem.FieldErrors) {
	for _, label := range g.Seats {
		section := ""
		if label = strings.TrimSpace(label); g.Row != "" {
			section, label = g.Section+"-", g.Row+"-"+label
		}
		id, ok := ev.NodeEvent().SeatByLabel(section + label)
		if !ok {
			id, ok = ev.NodeEvent().SeatByLabel(section + width.Fold.String(table.Digits(label)))
		}
		label = section + label
		switch {
		case !ok:
			g.fail(f, "There is no seat %.80q. Write section, row and seat as N-1-3; a number of tickets belongs in the "+
				"column tickets.", label)
		case g.categories&(1<<ev.NodeEvent().Category(id)) == 0:
			g.fail(f, "The seat %s is of another category, or has no price for the type %q.", label, ev.Types[g.typ])
		default:
			g.seats = append(g.seats, id)
		}
	}
}

// sectionID returns the ID of the section or area with the given ID or name. It accepts an empty name and returns "".
func sectionID(ev *rest.Event, name string) (id string, found bool) {
	if name == "" {
		return "", true
	}
	for seg := range ev.PrimarySegments() {
		if rest.SameText(seg.Section, name) {
			return seg.Section, true
		}
		if id == "" && indexFolded([]string{seg.Section, seg.Name}, name) >= 0 {
			id = seg.Section
		}
	}
	return id, id != ""
}
