package config

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"ticketrush/internal/doctest"
)

const settingsIntro = `# Settings

'stockd serve --config stockd.toml' reads a node's settings from a TOML file. A minimal file for one machine:

'''toml
postgres = "host=/run/postgresql dbname=ticketrush sslmode=disable"
secrets_file = "/etc/ticketrush/secrets.keys"
'''

'stockd serve --config stockd.toml --check' validates it without starting the node.
[Installation](../operate/install.md) shows how to create the database and the key files.

**Precedence.** An environment variable overrides the file, and the file overrides the default. An empty string or 0
selects the default, except that a retention period of 0 is an error. Unknown settings and unknown 'STOCKD_' variables
are errors, except for those that Kubernetes sets for a Service. Variables in values are not expanded. Changes
take effect when the node restarts.

**Secrets.** Keys and passwords are not settings. Each is read from the file that a '_file' setting names or, if that
setting is empty, from the environment variable given in its description. See [Keys](../operate/keys.md).

**Types.** A duration is a string such as '"500ms"', '"3s"', '"1h30m"' or, in whole days, '"30d"'. A retention period
is a duration from '"1h"' to '"3650d"'. A list is an array of strings in the file, and comma-separated in the
environment.
`

// sections maps the first setting of each section to the section's title. Each payment provider has its own section.
var sections = map[string]string{
	"node": "Node and cluster", "postgres": "Postgres", "room_keys_file": "Keys and accounts", "tls_cert_file": "TLS",
	"mail_server": "Mail", "payment_deadline": "Orders and data retention", "session_ttl": "Batching and failover",
	"reads_per_second": "Rate limits and load shedding", "log_level": "Logging", "feed": "Feed and webhooks",
}

var typeNames = map[reflect.Type]string{
	reflect.TypeFor[string](): "string", reflect.TypeFor[[]string](): "list", reflect.TypeFor[int](): "integer",
	reflect.TypeFor[float64](): "number", reflect.TypeFor[bool](): "boolean", reflect.TypeFor[Duration](): "duration",
	reflect.TypeFor[KeepFor](): "retention period",
}

var (
	// settingComment splits a doc comment into its description and either its default or its "Required" sentence.
	settingComment = regexp.MustCompile(`^\w+ (?:is )?(.+) (?:Default: (.+)|(Required.*))\.$`)
	// identifier matches code spans, and the names of settings and variables outside them.
	identifier = regexp.MustCompile("`[^`]*`|\\b[A-Za-z]+(?:_[A-Za-z]+)+\\b")
)

func TestReferenceSettings(t *testing.T) {
	comments := settingComments(t)
	defaults := Config{}.WithDefaults("")
	titles := defaults.Titles()
	var page doctest.Page
	page.Printf("%s", strings.NewReplacer("node's", "node's", "'", "`").Replace(settingsIntro))
	forEachSetting(&defaults, func(name string, field reflect.Value) {
		title := sections[name]
		if provider, ok := titles[name]; ok {
			title = "Payments with " + provider
		}
		if title != "" {
			page.Printf("\n## %s\n", title)
			page.Table("setting and environment variable", "type", "default", "description")
		}
		m := settingComment.FindStringSubmatch(doctest.Require(t, name, comments[name]))
		if m == nil {
			t.Errorf(`%s: the doc comment must end with "Default: …" or "Required…"`, name)
			return
		}
		fallback := formatDefault(t, name, field, m[2]) + strings.ToLower(m[3])
		page.Row(doctest.Code(name)+"<br>"+doctest.Code(EnvName(name)),
			doctest.Require(t, "the type of "+name, typeNames[field.Type()]),
			markIdentifiers(fallback), markIdentifiers(strings.ToUpper(m[1][:1])+m[1][1:]))
	})
	page.Check(t, "../../docs/reference/settings.md")
}

// formatDefault formats a documented default. If it is a literal rather than a description, it must equal the value
// that WithDefaults sets, if any.
func formatDefault(t *testing.T, name string, actual reflect.Value, documented string) string {
	t.Helper()
	if documented == "none" || documented == "loopback" || strings.Contains(documented, " ") ||
		slices.Contains(Names(), documented) {
		return documented
	}
	parsed := reflect.New(actual.Type()).Elem()
	if documented != "" && (setField(parsed, documented) != nil || !actual.IsZero() && !parsed.Equal(actual)) {
		t.Errorf("%s: the documented default is %s, but WithDefaults sets %v", name, documented, actual)
	}
	return doctest.Code(documented)
}

func markIdentifiers(text string) string {
	return identifier.ReplaceAllStringFunc(text, func(word string) string { return doctest.Code(strings.Trim(word, "`")) })
}

// settingComments returns the doc comment of each setting, from the source of this package and of the providers.
func settingComments(t *testing.T) map[string]string {
	t.Helper()
	dirs := []string{"."}
	for field := range reflect.TypeFor[Providers]().Fields() {
		dirs = append(dirs, filepath.Join("../..", strings.TrimPrefix(field.Type.PkgPath(), "ticketrush/")))
	}
	comments := map[string]string{}
	for _, dir := range dirs {
		paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			for node := range ast.Preorder(file) {
				if field, ok := node.(*ast.Field); ok && field.Tag != nil {
					tag, _ := strconv.Unquote(field.Tag.Value) // the parser has checked the syntax
					comments[reflect.StructTag(tag).Get("toml")] = strings.Join(strings.Fields(field.Doc.Text()), " ")
				}
			}
		}
	}
	return comments
}
