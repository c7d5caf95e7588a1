package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func newComponent(t *testing.T, name string, files map[string]string) component {
	t.Helper()
	source := fstest.MapFS{}
	for file, text := range files {
		source[file] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, source); err != nil {
		t.Fatal(err)
	}
	return component{name: name, dir: dir}
}

func TestLicencesAreCollectedOnce(t *testing.T) {
	t.Parallel()
	got, err := formatLicences([]component{
		newComponent(t, "a@v1", map[string]string{"LICENSE": "shared\n", "NOTICE": "credit", "fonts/OFL.txt": "font",
			"license.go": "code", "testdata/LICENSE": "fixture"}),
		newComponent(t, "b@v2", map[string]string{"COPYING.md": "shared"}),
	})
	want := heading("a@v1: LICENSE", "b@v2: COPYING.md") + "shared\n" + heading("a@v1: NOTICE") + "credit\n" +
		heading("a@v1: fonts/OFL.txt") + "font\n"
	if err != nil || got != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

func TestModuleWithoutLicenceFails(t *testing.T) {
	t.Parallel()
	for name, files := range map[string]map[string]string{
		"none":         {"README.md": "text"},
		"empty":        {"LICENSE": " \n"},
		"notice":       {"NOTICE": "text"},
		"source":       {"license.go": "text"},
		"subdirectory": {"third_party/LICENSE": "text"},
	} {
		_, err := formatLicences([]component{newComponent(t, name, files)})
		if err == nil || !strings.Contains(err.Error(), name+": no licence file") {
			t.Errorf("%s: error %v, want one that names the module", name, err)
		}
	}
}

func TestOtherFileThanProgramFails(t *testing.T) {
	t.Parallel()
	if _, err := generate(t.Context(), []string{"data.txt"}); err == nil || !strings.Contains(err.Error(), "data.txt") {
		t.Errorf("error %v, want one that names the file", err)
	}
}
