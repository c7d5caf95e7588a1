package chart

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"ticketrush/stockd/table"
)

// numbering classifies the order in which a file lists the seats of a row.
type numbering int

const (
	unordered numbering = iota // shuffled, or sorted as text
	inOrder                    // ascending, descending, or names without a natural order
	oddEven                    // 5 3 1 2 4 6 from the centre, or 1 3 5 6 4 2 from the sides
	twoSides                   // 1 3 5 2 4 6: each side is ordered, but their relative position is unknown
)

// chanceSeatsMax is the largest number of seats at which a shuffled row is still likely to look, by chance, like a row
// that is numbered with odd seats on one side and even seats on the other.
const chanceSeatsMax = 4

// centreBlock is the lowest seat number of a separately numbered centre block, as in 3 1 101 102 103 2 4.
const centreBlock = 100

// ordering sorts the rows and seats of a chart without coordinates, and records the changes for warnings.
type ordering struct {
	sections []string  // sections whose rows were sorted
	from     *location // location of the first such section's first row
	sorted   rowList
	divided  rowList
}

// section sorts the rows of s by name, and the seats of any row that follows no known numbering scheme. It returns, for
// each row, the index of the seat after its aisle, or 0 for none.
func (o *ordering) section(s *Section) (aisles []int) {
	byName := func(a, b Row) int { return compareNatural(a.Name, b.Name) }
	if !slices.IsSortedFunc(s.Rows, byName) {
		if o.sections = append(o.sections, strconv.Quote(s.ID)); len(o.sections) == 1 {
			o.from = s.Rows[0].from
		}
		slices.SortStableFunc(s.Rows, byName)
	}
	kinds, aisles := make([]numbering, len(s.Rows)), make([]int, len(s.Rows))
	certain := false // a long row has odd and even sides
	for i, row := range s.Rows {
		kinds[i], aisles[i] = numberingOf(row.Seats)
		certain = certain || kinds[i] == oddEven && len(row.Seats) > chanceSeatsMax
	}
	shuffled := !certain && slices.Contains(kinds, unordered)
	for i := range s.Rows {
		switch row := &s.Rows[i]; {
		case kinds[i] == inOrder:
		case kinds[i] == unordered || shuffled && len(row.Seats) <= chanceSeatsMax:
			slices.SortStableFunc(row.Seats, func(a, b Seat) int { return compareNatural(a.Name, b.Name) })
			aisles[i] = 0
			o.sorted.add(s, row)
		case kinds[i] == twoSides:
			o.divided.add(s, row)
		}
	}
	return aisles
}

func (o *ordering) report(r *report) {
	if len(o.sections) > 0 {
		r.note(o.from, "the order of the rows in %s was changed: they were sorted by name, the first nearest to the stage. "+
			"For another order, add the columns x and y", enumerate("section", o.sections, len(o.sections)))
	}
	o.sorted.report(r, "the order of the seats in %s was changed: the file's order is no known way to number a row, so "+
		"they were sorted by name, and adjacent seats follow from that order. If that is wrong, list each row from left to "+
		"right, or add the columns x and y")
	o.divided.report(r, "the odd and the even seats of %s were kept in the file's order, with an aisle between them. If "+
		"there is none, list each row from left to right, as 5 3 1 2 4 6")
}

var lastNumber = regexp.MustCompile(`(\d+)\D*$`)

// numberingOf detects a row's seat numbering scheme from the order in which the file lists its seats. If the odd and
// even seats are listed as separate sides, such as 1 3 5 2 4 6 (twoSides), aisle is the index at which the second side
// begins.
func numberingOf(seats []Seat) (kind numbering, aisle int) {
	names := make([]string, len(seats))
	for i := range seats {
		names[i] = seats[i].Name
	}
	if direction(names) != 0 {
		return inOrder, 0
	}
	var numbers []int
	for _, name := range names {
		if m := lastNumber.FindStringSubmatch(table.Digits(name)); m != nil {
			n, _ := strconv.Atoi(m[1]) // the largest int if it is too long
			numbers = append(numbers, n)
		}
	}
	isWord := func(name string) bool { return utf8.RuneCountInString(name) > 2 }
	switch {
	case len(numbers) == 0 && slices.ContainsFunc(names, isWord):
		return inOrder, 0
	case len(numbers) < len(names) || slices.IsSorted(names):
		return unordered, 0
	}
	if kind, aisle = classifySides(names, numbers); kind == unordered && hasCentreBlock(names, numbers) {
		return oddEven, 0
	}
	return kind, aisle
}

// classifySides detects a row that lists all odd numbers and then all even ones, or the reverse.
func classifySides(names []string, numbers []int) (kind numbering, aisle int) {
	cut := slices.IndexFunc(numbers, func(n int) bool { return n%2 != numbers[0]%2 })
	if cut < 0 || slices.ContainsFunc(numbers[cut:], func(n int) bool { return n%2 == numbers[0]%2 }) {
		return unordered, 0
	}
	switch first, second := direction(names[:cut]), direction(names[cut:]); {
	case first == 0 || second == 0:
		return unordered, 0
	case first != second:
		return oddEven, 0
	case cut > 1 && cut < len(names)-1:
		return twoSides, cut
	case max(numbers[cut-1]-numbers[cut], numbers[cut]-numbers[cut-1]) == 1: // a side with one seat has no direction
		return oddEven, 0
	}
	return unordered, 0
}

// hasCentreBlock reports whether a row has odd and even sides with a block of higher numbers between them.
func hasCentreBlock(names []string, numbers []int) bool {
	from := slices.IndexFunc(numbers, func(n int) bool { return n >= centreBlock })
	if from < 1 {
		return false
	}
	to := from + slices.IndexFunc(numbers[from:], func(n int) bool { return n < centreBlock })
	if to < from || direction(names[from:to]) == 0 || numbers[from-1]%2 == numbers[to]%2 {
		return false
	}
	kind, _ := classifySides(slices.Concat(names[:from], names[to:]), slices.Concat(numbers[:from], numbers[to:]))
	return kind != unordered
}

// direction returns 1 for names in natural order, -1 for the reverse order, and 0 for any other.
func direction(names []string) int {
	switch {
	case slices.IsSortedFunc(names, compareNatural):
		return 1
	case slices.IsSortedFunc(names, func(a, b string) int { return compareNatural(b, a) }):
		return -1
	}
	return 0
}

// namedMax is the maximum number of rows or sections listed in a warning.
const namedMax = 10

// rowList collects rows for one warning.
type rowList struct {
	names []string // names of the first namedMax rows
	count int
	from  *location // location of the first row
}

func (l *rowList) add(s *Section, row *Row) {
	if l.count++; l.count == 1 {
		l.from = row.from
	}
	if l.count <= namedMax {
		l.names = append(l.names, strconv.Quote(s.ID+"-"+row.Name))
	}
}

// report adds a warning unless the list is empty. format has one verb, for the rows.
func (l *rowList) report(r *report, format string) {
	if l.count > 0 {
		r.note(l.from, format, enumerate("row", l.names, l.count))
	}
}

// enumerate formats a list for a message, as `row "A"` or `12 rows ("A", "B", …)`.
func enumerate(noun string, names []string, count int) string {
	if count == 1 {
		return noun + " " + names[0]
	}
	if count > namedMax {
		names = append(names[:namedMax:namedMax], "…")
	}
	return fmt.Sprintf("%d %ss (%s)", count, noun, strings.Join(names, ", "))
}
