package locale

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"strings"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"

	"ticketrush/stockd/textfile"
)

// Catalog holds translations by language and key. It is safe for concurrent use once it is loaded.
type Catalog map[Language]map[string]Text

// Text maps CLDR plural categories to the forms of one translation. A text without plurals has only the form "other"
// and is a plain string in JSON.
type Text map[string]string

const other = "other"

// UnmarshalJSON accepts a string or an object of plural forms.
func (t *Text) UnmarshalJSON(data []byte) error {
	var plain string
	if json.Unmarshal(data, &plain) == nil {
		*t = Text{other: plain}
		return nil
	}
	if json.Unmarshal(data, (*map[string]string)(t)) != nil || (*t)[other] == "" {
		return fmt.Errorf(`%s is not a valid text: write "…", or plural forms such as {"one": "…", "other": "…"}`, data)
	}
	return nil
}

// MarshalJSON encodes a text with a single form as a string, and any other as an object.
func (t Text) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return json.Marshal(t[other])
	}
	return json.Marshal(map[string]string(t))
}

// MustLoad returns a new catalog with the translations in the given files (see Catalog.Add). It panics on error, and is
// meant for embedded files.
func MustLoad(files fs.FS, patterns ...string) Catalog {
	c := Catalog{}
	if err := c.Add(files, patterns...); err != nil {
		panic(err)
	}
	return c
}

// Add loads translations from flat JSON files, replacing existing ones with the same key. In a pattern such as
// "locales/LANG.json", LANG is replaced by each language. Missing files are skipped; Check reports the missing
// translations.
func (c Catalog) Add(files fs.FS, patterns ...string) error {
	for _, pattern := range patterns {
		for _, l := range All {
			name := strings.ReplaceAll(pattern, "LANG", string(l))
			if err := c.addFile(l, files, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("read the texts of %s: %w", name, err)
			}
		}
	}
	return nil
}

func (c Catalog) addFile(l Language, files fs.FS, name string) error {
	body, err := fs.ReadFile(files, name)
	if err != nil {
		return err
	}
	if body, err = textfile.Decode(body); err != nil {
		return err
	}
	var texts map[string]Text
	if err := json.Unmarshal(body, &texts); err != nil {
		return err
	}
	if c[l] == nil {
		c[l] = map[string]Text{}
	}
	maps.Copy(c[l], texts)
	return nil
}

// Text returns the translation of key, with placeholders filled from name-value pairs: Text(l, "left", "n", 3).
// Integers are formatted by Number, and the one named "n" selects the plural form. Values are not escaped. A missing
// translation falls back to English, and then to the key itself.
func (c Catalog) Text(l Language, key string, pairs ...any) string {
	text, ok := c[l][key]
	if !ok {
		l = English
		if text, ok = c[l][key]; !ok {
			return key
		}
	}
	form := text[other]
	var values []string
	for i := 0; i+1 < len(pairs); i += 2 {
		name, value := fmt.Sprint(pairs[i]), fmt.Sprint(pairs[i+1])
		if v := reflect.ValueOf(pairs[i+1]); v.CanInt() || v.CanUint() {
			n := v.Convert(reflect.TypeFor[int64]()).Int()
			value = l.Number(n)
			if name == "n" {
				form = cmp.Or(text[l.category(n)], form)
			}
		}
		values = append(values, "{"+name+"}", value)
	}
	return strings.NewReplacer(values...).Replace(form)
}

var categories = map[plural.Form]string{plural.Zero: "zero", plural.One: "one", plural.Two: "two", plural.Few: "few",
	plural.Many: "many", plural.Other: other}

// category returns the CLDR plural category of n.
func (l Language) category(n int64) string {
	return categories[plural.Cardinal.MatchPlural(language.MustParse(l.tag()), int(max(n, -n, 0)), 0, 0, 0, 0)]
}
