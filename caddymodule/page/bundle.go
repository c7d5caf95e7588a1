package page

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// bundleName returns the file name of the module that contains the page's scripts and one language's messages.
func bundleName(lang string) string { return "bundle." + lang + ".js" }

// onDemand lists the modules that few visitors need. The bundle imports them from their own URLs.
var onDemand = []string{"captcha.js", "dialog.js", verifyName}

// bindLanguage replaces the imports that depend on the page's language, which esbuild cannot resolve, with the
// constants of bundleFormat.
var bindLanguage = strings.NewReplacer(
	"await import(`./text.${lang}.js`)", "bundledMessages",
	"`./hand.${document.documentElement.lang}.js`", "handoverMessagesURL",
)

// bundleFormat joins a language's messages, the name of its handover messages, and the code.
const bundleFormat = "const bundledMessages={default:%s},handoverMessagesURL=\"./%s\";\n%s"

// addBundles adds one bundle of the built-in scripts per language to assets, which must have the message modules.
func addBundles(assets map[string]asset) error {
	code, err := bundleScripts(assets)
	if err != nil {
		return fmt.Errorf("bundle the page's scripts: %w", err)
	}
	for _, lang := range Locales {
		messages := bytes.TrimSuffix(bytes.TrimPrefix(assets[textName(lang)].body, []byte("export default ")), []byte(";\n"))
		body := fmt.Appendf(nil, bundleFormat, messages, handoverTextName(lang), code)
		if assets[bundleName(lang)], err = newAsset(body, assetTypes["page.js"]); err != nil {
			return err
		}
	}
	return nil
}

// bundleScripts returns page.js and its imports as one minified module, without the messages.
func bundleScripts(assets map[string]asset) ([]byte, error) {
	fromAssets := func(build api.PluginBuild) {
		build.OnResolve(api.OnResolveOptions{Filter: "."}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			name := path.Base(args.Path)
			if slices.Contains(onDemand, name) {
				return api.OnResolveResult{Path: args.Path, External: true}, nil
			}
			return api.OnResolveResult{Path: name, Namespace: "page"}, nil
		})
		build.OnLoad(api.OnLoadOptions{Filter: "."}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
			return api.OnLoadResult{Contents: new(bindLanguage.Replace(string(assets[args.Path].body)))}, nil
		})
	}
	result := api.Build(api.BuildOptions{
		EntryPoints: []string{"page.js"}, Bundle: true, Format: api.FormatESModule, Charset: api.CharsetUTF8,
		Engines: []api.Engine{{Name: api.EngineSafari, Version: "15"}, {Name: api.EngineChrome, Version: "96"},
			{Name: api.EngineFirefox, Version: "95"}},
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true,
		AbsWorkingDir: "/", // no file is read, so the process's directory need not be accessible
		Plugins:       []api.Plugin{{Name: "assets", Setup: fromAssets}},
	})
	if len(result.Errors) > 0 {
		return nil, errors.New(result.Errors[0].Text)
	}
	return result.OutputFiles[0].Contents, nil
}
