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
	"slices"
	"strings"
	"testing"

	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
)

// releasedSource returns the source tree of the last release.
func releasedSource(t testing.TB) fs.FS {
	t.Helper()
	archive, err := zip.OpenReader(releasedFile(t, "source"))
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
func releasedExamples(t *testing.T) map[string]string {
	source := releasedSource(t)
	examples := readMatching(t, source, "deploy/etc/Caddyfile")
	block := regexp.MustCompile("(?s)```(?:caddyfile\n(.*?)|\n(opera\\.example.*?))```")
	for page, text := range readMatching(t, source, "docs/*.md") {
		for i, match := range block.FindAllStringSubmatch(text, -1) {
			example := match[1] + match[2]
			switch strings.Fields(example)[0] {
			case "about", "proof":
				example = "tickets.example.com {\nwaiting_room demo {\n" + example + "}\n}\n"
			case "@script":
				matcher, option, _ := strings.Cut(example, "\n")
				example = "tickets.example.com {\n" + matcher + "\nwaiting_room demo {\n" + option + "}\n}\n"
			}
			examples[fmt.Sprintf("%s#%d", page, i+1)] = string(caddyfile.Format([]byte(example)))
		}
	}
	if len(examples) != 11 {
		t.Fatalf("found %d examples, want 11", len(examples))
	}
	return examples
}

// adaptToMap adapts a Caddyfile with the current code.
func adaptToMap(t *testing.T, text string) (config map[string]any) {
	t.Helper()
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
// the release's TestAdapt, which use the remaining options.
func TestReleasedCaddyfilesAdaptToTheSameJSON(t *testing.T) {
	t.Setenv("ROOM_KEYS_FILE", "room.keys")
	t.Setenv("INTERNAL_KEY_FILE", "internal.key")
	source, program := releasedSource(t), releasedFile(t, "caddy")
	files := releasedExamples(t)
	maps.Copy(files, readMatching(t, source, "Caddyfile"))
	for name, text := range readMatching(t, source, "caddymodule/testdata/adapt/*") {
		files[name], _, _ = strings.Cut(text, "----------\n")
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		t.Run(name, func(t *testing.T) {
			adapt := exec.CommandContext(t.Context(), program, "adapt", "--adapter", "caddyfile", "--config", "-")
			adapt.Stdin = strings.NewReader(files[name])
			var want map[string]any
			if err := json.Unmarshal([]byte(commandOutput(t, adapt)), &want); err != nil {
				t.Fatal(err)
			}
			if got := adaptToMap(t, files[name]); !reflect.DeepEqual(got, want) {
				t.Errorf("the JSON differs\n got %v\nwant %v", got, want)
			}
		})
	}
}

// TestReleasedCaddyfilesLoad starts the Caddyfiles of the last release, with local addresses and files.
func TestReleasedCaddyfilesLoad(t *testing.T) {
	c := newNodes(t, 1)
	c.start(0)
	site := httptest.NewServer(http.NotFoundHandler()) // also replaces the services of third parties
	defer site.Close()
	siteAddress := site.Listener.Addr().String()
	dir := t.TempDir()
	commandOutput(t, exec.CommandContext(t.Context(), releasedFile(t, "stockd"), "keys", "authority", "--out",
		dir+"/ca.key"))
	authority := read(t, dir+"/ca.crt")

	examples := releasedExamples(t)
	for _, name := range slices.Sorted(maps.Keys(examples)) {
		t.Run(name, func(t *testing.T) {
			e := newEdge(t)
			c.global(e, "") // writes room.keys and edge.key
			e.write("opera-edge.key", nodesKey)
			e.write("captcha.secret", "a secret")
			e.write("account.jwks", `{"keys":[{"kty":"oct","kid":"1","alg":"HS256","k":"`+strings.Repeat("A", 43)+`"}]}`)
			e.write("ca.crt", authority)
			text := examples[name]
			for pattern, local := range map[string]string{
				`(?m)^(\w+\.example\.\w+|:80) \{`: e.http + " {\nbind 127.0.0.1",
				`(10\.0\.0\.1\d|opera-\d):7301`:   c.internal[0],
				`127\.0\.0\.1:(9000|7401)\n`:      siteAddress + "\n",
				`/etc/(ticketrush|caddy)`:         e.dir,
				`https://challenges\.[a-z.]+`:     site.URL,
				`beacon drand`:                    "beacon drand " + site.URL,
			} {
				text = regexp.MustCompile(pattern).ReplaceAllLiteralString(text, local)
			}
			config := adaptToMap(t, text)
			config["admin"] = map[string]any{"listen": "unix/" + e.admin, "config": map[string]any{"persist": false}}
			config["storage"] = map[string]any{"module": "file_system", "root": e.dir + "/storage"}
			config["logging"] = map[string]any{"logs": map[string]any{"default": map[string]any{"level": "ERROR"}}}
			encoded, err := json.Marshal(config)
			if err == nil {
				err = loadConfig(encoded)
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, room := range roomsOf.FindAllStringSubmatch(text, -1) {
				e.waitForNamedRoom(room[1])
			}
		})
	}

	t.Run("Caddyfile", func(t *testing.T) {
		e := newEdge(t)
		for name, value := range map[string]string{
			"HTTP_PORT": strings.TrimPrefix(e.http, "http://127.0.0.1:"), "HTTPS_PORT": fmt.Sprint(freePort(t)),
			"ADMIN_PORT": fmt.Sprint(freePort(t)), "CADDY_ADMIN": "unix/" + e.admin,
			"ROOM_KEYS_FILE": e.write("room.keys", string(c.keys)), "INTERNAL_KEY_FILE": e.write("internal.key", nodesKey),
			"SITE": siteAddress, "STOCKD_NODES": "http://" + c.internal[0],
			"XDG_DATA_HOME": e.dir, "XDG_CONFIG_HOME": e.dir,
		} {
			t.Setenv(name, value)
		}
		e.loadDemo([]byte(readMatching(t, releasedSource(t), "Caddyfile")["Caddyfile"]))
		e.waitForRoom()
		f := e.fan()
		if a := f.navigate("/buy/"); a.StatusCode != http.StatusAccepted {
			t.Errorf("the first visitor got %d, want the waiting page", a.StatusCode)
		}
		f.enter()
		if a := f.get("/buy/"); a.StatusCode != http.StatusNotFound {
			t.Errorf("an admitted visitor got %d, want the site's 404", a.StatusCode)
		}
	})
}
