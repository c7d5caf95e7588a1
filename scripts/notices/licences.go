package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	licenceName = regexp.MustCompile(`(?i)^(.*[-_])?((un)?licen[cs]e|copying|ofl)([-_.].*)?$`)
	// noticeName matches files that must accompany a licence, but do not replace it.
	noticeName = regexp.MustCompile(`(?i)^(notice|patents|copyright)(\.txt|\.md)?$`)
	sourceName = regexp.MustCompile(`\.(go|sh|py|js|json|ya?ml|xml|tmpl)$`)
)

// formatLicences returns the components' licence texts. A text that several files share appears once, under all their
// names.
func formatLicences(components []component) (string, error) {
	var texts []string
	var failures []error
	titles := map[string][]string{} // by text
	for _, c := range components {
		files, err := readLicences(c)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", c.name, err))
		}
		for _, file := range files {
			if titles[file.text] == nil {
				texts = append(texts, file.text)
			}
			titles[file.text] = append(titles[file.text], c.name+": "+file.path)
		}
	}
	var out strings.Builder
	for _, text := range texts {
		out.WriteString(heading(titles[text]...) + text + "\n")
	}
	return out.String(), errors.Join(failures...)
}

type licenceFile struct{ path, text string }

// readLicences returns a component's licences and notices. Those in subdirectories cover bundled code and fonts.
func readLicences(c component) ([]licenceFile, error) {
	var files []licenceFile
	source := os.DirFS(c.dir)
	err := fs.WalkDir(source, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if entry.IsDir() && file != "." && (c.rootOnly || name == "testdata" || name[0] == '.') {
			return fs.SkipDir
		}
		if entry.IsDir() || sourceName.MatchString(name) || !licenceName.MatchString(name) && !noticeName.MatchString(name) {
			return nil
		}
		content, err := fs.ReadFile(source, file)
		if text := strings.Trim(string(content), "\r\n"); strings.TrimSpace(text) != "" {
			files = append(files, licenceFile{file, text})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	coversAll := func(f licenceFile) bool { return path.Dir(f.path) == "." && licenceName.MatchString(f.path) }
	if !slices.ContainsFunc(files, coversAll) {
		return nil, fmt.Errorf("no licence file in %s; use a version that has one, or remove the dependency", c.dir)
	}
	return files, nil
}
