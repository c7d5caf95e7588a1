package command

import (
	"strings"
	"testing"
)

// TestSupportCommands follows docs/storefront/support.md, with an order whose key was withdrawn.
func TestSupportCommands(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	n.putOnSale("0")
	held := n.mustCall("POST", "/v1/events/fest/holds", `{"buyer":{"documents":["X-1234"]},"items":[{"seat":"N-1-1"}]}`)
	number := n.mustCall("POST", "/v1/holds/"+held["id"].(string)+"/order",
		`{"reference":"WEB-1001","buyer":{"name":"Ada\u001b\nLovelace","email":"ada@example.org"}}`)["number"].(string)
	n.changeSecrets("withdraw", "1")
	setenv(t, "STOCKD_URL", "http://"+n.addr[0])
	key := " --api-key-file " + n.file("api")
	for _, step := range []struct {
		line, want string
		code       int
	}{
		{"order find lovelace ada" + key, "Ada Lovelace  ada@example.org", 0},
		{"order find WEB-1001" + key, "N-1-1   WEB-1001", 0},
		{"order find --json --event fest ada@example.org" + key, `"found_by":"address"`, 0},
		{"order link --site https://example.org/ " + number + key, "https://example.org/o/#sl1", 0},
		{"order correct lovelace lovelace@example.org" + key, "0 orders have the number", 2},
		{"order correct " + number + " lovelace@example.org" + key, "the address is lovelace@example.org", 0},
		{"erase --force --buyer lovelace@example.org --config " + n.config, "1 of contacts", 0},
		{"order find lovelace" + key, "no order was found", 1},
		{"order find " + number + key, "N-1-1", 0},
	} {
		if code, out, errs := stockd(t, strings.Fields(step.line)...); code != step.code ||
			!strings.Contains(out+errs, step.want) {
			t.Errorf("%+v exits with %d:\n%s%s", step, code, out, errs)
		}
	}
	if n.shutdown(); strings.Contains(n.errs.String(), "ovelace") {
		t.Errorf("the log names the buyer:\n%s", n.errs.String())
	}
}
