//go:build compat

package caddymodule

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"

	"ticketrush/internal/testkit"
)

// caddyfileReleases are the releases whose Caddyfiles must keep their meaning, by name.
var caddyfileReleases = map[string]string{"last release": testkit.LastRelease, "schema 31": testkit.ReleaseOfSchema31}

// releasedSource returns the source tree of a release.
func releasedSource(t testing.TB, release string) fs.FS {
	t.Helper()
	archive, err := zip.OpenReader(testkit.Released(t, release, "source"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { archive.Close() })
	return archive
}

// readMatching returns the contents of the files that match a pattern, by name.
func readMatching(t testing.TB, files fs.FS, pattern string) map[string]string {
	t.Helper()
	names, err := fs.Glob(files, pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	contents := map[string]string{}
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			t.Fatal(err)
		}
		contents[name] = string(text)
	}
	return contents
}

// releasedExamples returns the package's Caddyfile and the examples of the manual, each as a whole Caddyfile.
func releasedExamples(t *testing.T, source fs.FS) map[string]string {
	examples := readMatching(t, source, "deploy/etc/Caddyfile")
	pages := readMatching(t, source, "docs/*.md")
	if _, err := fs.Stat(source, "docs/operate"); err == nil {
		maps.Copy(pages, readMatching(t, source, "docs/*/*.md"))
	}
	block := regexp.MustCompile("(?s)```(?:caddyfile\n(.*?)|\n(opera\\.example.*?))```")
	for page, text := range pages {
		for i, match := range block.FindAllStringSubmatch(text, -1) {
			example := match[1] + match[2]
			switch strings.Fields(example)[0] {
			case "about", "proof", "renew":
				example = "tickets.example.com {\nwaiting_room demo {\n" + example + "}\n}\n"
			case "@script":
				matcher, option, _ := strings.Cut(example, "\n")
				example = "tickets.example.com {\n" + matcher + "\nwaiting_room demo {\n" + option + "}\n}\n"
			}
			examples[fmt.Sprintf("%s#%d", page, i+1)] = string(caddyfile.Format([]byte(example)))
		}
	}
	if len(examples) < 11 {
		t.Fatalf("found %d examples, want at least 11", len(examples))
	}
	return examples
}

// expandVariables replaces environment variables in a Caddyfile, because t.Setenv would make a test serial.
func expandVariables(text string, values map[string]string) []byte {
	for name, value := range values {
		text = regexp.MustCompile(`\{\$`+name+`(:[^}]*)?\}`).ReplaceAllLiteralString(text, value)
	}
	return []byte(text)
}

// adaptToMap adapts a Caddyfile with the current code.
func adaptToMap(t testing.TB, text string) (config map[string]any) {
	t.Helper()
	adaptMu.Lock()
	defer adaptMu.Unlock()
	out, _, err := caddyconfig.GetAdapter("caddyfile").Adapt([]byte(text), map[string]any{"filename": "-"})
	if err == nil {
		err = json.Unmarshal(out, &config)
	}
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// TestReleasedCaddyfilesAdaptToTheSameJSON covers the shipped Caddyfiles, the examples of the manual, and the inputs of
// each release's TestAdapt, which use the remaining options. The Caddy of the last release supplies the expected JSON,
// because it passed this test against its predecessor.
func TestReleasedCaddyfilesAdaptToTheSameJSON(t *testing.T) {
	t.Parallel()
	program := testkit.Released(t, testkit.LastRelease, "caddy")
	for version, release := range caddyfileReleases {
		source := releasedSource(t, release)
		files := releasedExamples(t, source)
		files["Caddyfile"] = string(expandVariables(readMatching(t, source, "Caddyfile")["Caddyfile"],
			map[string]string{"ROOM_KEYS_FILE": "room.keys", "INTERNAL_KEY_FILE": "internal.key"}))
		for name, text := range readMatching(t, source, "caddymodule/testdata/adapt/*") {
			files[name], _, _ = strings.Cut(text, "----------\n")
		}
		for name, text := range files {
			t.Run(version+"/"+name, func(t *testing.T) {
				adapt := exec.CommandContext(t.Context(), program, "adapt", "--adapter", "caddyfile", "--config", "-")
				adapt.Stdin = strings.NewReader(text)
				var want map[string]any
				if err := json.Unmarshal([]byte(commandOutput(t, adapt)), &want); err != nil {
					t.Fatal(err)
				}
				if got := adaptToMap(t, text); !reflect.DeepEqual(got, want) {
					t.Errorf("the JSON differs\n got %v\nwant %v", got, want)
				}
			})
		}
	}
}

// TestReleasedCaddyfilesLoad starts the Caddyfiles of the releases, with local addresses and files.
func TestReleasedCaddyfilesLoad(t *testing.T) {
	t.Parallel()
	for version, release := range caddyfileReleases {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c, source := newNodes(t, 1), releasedSource(t, release)
			c.start(0)
			site := httptest.NewServer(http.NotFoundHandler()) // also replaces the services of third parties
			defer site.Close()
			dir := t.TempDir()
			commandOutput(t, exec.CommandContext(t.Context(), testkit.Released(t, testkit.LastRelease, "stockd"), "keys",
				"authority", "--out", dir+"/ca.key"))
			for name, text := range releasedExamples(t, source) {
				t.Run(name, func(t *testing.T) { loadExample(newChildEdge(t), c, site, read(t, dir+"/ca.crt"), text) })
			}
			t.Run("Caddyfile", func(t *testing.T) {
				loadReleasedDemo(newChildEdge(t), c, site, readMatching(t, source, "Caddyfile")["Caddyfile"])
			})
		})
	}
}

