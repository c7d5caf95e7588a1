package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, entry := range entries {
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			t.Fatal(err)
		}
		files[entry.Name()] = string(text)
	}
	return files
}

func TestGeneratedScriptsAreCurrent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := generate("../../static", dir); err != nil {
		t.Fatal(err)
	}
	committed := readFiles(t, "../../generated")
	for name, want := range readFiles(t, dir) {
		if committed[name] != want {
			t.Errorf("caddymodule/page/generated/%s is out of date: run `make generate`", name)
		}
		delete(committed, name)
	}
	for name := range committed {
		t.Errorf("caddymodule/page/generated/%s has no source: run `make generate`", name)
	}
}

func TestBrokenScriptLeavesOutputUnchanged(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		"let = ;":             "minify page.js",
		"import './gone.js';": "there is no script gone.js",
	} {
		sourceDir, outputDir := t.TempDir(), t.TempDir()
		for _, dir := range []string{sourceDir, outputDir} {
			if err := os.WriteFile(filepath.Join(dir, "page.js"), []byte(source), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := generate(sourceDir, outputDir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", source, err, want)
		}
		if files := readFiles(t, outputDir); len(files) != 1 || files["page.js"] != source {
			t.Errorf("%s: the output directory has %q", source, files)
		}
	}
}
