package boxoffice

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/table"
)

// guestHeadings maps each column of a guest list to its alternative headings.
var guestHeadings = map[string][]string{
	"name": {"full name", "attendee name", "participant name", "guest name", "nom", "nombre", "nome", "naam", "namn",
		"navn", "nom complet", "nombre completo", "nome completo", "imię i nazwisko", "氏名", "名前", "お名前", "الاسم",
		"ticket full name", "your name", "your full name"},
	"first name": {"given name", "forename", "first", "vorname", "prénom", "voornaam", "förnamn", "imię",
		"attendee name: given name", "名", "attendee first name", "ticket first name"},
	"last name": {"surname", "family name", "nachname", "familienname", "apellido", "apellidos", "cognome",
		"achternaam", "efternamn", "nazwisko", "attendee name: family name", "nom de famille", "sobrenome", "apelido", "姓",
		"attendee last name", "attendee surname", "ticket last name"},
	"email": {"email address", "mail", "email adresse", "courriel", "correo", "attendee email", "primary email",
		"email 1 value", "email 1", "correo electrónico", "correo electronico", "adresse email", "adresse mail",
		"mailadresse", "indirizzo email", "posta elettronica", "endereço de email", "emailadres", "adres email", "メール",
		"メールアドレス", "البريد الإلكتروني", "ticket email"},
	"tickets": {"quantity", "qty", "number of tickets", "anzahl", "karten", "personen", "billets", "entradas", "aantal",
		"枚数", "ticket quantity"},
	"plus":     {"+1", "plus one", "plus ones", "companions", "begleitung", "begleitpersonen", "plus 1", "+1s"},
	"type":     {"ticket type", "typ", "ticketart", "tarif", "tipo"},
	"category": {"price category", "kategorie", "preiskategorie", "catégorie", "categoría", "categoria"},
	"section":  {"area", "block", "bereich", "sector", "zone", "seat zone", "seat section"},
	"row":      {"reihe", "rangée", "fila", "rij", "seat row"},
	"seats":    {"seat", "platz", "sitz", "sitzplatz", "siège", "asiento", "posto", "stoel", "seat number"},
	"note":     {"notes", "comment", "remark", "notiz", "bemerkung", "company", "organisation", "firma"},
}

// ambiguousHeadings lists column headings that can also occur as cell values, such as "guest".
var ambiguousHeadings = map[string][]string{
	"name":      {"attendee", "participant", "teilnehmer", "guest", "gast"},
	"last name": {"last"},
}

// guestLayouts lists the accepted table layouts: one requires a name column, the other a last name column.
var guestLayouts = []table.Layout{guestLayout("name"), guestLayout("last name")}

func guestLayout(required string) table.Layout {
	l := table.Layout{Name: required}
	for _, name := range slices.Sorted(maps.Keys(guestHeadings)) {
		l.Columns = append(l.Columns, table.Column{Name: name, Also: guestHeadings[name],
			Ambiguous: ambiguousHeadings[name], Optional: name != required})
	}
	return l
}

// guestTable holds the parser state for a guest list in a table.
type guestTable struct {
	*guestFile
	lines    int            // guest lines, including those skipped for their status
	others   []*otherColumn // the columns that are not in the layout
	hasEmail bool           // the table has an e-mail heading
	statuses guestStatuses

	nameHeading string
	overruled   []int // lines whose name column disagrees with their first and last name
	nameOnly    []int // lines with a name but empty first and last name columns
	notedAbsent []int // lines whose note is a status such as "cancelled"
	plusIgnored []int // lines whose companions do not match their tickets
}

// otherColumn is a guest list column whose heading is not a recognized one. It may still hold statuses or e-mail
// addresses.
type otherColumn struct {
	heading   string
	role      statusRole
	filled    int            // number of non-empty cells
	addresses int            // number of cells that look like an e-mail address
	cells     map[int]string // by line: all addresses, and the first few other values for error messages
	read      bool
}

// otherColumns returns an otherColumn for each cell of a row that the table layout did not recognize. Columns headed
// "Yes" and "No" count as status columns only if both are present, because "No" alone means a serial number.
func otherColumns(cells []table.Cell) (columns []*otherColumn) {
	var yes, no *otherColumn
	for _, c := range cells {
		column := &otherColumn{heading: c.Heading, role: roleOf(c.Heading), cells: map[int]string{}}
		columns = append(columns, column)
		switch phraseKey(c.Heading) {
		case "yes", "ja", "oui":
			yes = column
		case "no", "nein", "nee", "non":
			no = column
		}
	}
	if yes != nil && no != nil {
		yes.role, no.role = roleStatus, roleAbsence
	}
	return columns
}

