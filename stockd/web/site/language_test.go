package site

import (
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/locale"
)

func TestEachLanguageHasAllTexts(t *testing.T) {
	t.Parallel()
	parts := map[string]string{} // file name by translation key
	for _, name := range must(fs.Glob(static, "static/locales/en/*")) {
		part := locale.MustLoad(static, strings.Replace(name, "/en/", "/LANG/", 1))
		if err := part.Check(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for key := range part[locale.English] {
			if parts[key] != "" || texts()[locale.English][key] == nil {
				t.Errorf("%s of %s is not loaded, or is also in %q", key, name, parts[key])
			}
			parts[key] = name
		}
	}
	for _, l := range locale.All {
		if languageNames[l] == "" {
			t.Errorf("the language selector lacks %s", l)
		}
	}
}

// keysIn returns the string literals in source that look like translation keys.
func keysIn(source string) (keys []string) {
	for _, m := range regexp.MustCompile(`['"]([a-z]+(?:\.[a-z0-9_-]+)+)['"]`).FindAllStringSubmatch(source, -1) {
		if contentTypes[filepath.Ext(m[1])] == "" {
			keys = append(keys, m[1])
		}
	}
	return keys
}

// sources returns the concatenated scripts, templates and Go files that use translations.
func sources() string {
	var all []byte
	for _, pattern := range []string{"static/*.js", "static/embed/*.js", "static/*.html", "plain.go", "plain_pay.go",
		"plain_text.go", "event.go", "view.go", "seller.go"} {
		for _, name := range must(filepath.Glob(pattern)) {
			all = append(all, must(os.ReadFile(name))...)
		}
	}
	return string(all)
}

func TestTextsAreKnownAndUsed(t *testing.T) {
	t.Parallel()
	english, source := texts()[locale.English], sources()
	used := keysIn(source)
	for _, key := range used {
		if english[key] == nil {
			t.Errorf("there is no text %s", key)
		}
	}
	// Problem keys are built at run time from a type and a reason, which the API or a script defines.
	names := regexp.MustCompile(`[a-z-]+`).FindAllString(string(must(os.ReadFile("../../api/openapi.yaml")))+source, -1)
	unknown := func(name string) bool { return !slices.Contains(names, name) }
	for key := range english {
		parts := strings.Split(key, ".")
		if !slices.Contains(used, key) && (parts[0] != "problem" || slices.ContainsFunc(parts[1:], unknown)) {
			t.Errorf("nothing uses the text %s", key)
		}
	}
}

// Every translation call with a literal key must supply all of that text's placeholders.
func TestCallsFillThePlaceholders(t *testing.T) {
	t.Parallel()
	source := sources()
	for _, m := range regexp.MustCompile(`\bt[( ]['"]([\w.-]+)['"]`).FindAllStringSubmatchIndex(source, -1) {
		key := source[m[2]:m[3]]
		values := regexp.MustCompile(`(?s)^(\)|.*?(;\n|}}))`).FindString(source[m[1]:])
		if regexp.MustCompile(`^,\s*\w`).MatchString(values) {
			continue // the values are passed in a variable
		}
		for _, name := range regexp.MustCompile(`{(\w+)}`).FindAllStringSubmatch(texts()[locale.English][key]["other"], -1) {
			if !regexp.MustCompile(`[{\s"]` + name[1] + `[,:}"]`).MatchString(values) {
				t.Errorf("%s gets no %s: %s", key, name[0], values)
			}
		}
	}
}

func TestPagesEmbedTextsOfTheirScripts(t *testing.T) {
	t.Parallel()
	h := Handler(Config{Event: "aurora"})
	for _, path := range pagePaths {
		page := text(t, get(t, h, path+"?lang=pl").Body)
		script := regexp.MustCompile(`type="module" src="([^"]+)"`).FindStringSubmatch(page)[1]
		for _, key := range keysIn(text(t, get(t, h, script).Body)) {
			if !strings.Contains(page, `"`+key+`":`) {
				t.Errorf("%s lacks the text %s", path, key)
			}
		}
	}
}

func TestLanguageNegotiation(t *testing.T) {
	t.Parallel()
	h := Handler(Config{Event: "aurora"})
	for _, c := range []struct {
		query, cookie, accepted string
		want                    locale.Language
	}{
		{"", "", "", "en"},
		{"", "", "sv, de-CH;q=0.8, en;q=0.5", "de"},
		{"", "lang=ja", "de", "ja"},
		{"", "lang=xx", "de", "de"},
		{"?lang=ar", "lang=ja", "de", "ar"},
		{"?lang=PT_br", "", "de", "pt"},
		{"?lang=%22%3E", "lang=ja", "de", "ja"},
	} {
		for _, path := range []string{"/", "/tickets", "/o/", "/t/", "/nope"} {
			res := get(t, h, path+c.query, "Cookie", c.cookie, "Accept-Language", c.accepted)
			if !strings.Contains(text(t, res.Body), `<html lang="`+string(c.want)+`" dir="`+c.want.Dir()+`">`) {
				t.Errorf("%s %+v: the page has another language", path, c)
			}
			kept := strings.HasPrefix(res.Header.Get("Set-Cookie"), "lang="+string(c.want)+"; Path=/; Max-Age=")
			if kept != (c.query != "") || res.Header.Get("Vary") != "Accept-Language, Cookie" {
				t.Errorf("%s %+v: %v", path, c, res.Header)
			}
		}
	}
	english := get(t, h, "/").Header.Get("ETag")
	if get(t, h, "/", "If-None-Match", english, "Cookie", "lang=de").StatusCode != http.StatusOK {
		t.Error("the English ETag matches the German page")
	}
	if to := get(t, h, "/buy?lang=de").Header.Get("Location"); to != "/buy/?lang=de" {
		t.Errorf("/buy?lang=de redirects to %s", to)
	}
}

func TestFormErrorsAreTranslated(t *testing.T) {
	t.Parallel()
	for doc, want := range map[string]string{
		`"type":"/problems/code-refused","reason":"expired"`:               "Dieser Code ist abgelaufen.",
		`"type":"/problems/from-a-later-version"`:                          "Laden Sie die Seite neu",
		`"type":"/problems/invalid","errors":[{"pointer":"/buyer/email"}]`: `value="ada@"`,
	} {
		var sent []string
		api := stubAPI(t, map[string]string{
			"/v1/holds/hold_" + someID + "/order": `{"title":"English","detail":"English",` + doc + `}`}, &sent)
		page := post(t, Handler(Config{API: api}), "/buy/order?lang=de",
			url.Values{"hold": {"hold_" + someID}, "email": {"ada@"}})
		if !strings.Contains(page, want) || strings.Contains(page, "English") {
			t.Errorf("%s: %s", doc, page)
		}
	}
}
