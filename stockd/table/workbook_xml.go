package table

import (
	"archive/zip"
	"bufio"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"

	"golang.org/x/net/html/charset"
)

var errCellSize = fmt.Errorf("a cell has more than %d kB: shorten it", cellMax>>10)

// partScanner streams the XML of a workbook part in bounded memory. It uses raw tokens, because xml.Decoder.Token
// keeps any number of open elements and namespace declarations.
type partScanner struct {
	name    string
	decoder *xml.Decoder
	input   *boundedReader
	open    []xml.Name
	limited bool // the part has exceeded a limit
}

func scanPart(part *zip.File) (*partScanner, error) {
	r, err := part.Open() // holds no resource; fails when the content exceeds the size in the zip header
	if err != nil {
		return nil, errDamaged(part.Name, err)
	}
	s := &partScanner{name: part.Name, input: &boundedReader{r: r, limit: tokenMax}}
	s.decoder = xml.NewDecoder(bufio.NewReader(s.input))
	s.decoder.CharsetReader = s.convert
	return s, nil
}

// convert returns a decoder for the character set in an XML declaration. It accepts only one declaration per part,
// because each would stack another decoder on the reader.
func (s *partScanner) convert(label string, r io.Reader) (io.Reader, error) {
	s.decoder.CharsetReader = nil
	return charset.NewReaderLabel(label, r)
}

func errDamaged(part string, cause error) error {
	return tableError("the workbook is damaged: open it in a spreadsheet and save it again: %.80s: %.200v", part, cause)
}

func (s *partScanner) errLimit(format string, args ...any) error {
	s.limited = true
	return tableError("the workbook's part %.80s has %s: open it in a spreadsheet and save it as CSV UTF-8", s.name,
		fmt.Sprintf(format, args...))
}

// next returns the next token, or io.EOF at the end of the part.
func (s *partScanner) next() (xml.Token, error) {
	s.input.read = 0
	token, err := s.decoder.RawToken()
	switch {
	case s.input.read > tokenMax:
		return nil, s.errLimit("a cell, text or XML tag of more than %d MB", tokenMax>>20)
	case errors.Is(err, io.EOF) && len(s.open) == 0:
		return nil, io.EOF
	case err != nil:
		return nil, errDamaged(s.name, err)
	}
	switch t := token.(type) {
	case xml.StartElement:
		switch {
		case len(s.open) == depthMax:
			return nil, s.errLimit("XML that is nested deeper than %d levels", depthMax)
		case len(t.Attr) > attributesMax:
			return nil, s.errLimit("an XML element with more than %d attributes", attributesMax)
		case len(t.Name.Space)+len(t.Name.Local) > nameMax:
			return nil, s.errLimit("an XML name of more than %d bytes", nameMax)
		}
		s.open = append(s.open, t.Name)
	case xml.EndElement:
		if len(s.open) == 0 || s.open[len(s.open)-1] != t.Name {
			return nil, errDamaged(s.name, fmt.Errorf("unexpected end of the element %s", t.Name.Local))
		}
		s.open = s.open[:len(s.open)-1]
	}
	return token, nil
}

// ancestor returns the name of an open element: 0 is the innermost one, 1 its parent.
func (s *partScanner) ancestor(level int) string {
	if level >= len(s.open) {
		return ""
	}
	return s.open[len(s.open)-1-level].Local
}

// eachElement calls visit with each start tag of a part.
func eachElement(part *zip.File, visit func(*partScanner, xml.StartElement) error) error {
	s, err := scanPart(part)
	if err != nil {
		return err
	}
	return s.each(visit)
}

func (s *partScanner) each(visit func(*partScanner, xml.StartElement) error) (err error) {
	for err == nil {
		var token xml.Token
		token, err = s.next()
		if element, ok := token.(xml.StartElement); ok {
			err = visit(s, element)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// content reads to the end of the current cell or shared string, and returns its value or its concatenated rich-text
// runs, without phonetic hints. It also reports whether the cell has a formula.
func (s *partScanner) content() (_ string, formula bool, _ error) {
	var value, text []byte
	for depth := len(s.open); len(s.open) >= depth; {
		token, err := s.next()
		if err != nil {
			return "", false, err
		}
		formula = formula || s.ancestor(0) == "f"
		data, ok := token.(xml.CharData)
		switch {
		case !ok:
		case s.ancestor(0) == "v":
			value = append(value, data...)
		case s.ancestor(0) == "t" && s.ancestor(1) != "rPh":
			text = append(text, data...)
		}
		if len(value)+len(text) > cellMax {
			return "", false, errCellSize
		}
	}
	if len(text) == 0 {
		text = value
	}
	return unescape(string(text)), formula, nil
}

var escapedUnits = regexp.MustCompile(`(?:_x[[:xdigit:]]{4}_)+`)

// unescape decodes the notation for UTF-16 code units, such as _x000D_ for a carriage return.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapedUnits.ReplaceAllStringFunc(text, func(escapes string) string {
		var units []uint16
		for ; escapes != ""; escapes = escapes[len("_x000D_"):] {
			unit, _ := strconv.ParseUint(escapes[2:6], 16, 16) // the pattern ensures four digits
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}

func attribute(element xml.StartElement, name string) string {
	for _, a := range element.Attr {
		if a.Name.Local == name && a.Name.Space != "xmlns" {
			return a.Value
		}
	}
	return ""
}