func (c *otherColumn) add(line int, cell string) {
	c.filled++
	if emailLike.MatchString(cell) {
		c.addresses++
	} else if c.filled-c.addresses > problem.MaxFieldErrors {
		return
	}
	c.cells[line] = cell
}

func (file *guestFile) fromTable(body []byte) error {
	t := &guestTable{guestFile: file}
	notes, err := rest.GuestLimits.Read(bytes.NewReader(body), guestLayouts, t.add)
	if t.lines > guestLinesMax {
		return problem.InvalidField("", fmt.Sprintf("A list has at most %d guests. Divide it.", guestLinesMax))
	}
	for _, note := range notes {
		t.warn("%s", note)
	}
	t.finish()
	rejected, ok := errors.AsType[*table.Error](err)
	if !ok {
		return err
	}
	for _, wrong := range rejected.Faults {
		pointer := ""
		if wrong.Line > 0 {
			pointer = fmt.Sprintf("/line/%d", wrong.Line)
		}
		file.guests = slices.DeleteFunc(file.guests, func(g *guest) bool { return g.line == wrong.Line })
		wrong.Line = 0
		file.Errors.Add(pointer, "%s", wrong)
	}
	return nil
}

func (t *guestTable) warn(format string, args ...any) {
	t.warnings = append(t.warnings, fmt.Sprintf(format, args...))
}

func (t *guestTable) add(row *table.Row) {
	if t.lines > guestLinesMax {
		row.Fail("", "is one too many") // stops the reader
		return
	}
	name := fullName(row.Text("first name"), row.Text("name"), row.Text("last name"))
	cells := row.UnreadCells()
	total := row.IsTotal() || slices.ContainsFunc([]string{"name", "first name", "last name"}, row.HasTotalIn)
	if total && !row.Filled("email") && len(strings.Fields(strings.TrimPrefix(string(name), "Grand"))) < 2 &&
		!slices.ContainsFunc(cells, func(c table.Cell) bool { return emailLike.MatchString(c.Text) }) {
		row.Skip("it is a total")
		return
	}
	if t.lines++; t.lines == 1 {
		t.hasEmail, t.nameHeading = row.Has("email"), row.Heading("name")
		t.others = otherColumns(cells)
	}
	if !t.statuses.admit(row, t.others, cells) {
		return
	}
	for i, c := range cells {
		if c.Text != "" {
			t.others[i].add(row.Line(), c.Text)
		}
	}
	if statusOf(row.Text("note")) == statusAbsent {
		t.notedAbsent = append(t.notedAbsent, row.Line())
	}
	t.guests = append(t.guests, &guest{line: row.Line(), Row: row.Label("row"), guestBody: guestBody{
		Name: t.name(row), Email: row.Text("email"), Tickets: t.tickets(row), Type: row.Label("type"),
		Category: row.Label("category"), Section: row.Label("section"), Note: rest.Text(row.Text("note")),
		Seats: strings.FieldsFunc(row.Label("seats"), func(c rune) bool { return strings.ContainsRune(",;\n，；、", c) }),
	}})
}

// halfNameHeadings lists headings that can mean one half of a name, as in "Vorname, Name" or "Nombre, Apellidos".
var halfNameHeadings = []string{"name", "nom", "nombre", "nome", "naam", "namn", "navn", "名前", "الاسم"}

// name returns the guest's name. If the full-name column disagrees with the first and last name columns, the first and
// last name are used, because the full-name column then usually names a companion.
func (t *guestTable) name(row *table.Row) rest.Text {
	first, whole, last := row.Text("first name"), row.Text("name"), row.Text("last name")
	split := row.Has("first name") && row.Has("last name")
	heading := phraseKey(t.nameHeading)
	ambiguous := slices.Contains(ambiguousHeadings["name"], heading)
	switch status := statusOf(whole); {
	case whole == "":
	case first == "" && last == "":
		if ambiguous && (status == statusYes || status == statusNo) {
			row.Fail("name", "is not a name: give the column of the guests' names the heading name")
		} else if split {
			t.nameOnly = append(t.nameOnly, row.Line())
		}
	case !split && slices.Contains(halfNameHeadings, heading):
	case containsName(whole, first, last):
		if first != "" && last != "" && (ambiguous || heading == "guestname") { // it may be "Guest of Ann Example"
			return fullName(first, "", last)
		}
		return rest.Text(whole)
	case split:
		t.overruled = append(t.overruled, row.Line())
		whole = ""
	default:
		row.Fail("name", "does not contain %.80q from the same line: name the columns first name and last name, "+
			"and rename a column of companions", first+last)
	}
	return fullName(first, whole, last)
}

