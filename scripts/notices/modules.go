package main

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// component is a module, or Go itself, with the directory of its source.
type component struct {
	name, dir string
	// rootOnly excludes the licences in subdirectories.
	rootOnly bool
}

// linkedComponents returns Go and the modules that the programs' build information lists, except this project.
func linkedComponents(ctx context.Context, programs []string) ([]component, error) {
	dirs := map[string]string{} // by path@version
	for _, program := range programs {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			return nil, err
		}
		for _, module := range info.Deps {
			if module.Path == "ticketrush" {
				continue
			}
			if module.Replace != nil {
				module = module.Replace
			}
			if module.Version == "(devel)" { // replaced by a directory
				dirs[module.Path] = module.Path
			} else {
				dirs[module.Path+"@"+module.Version] = ""
			}
		}
	}
	if err := download(ctx, dirs); err != nil {
		return nil, err
	}
	env, err := runGo(ctx, ".", "env", "GOVERSION", "GOROOT")
	if err != nil {
		return nil, err
	}
	version, root, _ := strings.Cut(strings.TrimSpace(string(env)), "\n")
	// Go's subdirectories also have the licences of the compiler's dependencies, which are not linked.
	components := []component{{name: "Go runtime and standard library " + version, dir: root, rootOnly: true}}
	for _, name := range slices.Sorted(maps.Keys(dirs)) {
		components = append(components, component{name: name, dir: dirs[name]})
	}
	return components, nil
}

// download sets each empty directory to the module's location in the module cache.
func download(ctx context.Context, dirs map[string]string) error {
	args := []string{"mod", "download", "-json"}
	for name, dir := range dirs {
		if dir == "" {
			args = append(args, name)
		}
	}
	// Caddy can link other versions than go.mod lists. Outside the module, downloading them does not change go.sum.
	out, err := runGo(ctx, os.TempDir(), args...)
	if err != nil {
		return err
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var module struct{ Path, Version, Dir string }
		if err := decoder.Decode(&module); err != nil {
			return fmt.Errorf("read the output of go mod download: %w", err)
		}
		dirs[module.Path+"@"+module.Version] = module.Dir
	}
	return nil
}

func runGo(ctx context.Context, dir string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s %s: %w\n%s", args[0], args[1], err, out)
	}
	return out, nil
}
