package site

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"sync"

	"ticketrush/stockd/locale"
)

// ServeMapElement serves the JavaScript module that defines <ticketrush-map>. The module calls the API from which it
// was loaded, so its URL must end in /v1/embed/map.js.
func ServeMapElement(w http.ResponseWriter, r *http.Request) {
	mapElement().serve(w, r, "public, max-age=300")
}

// mapElement is the module with its styles and, in every language, the texts that it uses.
var mapElement = sync.OnceValue(func() *file {
	code := bundleMapElement("", nil)
	used := locale.Catalog{}
	for language, all := range texts() {
		used[language] = map[string]locale.Text{}
		for key, text := range all {
			if bytes.Contains(code, []byte(`"`+key+`"`)) {
				used[language][key] = text
			}
		}
	}
	// :root matches nothing in a shadow tree.
	styles := strings.ReplaceAll(string(must(bundle("embed/element.css", nil))), ":root", ":host")
	return newFile("map.js", bundleMapElement(styles, used))
})

// bundleMapElement bundles the element with the storefront's map. It replaces the two modules that depend on the
// storefront's own page.
func bundleMapElement(styles string, catalogs locale.Catalog) []byte {
	return must(bundle("embed/element.js", map[string]string{
		"api.js":     `export * from "./embed/api.js"`,
		"catalog.js": `export * from "./embed/catalog.js"`,
		"embed/bundled.js": "export const styles = " + string(must(json.Marshal(styles))) +
			", catalogs = " + string(must(json.Marshal(catalogs))),
	}))
}
