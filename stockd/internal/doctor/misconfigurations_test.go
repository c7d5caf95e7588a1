package doctor_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/internal/pgtest"
	"ticketrush/ledger"
	"ticketrush/stockd/cluster"
	"ticketrush/test/freeport"
)

// misconfiguration sets up one mistake, and checks how a start or `stockd doctor` reports it.
type misconfiguration struct {
	name string
	test func(d *deployment)
}

// expect fails unless the output contains all texts.
func (d *deployment) expect(output string, texts ...string) {
	d.t.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			d.t.Errorf("the output lacks %q:\n%s", text, output)
		}
	}
}

// expectExit waits for a program to exit, and checks its exit code and output.
func (p *process) expectExit(code int, texts ...string) {
	p.d.t.Helper()
	p.until("it exits", p.exited)
	p.d.expect(fmt.Sprintf("%s\nexit code %d", p.output(), p.cmd.ProcessState.ExitCode()),
		append(texts, fmt.Sprint("exit code ", code))...)
}

func TestMisconfigurationsAreReported(t *testing.T) {
	t.Parallel()
	for _, table := range [][]misconfiguration{postgresMistakes, nodeMistakes, edgeMistakes, saleMistakes,
		typingMistakes()} {
		for _, m := range table {
			t.Run(m.name, func(t *testing.T) {
				t.Parallel()
				m.test(newDeployment(t))
			})
		}
	}
}

var postgresMistakes = []misconfiguration{
	{"standbys", func(d *deployment) {
		ctx := d.t.Context()
		primary, err := startServer(ctx)
		check(d.t, err)
		defer primary.Close()
		d.withLedgerOn(primary)
		standby, err := primary.NewStandby(ctx, pgtest.Asynchronous)
		check(d.t, err)
		defer standby.Close()
		both := "STOCKD_POSTGRES=" + d.dsn(standby.Addr(), primary.Addr())

		const asynchronous = "all standbys of Postgres are asynchronous"
		d.expect(d.node(both).output(), asynchronous)
		d.expect(d.doctor(both), "error (replication): ledger\n  "+asynchronous, "Fix: Set synchronous_standby_names",
			"state_file is not set", "exit code 1")
		d.expect(d.doctor(both, "STOCKD_LEDGER_REPLICATION=asynchronous"),
			"warning (replication): ledger\n  "+asynchronous, "differ in ledger_replication")

		onlyStandby := "STOCKD_POSTGRES=" + d.dsn(standby.Addr())
		d.startNode(onlyStandby).expectExit(3, "is a standby: connect to the primary")
		d.expect(d.doctor(onlyStandby), "is a standby: connect to the primary", "checked node n1", "exit code 1")
		d.nodes[0].kill()

		check(d.t, primary.SetMode(ctx, pgtest.Synchronous))
		if out := d.doctor(both); strings.Contains(out, "error (replication)") {
			d.t.Errorf("a synchronous standby is reported:\n%s", out)
		}
		check(d.t, standby.Promote(ctx))
		check(d.t, primary.Await(ctx, "SELECT count(*) = 0 FROM pg_stat_replication"))
		d.expect(d.doctor(), "no standby is connected, so every commit waits", "synchronous_standby_names contains *")
		d.expect(d.doctor(both), "Several servers are primaries", "exit code 1")
	}},
	{"silent host in the connection string", func(d *deployment) {
		silent := listen(d.t, func(net.Conn) { <-d.t.Context().Done() })
		d.expect(d.withLedger().doctor("STOCKD_POSTGRES="+d.dsn(silent, d.server.Addr()), "--timeout", "500ms"),
			"unreachable (replication): Postgres at "+silent, "exit code 3")
	}},
	{"settings of the database user", func(d *deployment) {
		d.withLedger().sql("ALTER ROLE NAME SET synchronous_commit = local; ALTER ROLE NAME SET statement_timeout = '4s';" +
			"ALTER ROLE NAME CONNECTION LIMIT 11")
		d.expect(d.run("stockd", "serve", "--check", "--config", d.config), "synchronous_commit is local")
		d.expect(d.doctor(), "synchronous_commit is local", "Fix: Set it to on.", "statement_timeout is 4s",
			"Raise the database user's CONNECTION LIMIT to 12", "exit code 1")
		d.sql("REVOKE ledger_stockd FROM NAME")
		d.expect(d.doctor(), "Grant it the roles ledger_stockd and ledger_checkout", "exit code 1")
	}},
	{"max_connections", func(d *deployment) {
		const pool = "STOCKD_POSTGRES_CONNECTIONS=100"
		d.withLedger().node(pool)
		d.expect(d.node(pool).output(), "max_connections is 200, but 229 are needed")
		d.expect(d.doctor(), "max_connections is 200, and the nodes may open 216", "Raise max_connections to 229",
			"exit code 1")
	}},
	{"hidden timeline", func(d *deployment) {
		d.withLedger().sql("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC")
		d.expect(d.node().output(), "Postgres hides its timeline")
		d.expect(d.doctor(), "Postgres hides its timeline", "grant EXECUTE", "exit code 0")
		d.expect(d.doctor("--strict"), "exit code 1")
	}},
	{"connection pooler", func(d *deployment) {
		pooler := "STOCKD_POSTGRES=" + d.withLedger().dsn(listen(d.t, rejectLikePgBouncer))
		d.startNode(pooler).expectExit(3, "PgBouncer", "connect to Postgres directly")
		d.expect(d.doctor(pooler), "PgBouncer", "Fix: Name Postgres itself", "exit code 1")
	}},
	{"halted ledger", func(d *deployment) {
		d.withLedger().sql("UPDATE ledger.identity SET halted_at = now(), halt_reason = 'a flush is missing'")
		d.expect(d.doctor(), "Sales are halted: a flush is missing", "stockd restored --lost", "exit code 1")
	}},
}

