package main

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// minifyScripts returns the scripts of a directory by file name, without comments and whitespace. Identifiers stay, so
// that errors in a browser remain readable.
func minifyScripts(dir string) (map[string][]byte, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	scripts := map[string][]byte{}
	for _, entry := range entries {
		name := entry.Name()
		if path.Ext(name) != ".js" {
			continue
		}
		source, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		options := api.TransformOptions{MinifyWhitespace: true, Charset: api.CharsetUTF8}
		if name == "watch.js" { // it runs in browsers that are too old for the others
			options.Target = api.ES5
		}
		result := api.Transform(string(source), options)
		if len(result.Errors) > 0 {
			return nil, fmt.Errorf("minify %s: %s", name, result.Errors[0].Text)
		}
		scripts[name] = result.Code
	}
	return scripts, nil
}

// onDemand lists the modules that few visitors need. The bundle imports them from their own URLs.
var onDemand = []string{"captcha.js", "dialog.js", "verify.js"}

// bindLanguage replaces the imports that depend on the page's language, which esbuild cannot resolve, with the
// constants that bundleFormat in package page declares.
var bindLanguage = strings.NewReplacer(
	"await import(`./text.${lang}.js`)", "bundledMessages",
	"`./hand.${document.documentElement.lang}.js`", "handoverMessagesURL",
)

// bundleScripts returns page.js and its imports as one minified module, without the messages.
func bundleScripts(scripts map[string][]byte) ([]byte, error) {
	fromScripts := func(build api.PluginBuild) {
		build.OnResolve(api.OnResolveOptions{Filter: "."}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			name := path.Base(args.Path)
			if slices.Contains(onDemand, name) {
				return api.OnResolveResult{Path: args.Path, External: true}, nil
			}
			return api.OnResolveResult{Path: name, Namespace: "page"}, nil
		})
		build.OnLoad(api.OnLoadOptions{Filter: "."}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
			code, ok := scripts[args.Path]
			if !ok {
				return api.OnLoadResult{}, fmt.Errorf("there is no script %s", args.Path)
			}
			return api.OnLoadResult{Contents: new(bindLanguage.Replace(string(code)))}, nil
		})
	}
	result := api.Build(api.BuildOptions{
		EntryPoints: []string{"page.js"}, Bundle: true, Format: api.FormatESModule, Charset: api.CharsetUTF8,
		Engines: []api.Engine{{Name: api.EngineSafari, Version: "15"}, {Name: api.EngineChrome, Version: "96"},
			{Name: api.EngineFirefox, Version: "95"}},
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true,
		AbsWorkingDir: "/", // the output must not depend on the working directory
		Plugins:       []api.Plugin{{Name: "scripts", Setup: fromScripts}},
	})
	if len(result.Errors) > 0 {
		return nil, errors.New(result.Errors[0].Text)
	}
	return result.OutputFiles[0].Contents, nil
}
