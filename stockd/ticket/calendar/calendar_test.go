package calendar

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestFile(t *testing.T) {
	t.Parallel()
	at := time.Date(2027, 3, 28, 20, 0, 0, 0, time.FixedZone("", 7200))
	e := Entry{UID: "u", Sequence: 3, Title: "A, b; c\\\r\nEND:VEVENT\x00", Venue: strings.Repeat("夜", 90), Starts: at}
	file := string(e.File(at))
	for line := range strings.SplitSeq(file, "\r\n") {
		if len(line) > 75 || !utf8.ValidString(line) || strings.ContainsAny(line, "\r\n") || strings.Contains(line, "DTEND") {
			t.Errorf("line %q", line)
		}
	}
	for _, want := range []string{"VERSION:2.0", "UID:u", "SEQUENCE:3", "DTSTART:20270328T180000Z", "STATUS:CONFIRMED",
		"DTSTAMP:20270328T180000Z", `SUMMARY:A\, b\; c\\\nEND:VEVENT`, "LOCATION:" + e.Venue} {
		if !strings.Contains(strings.ReplaceAll(file, "\r\n ", ""), "\r\n"+want+"\r\n") {
			t.Errorf("no %s in\n%s", want, file)
		}
	}
}
