package page

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"ticketrush/stockd/textfile"
)

// assetTypes maps every file that the page may load to its content type. Other files in an override directory are never
// served.
var assetTypes = map[string]string{
	"page.css":    "text/css; charset=utf-8",
	"brand.css":   "text/css; charset=utf-8",
	"page.js":     "text/javascript; charset=utf-8",
	"line.js":     "text/javascript; charset=utf-8",
	"alerts.js":   "text/javascript; charset=utf-8",
	"view.js":     "text/javascript; charset=utf-8",
	"key.js":      "text/javascript; charset=utf-8",
	"proof.js":    "text/javascript; charset=utf-8",
	"handover.js": "text/javascript; charset=utf-8",
	"dialog.js":   "text/javascript; charset=utf-8",
	"watch.js":    "text/javascript; charset=utf-8",
	"work.js":     "text/javascript; charset=utf-8",
	"captcha.js":  "text/javascript; charset=utf-8",
	verifyName:    "text/javascript; charset=utf-8",
	"logo.svg":    "image/svg+xml",
}

// verifyName is the file name of the receipt verification script, the only asset that is passed to New instead of being
// embedded here.
const verifyName = "verify.js"

type asset struct {
	body        []byte
	gz          func() []byte // compresses on the first call, because visitors load few of the assets
	contentType string
	etag        string
}

// Asset returns a file's plain and gzip-compressed content, its content type and its ETag. The ETag is weak, because
// both encodings share it, and never ends in an encoding's name. The caller must not modify body or gz. ok is false for
// an unknown name.
func (p *Page) Asset(name string) (body, gz []byte, contentType, etag string, ok bool) {
	a, ok := p.assets[name]
	if !ok {
		return nil, nil, "", "", false
	}
	return a.body, a.gz(), a.contentType, a.etag, true
}

// assetPath prefixes an asset's name with the page's version. Modules use relative imports, so a browser never mixes
// versions.
func (p *Page) assetPath(name string) (string, error) {
	if _, ok := p.assets[name]; !ok {
		return "", fmt.Errorf("page.html names the unknown asset %q", name)
	}
	return p.version + "/" + name, nil
}

// Version returns a hash of all assets.
func (p *Page) Version() string { return p.version }

func versionOf(assets map[string]asset) string {
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(assets)) {
		fmt.Fprintln(sum, name, assets[name].etag)
	}
	return base64.RawURLEncoding.EncodeToString(sum.Sum(nil)[:9])
}

// IsUnbundledVersion reports whether version comes from the release that had no bundle, whose versions are shorter.
// Its modules can be mixed with the current ones, as they are in an override directory.
func IsUnbundledVersion(version string) bool { return len(version) == 8 }

// FileVersion returns the part of an asset's ETag that may be appended to its unversioned URL as `?v=`.
func FileVersion(etag string) string { return etag[3:11] }

// textName returns the file name of the JavaScript module with a language's translated messages. The messages are
// served separately from the HTML so that they are compressed only once.
func textName(lang string) string { return "text." + lang + ".js" }

// handoverTextName returns the name of the module with the messages that only handover.js uses. It is loaded on demand.
func handoverTextName(lang string) string { return "hand." + lang + ".js" }

func isHandoverText(key string) bool {
	return strings.HasPrefix(key, "hand_") || key == "h_code" || key == "p_code"
}

// documentOnly matches the keys of the translated messages that no built-in script uses, so that they can be left out
// of the scripts' message module. They are kept if the operator supplies custom scripts.
var documentOnly = regexp.MustCompile(`^((auto|by|how|leave|valid)_.*|frame|late|options|honest|needs_js|progress|` +
	`stock_left|lobby_count|reference|leave|check|enter|sound|notify|have|proof|verify|drawn|dir|group)$`)

// hasCustomScripts reports whether the override directory replaces a script.
func (s source) hasCustomScripts() bool {
	for name := range assetTypes {
		if path.Ext(name) == ".js" && s.replaces(name) {
			return true
		}
	}
	return false
}

func loadAssets(files source, locales map[string]locale) (map[string]asset, error) {
	out := make(map[string]asset, len(assetTypes)+len(locales))
	shipped := !files.hasCustomScripts() && !files.replaces("page.html")
	for lang, l := range locales {
		first, later := locale{}, locale{}
		for key, text := range l {
			if shipped && documentOnly.MatchString(key) {
				continue
			}
			if isHandoverText(key) {
				later[key] = text
			} else {
				first[key] = text
			}
		}
		for name, texts := range map[string]locale{textName(lang): first, handoverTextName(lang): later} {
			text, err := json.Marshal(texts)
			if err != nil {
				return nil, fmt.Errorf("encode the messages of %s: %w", lang, err)
			}
			out[name] = newAsset(fmt.Appendf(nil, "export default %s;\n", text), assetTypes["page.js"])
		}
	}
	for name, contentType := range assetTypes {
		body, err := files.read(name)
		if err != nil {
			return nil, fmt.Errorf("read the page's asset %s: %w", name, err)
		}
		out[name] = newAsset(body, contentType)
	}
	return out, nil
}

func newAsset(body []byte, contentType string) asset {
	sum := sha256.Sum256(body)
	return asset{body: body, gz: sync.OnceValue(func() []byte { return compress(body) }), contentType: contentType,
		etag: `W/"` + base64.RawURLEncoding.EncodeToString(sum[:12]) + `"`}
}

func compress(body []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // fails for an unknown level only
	_, _ = w.Write(body)                                  // writing to memory cannot fail
	_ = w.Close()
	return b.Bytes()
}

// source reads files from the override directory, and falls back to the embedded ones.
type source struct {
	dir    string
	verify []byte
}

// overrideMax limits the size of an override file, because the page must stay cheap to serve under load.
const overrideMax = 1 << 20

// replaces reports whether the override directory has the named file.
func (s source) replaces(name string) bool {
	if s.dir == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(s.dir, filepath.FromSlash(name)))
	return err == nil
}

// Unused returns the reason why an override directory has no effect, or "" if it replaces at least one file.
func Unused(dir string) string {
	if _, err := os.Stat(dir); err != nil {
		return err.Error()
	}
	names := append(slices.Collect(maps.Keys(assetTypes)), "page.html")
	for _, lang := range Locales {
		names = append(names, "locales/"+lang+".json")
	}
	if slices.ContainsFunc(names, source{dir: dir}.replaces) {
		return ""
	}
	return "it contains none of the page's files, such as brand.css or locales/en.json"
}

func (s source) read(name string) ([]byte, error) {
	if s.dir != "" {
		body, err := os.ReadFile(filepath.Join(s.dir, filepath.FromSlash(name)))
		switch {
		case err == nil && len(body) > overrideMax:
			return nil, fmt.Errorf("%s in %s is larger than %d bytes", name, s.dir, overrideMax)
		case err == nil:
			return decode(name, body)
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
	}
	if name == verifyName {
		return s.verify, nil
	}
	return readBuiltIn(name)
}

// decode converts an override file to UTF-8. A locale file that cannot be decoded is an error; other such files are
// served unchanged.
func decode(name string, body []byte) ([]byte, error) {
	text, err := textfile.Decode(body)
	switch {
	case err == nil:
		return text, nil
	case path.Ext(name) == ".json":
		return nil, err
	}
	return body, nil
}
