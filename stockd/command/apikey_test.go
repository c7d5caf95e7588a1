package command

import (
	"os"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/command/failure"
)

// TestAPIKeys creates, lists and revokes API keys.
func TestAPIKeys(t *testing.T) {
	t.Parallel()
	useEmptyLedger(t)
	expectOutput(t, failure.Done, []string{"apikey", "create", "--person", "a tester", "--role", "box_office,gate",
		"--scope", "gate,sell",
		"door"}, "trk_")
	expectOutput(t, failure.Done, []string{"apikey", "create", "--person", "a tester", "all"}, "trk_",
		"warning: without --role the key may do everything")
	expectOutput(t, failure.Misused, []string{"apikey", "create", "--person", "a tester", "door"}, "choose another name")
	expectOutput(t, failure.Done, []string{"apikey", "revoke", "door"}, "door is revoked")
	expectOutput(t, failure.Misused, []string{"apikey", "revoke", "door"}, "no key named", "stockd apikey list")
	expectOutput(t, failure.Done, []string{"apikey", "list"}, "NAME", "door  a tester  box_office,gate,sell",
		"all   a tester  ops", "  -\n")

	lost := []string{"apikey", "create", "--person", "a tester", "lost", "--out"}
	file := write(t, "old.key", strings.Repeat("an older key ", 9))
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, failure.Missing, append(lost, file+"/there.key"), "--out", "there.key")
	expectOutput(t, failure.Done, append(lost, file))
	expectOutput(t, failure.Misused, append(lost, file), "choose another name")
	expectOutput(t, failure.Misused, append(lost, file+".new"), "choose another name")
	if _, err := os.Stat(file + ".new"); !os.IsNotExist(err) {
		t.Errorf("the failed command left a key file behind: %v", err)
	}
	info, err := os.Stat(file)
	text, _ := os.ReadFile(file)
	if err != nil || info.Mode().Perm() != 0o600 || !strings.HasPrefix(string(text), "trk_") || len(text) != 48 {
		t.Errorf("%v %v %q", err, info, text)
	}

	create := []string{"apikey", "create", "--person", "a tester", "--organiser", "arts"}
	expectOutput(t, failure.Done, append(create, "--until", "2199-06-30", "theirs"), "trk_",
		"no event has the organiser arts yet",
		"the key may do everything with the events of arts")
	expectOutput(t, failure.Misused, append(create, "--until", "2026-06-30", "late"), "--until 2026-06-30 is in the past")
	expectOutput(t, failure.Misused, append(create, "--until", "30.6.2199", "late"), `"30.6.2199"`, "2027-06-30", "90d")
	expectOutput(t, failure.Misused, []string{"apikey", "create", "--person", "a tester", "--organiser", "The Arts", "x"},
		`"The Arts"`, "lower case letters")
	expectOutput(t, failure.Misused, []string{"apikey", "create", "--person", "a tester", "--organiser", "house", "x"},
		"invoice series")
	expectOutput(t, failure.Done, []string{"apikey", "list"}, "  arts       ", "  2199-07-01 00:00:00  -\n")
}

func TestParseExpiry(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"2026-12-31": "2027-01-01T00:00:00Z", "2027-02-28": "2027-03-01T00:00:00Z", "90d": "2027-03-31T12:00:00Z",
		"36h": "2027-01-02T00:00:00Z", "2027-06-30T18:00:00+02:00": "2027-06-30T16:00:00Z",
		"2026-12-30": "", "0d": "", "-1h": "", "2026-12-31T12:00:00Z": "", "2027-02-29": "", "2027": "", "tomorrow": "",
	} {
		end, err := parseExpiry(text, now)
		if got := end.UTC().Format(time.RFC3339); (err == nil) != (want != "") || err == nil && got != want {
			t.Errorf("%s: %s, %v; want %s", text, got, err, want)
		}
	}
}
