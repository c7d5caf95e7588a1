package mail

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/textfile"
)

const fileMax = 256 << 10

// LoadTemplates returns the built-in templates, overridden by the files in dir if dir is not empty. A translation file
// needs to contain only the texts that it changes. Errors include the file, the cause and the remedy.
func LoadTemplates(dir string) (*Templates, error) {
	t := &Templates{texts: locale.MustLoad(BuiltIn, "LANG.json"), layouts: map[string]string{}}
	for _, name := range []string{htmlFile, textFile} {
		body, _ := fs.ReadFile(BuiltIn, name) // embedded, so it cannot fail
		t.layouts[name] = string(body)
	}
	if dir == "" {
		return t, nil
	}
	paths, err := findOverrides(dir)
	if err != nil {
		return nil, err
	}
	builtIn := maps.Clone(t.texts[locale.English])
	// Load translations first, because layouts may use keys that they add.
	for _, ext := range []string{".json", ".html", ".txt"} {
		for _, name := range slices.Sorted(maps.Keys(paths)) {
			if filepath.Ext(name) != ext {
				continue
			}
			if err := t.replace(name, paths[name], builtIn); err != nil {
				return nil, fmt.Errorf("%s: %w; correct the file, or remove it to use the built-in one", paths[name], err)
			}
		}
	}
	return t, nil
}

// templateLike matches file names that were probably intended as templates.
var templateLike = regexp.MustCompile(`^[^.~#].*\.(json|html?|txt)$`)

// findOverrides returns the paths of the templates in dir, keyed by their built-in names.
func findOverrides(dir string) (map[string]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("%w; `stockd mail templates DIR` creates a template directory", err)
	}
	known, _ := fs.Glob(BuiltIn, "*") // the pattern is valid
	paths := map[string]string{}
	for _, entry := range entries {
		switch name, path := strings.ToLower(entry.Name()), filepath.Join(dir, entry.Name()); {
		case paths[name] != "":
			return nil, fmt.Errorf("%s and %s are the same template; remove one", paths[name], path)
		case slices.Contains(known, name):
			paths[name] = path
		case templateLike.MatchString(name) && name != "readme.txt":
			return nil, fmt.Errorf("%s: no template has this name; remove the file, or rename it to one of %s", path,
				strings.Join(known, ", "))
		}
	}
	return paths, nil
}

func (t *Templates) replace(name, path string, builtIn map[string]locale.Text) error {
	if info, err := os.Stat(path); err == nil && info.Size() > fileMax {
		return fmt.Errorf("it is larger than %d kB", fileMax>>10)
	}
	body, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if body, err = textfile.Decode(body); err != nil {
		return err
	}
	language, isTexts := strings.CutSuffix(name, ".json")
	if !isTexts {
		t.layouts[name] = string(body)
		return t.validateLayout(name)
	}
	var texts map[string]locale.Text
	err = json.Unmarshal(body, &texts)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("line %d is not JSON: %w", 1+bytes.Count(body[:syntax.Offset], []byte("\n")), err)
	} else if err != nil {
		return fmt.Errorf(`want {"key": "text", …}: %w`, err)
	}
	for _, key := range slices.Sorted(maps.Keys(texts)) {
		if err := checkText(key, texts[key], builtIn[key]); err != nil {
			return err
		}
	}
	current := t.texts[locale.Language(language)]
	inheritRetimed(texts, current)
	maps.Copy(current, texts)
	return nil
}

// inheritRetimed applies an operator's own wording for a new date also to a new time, unless that has its own.
func inheritRetimed(texts, builtIn map[string]locale.Text) {
	for _, part := range []string{"subject", "heading", "intro"} {
		own := texts["postponed."+part]
		if own != nil && texts["retimed."+part] == nil && !maps.Equal(own, builtIn["postponed."+part]) {
			texts["retimed."+part] = own
		}
	}
}

var placeholder = regexp.MustCompile(`\{+[^{}]*\}+`)

// checkText rejects a translation that is unused or empty, or has an unknown plural form or placeholder.
func checkText(key string, text, builtIn locale.Text) error {
	if builtIn == nil && !strings.HasPrefix(key, "own.") {
		return fmt.Errorf(`mails have no text %q (keys of your own begin with "own.")`, key)
	}
	allowed := placeholder.FindAllString(commonPlaceholders+builtIn["other"], -1)
	if len(builtIn) > 1 {
		allowed = append(allowed, "{n}")
	}
	slices.Sort(allowed)
	for category, form := range text {
		if !slices.Contains([]string{"zero", "one", "two", "few", "many", "other"}, category) {
			return fmt.Errorf("%q has the plural form %q, not zero, one, two, few, many or other", key, category)
		}
		if strings.TrimSpace(form) == "" {
			return fmt.Errorf("%q is empty", key)
		}
		for _, name := range placeholder.FindAllString(form, -1) {
			if !slices.Contains(allowed, name) {
				return fmt.Errorf("%q has %s, but may have only %s", key, name, strings.Join(slices.Compact(allowed), " "))
			}
		}
	}
	return nil
}
