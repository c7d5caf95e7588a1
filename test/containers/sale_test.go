//go:build deploy

package containers

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/ledger/pgdev"
)

// startPostgres starts a server with TLS and passwords, runs users.sql on it, and forwards the gateway's port 5432
// to it.
func startPostgres(t *testing.T, n *network, usersSQL string) {
	t.Helper()
	port := 6000 + int(n.gateway.As4()[2])
	server := testkit.StartPostgres(t, pgdev.Options{Durable: true, Port: port, MaxConnections: 200})
	data := strings.TrimSpace(psql(t, server, "-c", "SHOW data_directory"))
	writeFile(t, data, "pg_hba.conf", "local all all trust\nhost all all all scram-sha-256\n")
	stockd(t, "keys", "authority", "--out", data+"/ca.key")
	stockd(t, "keys", "certificate", data+"/ca.key", "postgres", "--out", data+"/server.key")
	run(t, "chown", "--reference", data, data+"/server.key")
	psql(t, server, "-c", "ALTER SYSTEM SET ssl_cert_file = 'server.key'", "-c", "ALTER SYSTEM SET ssl = on",
		"-c", "SELECT pg_reload_conf()", "-f", usersSQL)

	listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(n.gateway, 5432)))
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // ends when either side disconnects
		to.Close()
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			backend, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
			if err != nil {
				client.Close()
				continue
			}
			go forward(client, backend)
			go forward(backend, client)
		}
	}()
}

func psql(t *testing.T, server *pgdev.Server, args ...string) string {
	t.Helper()
	program, err := pgdev.Tool("psql")
	check(t, err)
	return run(t, program, append([]string{"-XAt", "-v", "ON_ERROR_STOP=1", "-d", server.DSN("postgres")}, args...)...)
}

// operator runs commands against a node's API.
type operator struct {
	t       *testing.T
	keyFile string
}

func newOperator(t *testing.T, apiKey string) operator {
	return operator{t, writeFile(t, t.TempDir(), "api.key", apiKey)}
}

func (o operator) run(node *container, args ...string) string {
	o.t.Helper()
	return stockd(o.t, append(args, fmt.Sprintf("--url=http://%s:7101", node.addr), "--api-key-file="+o.keyFile)...)
}

// openSale creates the event "spring-tour", with the seats A-1-1 to A-1-3, behind the room "spring-tour".
func (o operator) openSale(node *container) {
	o.t.Helper()
	chart := writeFile(o.t, o.t.TempDir(), "hall.csv",
		"section,row,seat,category\nA,1,1,Gold\nA,1,2,Gold\nA,1,3,Gold\n")
	o.run(node, "event", "create", chart, "--name=Concert", "--slug=spring-tour", "--room=spring-tour", "--open",
		"--price=Gold=50", "--starts-at=2040-05-01 20:00", "--time-zone=UTC", "--currency=EUR")
}

// awaitCluster waits until every node has exactly the given nodes as its members.
func awaitCluster(nodes ...*container) {
	for _, node := range nodes {
		node.await("the gossip has all nodes", func() bool {
			_, metrics := get(node.t, http.DefaultTransport, fmt.Sprintf("http://%s:7101/metrics", node.addr))
			return strings.Contains(metrics, fmt.Sprintf("\nstockd_members %d\n", len(nodes)))
		})
	}
}

// visitor returns a transport that connects to addr, whatever the URL's host, and starts each connection with preface.
func visitor(t *testing.T, addr, authorityFile, preface string) *http.Transport {
	t.Helper()
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(readFile(t, authorityFile))) {
		t.Fatalf("%s has no certificate", authorityFile)
	}
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			if err == nil {
				_, err = io.WriteString(conn, preface)
			}
			return conn, err
		}}
}

// get returns a response's status and body, or 0 and the error.
func get(t *testing.T, transport http.RoundTripper, url string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	check(t, err)
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, response.Header.Get("Location") + string(body)
}

// expect checks a response's status, and that its Location or body contains the text.
func expect(t *testing.T, transport http.RoundTripper, url string, status int, text string) {
	t.Helper()
	if got, body := get(t, transport, url); got != status || !strings.Contains(body, text) {
		t.Errorf("%s: got %d %.300q, want %d with %q", url, got, body, status, text)
	}
}

// expectPrivate checks that the site serves the shop, but neither metrics nor admin pages.
func expectPrivate(t *testing.T, transport http.RoundTripper, site string) {
	t.Helper()
	expect(t, transport, site+"/", http.StatusOK, "<html")
	expect(t, transport, site+"/metrics", http.StatusNotFound, "")
	expect(t, transport, site+"/admin", http.StatusNotFound, "")
}

// buy waits in the queue, buys a seat and fetches its ticket.
func buy(t *testing.T, transport http.RoundTripper, site, seat string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testkit.Timeout)
	defer cancel()
	buyer := shop.New(shop.Options{URL: site, Transport: transport, Solves: true})
	check(t, buyer.Enter(ctx, "spring-tour", nil))
	hold, err := buyer.Hold(ctx, "spring-tour", shop.HoldRequest{Items: []shop.HoldItem{{Seat: seat}}})
	check(t, err)
	order, err := buyer.Order(ctx, hold, shop.Buyer{Name: "Buyer", Email: "buyer@example.org"})
	check(t, err)
	payment, err := buyer.Pay(ctx, order, "sandbox", "/tickets")
	check(t, err)
	_, err = buyer.Press(ctx, payment, "success")
	check(t, err)
	tickets, err := buyer.AwaitTickets(ctx, order)
	check(t, err)
	if len(tickets) != 1 || tickets[0].Seat != seat {
		t.Fatalf("got the tickets %+v, want one for %s", tickets, seat)
	}
}
