package mail

import (
	"embed"
	"errors"
	"fmt"
	html "html/template"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	text "text/template"

	"ticketrush/stockd/locale"
)

//go:embed templates
var embedded embed.FS

// BuiltIn has the files that a folder of templates may replace.
var BuiltIn, _ = fs.Sub(embedded, "templates")

// The layouts.
const (
	htmlFile = "mail.html"
	textFile = "mail.txt"
)

// Templates turn letters into subject, text and HTML. They are safe for concurrent use.
type Templates struct {
	texts   locale.Catalog
	layouts map[string]string // by the name of their file
}

// Content is a letter as people read it.
type Content struct{ Subject, Text, HTML string }

// Render fills the templates. sender is a name, and shop the URL that links begin with.
func (t *Templates) Render(l *Letter, sender, shop string) (c Content, err error) {
	v := t.view(*l, sender, shop)
	c.Subject = v.Subject
	if c.Text, err = t.fill(textFile, v); err == nil {
		c.HTML, err = t.fill(htmlFile, v)
	}
	return c, err
}

func (t *Templates) view(l Letter, sender, shop string) *view {
	v := &view{Letter: &l, Sender: sender, Shop: shop, Link: shop + "/o/?lang=" + string(l.Language) + "#" + l.Secret}
	v.word(t.translator(&l))
	v.Subject = strings.Join(strings.Fields(v.Subject), " ")
	return v
}

// everywhere are the placeholders that any text may have.
const everywhere = "{event} {name} {number}"

func (t *Templates) translator(l *Letter) translate {
	return func(key string, pairs ...any) string {
		return t.texts.Text(l.Language, key, append(pairs, "event", l.Event, "name", l.Name, "number", l.Number)...)
	}
}

// fill parses a layout for each letter, because its function t belongs to the letter.
func (t *Templates) fill(name string, v *view) (_ string, err error) {
	funcs := text.FuncMap{"t": func(key string, pairs ...any) (string, error) {
		if t.texts[locale.English][key] == nil {
			return "", fmt.Errorf("en.json has no text %q", key)
		}
		return t.translator(v.Letter)(key, pairs...), nil
	}}
	var layout interface{ Execute(io.Writer, any) error }
	if name == htmlFile {
		layout, err = html.New(name).Funcs(funcs).Parse(t.layouts[name])
	} else {
		layout, err = text.New(name).Funcs(funcs).Parse(t.layouts[name])
	}
	if err != nil {
		return "", err
	}
	var out strings.Builder
	err = layout.Execute(&out, v)
	return out.String(), err
}

// organisersMax bounds the organisers for which a layout is tried.
const organisersMax = 200

// quotedText finds the texts that a layout may compare .Organiser with.
var quotedText = regexp.MustCompile(`"([^"\n]*)"|` + "`([^`\n]*)`")

// try fills a layout with a bare and a full letter of each kind and language, and in English for each organiser that
// it may name.
func (t *Templates) try(name string) error {
	var organisers []string
	for _, action := range regexp.MustCompile(`(?s){{.*?}}`).FindAllString(t.layouts[name], -1) {
		for _, found := range quotedText.FindAllStringSubmatch(action, -1) {
			if text := found[1] + found[2]; t.texts[locale.English][text] == nil && !slices.Contains(organisers, text) {
				organisers = append(organisers, text)
			}
		}
	}
	for _, kind := range Kinds {
		for _, language := range locale.All {
			full := *Sample(kind, language)
			full.Unnamed, full.Given, full.Desk, full.Organiser = 1, 1, true, "sample"
			letters := []Letter{full, {Kind: kind, Language: language, Secret: full.Secret}}
			for i := 0; language == locale.English && i < min(len(organisers), organisersMax); i++ {
				full.Organiser = organisers[i]
				letters = append(letters, full)
			}
			for _, l := range letters {
				out, err := t.fill(name, t.view(l, l.Organiser, "https://example.org"))
				if err != nil {
					return err
				}
				if kind == Tickets && !strings.Contains(out, "#"+l.Secret) {
					return errors.New("it lacks {{.Link}}, by which buyers open their order")
				}
			}
		}
	}
	return nil
}
