package caddymodule

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
)

// reportFields runs the commands that print JSON, and returns the fields of their output.
func (r *released) reportFields() surface {
	r.t.Helper()
	r.shell("548a8fb/reports.sh")
	s := surface{}
	for name, text := range readMatching(r.t, os.DirFS(filepath.Join(r.dir, "reports")), "*.json") {
		var value any
		if err := json.Unmarshal([]byte(text), &value); err != nil {
			r.t.Fatalf("%s: %v", name, err)
		}
		if name == "status.json" {
			// The elements of these lists come and go with time and load.
			status := value.(map[string]any)
			status["history"], status["alarms"] = nil, nil
		}
		s.addFields(name, value)
	}
	return s
}

// holdSeat holds a seat of the event gala without an API key, and returns the hold.
func (r *released) holdSeat(seat, ticketType string, header ...string) map[string]any {
	r.t.Helper()
	body := fmt.Sprintf(`{"items": [{"seat": %q, "type": %q}]}`, seat, ticketType)
	a := r.fan().do("POST", "/v1/events/gala/holds", body, append(header, "Idempotency-Key", uuid.NewString())...)
	if a.StatusCode != http.StatusCreated {
		r.t.Fatalf("hold %s: %d %s", seat, a.StatusCode, a.text)
	}
	return a.json(r.t)
}

// TestDataOfTheLastReleaseSurvivesAnUpgrade runs a sale with the released stockd, replaces the program, and continues
// with the same ledger, files, tokens and codes.
func TestDataOfTheLastReleaseSurvivesAnUpgrade(t *testing.T) {
	r, current := newReleased(t, releasedFile(t, "stockd")), testkit.Stockd(t)
	r.http = r.localValues.Replace("http://10.0.0.11:7101")
	r.env = append(r.env, "STOCKD_CONFIG=stockd.toml", "STOCKD_TLS_CA_FILE=ca.crt",
		"STOCKD_URL="+r.localValues.Replace("https://10.0.0.11:7101"))
	r.shell("548a8fb/setup.sh")
	key := strings.TrimSpace(read(t, filepath.Join(r.dir, "api.key")))
	r.env = append(r.env, "STOCKD_API_KEY="+key)
	old := r.serve()
	r.waitReady()
	r.shell("548a8fb/sale.sh")

	order := regexp.MustCompile(`ord_[0-9a-f-]+`).FindString(read(t, filepath.Join(r.dir, "sold.txt")))
	tickets := func() string {
		return r.fan().want(http.StatusOK, "GET", "/v1/orders/"+order+"/tickets", "", "Authorization", "Bearer "+key).text
	}
	ticketCode := regexp.MustCompile(`"code":\s*"([^"]+)"`)
	ticket := ticketCode.FindStringSubmatch(tickets())[1]
	if out := r.shell("548a8fb/scan.sh", "CODE="+ticket); !strings.Contains(out, "GREEN") {
		t.Fatalf("the first scan: %s", out)
	}
	hold := r.holdSeat("N-1-3", "adult")
	before := r.reportFields()

	r.install(current)
	migrate := exec.CommandContext(t.Context(), filepath.Join(r.dir, "bin/stockd"), "migrate")
	migrate.Dir, migrate.Env = r.dir, r.env
	commandOutput(t, migrate)
	old.stop()
	r.serve()
	r.waitReady()

	checkSuperset(t, before, r.reportFields(), "status.json.events[].slug (string)")
	if out := r.shell("548a8fb/scan.sh", "CODE="+ticket); !strings.Contains(out, "Scanned before: at gate north") {
		t.Errorf("the second scan: %s", out)
	}
	if got := ticketCode.FindStringSubmatch(tickets())[1]; got != ticket {
		t.Errorf("the ticket's code changed from %s to %s", ticket, got)
	}
	r.fan().want(http.StatusCreated, "POST", "/v1/holds/"+hold["id"].(string)+"/order",
		`{"buyer": {"name": "Buyer", "email": "buyer@example.org"}}`, "X-Hold-Token", hold["token"].(string))
	saleCode := strings.Fields(read(t, filepath.Join(r.dir, "codes.txt")))[0]
	r.holdSeat("N-1-4", "member", "X-Sale-Code", saleCode)
	out := r.shell("548a8fb/upgraded.sh")
	for _, want := range []string{"the ledger is what was published", "Scanned before", "everything adds up"} {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}
