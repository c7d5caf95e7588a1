package command

import (
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"ticketrush/internal/doctest"
	"ticketrush/stockd/command/failure"
)

// environment describes the variables that commands read, apart from settings and secrets.
var environment = map[string]string{
	"STOCKD_API_KEY":       "The API key, if `--api-key-file` is not given.",
	"STOCKD_CONFIG":        "The default for `--config`.",
	"STOCKD_POSTGRES":      "The ledger's connection string, for commands that connect to Postgres.",
	"STOCKD_POSTGRES_FILE": "A file that contains the connection string.",
	"STOCKD_TLS_CA_FILE":   "The default for `--tls-ca-file`.",
	"STOCKD_URL":           "The default for `--url` in commands that call the API, except `stockd rush`.",
	"PGBIN":                "The directory with the Postgres programs, for `stockd demo`.",
}

// connectionFlags are documented once, instead of for every command that has them.
var connectionFlags = []struct{ title, sample string }{{"API flags", "status"}, {"Ledger flags", "mail status"}}

func TestReferenceCommands(t *testing.T) {
	t.Parallel()
	model := newParser(t.Context(), console{out: io.Discard, err: io.Discard}, func(int) {}).Model
	byGroup, byPath := map[string][]*kong.Node{}, map[string]*kong.Node{}
	for _, command := range model.Leaves(true) {
		group := command.ClosestGroup()
		if group == nil || !slices.Contains(commandGroups, *group) {
			t.Fatalf("stockd %s is in none of commandGroups", command.Path())
		}
		byGroup[group.Key], byPath[command.Path()] = append(byGroup[group.Key], command), command
	}

	var page doctest.Page
	page.Printf("# Commands\n\n`stockd --help` lists the commands, and `stockd COMMAND --help` describes one. " +
		"`stockd --version` prints the version.\n")
	page.Table("task", "commands")
	for _, group := range commandGroups {
		var links []string
		for _, command := range byGroup[group.Key] {
			links = append(links, link(doctest.Code(command.Path()), "stockd "+command.Path()))
		}
		page.Row(link(group.Title, group.Title), strings.Join(links, ", "))
	}
	writeExitCodesAndEnvironment(&page)

	page.Printf("\n## Connection flags\n\nMost commands either call the HTTP API with an API key, " +
		"or connect directly to the ledger in Postgres.\n")
	sharedIn := map[string]string{} // section title by help text
	for _, set := range connectionFlags {
		page.Printf("\n### %s\n", set.title)
		page.Table("flag", "default", "description")
		for _, flag := range byPath[set.sample].Flags {
			if flag.Name != "json" {
				sharedIn[flag.Help] = set.title
				writeValue(t, &page, set.sample, flag.Value)
			}
		}
	}
	for _, group := range commandGroups {
		page.Printf("\n## %s\n", group.Title)
		for _, command := range byGroup[group.Key] {
			writeCommand(t, &page, command, sharedIn)
		}
	}
	page.Check(t, "../../docs/reference/commands.md")
}

func writeExitCodesAndEnvironment(page *doctest.Page) {
	page.Printf("\n## Exit codes\n")
	page.Table("code", "meaning")
	page.Row(strconv.Itoa(failure.Done), "Success. For commands that verify something, all checks passed.")
	page.Row(strconv.Itoa(failure.Failed), "The operation failed, possibly part way, or a check found a problem.")
	page.Row(strconv.Itoa(failure.Misused), "The command line or the configuration is invalid.")
	page.Row(strconv.Itoa(failure.Missing), "A dependency is unavailable: Postgres, a node, a file or a port.")
	page.Printf("\n## Environment variables\n\nFlags override these variables. " +
		"Commands that take `--config` also read the variables of all [settings](settings.md).\n")
	page.Table("variable", "description")
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		page.Row(doctest.Code(name), environment[name])
	}
}

func writeCommand(t *testing.T, page *doctest.Page, command *kong.Node, sharedIn map[string]string) {
	t.Helper()
	path := command.Path()
	for parent := command.Parent; parent.Parent != nil; parent = parent.Parent {
		doctest.Require(t, "stockd "+parent.Path(), parent.Help)
	}
	page.Printf("\n### stockd %s\n\n%s\n\n```text\nstockd %s\n```\n", path,
		doctest.Require(t, "stockd "+path, command.Help), command.Summary())
	if path == "serve" { // its extended help only lists the settings
		page.Printf("\nSee [Settings](settings.md) for the configuration file.\n")
	} else if command.Detail != "" {
		page.Printf("\n```text\n%s\n```\n", command.Detail)
	}
	values, shared := slices.Clone(command.Positional), ""
	for _, flag := range command.Flags {
		if title, ok := sharedIn[flag.Help]; ok {
			shared = title
		} else if !flag.Hidden {
			values = append(values, flag.Value)
		}
	}
	if len(values) > 0 {
		page.Table("argument or flag", "default", "description")
	}
	for _, value := range values {
		writeValue(t, page, path, value)
	}
	if shared != "" {
		page.Printf("\nAccepts the %s.\n", link(strings.Replace(shared, "Ledger", "ledger", 1), shared))
	}
}

// writeValue appends the table row of an argument or flag.
func writeValue(t *testing.T, page *doctest.Page, command string, value *kong.Value) {
	t.Helper()
	name, fallback := value.Summary(), doctest.Code(value.Default)
	help := doctest.Require(t, "stockd "+command+" "+name, value.Help)
	help = strings.Replace(help, " ("+value.Default+").", ".", 1)
	if text, documented, ok := strings.Cut(help, " Default: "); ok && !strings.Contains(documented, ". ") {
		help, fallback = text, strings.TrimSuffix(documented, ".")
	}
	if flag := value.Flag; flag != nil {
		name = flag.String()
		if flag.HasDefault && flag.PlaceHolder == "" && !flag.IsBool() { // kong shows the default as the placeholder
			name = "--" + flag.Name + "=" + strings.ToUpper(flag.Name)
		}
		if flag.Group != nil {
			help = "(" + flag.Group.Title + ") " + help
		}
		for _, variable := range flag.Envs {
			doctest.Require(t, variable, environment[variable])
			help += " Environment: " + doctest.Code(variable) + "."
		}
	}
	switch {
	case value.Required && value.Flag != nil && len(value.Flag.Xor) > 0:
		fallback = "one of these is required"
	case value.Required:
		fallback = "required"
	}
	page.Row(doctest.Code(name), fallback, help)
}

// link returns a Markdown link to a heading on the same page.
func link(text, heading string) string {
	return "[" + text + "](#" + strings.ReplaceAll(strings.ToLower(heading), " ", "-") + ")"
}
