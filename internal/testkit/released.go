package testkit

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// ReleaseOfSchema31 is the commit of an earlier release. Its processes are not supported, but its data and files are.
const ReleaseOfSchema31 = "548a8fb931eaf691086111a37cb3cc59c54d078f"

// LastRelease selects the commit in the file RELEASED.
const LastRelease = ""

// Released returns the path of a file of a release; scripts/released.sh lists the names. The first call in a checkout
// builds the file from the git history.
func Released(t testing.TB, release, name string) string {
	t.Helper()
	SkipIfShort(t, "builds a release")
	output := func(program string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", cmd, err)
		}
		return strings.TrimSpace(string(out))
	}
	return output(filepath.Join(filepath.Dir(output("go", "env", "GOMOD")), "scripts", "released.sh"), name, release)
}
