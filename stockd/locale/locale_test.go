package locale

import (
	_ "embed"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

//go:embed testdata/intl.tsv
var intl string

func TestFormatsAgreeWithIntl(t *testing.T) {
	t.Parallel()
	for _, line := range strings.Split(strings.TrimSpace(intl), "\n")[1:] {
		cells := strings.Split(line, "\t")
		l, kind, want := Language(cells[0]), cells[1], cells[3]
		n, err := strconv.ParseInt(cells[2], 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		switch kind {
		case "time":
			got, want = l.DateTime(time.Unix(n, 0).UTC()), want+" UTC"
		case "date":
			got = l.Date(time.Unix(n, 0).UTC())
		case "number":
			got = l.Number(n)
		case "plural":
			got = l.category(n)
		default:
			got = l.Money(n, kind)
		}
		if got != want {
			t.Errorf("%s %s %d: %q, want %q", l, kind, n, got, want)
		}
	}
}

// CLDR omits the decimals of these currencies, but the ledger's amounts include them.
func TestMoneyKeepsISODecimals(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{"HUF": "HUF\u00a0123.45", "IQD": "IQD\u00a012.345"} {
		if got := English.Money(12345, code); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestWhenIncludesEndOfMultiDayEvent(t *testing.T) {
	t.Parallel()
	begin := time.Date(2027, 7, 2, 20, 0, 0, 0, time.FixedZone("-03", -3*3600))
	const first = "Friday, 2 July 2027 at 20:00 UTC-03:00"
	for end, want := range map[time.Time]string{{}: first, begin.Add(24 * time.Hour): first,
		begin.Add(50 * time.Hour).UTC(): first + " – Sunday, 4 July 2027 at 22:00 UTC-03:00"} {
		if got := Language("").When(begin, end); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestMatch(t *testing.T) {
	t.Parallel()
	for preferences, want := range map[string]Language{"": "en", " DE ": "de", "pt_BR": "pt", "ja|de": "ja",
		"|fr-CH": "fr", "ko|pl": "pl", "<b>|ar-EG": "ar", "ko,it;q=0.5,nl;q=0.8": "nl", "*": "en", "de;q=0": "en",
		strings.Repeat("de,", 100) + "|es": "es"} {
		if got := Match(strings.Split(preferences, "|")...); got != want {
			t.Errorf("%q: %s, want %s", preferences, got, want)
		}
	}
}

// catalogWith returns a catalog with the given Polish file and valid files for all other languages.
func catalogWith(polish string) Catalog {
	files := fstest.MapFS{}
	for _, l := range All {
		files[string(l)] = &fstest.MapFile{Data: []byte(`{"hi": "Hi {name}", "left": "Left: {n}"}`)}
	}
	files["pl"].Data = []byte(polish)
	return MustLoad(files, "LANG")
}

func TestCatalogFillsPlaceholders(t *testing.T) {
	t.Parallel()
	c := catalogWith("\ufeff" + `{"left": {"one": "bilet", "few": "{n} bilety", "other": "{n} biletów"}}`)
	for want, got := range map[string]string{
		"bilet":               c.Text("pl", "left", "n", 1),
		"22 bilety":           c.Text("pl", "left", "n", uint16(22)),
		"12\u00a0000 biletów": c.Text("pl", "left", "n", int64(12000)),
		"Hi {n}":              c.Text("pl", "hi", "name", "{n}", "n", 1),
		"nope":                c.Text("pl", "nope"),
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	err := c.Add(fstest.MapFS{"de.json": {Data: []byte(`{"hi": 3}`)}}, "LANG.json")
	if !strings.Contains(fmt.Sprint(err), "de.json: 3 is not a valid text") {
		t.Errorf("a number as a text: %v", err)
	}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	for rest, want := range map[string]string{
		`, "left": {"one": "a", "few": "{n}", "many": "{n}", "other": "{n}"}`: "<nil>",

		``:                                       "pl: left is missing",
		`, "left": ""`:                           "pl: left is missing",
		`, "left": "{m}"`:                        "pl: left has the placeholders [{m}], English has [{n}]",
		`, "left": {"one": "a", "other": "{n}"}`: "pl: left lacks the plural form many",
		`, "left": "{n}", "more": "a"`:           "pl: more has no English text",
	} {
		if got := fmt.Sprint(catalogWith(`{"hi": "{name}"` + rest + `}`).Check()); got != want {
			t.Errorf("%s: %s, want %s", rest, got, want)
		}
	}
}
