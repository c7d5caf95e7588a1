//go:build compat

package caddymodule

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
)

// storedDeployments has an archive for each released schema and format level, with the ledger and the files that the
// release's stockd wrote during one sale. Their keys protect nothing else.
const storedDeployments = "testdata/released/stored"

// newDeployment is newReleased for a single node with TLS, whose API the visitors call directly.
func newDeployment(t *testing.T, stockd string) *released {
	t.Helper()
	r := newReleased(t, stockd)
	r.http = r.localValues.Replace("http://10.0.0.11:7101")
	r.env = append(r.env, "STOCKD_CONFIG=stockd.toml", "STOCKD_TLS_CA_FILE=ca.crt",
		r.localValues.Replace("STOCKD_URL=https://10.0.0.11:7101"), r.localValues.Replace("STOCKD_JOIN=10.0.0.11:7201"))
	return r
}

// file returns the content of a file of the deployment, without surrounding space.
func (r *released) file(name string) string {
	r.t.Helper()
	return strings.TrimSpace(read(r.t, filepath.Join(r.dir, name)))
}

// startNode starts the node, and gives the commands its API key.
func (r *released) startNode() *serverProcess {
	r.t.Helper()
	r.env = append(r.env, "STOCKD_API_KEY="+r.file("api.key"))
	node := r.serve()
	r.waitReady()
	return node
}

// run runs a program in the deployment's directory, and returns what it prints.
func (r *released) run(program string, args ...string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), program, args...)
	cmd.Dir, cmd.Env = r.dir, r.env
	return commandOutput(r.t, cmd)
}

// postgresTool runs psql or pg_dump on the ledger.
func (r *released) postgresTool(name string, args ...string) string {
	r.t.Helper()
	path, err := pgdev.Tool(name)
	if err != nil {
		r.t.Fatal(err)
	}
	return r.run(path, append(args, "--dbname="+r.dsn)...)
}

func (r *released) psql(args ...string) {
	r.t.Helper()
	r.postgresTool("psql", append(args, "--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--single-transaction")...)
}

// call sends a request with the operator's API key, and returns the response.
func (r *released) call(status int, method, path, body string, header ...string) response {
	r.t.Helper()
	return r.fan().want(status, method, path, body, append(header, "Authorization", "Bearer "+r.file("api.key"))...)
}

