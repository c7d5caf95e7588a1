package mail

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"ticketrush/stockd/locale"
)

func TestEachLanguageHasEachText(t *testing.T) {
	t.Parallel()
	templates := must(LoadTemplates("templates")) // load as an override directory, to run its validation
	if err := templates.texts.Check(); err != nil {
		t.Error(err)
	}
	unfilled := regexp.MustCompile(`[{}]|(tickets|postponed|cancelled|button|calendar)\.[a-z]|_`)
	for _, kind := range Kinds {
		for i, language := range locale.All {
			l := Sample(kind, language)
			l.Unnamed, l.Given, l.Desk = i%3, 1, i%2 == 0
			c := must(templates.Render(l, "Arena", "https://shop.example"))
			if unfilled.MatchString(c.Subject+c.Text) || !strings.Contains(c.HTML, `dir="`+language.Dir()) {
				t.Errorf("%s\n%s", c.Subject, c.Text)
			}
		}
	}
}

func templateDir(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestTemplatesTolerateEditorEncodings(t *testing.T) {
	t.Parallel()
	utf16 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()
	templates := must(LoadTemplates(templateDir(t, map[string]string{
		"DE.json":   must(utf16.String("{\r\n\"tickets.subject\": \"Grüße, {name}\"}")),
		"en.json":   "\ufeff" + `{"own.bags": "No bags"}`,
		"Mail.TXT":  "\ufeff{{.Heading}}\r\n{{t \"own.bags\"}} {{.Link}}",
		"._de.json": "\x00", "Thumbs.db": "", "mail.html~": "{{",
	})))
	c := must(templates.Render(Sample(Tickets, "de"), "", "https://shop.example"))
	if c.Subject != "Grüße, Sample Buyer" || !strings.Contains(c.HTML, "Meine Tickets öffnen") ||
		c.Text != "Sie sind dabei!\nNo bags https://shop.example/o/?lang=de#sample" {
		t.Errorf("%q, %q", c.Subject, c.Text)
	}
}

func TestInvalidTemplatesAreRejected(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"mail.html", "{{.Link}}\n{{if}}", "mail.html:2"},
		{"mail.html", `{{.Link}}{{if eq .Kind "cancelled"}}{{.Evnt}}{{end}}`, "Evnt"},
		{"mail.html", `{{.Link}}{{if eq .Organiser "acme"}}{{.Evnt}}{{end}}`, "Evnt"},
		{"mail.html", `{{.Link}}{{index .Seats 0}}`, "out of range"},
		{"mail.txt", `{{.Link}}{{t "hello"}}`, `no text "hello"`},
		{"mail.txt", "", "lacks {{.Link}}"},
		{"mail.txt", "{{.Link}} Gr\xfc\xdfe", "UTF-8"},
		{"mail.txt", strings.Repeat("x", fileMax+1), "larger"},
		{"mail.html.txt", "", "rename"},
		{"sv.json", "{}", "rename"},
		{"de.json", "", "line 1"},
		{"de.json", "{\n\"footer\": \"x\",\n}", "line 3"},
		{"de.json", `{"foter": "x"}`, `no text "foter"`},
		{"de.json", `{"footer": null}`, "empty"},
		{"de.json", `{"footer": "{date}"}`, "only {event} {name} {number}"},
		{"de.json", `{"tickets.subject": {"eins": "x", "other": "y"}}`, "plural form"},
	} {
		_, err := LoadTemplates(templateDir(t, map[string]string{c[0]: c[1]}))
		for _, want := range []string{c[0], c[2], "remove"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s with %.60q: %v, want %q", c[0], c[1], err, want)
			}
		}
	}
}
