package command

import (
	"strings"
	"testing"
)

// TestRoomCommands follows docs/operate/access.md.
func TestRoomCommands(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	setenv(t, "STOCKD_URL", "http://"+n.addr[0])
	for _, step := range []struct {
		line, want string
		code       int
	}{
		{"assign arts-hall arts", "arts-hall arts yes - no", 0},
		{"open festival jazz arts --reason summer", "festival (operator) yes arts,jazz no", 0},
		{"withdraw festival jazz", "festival (operator) yes arts no", 0},
		{"withdraw arts-hall arts", "warning: arts owns the room", 0},
		{"withdraw festival jaz", "warning: The room was not open to jaz", 0},
		{"withdraw festivl jazz", "There is no room", 1},
		{"assign arts-hall --operator", "arts-hall (operator)", 0},
		{"list", "arts-hall (operator) yes - no festival", 0},
		{"list --json", `"open_to": [ "arts" ]`, 0},
		{"open festivl arts", "is new: no event or edge", 0},
		{"assign arts-hall", "either an organiser, or --operator", 2},
	} {
		code, out, errs := stockd(t, strings.Fields("room "+step.line+" --api-key-file "+n.file("api"))...)
		if code != step.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), step.want) {
			t.Errorf("%+v exits with %d:\n%s%s", step, code, out, errs)
		}
	}
	n.shutdown()
}
