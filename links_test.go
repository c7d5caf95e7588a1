package ticketrush

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	markdownLink = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]*))?\)`)
	codeBlock    = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN _-]`)
	manualPath   = regexp.MustCompile(`(?:^|[^/\w]|\.\./)(docs/[\w/-]+\.md)`)
)

// projectFiles returns the files below root whose names match one of the patterns, without build output.
func projectFiles(t *testing.T, root string, patterns ...string) []string {
	t.Helper()
	var files []string
	err := fs.WalkDir(os.DirFS("."), root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{".git", "bin", "dist", "node_modules", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		for _, pattern := range patterns {
			if matches, _ := path.Match(pattern, d.Name()); matches && !d.IsDir() {
				files = append(files, file)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func readFile(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// readProse returns a Markdown file without its code blocks.
func readProse(t *testing.T, file string) string {
	t.Helper()
	return codeBlock.ReplaceAllString(readFile(t, file), "")
}

func anchorsOf(markdown string) (anchors []string) {
	for _, m := range heading.FindAllStringSubmatch(markdown, -1) {
		anchors = append(anchors, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return anchors
}

// TestLinksResolve checks the targets and anchors of relative links. The package contains docs/ without the source,
// so the manual must not link outside itself.
func TestLinksResolve(t *testing.T) {
	t.Parallel()
	files, prose, anchors := projectFiles(t, ".", "*.md"), map[string]string{}, map[string][]string{}
	for _, file := range files {
		prose[file] = readProse(t, file)
		anchors[file] = anchorsOf(prose[file])
	}
	for _, file := range files {
		for _, m := range markdownLink.FindAllStringSubmatch(prose[file], -1) {
			target, anchor := file, m[2]
			if m[1] != "" {
				target = path.Join(path.Dir(file), m[1])
			}
			switch {
			case strings.Contains(m[1], ":"): // absolute URL
			case !exists(target):
				t.Errorf("%s links to %s, which does not exist", file, m[1])
			case strings.HasPrefix(file, "docs/") && !strings.HasPrefix(target, "docs/"):
				t.Errorf("%s links to %s, which is not in the packaged manual", file, m[1])
			case anchor != "" && !slices.Contains(anchors[target], anchor):
				t.Errorf("%s links to #%s, which is not a heading of %s", file, anchor, target)
			}
		}
	}
}

// redirects are the paths that released programs and frozen migrations print. Each page links to its new location.
var redirects = []string{"docs/finance.md", "docs/high-availability.md", "docs/keys.md", "docs/mail.md",
	"docs/operate.md", "docs/payments.md", "docs/protect-a-site.md"}

func TestLinksInMessagesResolve(t *testing.T) {
	t.Parallel()
	for _, page := range redirects {
		if !exists(page) {
			t.Errorf("%s is missing, but released programs print that path", page)
		}
	}
	for _, file := range projectFiles(t, ".", "*.go", "*.sql", "*.js", "*.yaml", "*.toml", "*.sh", "*.md", "*file") {
		for line := range strings.Lines(readFile(t, file)) {
			if !strings.Contains(line, "docs/") { // much faster than the regular expression
				continue
			}
			for _, m := range manualPath.FindAllStringSubmatch(line, -1) {
				if !exists(m[1]) {
					t.Errorf("%s mentions %s, which does not exist", file, m[1])
				}
			}
		}
	}
}

func TestLinksOfIndexReachEveryPage(t *testing.T) {
	t.Parallel()
	const index = "docs/README.md"
	text := readFile(t, index)
	for _, page := range projectFiles(t, "docs", "*.md") {
		link := "](" + strings.TrimPrefix(page, "docs/") + ")"
		if page != index && !slices.Contains(redirects, page) && !strings.Contains(text, link) {
			t.Errorf("%s does not link to %s", index, page)
		}
	}
}
