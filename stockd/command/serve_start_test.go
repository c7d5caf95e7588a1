package command

import (
	"context"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/test/freeport"
)

// startState returns a summary of the ledger rows that a node writes at startup.
func (n *testNode) startState() (state string) {
	n.t.Helper()
	db, err := ledger.Open(n.t.Context(), n.dsn, ledger.Options{})
	if err != nil {
		n.t.Fatal(err)
	}
	defer db.Close()
	if err := db.SQL().QueryRowContext(n.t.Context(), `SELECT concat((SELECT k::text FROM ledger.limits_key k),
		(SELECT count(*) FROM ledger.sess))`).Scan(&state); err != nil {
		n.t.Fatal(err)
	}
	return state
}

// runBriefly runs a command that should fail, and stops it if it keeps running instead.
func runBriefly(t *testing.T, args ...string) (code int, errs string) {
	ctx, cancel := context.WithTimeout(t.Context(), testkit.Timeout)
	defer cancel()
	var out strings.Builder
	code = runInTest(ctx, t, args, console{out: io.Discard, err: &out})
	return code, out.String()
}

func TestServeRejectsForeignSecrets(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	serve := []string{"serve", "--config", n.config}
	check := func(when string, flags ...string) {
		t.Helper()
		before := n.startState()
		if code, _, errs := stockd(t, append(append(serve, "--check"), flags...)...); code != 0 || n.startState() != before {
			t.Errorf("--check %s: exit code %d, or it wrote to the ledger\n%s", when, code, errs)
		}
	}
	runOnce := func(flags ...string) {
		t.Helper()
		n.start(flags...)
		n.mustCall("GET", "/healthz", "")
		n.shutdown()
	}
	check("of a new ledger")
	runOnce()

	// A complete rotation ends with the removal of the first key.
	removePrevious := func(text string) (string, error) {
		return regexp.MustCompile(`(?m)^previous .*`).ReplaceAllString(text, ""), nil
	}
	for _, step := range []func(string) (string, error){pass.RotateKeysFile, pass.RotateKeysFile, removePrevious} {
		text, err := os.ReadFile(n.file("secrets"))
		if err != nil {
			t.Fatal(err)
		}
		next, err := step(string(text))
		if err := errors.Join(err, os.WriteFile(n.file("secrets"), []byte(next), 0o600)); err != nil {
			t.Fatal(err)
		}
		runOnce()
	}

	if code, _, errs := stockd(t, "keys", "new", "--force", "--out", n.file("secrets")); code != 0 {
		t.Fatal(errs)
	}
	before := n.startState()
	for _, args := range [][]string{append(serve, "--check"), serve} {
		code, errs := runBriefly(t, args...)
		if code != failure.Misused || !strings.Contains(errs, "secrets_file") || !strings.Contains(errs, "--secrets-lost") {
			t.Fatalf("%v: exit code %d\n%s", args, code, errs)
		}
	}
	if after := n.startState(); after != before {
		t.Errorf("the rejected node changed the ledger from %s to %s", before, after)
	}
	check("with the flag", "--secrets-lost")
	runOnce("--secrets-lost")
	check("after the start with the flag")
}

func TestServeRejectsNameOfRunningNode(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	defer n.shutdown()
	wait(t, "the node has a session", func() bool { return strings.HasSuffix(n.startState(), ")1") })
	if code, _, errs := stockd(t, "serve", "--check", "--config", n.config); code != 0 {
		t.Errorf("--check: exit code %d\n%s", code, errs)
	}
	for i, addr := range freeport.Addrs(3) {
		setenv(t, []string{"STOCKD_API_ADDR", "STOCKD_INTERNAL_ADDR", "STOCKD_GOSSIP_ADDR"}[i], addr)
	}
	code, errs := runBriefly(t, "serve", "--config", n.config)
	if code != failure.Misused || !strings.Contains(errs, n.addr[1]) || !strings.Contains(errs, "STOCKD_NODE") {
		t.Errorf("exit code %d\n%s", code, errs)
	}
}
