// Package pdftest extracts text and positions from the output of package pdf, for tests.
package pdftest

import (
	"bytes"
	"compress/zlib"
	"encoding/hex"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"
)

var (
	object         = regexp.MustCompile(`(?s)(\d+) 0 obj\n(.*?)\nendobj`)
	stream         = regexp.MustCompile(`(?s)\nstream\n(.*)\nendstream`)
	font           = regexp.MustCompile(`/(F\d+) (\d+) 0 R`)
	toUnicodeEntry = regexp.MustCompile(`beginbfchar <(\w+)> <(\w+)>`)
	textRun        = regexp.MustCompile(`BT /(F\d+) .* ([\d.-]+) Tm \[(.*)\] TJ`)
	position       = regexp.MustCompile(`(-?\d+\.\d+) [\d.-]+ Tm \[`)
	code           = regexp.MustCompile(`<(\w+)>`)
)

// Pages returns the text of each page in visual order, from left to right. It fails the test if a page uses the
// missing-character glyph.
func Pages(t testing.TB, document []byte) []string {
	t.Helper()
	objects := map[string]string{}
	for _, o := range object.FindAllSubmatch(document, -1) {
		objects[string(o[1])] = string(o[2])
	}
	// follow returns the decompressed stream that a dictionary entry refers to.
	follow := func(in, entry string) string {
		found := regexp.MustCompile(`/` + entry + ` (\d+) 0 R`).FindStringSubmatch(in)
		if found == nil {
			t.Fatalf("no %s in %s", entry, in)
		}
		return inflate(t, objects[found[1]])
	}
	var pages []string
	for _, o := range object.FindAllSubmatch(document, -1) {
		page := string(o[2])
		if !strings.HasPrefix(page, "<</Type /Page ") {
			continue
		}
		letters := map[string]string{}
		for _, f := range font.FindAllStringSubmatch(page, -1) {
			for _, m := range toUnicodeEntry.FindAllStringSubmatch(follow(objects[f[2]], "ToUnicode"), -1) {
				letters[f[1]+m[1]] = decodeUTF16(t, m[2])
			}
		}
		var text strings.Builder
		height := ""
		for _, run := range textRun.FindAllStringSubmatch(follow(page, "Contents"), -1) {
			if height != "" && height != run[2] {
				text.WriteByte('\n')
			}
			height = run[2]
			for _, c := range code.FindAllStringSubmatch(run[3], -1) {
				if c[1] == "0000" {
					t.Errorf("missing glyph after %q", text.String())
				}
				text.WriteString(letters[run[1]+c[1]])
			}
		}
		pages = append(pages, text.String())
	}
	return pages
}

// Left returns the distance of a document's first text from the left edge of its page, in points.
func Left(t testing.TB, document []byte) float64 {
	t.Helper()
	for _, o := range object.FindAllSubmatch(document, -1) {
		if !bytes.HasPrefix(o[2], []byte("<</Filter /FlateDecode ")) {
			continue
		}
		if found := position.FindStringSubmatch(inflate(t, string(o[2]))); found != nil {
			x, _ := strconv.ParseFloat(found[1], 64)
			return x
		}
	}
	return 0
}

// Lowest returns the distance of a document's lowest text from the lower edge of its page, in points.
func Lowest(t testing.TB, document []byte) float64 {
	t.Helper()
	low := math.Inf(1)
	for _, o := range object.FindAllSubmatch(document, -1) {
		if !bytes.HasPrefix(o[2], []byte("<</Filter /FlateDecode ")) {
			continue
		}
		for _, run := range textRun.FindAllStringSubmatch(inflate(t, string(o[2])), -1) {
			y, err := strconv.ParseFloat(run[2], 64)
			if err != nil {
				t.Fatal(err)
			}
			low = min(low, y)
		}
	}
	return low
}

func inflate(t testing.TB, object string) string {
	t.Helper()
	found := stream.FindStringSubmatch(object)
	if found == nil {
		t.Fatalf("no stream in %.100s", object)
	}
	r, err := zlib.NewReader(bytes.NewReader([]byte(found[1])))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// decodeUTF16 decodes hexadecimal UTF-16.
func decodeUTF16(t testing.TB, digits string) string {
	t.Helper()
	b, err := hex.DecodeString(digits)
	if err != nil {
		t.Fatal(err)
	}
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = uint16(b[2*i])<<8 | uint16(b[2*i+1])
	}
	return string(utf16.Decode(units))
}
