package pdf

import (
	"slices"

	"github.com/go-text/typesetting/bidi"
	"github.com/go-text/typesetting/shaping"
	classes "golang.org/x/text/unicode/bidi"
)

// span is a range of text with one bidi embedding level. Odd levels are right-to-left.
type span struct {
	start, end int
	level      bidi.Level
}

// bidiSpans splits text into spans in logical order. rightToLeft is the paragraph's base direction.
func bidiSpans(text []rune, rightToLeft bool) []span {
	base := bidi.LeftToRight
	if rightToLeft {
		base = bidi.RightToLeft
	}
	var paragraph bidi.Paragraph
	runs := paragraph.Segment(text, base)
	var spans []span
	for i := range runs.NumRuns() {
		run := runs.Run(i)
		// A number after Arabic or Hebrew text belongs to that text, but Latin text after the number does not. The Segment
		// method returns the number and the Latin text as one left-to-right run, so split the run.
		if end := run.Start + numberPrefixLen(text[run.Start:run.End]); !rightToLeft && i > 0 &&
			run.IsLeftToRight() && end > run.Start {
			spans = append(spans, span{run.Start, end, 2})
			run.Start, run.Level = end, 0
		}
		if run.Start < run.End {
			spans = append(spans, span{run.Start, run.End, run.Level})
		}
	}
	return spans
}

func class(r rune) classes.Class {
	properties, _ := classes.LookupRune(r)
	return properties.Class()
}

// startsRightToLeft reports whether the first letter is of a right-to-left script.
func startsRightToLeft(text []rune) bool {
	for _, r := range text {
		switch class(r) {
		case classes.L:
			return false
		case classes.R, classes.AL:
			return true
		}
	}
	return false
}

// numberPrefixLen returns the length of the number at the start of text, including separators between its digits.
func numberPrefixLen(text []rune) int {
	end := 0
	for i, r := range text {
		switch class(r) {
		case classes.EN, classes.AN:
			end = i + 1
		case classes.ES, classes.CS, classes.ET:
		default:
			return end
		}
	}
	return end
}

// reorder rearranges a line's runs from logical to visual order, following rule L2 of the bidirectional algorithm.
func reorder(runs []shaping.Output, spans []span) {
	level := func(run shaping.Output) bidi.Level {
		i := slices.IndexFunc(spans, func(s span) bool { return run.Runes.Offset < s.end })
		return spans[i].level
	}
	for least := bidi.Level(2); least > 0; least-- {
		for start := 0; start < len(runs); start++ {
			end := start
			for end < len(runs) && level(runs[end]) >= least {
				end++
			}
			slices.Reverse(runs[start:end])
			start = end
		}
	}
}
