package page

import (
	"embed"
	"path"
	"regexp"
)

// embedded holds the built-in files. `make generate` writes generated/ from the scripts in static/.
//
//go:embed static/*.css static/*.html static/*.svg generated locales
var embedded embed.FS

// styleBlanks matches the whitespace that the built-in style sheets do not need.
var styleBlanks = regexp.MustCompile(`;?\s*([{};:,])\s+`)

// readBuiltIn returns a built-in file. Scripts and style sheets are minified.
func readBuiltIn(name string) ([]byte, error) {
	switch path.Ext(name) {
	case ".json":
		return embedded.ReadFile(name)
	case ".js":
		return embedded.ReadFile("generated/" + name + ".min")
	case ".css":
		body, err := embedded.ReadFile("static/" + name)
		return styleBlanks.ReplaceAll(body, []byte("$1")), err
	}
	return embedded.ReadFile("static/" + name)
}