var nodeMistakes = []misconfiguration{
	{"foreign secrets", func(d *deployment) {
		d.withLedger().node()
		d.keys("new", "--out", "other")
		d.startNode("STOCKD_SECRETS_FILE=other").expectExit(2, "secrets_file", "copy the file from one of them")
		d.expect(d.doctor("STOCKD_SECRETS_FILE=other"), "secrets_file shares no key", "exit code 1")
		d.keys("internal", "--out", "other-internal")
		d.expect(d.doctor("STOCKD_INTERNAL_KEY_FILE=other-internal"), "rejects this configuration's internal key")
	}},
	{"different room keys and settings, few files, sandbox", func(d *deployment) {
		d.withLedger().node()
		d.keys("new", "--out", "other")
		second := d.node("STOCKD_ROOM_KEYS_FILE=other", "STOCKD_KEEP_ACCESS=9d", "STOCKD_SANDBOX=true",
			"FILES=2000", "STOCKD_CONNECTIONS_MAX=5000")
		d.expect(second.output(), "may open 2000 files")
		d.expect(d.doctor(), "differ in room_keys_file: [configuration, node n1", "differ in keep_access",
			"warning (files): node n2", "Raise LimitNOFILE (systemd) or ulimit -n to 8000", "Set sandbox = false")
	}},
	{"account keys without a signing key", func(d *deployment) {
		d.withLedger().write("jwks", `{"keys": [{"kty": "RSA", "use": "enc", "kid": "a", "n": "AQAB", "e": "AQAB"}]}`)
		d.startNode("STOCKD_ACCOUNT_KEYS_FILE=jwks").expectExit(2, "account_keys_file")
		d.expect(d.doctor("STOCKD_ACCOUNT_KEYS_FILE=jwks"), "account_keys_file", "exit code 2")
	}},
	{"same name twice", func(d *deployment) {
		first := d.withLedger().node("STOCKD_SESSION_TTL=3s")
		d.startNode("STOCKD_NODE=n1").expectExit(2, "another process is running under this name", d.addrs[1])
		first.kill()
		d.node("STOCKD_NODE=n1").kill() // it returns at once, at other addresses
		d.node("STOCKD_NODE=n1")
	}},
	{"same name twice, started together", func(d *deployment) {
		// The silent seed delays each node between its check of the name and its first session.
		env := []string{"STOCKD_NODE=n1", "STOCKD_SESSION_TTL=3s",
			"STOCKD_JOIN=" + listen(d.t, func(net.Conn) { <-d.t.Context().Done() })}
		winner, loser := d.withLedger().startNode(env...), d.startNode(env...)
		opened := func(p *process) bool { return strings.Contains(p.output(), "a session was opened") }
		for _, p := range d.nodes {
			p.until("it has a session or exits", func() bool { return p.exited() || opened(p) })
		}
		if opened(winner) == opened(loser) {
			d.t.Fatalf("want one running node:\n%s\n%s", winner.output(), loser.output())
		} else if opened(loser) {
			loser = winner
		}
		loser.expectExit(2, "another process is running under this name")
	}},
	{"join with the internal port", func(d *deployment) {
		const noSeed = "no gossip seed answers"
		// A first node cannot tell a wrong seed from one that has not started, so it sells.
		d.expect(d.withLedger().node("STOCKD_JOIN="+freeport.Addr()).await("/readyz", noSeed), "200 ")
		second := d.startNode("STOCKD_JOIN=" + d.addrs[1])
		d.expect(second.await("/readyz", noSeed), "503 ")
		d.expect(second.output(), `level=WARN msg="`+noSeed)
		d.expect(d.doctor(), "The gossip seed "+d.addrs[1]+" does not answer", "Gossip does not reach n2", "exit code 1")
	}},
	{"seed that is down", func(d *deployment) {
		seed := freeport.Addr()
		d.withLedger().node("STOCKD_JOIN=" + seed)
		d.expect(d.doctor(), "unreachable (cluster): seed "+seed, "exit code 3")
	}},
	{"different gossip keys", func(d *deployment) {
		d.withLedger().node()
		d.keys("gossip", "--out", "gossip")
		d.startNode("STOCKD_GOSSIP_KEY_FILE=gossip").awaitLog("a session was opened")
		if r := d.report(); len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Problem, "gossip_key_file") {
			d.t.Errorf("want the gossip key as the only finding: %+v", r.Findings)
		}
	}},
	{"a node's configuration on another machine", func(d *deployment) {
		d.withLedger()
		d.expect(d.doctor("STOCKD_SECRETS_FILE=missing"), "Fix: Run stockd doctor on a node", "exit code 2")
	}},
	{"node on another ledger", func(d *deployment) {
		d.withLedger().node()
		other := newDeployment(d.t).withLedger()
		d.startNode("STOCKD_POSTGRES=" + other.dsn(d.server.Addr())).awaitLog("a session was opened")
		d.nodes[0].awaitLog("members=2")
		d.expect(d.doctor(), "The node has no session in this ledger", "exit code 1")
	}},
	{"old version after finalizing", func(d *deployment) {
		d.withLedger().node()
		addrs := freeport.Addrs(3)
		old, err := cluster.Start(cluster.Config{Self: client.Node{ID: "n2", API: addrs[0], Internal: addrs[1]},
			FormatLevel: 1, Bind: addrs[2], Join: d.addrs[2:], SuspectFor: time.Minute})
		check(d.t, err)
		defer old.Close()
		d.nodes[0].awaitLog("members=2")
		d.expect(d.doctor(), "error (versions): node n2", "Upgrade stockd on that node", "exit code 1")
		d.run("STOCKD_POSTGRES="+pgtest.DSN(d.name, d.server.Addr()), "stockd", "apikey", "create", "ops", "--person",
			"a test", "--out", "api")
		d.expect(d.run("stockd", "status", "--url", "http://"+d.addrs[0], "--api-key-file", "api"),
			"\nn2 ", fmt.Sprintf("Node n2 runs an older version and cannot sell: it supports format level 1, and the "+
				"ledger has level %d", ledger.FormatLevel))
	}},
	{"certificates", func(d *deployment) {
		d.withLedger().keys("authority", "--out", "ca.key")
		d.keys("authority", "--out", "other.key")
		text, _, err := transit.Issue(d.file("ca.key"), []string{"127.0.0.1"}, 72*time.Hour)
		check(d.t, err)
		d.write("node.pem", string(text))
		first := d.node("STOCKD_TLS_CERT_FILE=node.pem", "STOCKD_TLS_CA_FILE=ca.crt")
		first.awaitLog("TLS certificate expires soon")
		d.expect(d.doctor("STOCKD_TLS_CA_FILE=ca.crt"), "The certificate expires at", "stockd keys certificate")
		d.expect(d.doctor("STOCKD_TLS_CA_FILE=other.crt", "--site", "https://"+d.addrs[0]),
			"error (certificates): node n1", "is not in other.crt", "error (certificates): site "+d.addrs[0])
	}},
}