// containsName reports whether a full name contains every word of the first and last name, or equals the two names
// joined without a space.
func containsName(whole, first, last string) bool {
	has := phraseWords(whole)
	joined := strings.Join(has, "")
	return joined == phraseKey(first+last) || joined == phraseKey(last+first) ||
		!slices.ContainsFunc(phraseWords(first+" "+last), func(word string) bool { return !slices.Contains(has, word) })
}

// fullName builds a full name from the "first name", "name" and "last name" columns. If a first or last name is given,
// the "name" column may hold either the missing half or the full name.
func fullName(first, name, last string) rest.Text {
	if name != "" && (first != "" && strings.HasPrefix(name, first+" ") ||
		last != "" && strings.HasSuffix(name, " "+last)) {
		return rest.Text(name)
	}
	return oneLine(rest.Text(first + " " + name + " " + last))
}

// tickets returns the number of tickets that a table row requests, or nil if the row states none. The "tickets" column
// already includes companions.
func (t *guestTable) tickets(row *table.Row) *int64 {
	plus := table.Digits(row.Text("plus"))
	switch statusOf(plus) {
	case statusYes:
		plus = "1"
	case statusNo:
		plus = "0"
	default:
	}
	companions, err := strconv.Atoi(plus)
	switch {
	case row.Filled("tickets"):
		n, _ := row.Int("tickets")
		if plus != "" && plus != "0" && (err != nil || n != companions+1) {
			t.plusIgnored = append(t.plusIgnored, row.Line())
		}
		return new(int64(n))
	case plus == "":
		return nil
	case err != nil:
		companions, _ = row.Int("plus")
	}
	return new(int64(companions) + 1)
}

// finish runs the checks that need all lines, and adds the warnings about the whole table.
func (t *guestTable) finish() {
	for _, warning := range t.statuses.warnings() {
		t.warn("%s", warning)
	}
	if len(t.overruled) > 0 {
		t.warn("The column %.40q does not agree with the first and last name in %s, and was not used. Companions get "+
			"tickets by a number in the column +1.", t.nameHeading, table.Lines(t.overruled))
		for _, line := range t.nameOnly {
			t.Errors.Add(fmt.Sprintf("/line/%d", line), "The first and last name are empty, and the column %.40q does not "+
				"hold the guest's name in other lines. Fill them in.", t.nameHeading)
		}
	}
	if len(t.plusIgnored) > 0 {
		t.warn("The companions (+1) in %s were not added: the column tickets is the total, including companions. "+
			"Correct that number, or leave it empty.", table.Lines(t.plusIgnored))
	}
	if len(t.notedAbsent) > 0 {
		t.warn("The note in %s looks like a status, but these guests get tickets. To leave them out, put it in a column "+
			"named status.", table.Lines(t.notedAbsent))
	}
	t.findAddresses()
	var unread []string
	for _, c := range t.others {
		if !c.read && c.role == roleOther && (c.heading != "" || c.filled > 0) {
			unread = append(unread, c.heading)
		}
	}
	if len(unread) > 0 {
		t.warn("These columns were not read: %.40q.", unread)
	}
}

var (
	emailLike = regexp.MustCompile(`[^\s@/]@[^\s@/]+\.\pL{2,}>?$`)
	// otherPerson matches the heading of a column whose e-mail addresses probably belong to someone other than the guest.
	otherPerson = regexp.MustCompile(`\b(by|von|durch|par|por|door|przez|host|inviter|referrer|sponsor|owner|manager|` +
		`assistant|agent|organi[sz]er|buyer|purchaser|billing|companion|partner|spouse|parent|emergency|plus|cc|` +
		`gastgeber|ansprechpartner|begleit\w*)\b`)
)

// findAddresses detects the e-mail column by its content if no column has an e-mail heading. If the column is
// ambiguous, it adds a warning instead of guessing, because tickets are sent to these addresses.
func (t *guestTable) findAddresses() {
	if slices.ContainsFunc(t.guests, func(g *guest) bool { return g.Email != "" }) {
		return
	}
	var found, own []*otherColumn
	for _, c := range t.others {
		if 2*c.addresses <= c.filled {
			continue
		}
		found = append(found, c)
		distinct := len(slices.Compact(slices.Sorted(maps.Values(c.cells))))
		if !otherPerson.MatchString(strings.Join(phraseWords(c.heading), " ")) && 2*distinct > c.filled {
			own = append(own, c)
		}
	}
	if len(own) == 1 && !t.hasEmail {
		own[0].read = true
		for _, g := range t.guests {
			g.Email = own[0].cells[g.line]
		}
		t.warn("The column %.40q was read as the guests' e-mail addresses. If they are not, delete it.", own[0].heading)
		return
	}
	for _, c := range found[:min(len(found), problem.MaxFieldErrors)] {
		t.warn("The column %.40q has e-mail addresses and was not read, so no guest gets a mail. If they are the guests' "+
			"own, name the column email.", c.heading)
	}
}
