package mutants

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Change is a text replacement in one source file. The text in the Old field must occur exactly once. The file's path
// is relative to the module root.
type Change struct{ File, Old, New string }

func (c Change) apply() (string, error) {
	text, err := os.ReadFile(filepath.FromSlash(c.File))
	if err != nil {
		return "", err
	}
	if n := strings.Count(string(text), c.Old); n != 1 {
		return "", fmt.Errorf("%q occurs %d times in %s, want once: update the change to match the code", c.Old, n,
			c.File)
	}
	return strings.Replace(string(text), c.Old, c.New, 1), nil
}

// Build compiles pkg and writes the executable to the path in the program parameter. It applies the changes as an
// overlay, leaving the source files untouched. Each change must be in a different file. The working directory must be
// the module root.
func Build(program, pkg string, changes ...Change) (err error) {
	dir, err := os.MkdirTemp("", "ticketrush-mutants-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	replace := map[string]string{}
	for i, c := range changes {
		text, err := c.apply()
		if err != nil {
			return err
		}
		original, err := filepath.Abs(filepath.FromSlash(c.File))
		if err != nil {
			return err
		}
		replace[original] = filepath.Join(dir, fmt.Sprintf("changed-%d.go", i))
		if err := os.WriteFile(replace[original], []byte(text), 0o600); err != nil {
			return err
		}
	}
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err != nil {
		return err
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, overlay, 0o600); err != nil {
		return err
	}
	build := exec.CommandContext(context.Background(), "go", "build", "-overlay", list, "-o", program, pkg)
	out, err := build.CombinedOutput()
	if err != nil {
		return fmt.Errorf("building %s with changes: %w\n%s", pkg, err, out)
	}
	return nil
}