var edgeMistakes = []misconfiguration{
	{"edge with other room keys", func(d *deployment) {
		d.withLedger().node()
		d.keys("new", "--out", "other")
		edge := d.startEdge(edgeConfig{global: d.clustered("other")})
		var out string
		edge.until("the edge has reached the room's owner", func() bool {
			out = d.doctor("--edge", edge.addrs[1])
			return strings.Contains(out, "stockd and this edge have different keys")
		})
		d.expect(out, "Room sale is not ready", "and [edge "+edge.addrs[1]+"]", "exit code 1")
	}},
	{"wrong edge key", func(d *deployment) {
		d.withLedger().node()
		d.keys("internal", "--out", "other")
		d.keys("edge", "other", "--out", "other.key")
		edge := d.startEdge(edgeConfig{global: d.stockdOption("room", "other.key", d.addrs[1])})
		edge.awaitLog(`"why":"the nodes reject the edge's key`)
		d.expect(d.doctor("--edge", edge.addrs[1]), "The nodes reject the edge's key", "stockd keys edge",
			"errors: 1, unreachable: 0, warnings: 0")
		if n := strings.Count(edge.output(), "cannot fetch the routes"); n > 1+int(time.Since(edge.started).Minutes()) {
			d.t.Errorf("the log has %d warnings, want one per minute", n)
		}
	}},
	{"API port at the edge, internal key as the edge key", func(d *deployment) {
		d.withLedger().node()
		closed := freeport.Addr()
		edge := d.edge(edgeConfig{global: d.stockdOption("room", "internal", d.addrs[0], closed, d.addrs[1])})
		d.expect(d.doctor("--edge", edge.addrs[1]), "cannot use the stockd address "+d.addrs[0],
			"cannot use the stockd address "+closed, "a node's rights", "errors: 0, unreachable: 2, warnings: 1")
		edge = d.startEdge(edgeConfig{global: d.stockdOption("room", "internal", d.addrs[0])})
		d.expect(d.doctor("--edge", edge.addrs[1]), "port 7301", "errors: 1, unreachable: 0, warnings: 0")
	}},
	{"Postgres is down, so the room is not ready", func(d *deployment) {
		server, err := startServer(d.t.Context())
		check(d.t, err)
		stop := sync.OnceValue(server.Close)
		defer stop()
		d.withLedgerOn(server).node()
		check(d.t, stop())
		r := d.report("--edge", d.startEdge(edgeConfig{global: d.clustered("room")}).addrs[1])
		if n := len(r.Findings); n < 2 || r.Findings[0].Check != "postgres" || r.Findings[n-1].Check != "rooms" ||
			!strings.Contains(r.Findings[n-1].Fix, "Postgres") {
			d.t.Errorf("want Postgres first, and the room last as its consequence: %+v", r.Findings)
		}
	}},
	{"untrusted proxy, forward auth at the site, few files", func(d *deployment) {
		edge := d.edge(edgeConfig{env: []string{"FILES=1024"}})
		edge.request(http.MethodPost, "/.wr/v1/sale/join", "X-Forwarded-For", "203.0.113.7")
		edge.request(http.MethodGet, "/.wr/v1/sale/check")
		d.expect(edge.request(http.MethodGet, "/auth", "X-Forwarded-Uri", "/deep", "Accept", "text/html"), "401 ")
		d.expect(d.doctor("--edge", edge.addrs[1]), "error (proxies)", "requests from 127.0.0.1", "add it to trusted_proxies",
			"point it at /.wr/v1/sale/check", "untrusted forward-auth request", "may open 1024 files", "exit code 1")
	}},
	{"reCAPTCHA v3 keys", func(d *deployment) {
		provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Write([]byte(`{"success":true,"score":0.9}`))
		}))
		defer provider.Close()
		edge := d.edge(edgeConfig{
			room: "max_active 1\nplaces 0 {\nprivate\n}\nproof " + provider.URL + "/recaptcha key secret"})
		d.expect(d.doctor("--edge", edge.addrs[1]), "no findings")
		edge.until("a queue has formed, and the edge has verified a token", func() bool {
			jar, _ := cookiejar.New(nil)
			for _, body := range []string{`{}`, `{"captcha":"token"}`} {
				resp, err := (&http.Client{Jar: jar}).Post("http://"+edge.addrs[0]+"/.wr/v1/sale/join", "application/json",
					strings.NewReader(body))
				check(d.t, err)
				resp.Body.Close()
			}
			return strings.Contains(edge.output(), "reCAPTCHA returned a score")
		})
		d.expect(d.doctor("--edge", edge.addrs[1]), "warning (services)", "as v3 keys do", "Fix: Configure proof")
	}},
	{"cookie_domain of another site", func(d *deployment) {
		edge := d.startEdge(edgeConfig{room: "cookie_domain example.com"})
		d.expect(edge.output(), "cookie_domain does not cover this host of the site")
		edge.await("/", "421 ")
		d.expect(d.doctor("--edge", edge.addrs[1]), "outside its cookie_domain")
	}},
	{"two edges without stockd", func(d *deployment) {
		first, second := d.edge(edgeConfig{storage: "shared"}), d.edge(edgeConfig{})
		d.expect(d.doctor("--edge", first.addrs[1], "--edge", second.addrs[1]), "a separate queue at each edge",
			"exit code 1")
		standby := d.startEdge(edgeConfig{storage: "shared"})
		d.expect(d.doctor("--edge", first.addrs[1], "--edge", standby.addrs[1]), "no findings", "exit code 0")
	}},
	{"edge with a wrong clock", func(d *deployment) {
		edge := d.edge(edgeConfig{})
		// A process cannot have a clock of its own, so a proxy shifts the edge's time.
		shifted := httptest.NewServer(&httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: "localhost"}) },
			Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, "unix", edge.addrs[1])
			}},
			ModifyResponse: func(r *http.Response) error {
				date, err := http.ParseTime(r.Header.Get("Date"))
				r.Header.Set("Date", date.Add(-time.Hour).Format(http.TimeFormat))
				return err
			}})
		defer shifted.Close()
		d.expect(d.withLedger().doctor("--edge", shifted.URL), "error (clocks)", "behind the ledger's", "NTP")
	}},
}

