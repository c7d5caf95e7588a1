//go:build deploy && linux

package install

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/ledger/pgdev"
)

// commandsMax is the number of commands that the guide may take from installed packages to a running sale.
const commandsMax = 12

var nodes = []string{"10.0.0.11", "10.0.0.12", "10.0.0.13"}

// eventYear matches the year of the example date, which the test replaces so that it passes in any year.
var eventYear = regexp.MustCompile(`--starts-at "\d{4}`)

// TestMain restarts the test as the first process of new namespaces. When it exits, the kernel ends all servers and
// discards all mounts.
func TestMain(m *testing.M) {
	if os.Getpid() == 1 && os.Getenv("IN_NAMESPACES") != "" {
		os.Exit(m.Run())
	}
	if err := runInNamespaces(); err != nil {
		fmt.Fprintln(os.Stderr, "run the test in namespaces (use make test-install):", err)
		os.Exit(1)
	}
}

func runInNamespaces() error {
	initdb, err := pgdev.Tool("initdb")
	if err != nil {
		return err
	}
	cmd := exec.Command(os.Args[0], os.Args[1:]...) //nolint:noctx // the child has the test's timeout
	cmd.Env = []string{"IN_NAMESPACES=1", "STOCKD=" + os.Getenv("STOCKD"), "CADDY=" + os.Getenv("CADDY"),
		"PATH=/usr/local/bin:" + filepath.Dir(initdb) + ":/usr/sbin:/usr/bin:/sbin:/bin"}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL,
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID}
	return cmd.Run()
}

// readSteps returns the guide's section Steps, and its code blocks.
func readSteps(t *testing.T) (section string, blocks []string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/operate/install.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ = strings.Cut(string(text), "\n## Steps\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, strings.ReplaceAll(m[1], "\\\n", ""))
	}
	return section, blocks
}

// TestCommandCount counts a pipeline as one command, and each part of a list as its own, even inside quotes.
func TestCommandCount(t *testing.T) {
	section, blocks := readSteps(t)
	loop, separator := regexp.MustCompile(`^for \w+ in (.+); do$`), regexp.MustCompile(`&&|\|\||;|\$\(`)
	typed, executed, repeats := 0, 0, 1
	for line := range strings.Lines(strings.Join(blocks, "")) {
		line = strings.TrimSpace(line)
		if m := loop.FindStringSubmatch(line); m != nil {
			repeats = len(strings.Fields(m[1]))
		} else if line == "done" {
			repeats = 1
		} else {
			n := len(separator.Split(line, -1))
			typed, executed = typed+n, executed+n*repeats
		}
	}
	t.Logf("%d commands typed, %d executed", typed, executed)
	if typed > commandsMax {
		t.Errorf("the guide has %d commands, want at most %d", typed, commandsMax)
	}
	for _, want := range []string{fmt.Sprintf("type %d commands", typed), fmt.Sprintf("%d run in total", executed)} {
		if !strings.Contains(section, want) {
			t.Errorf("the guide lacks %q", want)
		}
	}
}

// shell runs commands on the workstation, in dir, and returns their output.
func shell(t *testing.T, dir, commands string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", commands)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return string(out)
}

func TestGuideSellsTicket(t *testing.T) {
	if out, err := exec.CommandContext(t.Context(), "testdata/machines.sh").CombinedOutput(); err != nil {
		t.Fatalf("create the machines: %v\n%s", err, out)
	}
	defer func() {
		if t.Failed() {
			t.Log(shell(t, "/run/logs", "tail -n 20 *"))
		}
	}()
	dir := t.TempDir()
	_, blocks := readSteps(t)
	for _, block := range blocks {
		if strings.HasPrefix(block, "stockd event create") {
			awaitCluster(t, dir)
			awaitReady(t)
		}
		block = eventYear.ReplaceAllString(block, fmt.Sprintf(`--starts-at "%d`, time.Now().Year()+1))
		out := shell(t, dir, strings.ReplaceAll(block, "tickets.example.com", "tickets.internal"))
		if strings.Contains(out, "Check the year") {
			t.Errorf("%s: %s", block, out)
		}
	}
	if out := shell(t, dir, "ssh 10.0.0.21 find /etc/ticketrush -type f -not -user root"); out != "" {
		t.Errorf("root does not own these files of the edge: %s", out)
	}
	buyTicket(t, dir)
	shell(t, dir, "STOCKD_POSTGRES_FILE=cluster/operator/audit.dsn stockd reconcile")

	// The same nodes, configured as in a container: wildcard listeners, one name for all, and a Service's variables.
	for _, node := range nodes {
		shell(t, dir, "ssh "+node+" systemctl stop stockd")
	}
	for _, node := range nodes {
		shell(t, dir, `sed 's/"{ip}:/":/; s/^join = .*/join = ["nodes.internal:7201"]/' cluster/node/stockd.toml |
			ssh `+node+` tee /etc/ticketrush/stockd.toml
			ssh `+node+` STOCKD_SERVICE_HOST=10.0.0.99 STOCKD_PORT=tcp://10.0.0.99:7101 systemctl enable --now stockd`)
	}
	awaitCluster(t, dir)
	buyTicket(t, dir)
}