// loadExample starts an example of the manual, and waits for its rooms.
func loadExample(e *edge, c *nodes, site *httptest.Server, authority, text string) {
	global := c.global(e, "edge")           // also writes room.keys and edge.key
	if strings.Contains(text, "stockd /") { // this example omits the nodes
		text = "{\n" + global + "\n}\n" + text
	}
	e.write("opera-edge.key", nodesKey)
	e.write("captcha.secret", "a secret")
	e.write("account.jwks", `{"keys":[{"kty":"oct","kid":"1","alg":"HS256","k":"`+strings.Repeat("A", 43)+`"}]}`)
	e.write("ca.crt", authority)
	for pattern, local := range map[string]string{
		`(?m)^(\w+\.example\.\w+|:80) \{`: e.http + " {\nbind 127.0.0.1",
		`(?m)^http://:8090 \{`:            e.http + " {",
		`(10\.0\.0\.1\d|opera-\d):7301`:   c.internal[0],
		`127\.0\.0\.1:(9000|7401)\n`:      site.Listener.Addr().String() + "\n",
		`/etc/(ticketrush|caddy)`:         e.dir,
		`https://challenges\.[a-z.]+`:     site.URL,
		`beacon drand`:                    "beacon drand " + site.URL,
	} {
		text = regexp.MustCompile(pattern).ReplaceAllLiteralString(text, local)
	}
	config := adaptToMap(e.t, text)
	config["admin"] = map[string]any{"listen": "unix/" + e.admin, "config": map[string]any{"persist": false}}
	config["storage"] = map[string]any{"module": "file_system", "root": e.dir + "/storage"}
	config["logging"] = map[string]any{"logs": map[string]any{"default": map[string]any{"level": "ERROR"}}}
	encoded, err := json.Marshal(config)
	if err != nil {
		e.t.Fatal(err)
	}
	for _, match := range regexp.MustCompile(`"listen":\[(.*?)\]`).FindAllStringSubmatch(string(encoded), -1) {
		if "http://"+strings.Trim(match[1], `"`) != e.http {
			e.t.Fatalf("the example would listen on %s: add its site address to the patterns", match[1])
		}
	}
	if err := e.loadConfig(encoded); err != nil {
		e.t.Fatal(err)
	}
	for _, room := range roomsOf.FindAllStringSubmatch(text, -1) {
		e.waitForNamedRoom(room[1])
	}
}

// loadReleasedDemo starts the Caddyfile of a release's demo, and takes a visitor through its room.
func loadReleasedDemo(e *edge, c *nodes, site *httptest.Server, text string) {
	e.loadDemo(expandVariables(text, map[string]string{
		"HTTP_PORT": strings.TrimPrefix(e.http, "http://127.0.0.1:"), "HTTPS_PORT": fmt.Sprint(freePort(e.t)),
		"ADMIN_PORT": fmt.Sprint(freePort(e.t)), "CADDY_ADMIN": "unix/" + e.admin,
		"ROOM_KEYS_FILE": e.write("room.keys", string(c.keys)), "INTERNAL_KEY_FILE": e.write("internal.key", nodesKey),
		"SITE": site.Listener.Addr().String(), "STOCKD_NODES": "http://" + c.internal[0],
	}))
	e.waitForRoom()
	f := e.fan()
	if a := f.navigate("/buy/"); a.StatusCode != http.StatusAccepted {
		e.t.Errorf("the first visitor got %d, want the waiting page", a.StatusCode)
	}
	f.enter()
	if a := f.get("/buy/"); a.StatusCode != http.StatusNotFound {
		e.t.Errorf("an admitted visitor got %d, want the site's 404", a.StatusCode)
	}
}
