package command

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

// environments holds the variables that tests have set, as NAME=VALUE lists by test name.
var environments sync.Map

// setenv sets an environment variable for the commands of a test and its subtests. Unlike t.Setenv, it works in a
// parallel test.
func setenv(t testing.TB, name, value string) {
	own, _ := environments.Load(t.Name())
	list, _ := own.([]string)
	environments.Store(t.Name(), append(list, name+"="+value))
	t.Cleanup(func() { environments.Delete(t.Name()) })
}

// environmentOf returns the variables of a test, after those of its parents.
func environmentOf(t testing.TB) (list []string) {
	parts := strings.Split(t.Name(), "/")
	for i := range parts {
		if own, ok := environments.Load(strings.Join(parts[:i+1], "/")); ok {
			list = append(list, own.([]string)...)
		}
	}
	return list
}

// runInTest is run for a test's command line. After setenv, it uses a child process with those variables.
func runInTest(ctx context.Context, t testing.TB, args []string, con console) int {
	environment := environmentOf(t)
	if len(environment) == 0 {
		return run(ctx, args, con)
	}
	cmd := exec.CommandContext(ctx, os.Args[0], args...)
	cmd.Args[0] = "stockd" // see TestMain
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), environment...), con.out, con.err
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Errorf("start stockd: %v", err)
	}
	return cmd.ProcessState.ExitCode()
}
