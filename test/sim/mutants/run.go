package mutants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// Run builds the simulator with each mutant and runs up to n seeds. It passes the callback each mutant's name, the
// number of seeds run and the violation, which is empty if the mutant survived. It returns an error if a mutant no
// longer applies or compiles. The working directory must be the module root.
func Run(n int, report func(name string, seeds int, why string)) error {
	dir, err := os.MkdirTemp("", "ticketrush-mutants-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // best effort
	var problems []error
	for _, m := range table {
		seeds, why, err := m.run(dir, n)
		if err != nil {
			problems = append(problems, fmt.Errorf("mutant %s: %w", m.name, err))
			continue
		}
		report(m.name, seeds, why)
	}
	return errors.Join(problems...)
}

// change returns the mutant's source edit.
func (m *mutant) change() Change { return Change{File: m.file, Old: m.old, New: m.new} }

var verdict = regexp.MustCompile(`(?m)^(\d+) seeds: (.*)$`)

// salesMax limits the number of seeds run in the waiting room simulator, where one seed takes as long as a thousand in
// the cluster simulator.
const salesMax = 3

func (m *mutant) run(dir string, n int) (seeds int, why string, err error) {
	program := filepath.Join(dir, "sim")
	if err := Build(program, cmp.Or(m.sim, "./test/sim/cmd"), m.change()); err != nil {
		return 0, "", err
	}
	if m.sim != "" {
		n = min(n, salesMax)
	}
	out, err := exec.CommandContext(context.Background(), program, "-verdict", "-seeds", strconv.Itoa(n)).CombinedOutput()
	if found := verdict.FindSubmatch(out); err == nil && found != nil {
		seeds, err = strconv.Atoi(string(found[1]))
		return seeds, string(found[2]), err
	}
	if err == nil {
		return 0, "", fmt.Errorf("the simulator printed no verdict: %s", out)
	}
	// A panic also counts as detection.
	line, _, _ := strings.Cut(string(out), "\n")
	return 0, line, nil
}