var saleMistakes = []misconfiguration{
	{"misspelled room and event, no payment provider", func(d *deployment) {
		d.withLedger().sql(`WITH chart AS (INSERT INTO ledger.charts(uid, name, digest, body)
			VALUES (gen_random_uuid(), 'hall', sha256(''), '') RETURNING id)
			INSERT INTO ledger.events(uid, slug, name, chart, state, starts_at, currency, room, hold_ttl_s, max_hold_ttl_s,
				limit_tid, limit_account, limit_document)
			SELECT gen_random_uuid(), 'tour', 'Tour', id, 'on_sale', now() + '1 day', 'EUR', 'sales', 60, 60, 0, 0, 0
			FROM chart`)
		const noProvider, noRoom = "No payment provider is enabled", "room sales, which none of the checked edges has"
		d.expect(d.doctor(), noProvider, "room sales, which no edge has registered", "warnings: 2")
		d.expect(d.doctor("--edge", d.edge(edgeConfig{room: "max_active 10\nevent tuor"}).addrs[1]),
			"error (events): event tour", noRoom, "names the event tuor, which does not exist", "exit code 1")

		d.sql("UPDATE ledger.events SET room = 'sale'")
		out := d.doctor("STOCKD_SANDBOX=true", "--edge", d.edge(edgeConfig{room: "max_active 10\nevent tour"}).addrs[1])
		if strings.Contains(out, "(events)") || strings.Contains(out, noProvider) {
			d.t.Errorf("a correct event is reported:\n%s", out)
		}
	}},
	{"stopped shop", func(d *deployment) {
		edge := d.edge(edgeConfig{room: "max_active 10\nprotect /buy/*", handler: "reverse_proxy " + freeport.Addr()})
		site := "http://" + edge.addrs[0]
		d.expect(d.doctor("--site", site), "error (site)", "status 502", "Start the shop", "exit code 1")
		// The room responds for a protected page, and its status is no failure.
		d.expect(d.doctor("--site", site+"/buy/x"), "no findings")
	}},
}