// awaitCluster waits until each node knows all nodes by their host names and private addresses.
func awaitCluster(t *testing.T, dir string) {
	t.Helper()
	key := strings.TrimSpace(shell(t, dir, "cat cluster/operator/api.key"))
	for _, node := range nodes {
		api := shop.New(shop.Options{URL: "http://" + node + ":7101", Key: key, Retry: shop.Once})
		testkit.Until(t, node+" knows all nodes", func() bool {
			var status struct {
				Nodes []struct {
					ID, Addr string
					Alive    bool
				}
			}
			_, _, err := api.Do(t.Context(), shop.Call{Method: http.MethodGet, Path: "/admin/status", Into: &status})
			for i, peer := range nodes {
				if !strings.Contains(fmt.Sprint(status.Nodes), fmt.Sprintf("{n%d %s:7101 true}", i+1, peer)) {
					return false
				}
			}
			return err == nil
		})
	}
}

// awaitReady waits until each node has its share of the partitions.
func awaitReady(t *testing.T) {
	t.Helper()
	for _, node := range nodes {
		api := shop.New(shop.Options{URL: "http://" + node + ":7101", Retry: shop.Once})
		testkit.Until(t, node+" is ready", func() bool {
			status, err := api.Open(t.Context(), "/readyz")
			return err == nil && status == http.StatusOK
		})
	}
}

// newBuyer returns a client of the edge, once that serves the shop over TLS.
func newBuyer(t *testing.T, dir string) (buyer *shop.Client) {
	t.Helper()
	testkit.Until(t, "the edge serves the shop", func() bool {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(shell(t, dir,
			"ssh 10.0.0.21 cat /var/lib/ticketrush-caddy/caddy/pki/authorities/local/root.crt || true")))
		buyer = shop.New(shop.Options{URL: "https://tickets.internal",
			Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}})
		status, err := buyer.Open(t.Context(), "/")
		return err == nil && status == http.StatusOK
	})
	return buyer
}

// buyTicket makes one purchase through the edge, from the waiting room to the ticket.
func buyTicket(t *testing.T, dir string) {
	t.Helper()
	must := func(step string, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
	}
	ctx, buyer := t.Context(), newBuyer(t, dir)
	seat := shop.HoldRequest{Best: &shop.BestAvailable{Quantity: 1}}
	if _, err := buyer.Hold(ctx, "spring-tour", seat); err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("a hold without a pass: got %v, want status 403", err)
	}
	must("enter", buyer.Enter(ctx, "spring-tour", nil))
	if status, err := buyer.Open(ctx, "/buy/"); err != nil || status != http.StatusOK {
		t.Errorf("the shop's page: status %d, %v", status, err)
	}
	hold, err := buyer.Hold(ctx, "spring-tour", seat)
	must("hold", err)
	order, err := buyer.Order(ctx, hold, shop.Buyer{Email: "buyer@example.com"})
	must("order", err)
	payment, err := buyer.Pay(ctx, order, "sandbox", "/")
	must("start the payment", err)
	_, err = buyer.Press(ctx, payment, "success")
	must("pay", err)
	tickets, err := buyer.AwaitTickets(ctx, order)
	must("get the ticket", err)
	if len(tickets) != 1 || tickets[0].Code == "" || tickets[0].Seat != hold.Items[0].Seat {
		t.Errorf("tickets %+v for %+v", tickets, hold.Items)
	}
}