// reportFields returns the fields of the JSON output that 548a8fb/reports.sh has last written.
func (r *released) reportFields() surface {
	r.t.Helper()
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

// heldItem is a hold, as the API returns it.
type heldItem struct{ ID, Token string }

// hold holds an item, without an API key unless the header has one.
func (r *released) hold(event, item string, header ...string) (h heldItem) {
	r.t.Helper()
	a := r.fan().do("POST", "/v1/events/"+event+"/holds", `{"items": [`+item+`]}`,
		append(header, "Idempotency-Key", uuid.NewString())...)
	if a.StatusCode != http.StatusCreated || json.Unmarshal([]byte(a.text), &h) != nil {
		r.t.Fatalf("hold %s: %d %s", item, a.StatusCode, a.text)
	}
	return h
}

// order opens an order for a hold, with further fields of the request, and returns its path and its token.
func (r *released) order(h heldItem, fields string) (path, token string) {
	r.t.Helper()
	order := r.fan().want(http.StatusCreated, "POST", "/v1/holds/"+h.ID+"/order", "{"+fields+"}",
		"X-Hold-Token", h.Token).json(r.t)
	return "/v1/orders/" + order["id"].(string), order["token"].(string)
}

// firstTicket returns a field of the first ticket of the order that a command's output names.
func (r *released) firstTicket(output, field string) string {
	r.t.Helper()
	order := regexp.MustCompile(`ord_[0-9a-f-]+`).FindString(r.file(output))
	tickets := r.call(http.StatusOK, "GET", "/v1/orders/"+order+"/tickets", "").json(r.t)["tickets"].([]any)
	return tickets[0].(map[string]any)[field].(string)
}

// keepsakes are the things that buyers and staff hold across an upgrade. Schema 31 has only the ticket and one hold.
type keepsakes struct {
	Ticket               string
	Holds                []heldItem
	Order, OrderToken    string
	FeedCursor, DoorLink string
}

// runSale sets up the deployment and sells from it, and then stops the node. Level 0 uses only what schema 31 offers.
func (r *released) runSale(level int) {
	r.t.Helper()
	r.shell("548a8fb/setup.sh")
	if level > 0 {
		r.shell("4cb4abe/setup.sh")
		r.psql("--command", fmt.Sprint("UPDATE ledger.identity SET format_level = ", level))
	}
	node := r.startNode()
	var kept keepsakes
	if level > 0 {
		r.sellWithSchema55(&kept)
	}
	if level > 1 {
		r.shell("4cb4abe/level2.sh")
		h := r.hold("drop", `{"sku": "EU42"}`, "Authorization", "Bearer "+r.file("api.key"))
		r.call(http.StatusCreated, "POST", "/v1/holds/"+h.ID+"/payments", `{"provider": "shop", "reference": "PSP-1",
			"paid": true, "amount": 13900, "order": {"reference": "WEB-1", "metadata": {"cart": "7"}}}`,
			"X-Hold-Token", h.Token)
	}
	r.run("bin/stockd", "invoice", "make")
	r.shell("548a8fb/sale.sh")
	kept.Ticket = r.firstTicket("sold.txt", "code")
	if out := r.shell("548a8fb/scan.sh", "CODE="+kept.Ticket); !strings.Contains(out, "GREEN") {
		r.t.Fatalf("the first scan: %s", out)
	}
	kept.Holds = append(kept.Holds, r.hold("gala", `{"seat": "N-1-3", "type": "adult"}`))
	r.shell("548a8fb/reports.sh")
	node.stop()
	text, err := json.Marshal(kept)
	if err != nil {
		r.t.Fatal(err)
	}
	r.write("keepsakes.json", string(text))
}

// sellWithSchema55 stores a seller, a consent, billing details, a staff session, feed entries, scans and a door link.
func (r *released) sellWithSchema55(kept *keepsakes) {
	r.t.Helper()
	r.call(http.StatusOK, "PUT", "/v1/sellers/house", `{"name": "Harbour Events", "address": "1 Quay Street",
		"email": "tickets@example.org", "terms": {"text": "Each ticket admits one person."}}`, "If-Match", `"0"`)
	r.call(http.StatusCreated, "POST", "/v1/session", "")
	r.shell("4cb4abe/sale.sh")

	withKey := []string{"Authorization", "Bearer " + r.file("api.key")} // in place of a pass of the event's room
	kept.Order, kept.OrderToken = r.order(r.hold("fest", `{"seat": "S-1-2", "type": "adult"}`, withKey...),
		`"consent": {"version": 1}, "buyer": {"email": "ada@example.org",
			"billing": {"name": "Ada Ltd", "address": "2 Quay Street", "country": "IE"}}`)
	buyer := r.fan()
	payment := buyer.want(http.StatusCreated, "POST", kept.Order+"/payments",
		`{"provider": "sandbox", "return_url": "/"}`, "X-Order-Token", kept.OrderToken).json(r.t)
	buyer.want(http.StatusOK, "POST", payment["pay_url"].(string), `{"action": "success"}`)
	r.until("the feed has the issued order", func() bool {
		feed := r.call(http.StatusOK, "GET", "/v1/feed?type=order.issued", "")
		kept.FeedCursor, _ = feed.json(r.t)["next"].(string)
		return strings.Contains(feed.text, filepath.Base(kept.Order))
	})
	kept.Holds = append(kept.Holds, r.hold("fest", `{"area": "Lawn", "quantity": 2, "type": "adult"}`, withKey...))

	link := r.call(http.StatusCreated, "POST", "/v1/events/fest/door-links", `{"name": "east"}`).json(r.t)
	_, kept.DoorLink, _ = strings.Cut(link["path"].(string), "#")
	scan := uuid.NewString()
	r.call(http.StatusOK, "POST", "/v1/events/fest/door/scans", fmt.Sprintf(`{"gate": "east",
		"sent_at": "2090-08-04T18:10:00Z", "scans": [{"id": %q, "ticket": %q, "at": "2090-08-04T18:09:00Z"}]}`,
		scan, r.firstTicket("lawn.txt", "id")))
	r.call(http.StatusOK, "POST", "/v1/events/fest/door/scans/"+scan+"/undo", "")
}

// store writes a dump of the ledger and the deployment's files to an archive.
func (r *released) store(path string) {
	r.t.Helper()
	dump := r.postgresTool("pg_dump", "--no-owner", "--no-privileges")
	// These commands need a recent psql.
	r.write("ledger.sql", regexp.MustCompile(`(?m)^\\(un)?restrict .*\n`).ReplaceAllString(dump, ""))
	for _, name := range []string{"stockd.toml", "sold.txt", "lawn.txt", "invoice.txt", "goods.txt"} {
		if text, err := os.ReadFile(filepath.Join(r.dir, name)); err == nil { // not every level has every file
			r.write(name, r.manualValues.Replace(string(text)))
		}
	}
	r.run("bash", "-c", "rm -r bin site postgres.dsn ./*.pdf")
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	err := errors.Join(archive.AddFS(os.DirFS(r.dir)), archive.Close())
	if err == nil {
		err = os.WriteFile(path, packed.Bytes(), 0o600)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// restore reverses store.
func (r *released) restore(path string) {
	r.t.Helper()
	archive, err := zip.OpenReader(path)
	if err != nil {
		r.t.Fatal(err)
	}
	defer archive.Close()
	for _, file := range archive.File {
		if file.FileInfo().IsDir() {
			continue
		}
		text, err := fs.ReadFile(archive, file.Name)
		if err != nil {
			r.t.Fatal(err)
		}
		r.write(file.Name, string(text))
	}
	r.write("stockd.toml", r.localValues.Replace(r.file("stockd.toml")))
	r.psql("--file", "ledger.sql")
}

// TestReleasedScriptsRunASale runs the releases' scripts with the current stockd, at the newest format level.
//
// With FREEZE_SCHEMA, such as 00055, it runs at each level and stores the deployments. FREEZE_STOCKD names another
// program.
func TestReleasedScriptsRunASale(t *testing.T) {
	t.Parallel()
	schema, stockd := os.Getenv("FREEZE_SCHEMA"), cmp.Or(os.Getenv("FREEZE_STOCKD"), testkit.Stockd(t))
	first, last := ledger.FormatLevel, ledger.FormatLevel
	if schema == "00031" {
		first, last = 0, 0
	} else if schema != "" {
		first = 1
	}
	for level := first; level <= last; level++ {
		r := newDeployment(t, stockd)
		r.runSale(level)
		if out := r.run("bin/stockd", "reconcile"); !strings.Contains(out, "everything adds up") {
			t.Fatal(out)
		}
		if schema != "" {
			r.store(fmt.Sprintf("%s/%s-level%d.zip", storedDeployments, schema, max(level, 1)))
		}
	}
}

// TestStoredDeploymentsUpgrade continues each release's sale with the current stockd, and with the same ledger, files,
// tokens and codes.
func TestStoredDeploymentsUpgrade(t *testing.T) {
	t.Parallel()
	for name := range readMatching(t, os.DirFS(storedDeployments), "*.zip") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newDeployment(t, testkit.Stockd(t))
			r.restore(filepath.Join(storedDeployments, name))
			var kept keepsakes
			if err := json.Unmarshal([]byte(r.file("keepsakes.json")), &kept); err != nil {
				t.Fatal(err)
			}
			for _, h := range kept.Holds { // they have expired since they were stored
				r.psql("--command", `UPDATE ledger.holds SET deadline = now() + interval '1 hour',
					max_expires_at = now() + interval '1 hour' WHERE id = '`+strings.TrimPrefix(h.ID, "hold_")+`'`)
			}
			r.run("bin/stockd", "migrate")
			r.startNode()
			r.continueSale(kept)
			if kept.Order != "" {
				r.continueWithSchema55(kept)
			}
			r.run("bin/stockd", "migrate", "--finalize")
			r.order(r.hold("gala", `{"area": "Floor", "type": "adult"}`), "")
			r.run("bin/stockd", "reconcile")
		})
	}
}

