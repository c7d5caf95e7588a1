// Command generate minifies and bundles the waiting page's scripts, so that the edge need not link a bundler. Its
// argument is the directory of package page. It reads static/*.js, and replaces the contents of generated/.
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: generate caddymodule/page")
		os.Exit(2)
	}
	if err := generate(filepath.Join(os.Args[1], "static"), filepath.Join(os.Args[1], "generated")); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

// suffix ends the name of each generated file. It keeps linters from treating the file as source code.
const suffix = ".min"

// generate replaces the output directory with one minified file per script of the source directory, and their bundle.
func generate(sourceDir, outputDir string) error {
	scripts, err := minifyScripts(sourceDir)
	if err != nil {
		return err
	}
	if scripts["bundle.js"], err = bundleScripts(scripts); err != nil {
		return fmt.Errorf("bundle the scripts of %s: %w", sourceDir, err)
	}
	if err := os.RemoveAll(outputDir); err != nil {
		return err
	}
	if err := os.Mkdir(outputDir, 0o755); err != nil {
		return err
	}
	for name, code := range scripts {
		if err := os.WriteFile(filepath.Join(outputDir, name+suffix), code, 0o644); err != nil {
			return err
		}
	}
	return nil
}
