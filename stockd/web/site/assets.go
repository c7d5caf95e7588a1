package site

import (
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"sync"

	esbuild "github.com/evanw/esbuild/pkg/api"
)

// assets maps paths under /assets/ to files, each built on first use. Every script and style sheet appears twice: as
// source, and under min/ as a minified bundle that includes its imports.
var assets = func() map[string]func() *file {
	all := map[string]func() *file{}
	for _, source := range must(fs.Glob(static, "static/*.*")) {
		name := path.Base(source)
		switch path.Ext(name) {
		case ".html":
			continue
		case ".js", ".css":
			all["min/"+name] = sync.OnceValue(func() *file { return newFile(name, must(bundle(name, nil))) })
		}
		all[name] = sync.OnceValue(func() *file { return newFile(name, must(static.ReadFile(source))) })
	}
	return all
}()

// assetURL returns an asset's URL with a content hash for cache busting. It prefers the minified bundle.
func assetURL(name string) (string, error) {
	for _, name := range []string{"min/" + name, name} {
		if asset, ok := assets[name]; ok {
			return "/assets/" + name + "?v=" + asset().version, nil
		}
	}
	return "", fmt.Errorf("asset static/%s does not exist", name)
}

// serveAsset serves an asset. The response is cacheable indefinitely only if the URL has the asset's current content
// hash.
func serveAsset(w http.ResponseWriter, r *http.Request) {
	asset, ok := assets[r.PathValue("name")]
	switch {
	case !ok:
		http.NotFound(w, r)
	case r.URL.Query().Get("v") == asset().version:
		asset().serve(w, r, "public, max-age=31536000, immutable")
	default:
		asset().serve(w, r, "no-cache")
	}
}

// bundle builds the named file of static/ with its imports. The files in overlay are added, or replace those of the
// same name.
func bundle(name string, overlay map[string]string) ([]byte, error) {
	result := esbuild.Build(esbuild.BuildOptions{
		EntryPoints: []string{name}, Bundle: true, Format: esbuild.FormatESModule, Charset: esbuild.CharsetUTF8,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true, Target: esbuild.ES2022,
		Plugins: []esbuild.Plugin{{Name: "embedded", Setup: func(b esbuild.PluginBuild) { readEmbedded(b, overlay) }}},
	})
	if len(result.Errors) > 0 {
		return nil, fmt.Errorf("bundle %s: %s", name, esbuild.FormatMessages(result.Errors, esbuild.FormatMessagesOptions{}))
	}
	return result.OutputFiles[0].Contents, nil
}

// readEmbedded is an esbuild plugin that loads imports from the embedded files instead of the disk.
func readEmbedded(build esbuild.PluginBuild, overlay map[string]string) {
	build.OnResolve(esbuild.OnResolveOptions{Filter: "."}, func(a esbuild.OnResolveArgs) (esbuild.OnResolveResult, error) {
		if a.Kind == esbuild.ResolveCSSURLToken {
			return esbuild.OnResolveResult{Path: a.Path, External: true}, nil
		}
		return esbuild.OnResolveResult{Path: path.Join(path.Dir(a.Importer), a.Path), Namespace: "static"}, nil
	})
	build.OnLoad(esbuild.OnLoadOptions{Filter: "."}, func(a esbuild.OnLoadArgs) (esbuild.OnLoadResult, error) {
		if text, ok := overlay[a.Path]; ok {
			return esbuild.OnLoadResult{Contents: &text, Loader: esbuild.LoaderDefault}, nil
		}
		body, err := static.ReadFile("static/" + a.Path)
		text := string(body)
		return esbuild.OnLoadResult{Contents: &text, Loader: esbuild.LoaderDefault}, err
	})
}
