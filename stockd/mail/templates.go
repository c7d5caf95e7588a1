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
	"ticketrush/stockd/ticket/paper"
)

//go:embed templates
var embedded embed.FS

// BuiltIn contains the default templates, which a template directory may override.
var BuiltIn, _ = fs.Sub(embedded, "templates")

// File names of the templates for an email's HTML body and plain-text body.
const (
	htmlFile = "mail.html"
	textFile = "mail.txt"
)

// Templates renders emails as a subject, a text body and an HTML body. It is safe for concurrent use.
type Templates struct {
	texts   locale.Catalog
	layouts map[string]string // by file name
}

// Content is a rendered email.
type Content struct{ Subject, Text, HTML string }

// Render renders an email from l. The sender parameter is the sender's display name, and shop is the base URL of links.
func (t *Templates) Render(l *Letter, sender, shop string) (c Content, err error) {
	v := t.view(*l, sender, shop)
	c.Subject = v.Subject
	if c.Text, err = t.execute(textFile, v); err == nil {
		c.HTML, err = t.execute(htmlFile, v)
	}
	return c, err
}

func (t *Templates) view(l Letter, sender, shop string) *view {
	v := &view{Letter: &l, Sender: sender, Shop: shop, Link: shop + "/o/?lang=" + string(l.Language) + "#" + l.Secret}
	v.setTexts(t.translator(&l))
	v.setSeller(t.translator(&l))
	v.Subject = strings.Join(strings.Fields(v.Subject), " ")
	return v
}

// commonPlaceholders lists the placeholders that every translated string of an email may contain.
const commonPlaceholders = "{event} {name} {number}"

func (t *Templates) translator(l *Letter) translate {
	return func(key string, pairs ...any) string {
		return t.texts.Text(l.Language, key, append(pairs, "event", l.Event, "name", l.Name, "number", l.Number)...)
	}
}

// execute renders a layout template. It parses the layout on every call, because the translation function "t" is bound
// to the email's data.
func (t *Templates) execute(name string, v *view) (_ string, err error) {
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

// organisersMax limits the number of organiser names with which validateLayout test-renders an email template.
const organisersMax = 200

// quotedText matches the string literals in an email template. Any of them may be an organiser name on which the
// template branches, so validateLayout test-renders the template with them as .Organiser.
var quotedText = regexp.MustCompile(`"([^"\n]*)"|` + "`([^`\n]*)`")

// validateLayout test-renders a layout template with minimal and with complete data, for each kind of email and each
// language. It also renders the layout in English for each organiser that the layout may refer to.
func (t *Templates) validateLayout(name string) error {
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
			full.EventURL, full.Picture = "https://example.org/events/sample", &paper.Image{Width: 1, Height: 1}
			full.Seller = Seller{Name: "Sample seller", TermsURL: full.EventURL, Logo: full.Picture}
			letters := []Letter{full, {Kind: kind, Language: language, Secret: full.Secret}}
			for i := 0; language == locale.English && i < min(len(organisers), organisersMax); i++ {
				full.Organiser = organisers[i]
				letters = append(letters, full)
			}
			for _, l := range letters {
				out, err := t.execute(name, t.view(l, l.Organiser, "https://example.org"))
				if err != nil {
					return err
				}
				if kind == Tickets && !strings.Contains(out, "#"+l.Secret) {
					return errors.New("it lacks {{.Link}}, which buyers need to open their order")
				}
			}
		}
	}
	return nil
}
