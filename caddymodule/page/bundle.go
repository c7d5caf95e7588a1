package page

import (
	"bytes"
	"fmt"
)

// bundleName returns the file name of the module that contains the page's scripts and one language's messages.
func bundleName(lang string) string { return "bundle." + lang + ".js" }

// bundleFormat joins a language's messages, the name of its handover messages, and the generated code, which refers to
// both constants.
const bundleFormat = "const bundledMessages={default:%s},handoverMessagesURL=\"./%s\";\n%s"

// addBundles adds one bundle of the built-in scripts per language to assets, which must have the message modules.
func addBundles(assets map[string]asset) error {
	code, err := readBuiltIn("bundle.js")
	if err != nil {
		return fmt.Errorf("read the bundle of the page's scripts: %w", err)
	}
	for _, lang := range Locales {
		messages := bytes.TrimSuffix(bytes.TrimPrefix(assets[textName(lang)].body, []byte("export default ")), []byte(";\n"))
		body := fmt.Appendf(nil, bundleFormat, messages, handoverTextName(lang), code)
		assets[bundleName(lang)] = newAsset(body, assetTypes["page.js"])
	}
	return nil
}
