// Package setup implements `stockd init`, which writes the keys, configuration and SQL of a new deployment.
package setup

import (
	"bytes"
	"embed"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

	"ticketrush/stockd/command/failure"
)

// Command holds the flags of `stockd init`.
type Command struct {
	Out      string   `required:"" placeholder:"DIR" help:"Directory for the files. Existing files are never changed."`
	Nodes    []string `required:"" placeholder:"HOST" help:"The nodes' private IP addresses or host names, at most 64. One name may resolve to all nodes."`
	Postgres []string `required:"" placeholder:"HOST[:PORT]" help:"The Postgres server and its standbys, if any."`
	Site     string   `required:"" placeholder:"NAME" help:"The public name, such as tickets.example.com, or http://NAME:PORT behind a proxy that terminates TLS."`
	Event    string   `default:"spring-tour" placeholder:"SLUG" help:"The name of the first event and of its waiting room (${default})."`
	Shop     string   `placeholder:"HOST:PORT" help:"The address at which the edge reaches your own shop. Default: the included shop, on the edge's machine."`
	Sandbox  bool     `help:"Enable test payments, with which anyone gets tickets without paying."`
	Database string   `default:"ticketrush" placeholder:"NAME" help:"The database's name, which is also the prefix of its users (${default})."`
	SSLMode  string   `name:"sslmode" default:"require" enum:"disable,require,verify-ca,verify-full" help:"TLS to Postgres: disable, require, verify-ca or verify-full (${default})."`
}

// Help returns the extended help, which lists the files.
func (*Command) Help() string {
	return `For example:

  stockd init --out cluster --postgres 10.0.0.10 --nodes 10.0.0.11,10.0.0.12,10.0.0.13 --site tickets.example.com

DIR/node has the files for /etc/ticketrush on every node, and DIR/edge those for every edge. DIR/operator has the SQL
for Postgres and the connection strings for administration. The command contacts no other machine. A second run writes
only the missing files, with the existing keys and passwords. See docs/operate/install.md.`
}

// Execute writes the missing files, and prints the next steps to out and warnings to diagnostics. It checks the flags
// and the existing files before it writes anything.
func (c *Command) Execute(out, diagnostics io.Writer) error {
	d, err := c.parse()
	if err != nil {
		return failure.ByMisuse(err)
	}
	dir, err := readDirectory(d.Out)
	if err != nil {
		return failure.ByFile(err)
	}
	files, err := d.plan(dir)
	if err != nil {
		return failure.ByMisuse(err)
	}
	for _, f := range files {
		if _, ok := dir.existing[f.name]; ok {
			fmt.Fprintf(out, "kept  %s\n", dir.path(f.name))
		} else if err := dir.create(f); err != nil {
			return failure.ByAbsence(fmt.Errorf("write %s: %w; fix the cause and run the command again",
				dir.path(f.name), err))
		} else {
			fmt.Fprintf(out, "wrote %s\n", dir.path(f.name))
		}
	}
	for _, warning := range dir.warnings(files) {
		fmt.Fprintln(diagnostics, "warning: "+warning)
	}
	_, err = out.Write(d.render("steps.txt"))
	return err
}

//go:embed templates
var templateFiles embed.FS

// templates do not escape values: parse admits only characters that have no meaning in the generated languages. The
// exception is the output directory, which needs the function shell.
var templates = template.Must(template.New("").Funcs(template.FuncMap{"shell": shellPath}).
	ParseFS(templateFiles, "templates/*"))

// render executes the template with the given name.
func (d *deployment) render(name string) []byte {
	var text bytes.Buffer
	if err := templates.ExecuteTemplate(&text, name+".tmpl", d); err != nil {
		panic(err) // a bug in an embedded template
	}
	return text.Bytes()
}

var shellSafe = regexp.MustCompile(`^[\w/.][\w/.-]*$`)

// shellPath joins path elements into one word for a POSIX shell.
func shellPath(elements ...string) string {
	path := filepath.Join(elements...)
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	if shellSafe.MatchString(path) {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}
