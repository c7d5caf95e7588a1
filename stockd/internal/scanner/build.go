package scanner

import (
	"embed"
	"encoding/json"
	"fmt"
	"path"
	"strings"

	esbuild "github.com/evanw/esbuild/pkg/api"

	"ticketrush/stockd/locale"
)

//go:embed static locales
var files embed.FS

// pagePolicy allows only the page's own inline script and style sheet, identified by their hashes.
const pagePolicy = "default-src 'none'; script-src 'sha256-%s'; style-src 'sha256-%s'; img-src data:; " +
	"connect-src 'self'; worker-src 'self'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

// The functions below read only embedded files, so they panic on an error.

func buildPage() resource {
	script, style := bundle("main.js"), bundle("scanner.css")
	texts := must(json.Marshal(loadTexts())) // escapes <, so a text cannot close its script element
	html := strings.NewReplacer("{{script}}", string(script), "{{style}}", string(style), "{{texts}}", string(texts)).
		Replace(string(must(files.ReadFile("static/index.html"))))
	return resource{"text/html; charset=utf-8", fmt.Sprintf(pagePolicy, digest(script), digest(style)), []byte(html)}
}

func buildWorker() resource {
	return resource{"text/javascript; charset=utf-8", "default-src 'none'; connect-src 'self'", bundle("worker.js")}
}

func loadTexts() locale.Catalog { return locale.MustLoad(files, "locales/LANG.json") }

// bundle returns the named file of static/ with its imports, minified.
func bundle(name string) []byte {
	result := esbuild.Build(esbuild.BuildOptions{
		EntryPoints: []string{name}, Bundle: true, Format: esbuild.FormatIIFE, Charset: esbuild.CharsetUTF8,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true, Target: esbuild.ES2020,
		Plugins: []esbuild.Plugin{{Name: "embedded", Setup: loadEmbedded}},
	})
	if len(result.Errors) > 0 {
		panic(fmt.Sprintf("bundle %s: %s", name, esbuild.FormatMessages(result.Errors, esbuild.FormatMessagesOptions{})))
	}
	return result.OutputFiles[0].Contents
}

// loadEmbedded is an esbuild plugin that resolves every import to a file of static/.
func loadEmbedded(build esbuild.PluginBuild) {
	build.OnResolve(esbuild.OnResolveOptions{Filter: "."}, func(a esbuild.OnResolveArgs) (esbuild.OnResolveResult, error) {
		return esbuild.OnResolveResult{Path: path.Join("static", a.Path), Namespace: "embedded"}, nil
	})
	build.OnLoad(esbuild.OnLoadOptions{Filter: "."}, func(a esbuild.OnLoadArgs) (esbuild.OnLoadResult, error) {
		source, err := files.ReadFile(a.Path)
		return esbuild.OnLoadResult{Contents: new(string(source)), Loader: esbuild.LoaderDefault}, err
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