// typingMistakes returns the errors in stockd.toml and the Caddyfile that prevent a start.
func typingMistakes() (list []misconfiguration) {
	for line, want := range map[string]string{
		`api_addr = "${POD_IP}:7101"`: "STOCKD_API_ADDR",
		`join = "host:7201"`:          `want a list: ["host:7201"]`,
	} {
		list = append(list, misconfiguration{line, func(d *deployment) {
			d.write("stockd.toml", line)
			d.expect(d.run("stockd", "serve", "--config", d.config), want, "exit code 2")
			d.expect(d.doctor(), want, "exit code 2")
		}})
	}
	// Kubernetes sets these variables once a Service is named stockd. They are no mistake.
	list = append(list, misconfiguration{"variables of a Kubernetes Service", func(d *deployment) {
		env := []string{"STOCKD_PORT=tcp://127.0.0.1:7101", "STOCKD_SERVICE_HOST=127.0.0.1"}
		d.withLedger().node(env...)
		d.expect(d.doctor(env...), "no findings")
	}})
	for config, want := range map[*edgeConfig]string{
		{room: "opens 2027-01-05 10:00"}: "write 2027-01-05T10:00:00Z",
		{room: "max_active 3,000"}:       "without commas",
		{room: "rate 200/m"}:             "per second",
		{room: "max-active 5"}:           "did you mean max_active?",
		{global: "rate 5"}:               "rate belongs in a site's waiting_room block",
	} {
		list = append(list, misconfiguration{config.global + config.room, func(d *deployment) {
			path, _ := d.caddyfile(*config)
			d.expect(d.run("caddy", "run", "--adapter", "caddyfile", "--config", path), want, "exit code 1")
		}})
	}
	return list
}

// listen serves each connection to a new loopback address with handle, until the test ends.
func listen(t *testing.T, handle func(net.Conn)) (addr string) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
	return l.Addr().String()
}

// rejectLikePgBouncer responds to a start-up message with the error that PgBouncer has for unknown parameters.
func rejectLikePgBouncer(conn net.Conn) {
	var size uint32
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return
	}
	_, _ = io.CopyN(io.Discard, conn, int64(size)-4)
	const fields = "SFATAL\x00C08P01\x00Munsupported startup parameter: lock_timeout\x00\x00"
	_, _ = conn.Write(append(binary.BigEndian.AppendUint32([]byte{'E'}, uint32(len(fields)+4)), fields...))
}