func (r *released) continueSale(kept keepsakes) {
	r.t.Helper()
	before := r.reportFields()
	r.shell("548a8fb/reports.sh")
	checkSuperset(r.t, before, r.reportFields(), "status.json.events[].slug (string)")
	if out := r.shell("548a8fb/scan.sh", "CODE="+kept.Ticket); !strings.Contains(out, "Scanned before: at gate north") {
		r.t.Errorf("the second scan: %s", out)
	}
	if got := r.firstTicket("sold.txt", "code"); got != kept.Ticket {
		r.t.Errorf("the ticket's code changed from %s to %s", kept.Ticket, got)
	}
	for _, h := range kept.Holds {
		r.order(h, `"buyer": {"name": "Buyer", "email": "buyer@example.org"}`)
	}
	r.hold("gala", `{"seat": "N-1-4", "type": "member"}`, "X-Sale-Code", strings.Fields(r.file("codes.txt"))[0])
	out := r.shell("548a8fb/upgraded.sh")
	for _, want := range []string{"the ledger is what was published", "Scanned before", "everything adds up"} {
		if !strings.Contains(out, want) {
			r.t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

func (r *released) continueWithSchema55(kept keepsakes) {
	r.t.Helper()
	r.shell("4cb4abe/upgraded.sh")
	buyer := r.fan()
	for path, want := range map[string]string{
		kept.Order: `"consent"`, kept.Order + "/billing": "Ada Ltd", "/v1/events/fest/seller?version=1": "Harbour Events",
	} {
		a := buyer.want(http.StatusOK, "GET", path, "", "X-Order-Token", kept.OrderToken)
		if !strings.Contains(a.text, want) {
			r.t.Errorf("%s lacks %s: %s", path, want, a.text)
		}
	}
	r.until("the feed continues after the cursor", func() bool {
		return strings.Contains(r.call(http.StatusOK, "GET", "/v1/feed?type=refund.*&after="+kept.FeedCursor, "").text,
			"refund.decided")
	})
	r.fan().want(http.StatusOK, "POST", "/v1/door/session", fmt.Sprintf(`{"secret": %q}`, kept.DoorLink))
}
