package table

import (
	"archive/zip"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

const (
	sharedStringsPart = "xl/sharedstrings.xml"

	// dateMark is the prefix of date cells. In the file a date is a number; only its format shows that it is a date.
	dateMark   = "\x02"
	dateLayout = "2006-01-02 15:04:05.999"

	// uncalculated is the text of a formula without a stored result. Libraries such as openpyxl write no results.
	uncalculated = "#FORMULA!"
)

// workbook is the chosen sheet of an xlsx file. It streams the sheet's rows, and keeps only the shared strings and the
// kind of each cell style.
type workbook struct {
	sheet         worksheet
	shared        []string
	dateStyles    []bool // by style index
	percentStyles []bool
	digits        []uint8 // the number of digits that a format such as 0000 shows, or 0
	keepZeros     bool    // see Layout.LeadingZeros
	from1904      bool    // it uses the 1904 date system of old Macs
	textMax       int64
}

type worksheet struct {
	part   *zip.File
	label  string // its name, if the workbook has several sheets
	hidden bool
}

func openWorkbook(src Source, t *table) (document, error) {
	parts, err := openArchive(src, t.limits.Unpacked)
	if err != nil {
		return nil, err
	}
	root, err := parts.relationships("")
	if err != nil {
		return nil, err
	}
	index := cmp.Or(root.byKind["officeDocument"], parts["xl/workbook.xml"])
	if index == nil {
		return nil, errDamaged("xl/workbook.xml", errors.New("the part is missing"))
	}
	related, err := parts.relationships(index.Name)
	if err != nil {
		return nil, err
	}
	w := &workbook{textMax: t.limits.Text}
	w.keepZeros = slices.ContainsFunc(t.layouts, func(l Layout) bool { return l.LeadingZeros })
	sheets, err := w.readSheetList(index, related)
	if err != nil {
		return nil, err
	}
	if err := w.readSharedStrings(cmp.Or(related.byKind["sharedStrings"], parts[sharedStringsPart])); err != nil {
		return nil, err
	}
	if err := w.readStyles(cmp.Or(related.byKind["styles"], parts["xl/styles.xml"])); err != nil {
		return nil, err
	}
	return w, w.selectSheet(sheets, t)
}

func (w *workbook) readSheetList(index *zip.File, related relationships) (sheets []worksheet, err error) {
	err = eachElement(index, func(s *partScanner, element xml.StartElement) error {
		switch {
		case element.Name.Local == "workbookPr" && len(s.open) == 2:
			w.from1904, _ = strconv.ParseBool(attribute(element, "date1904")) // absent means false
		case element.Name.Local == "sheet":
			id, name := attribute(element, "id"), attribute(element, "name")
			if id == "" {
				return nil // a macro module is listed without a part
			}
			part := related.byID[id]
			if part == nil {
				return errDamaged(index.Name, fmt.Errorf("the sheet %.40q is missing", name))
			}
			if slices.ContainsFunc(sheets, func(other worksheet) bool { return other.part == part }) {
				return errDamaged(index.Name, errors.New("it lists a sheet twice"))
			}
			hidden := cmp.Or(attribute(element, "state"), "visible") != "visible"
			sheets = append(sheets, worksheet{part, name[:min(len(name), headingBytesMax)], hidden})
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case len(sheets) == 0:
		return nil, errDamaged(index.Name, errors.New("it lists no sheet"))
	case len(sheets) == 1:
		sheets[0].label = ""
	}
	return sheets, nil
}

func (w *workbook) readSharedStrings(part *zip.File) error {
	if part == nil {
		return nil
	}
	if part.UncompressedSize64 > sharedStringsMax {
		return errSharedStrings()
	}
	return eachElement(part, func(s *partScanner, element xml.StartElement) error {
		if element.Name.Local != "si" {
			return nil
		}
		text, _, err := s.content()
		if errors.Is(err, errCellSize) {
			return tableError("%v", err)
		}
		w.shared = append(w.shared, text)
		return err
	})
}

var (
	literals = regexp.MustCompile(`"[^"]*"|\\.|_.|\*.|\[[^\]]*\]`)
	dates    = regexp.MustCompile(`(?i)[dmyhs]`)
)

// readStyles finds the cell styles that show a number as a date, as a percentage or with leading zeros. The formats
// precede the styles in the part.
func (w *workbook) readStyles(part *zip.File) error {
	if part == nil {
		return nil
	}
	custom, percent := map[int]bool{}, map[int]bool{9: true, 10: true} // the built-in 0% and 0.00%
	digits := map[int]uint8{}
	return eachElement(part, func(s *partScanner, element xml.StartElement) error {
		id, _ := strconv.Atoi(attribute(element, "numFmtId")) // 0 is the general format
		switch {
		case element.Name.Local == "numFmt" && s.ancestor(1) == "numFmts":
			code, _, _ := strings.Cut(attribute(element, "formatCode"), ";")
			code = code[:min(len(code), nameMax)] // Excel allows 255 characters
			code = literals.ReplaceAllString(code, "")
			custom[id], percent[id] = dates.MatchString(code), strings.Contains(code, "%")
			if w.keepZeros && strings.Trim(code, "0") == "" {
				digits[id] = uint8(min(len(code), 255))
			}
		case element.Name.Local == "xf" && s.ancestor(1) == "cellXfs":
			isDate, isCustom := custom[id]
			w.dateStyles = append(w.dateStyles, isDate || !isCustom && isBuiltInDate(id))
			w.percentStyles = append(w.percentStyles, percent[id])
			w.digits = append(w.digits, digits[id])
		}
		return nil
	})
}

func isBuiltInDate(id int) bool {
	return id >= 14 && id <= 22 || id >= 27 && id <= 36 || id >= 45 && id <= 47 || id >= 50 && id <= 58
}

// selectSheet selects the only sheet with a header. Hidden sheets count only if no visible one has a header.
func (w *workbook) selectSheet(sheets []worksheet, t *table) error {
	type candidate struct {
		*header
		source worksheet
	}
	var best candidate
	var fits, hidden []candidate // at most two each, because a header holds its whole row
	budget := &textBudget{limit: min(w.textMax, headerSearchMax)}
	for _, w.sheet = range sheets {
		r, err := w.rows(budget)
		if err != nil {
			return err
		}
		h, err := findHeader(r, t.layouts)
		if err != nil {
			return err
		}
		if h == nil {
			continue
		}
		h.sheet = w.sheet.label
		c := candidate{h, w.sheet}
		if h.fits() && w.sheet.hidden {
			hidden = append(hidden[:min(len(hidden), 1)], c)
		} else if h.fits() {
			fits = append(fits[:min(len(fits), 1)], c)
		}
		if best.header == nil || h.found > best.found {
			best = c
		}
	}
	if len(fits) == 0 {
		fits = hidden
	}
	if len(fits) > 1 {
		return tableError("the sheets %q and %q both have such a table: delete one of them in a copy of the file, "+
			"or save the right one as CSV UTF-8", fits[0].sheet, fits[1].sheet)
	}
	if len(fits) == 1 {
		best = fits[0]
	}
	t.header, w.sheet = best.header, best.source
	return best.validate()
}

func (w *workbook) separator() rune { return 0 }

// convertSerial converts a date serial number in a cell without a date format. It returns other text unchanged.
func (w *workbook) convertSerial(text string) string {
	if !serial.MatchString(text) {
		return text
	}
	return w.date(text)
}

func (w *workbook) date(text string) string {
	days, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return text
	}
	at, err := excelize.ExcelDateToTime(days, w.from1904)
	if err != nil {
		return text
	}
	return at.Round(time.Millisecond).Format(dateLayout)
}

func (w *workbook) records() (records, error) { return w.rows(&textBudget{limit: w.textMax}) }

func (w *workbook) rows(budget *textBudget) (records, error) {
	scanner, err := scanPart(w.sheet.part)
	return &workbookRows{workbook: w, xml: scanner, budget: budget}, err
}
