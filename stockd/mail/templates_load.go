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

// LoadTemplates returns the built-in templates, with the files of a folder in their place. dir may be empty. A file of
// texts needs only those that it changes. Errors name file, cause and remedy.
func LoadTemplates(dir string) (*Templates, error) {
	t := &Templates{texts: locale.MustLoad(BuiltIn, "LANG.json"), layouts: map[string]string{}}
	for _, name := range []string{htmlFile, textFile} {
		body, _ := fs.ReadFile(BuiltIn, name) // embedded
		t.layouts[name] = string(body)
	}
	if dir == "" {
		return t, nil
	}
	paths, err := replacements(dir)
	if err != nil {
		return nil, err
	}
	builtIn := maps.Clone(t.texts[locale.English])
	// Texts come first: layouts may use new ones.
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

// meant matches the names of files that somebody may have meant as templates.
var meant = regexp.MustCompile(`^[^.~#].*\.(json|html?|txt)$`)

// replacements returns the paths of a folder's templates, by their built-in names.
func replacements(dir string) (map[string]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("%w; `stockd mail templates DIR` makes such a folder", err)
	}
	known, _ := fs.Glob(BuiltIn, "*") // the pattern is valid
	paths := map[string]string{}
	for _, entry := range entries {
		switch name, path := strings.ToLower(entry.Name()), filepath.Join(dir, entry.Name()); {
		case paths[name] != "":
			return nil, fmt.Errorf("%s and %s are the same template; remove one", paths[name], path)
		case slices.Contains(known, name):
			paths[name] = path
		case meant.MatchString(name) && name != "readme.txt":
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
		return t.try(name)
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
	maps.Copy(t.texts[locale.Language(language)], texts)
	return nil
}

var placeholder = regexp.MustCompile(`\{+[^{}]*\}+`)

// checkText refuses a text that no mail would show, or that would show a placeholder unfilled.
func checkText(key string, text, builtIn locale.Text) error {
	if builtIn == nil && !strings.HasPrefix(key, "own.") {
		return fmt.Errorf(`mails have no text %q (keys of your own begin with "own.")`, key)
	}
	allowed := placeholder.FindAllString(everywhere+builtIn["other"], -1)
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
