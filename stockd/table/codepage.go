package table

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// sharedLetters decodes the non-ASCII bytes that are safe to read without knowing a CSV file's code page. These bytes,
// such as those of ä, ö, ü, ß and é, mean the same in the western European, central European, northern European and
// Turkish code pages. All other bytes map to 0.
var sharedLetters = func() (sure [256]rune) {
	for i := 0x80; i < 0x100; i++ {
		r := charmap.Windows1252.DecodeByte(byte(i))
		same := r != utf8.RuneError && r != '¤' // this byte is the euro sign in ISO 8859-15
		for _, other := range []*charmap.Charmap{charmap.Windows1250, charmap.Windows1254, charmap.Windows1257} {
			same = same && other.DecodeByte(byte(i)) == r
		}
		if same {
			sure[i] = r
		}
	}
	return sure
}()

// isWindows1252 reports whether a line can safely be decoded as Windows-1252, the encoding of Excel's plain CSV in
// western Europe and America. Files do not declare their code page, so the test is conservative: all non-ASCII letters
// must be in sharedLetters, and at most two of them may be adjacent within a Latin word.
func isWindows1252(line []byte) bool {
	run := 0 // consecutive non-ASCII letters
	for i, b := range line {
		if b < utf8.RuneSelf {
			run = 0
			continue
		}
		r := sharedLetters[b]
		if r == 0 {
			return false
		}
		before, after := i > 0 && isLetter(line[i-1]), i+1 < len(line) && isLetter(line[i+1])
		if !unicode.IsLetter(r) {
			if before && after { // a symbol inside a word, such as Mac Roman's ß, which decodes as §
				return false
			}
			run = 0
			continue
		}
		if run++; run > 2 || !before && !after {
			return false
		}
	}
	return true
}

// isLetter reports whether b is an ASCII letter or a letter in sharedLetters.
func isLetter(b byte) bool {
	return b|0x20 >= 'a' && b|0x20 <= 'z' || b >= utf8.RuneSelf && unicode.IsLetter(sharedLetters[b])
}

func isASCII(line []byte) bool {
	for _, b := range line {
		if b >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

var blanks = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2007", " ", "\u2009", " ", "\u200b", "", "\ufeff", "")
