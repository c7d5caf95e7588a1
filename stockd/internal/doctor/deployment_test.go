package doctor_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/caddymodule/program"
	"ticketrush/internal/pgtest"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/command"
	"ticketrush/stockd/internal/doctor"
	"ticketrush/test/freeport"
)

// programVariable makes the test binary run as stockd or caddy.
const programVariable = "DOCTOR_TEST_PROGRAM"

// sharedServer has a migrated ledger in the database "migrated", which each deployment copies.
var sharedServer = sync.OnceValues(func() (*pgtest.Server, error) {
	serverStarted.Store(true)
	return startServer(context.Background())
})

var serverStarted atomic.Bool

func startServer(ctx context.Context) (*pgtest.Server, error) {
	server, err := pgtest.Start(ctx)
	if err != nil {
		return nil, err
	}
	if err = server.Exec(ctx, "postgres", "CREATE DATABASE migrated"); err == nil {
		_, err = ledger.Migrate(ctx, pgtest.DSN("migrated", server.Addr()))
	}
	if err != nil {
		return nil, errors.Join(err, server.Close())
	}
	return server, nil
}

func TestMain(m *testing.M) {
	switch os.Getenv(programVariable) {
	case "stockd":
		command.Main()
	case "caddy":
		program.Main()
	default:
		m.Run()
		if serverStarted.Load() {
			if server, err := sharedServer(); err == nil {
				_ = server.Close()
			}
		}
	}
}

// deployment is a ledger, key files and a configuration, from which a test starts nodes and edges as processes.
type deployment struct {
	t      *testing.T
	dir    string
	server *pgtest.Server
	name   string   // of the database and of its user
	addrs  []string // of the first node: API, internal, gossip
	config string   // the first node's configuration file
	nodes  []*process
}

// password is that of every database user. The server does not check it.
const password = "correct-horse-battery"

var deployments atomic.Int32

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newDeployment(t *testing.T) *deployment {
	testkit.NeedPostgres(t)
	dir, err := os.MkdirTemp("", "doctor") // t.TempDir is too long for a socket
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	d := &deployment{t: t, dir: dir, name: fmt.Sprint("ledger", deployments.Add(1)), addrs: freeport.Addrs(3)}
	d.config = d.file("stockd.toml")
	return d
}

// withLedger creates the ledger on the shared server, the keys and the configuration.
func (d *deployment) withLedger() *deployment {
	server, err := sharedServer()
	check(d.t, err)
	return d.withLedgerOn(server)
}

func (d *deployment) withLedgerOn(server *pgtest.Server) *deployment {
	d.server = server
	check(d.t, server.Exec(d.t.Context(), "postgres", "CREATE DATABASE "+d.name+" TEMPLATE migrated"))
	d.sql("CREATE ROLE NAME LOGIN IN ROLE ledger_stockd, ledger_checkout")
	for name, kind := range map[string]string{"secrets": "new", "room": "new", "internal": "internal"} {
		d.keys(kind, "--out", name)
	}
	d.write("stockd.toml", fmt.Sprintf(`node = "n1"
api_addr = %q
internal_addr = %q
gossip_addr = %q
postgres = %q
secrets_file = "secrets"
room_keys_file = "room"
internal_key_file = "internal"
postgres_connections = 4
connections_max = 100
session_ttl = "20s"
balance_after = "100ms"
`, d.addrs[0], d.addrs[1], d.addrs[2], d.dsn(server.Addr())))
	return d
}

func (d *deployment) dsn(addrs ...string) string {
	return pgtest.DSN(d.name, addrs...) + " user=" + d.name + " password=" + password
}

// sql runs a statement as the superuser. NAME stands for the database or its user.
func (d *deployment) sql(statement string) {
	d.t.Helper()
	check(d.t, d.server.Exec(d.t.Context(), d.name, strings.ReplaceAll(statement, "NAME", d.name)))
}

func (d *deployment) file(name string) string { return filepath.Join(d.dir, name) }

func (d *deployment) write(name, text string) {
	check(d.t, os.WriteFile(d.file(name), []byte(text), 0o600))
}

func (d *deployment) read(name string) string {
	text, err := os.ReadFile(d.file(name))
	check(d.t, err)
	return string(text)
}

// command prepares a program in the deployment's directory. Leading NAME=VALUE arguments are its environment, in which
// FILES sets the limit of open files.
func (d *deployment) command(args ...string) *exec.Cmd {
	self, err := os.Executable()
	check(d.t, err)
	at := slices.IndexFunc(args, func(arg string) bool { return !strings.Contains(arg, "=") })
	cmd := exec.CommandContext(d.t.Context(), "/bin/sh", slices.Concat(
		[]string{"-c", `[ -z "$FILES" ] || ulimit -n "$FILES"; exec "$@"`, "sh", self}, args[at+1:])...)
	cmd.Dir, cmd.Env = d.dir, slices.Concat(args[:at], []string{programVariable + "=" + args[at], "HOME=" + d.dir})
	return cmd
}

// run runs a program to its end, and returns its output followed by its exit code.
func (d *deployment) run(args ...string) string {
	p := d.start(args...)
	p.until("the program exits", p.exited)
	return fmt.Sprintf("%s\nexit code %d", p.output(), p.cmd.ProcessState.ExitCode())
}

func (d *deployment) keys(args ...string) {
	d.t.Helper()
	if out := d.run(append([]string{"stockd", "keys"}, args...)...); !strings.HasSuffix(out, "exit code 0") {
		d.t.Fatal(out)
	}
}

// doctor runs stockd doctor with the deployment's configuration, if it has one. Arguments of the form NAME=VALUE
// override settings.
func (d *deployment) doctor(args ...string) string {
	d.t.Helper()
	var env, flags []string
	for _, arg := range args {
		if strings.Contains(arg, "=") {
			env = append(env, arg)
		} else {
			flags = append(flags, arg)
		}
	}
	if _, err := os.Stat(d.config); err == nil {
		flags = append(flags, "--config", d.config)
	}
	defaults := []string{"stockd", "doctor", "--timeout", "1m", "--edge-connections", "100"}
	out := d.run(slices.Concat(env, defaults, flags)...)
	secrets := []string{password}
	for _, name := range []string{"secrets", "room", "internal"} {
		text, _ := os.ReadFile(d.file(name)) // a lone edge has none
		if words := strings.Fields(string(text)); len(words) > 0 {
			secrets = append(secrets, words[len(words)-1])
		}
	}
	if i := slices.IndexFunc(secrets, func(s string) bool { return strings.Contains(out, s) }); i >= 0 {
		d.t.Errorf("the output has the secret %q:\n%s", secrets[i], out)
	}
	return out
}

// report is like doctor, with JSON output.
func (d *deployment) report(args ...string) (r doctor.Report) {
	d.t.Helper()
	text, code, _ := strings.Cut(d.doctor(append(args, "--json")...), "\nexit code ")
	if err := json.Unmarshal([]byte(text), &r); err != nil || fmt.Sprint(r.ExitCode) != code {
		d.t.Fatalf("exit code %s: %v\n%s", code, err, text)
	}
	return r
}

// process is a running program, which is killed when the test ends.
type process struct {
	d       *deployment
	cmd     *exec.Cmd
	log     string
	done    chan struct{}
	started time.Time
	addrs   []string // a node's API, internal and gossip address; an edge's site and admin socket
}

func (d *deployment) start(args ...string) *process {
	log, err := os.CreateTemp(d.dir, "log")
	check(d.t, err)
	defer log.Close()
	p := &process{d: d, cmd: d.command(args...), log: filepath.Base(log.Name()), done: make(chan struct{}),
		started: time.Now()}
	p.cmd.Stdout, p.cmd.Stderr = log, log
	check(d.t, p.cmd.Start())
	go func() {
		_ = p.cmd.Wait() // callers read ProcessState
		close(p.done)
	}()
	d.t.Cleanup(p.kill)
	return p
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	<-p.done
}

func (p *process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

func (p *process) output() string { return p.d.read(p.log) }

// until waits for a condition, and fails if the process exits first.
func (p *process) until(what string, ok func() bool) {
	p.d.t.Helper()
	testkit.Poller{Details: p.output}.Until(p.d.t, what, func() bool {
		if p.exited() && !ok() {
			p.d.t.Fatalf("the program exited before %s:\n%s", what, p.output())
		}
		return ok()
	})
}

// awaitLog waits until the log contains text, and returns it.
func (p *process) awaitLog(text string) string {
	p.d.t.Helper()
	p.until("the log has "+text, func() bool { return strings.Contains(p.output(), text) })
	return p.output()
}

// await waits until the response to a path contains text, and returns it.
func (p *process) await(path, text string, header ...string) (got string) {
	p.d.t.Helper()
	p.until(path+" has "+text, func() bool {
		got = p.request(http.MethodGet, path, header...)
		return strings.Contains(got, text)
	})
	return got
}

// request returns the status and body of a response, or the error.
func (p *process) request(method, path string, header ...string) string {
	request, err := http.NewRequestWithContext(p.d.t.Context(), method, "http://"+p.addrs[0]+path, nil)
	check(p.d.t, err)
	for pair := range slices.Chunk(header, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", string(body), err)
}

// startNode starts the next node, which joins the first. The arguments override settings.
func (d *deployment) startNode(args ...string) *process {
	addrs, env := d.addrs, []string{}
	if len(d.nodes) > 0 {
		addrs = freeport.Addrs(3)
		env = []string{fmt.Sprint("STOCKD_NODE=n", len(d.nodes)+1), "STOCKD_API_ADDR=" + addrs[0],
			"STOCKD_INTERNAL_ADDR=" + addrs[1], "STOCKD_GOSSIP_ADDR=" + addrs[2], "STOCKD_JOIN=" + d.addrs[2]}
	}
	p := d.start(slices.Concat(env, args, []string{"stockd", "serve", "--config", d.config})...)
	p.addrs, d.nodes = addrs, append(d.nodes, p)
	return p
}

// node starts the next node, and waits until it is ready.
func (d *deployment) node(args ...string) *process {
	d.t.Helper()
	p := d.startNode(args...)
	p.await("/readyz", `"status":"ok"`)
	return p
}

// edgeConfig is the variable part of a Caddyfile with the room "sale".
type edgeConfig struct {
	global, room string // the contents of the two waiting_room blocks
	handler      string // default: a static response
	options      string // other global options
	storage      string // default: the edge's own
	env          []string
}

// clustered returns the global settings of an edge that uses the first node and the given keys file.
func (d *deployment) clustered(keys string) string {
	d.keys("edge", "internal", "--out", "edge.key")
	return d.stockdOption(keys, "edge.key", d.addrs[1])
}

// stockdOption returns the global settings of an edge with the given keys file, key file and nodes.
func (d *deployment) stockdOption(keys, key string, nodes ...string) string {
	return fmt.Sprintf("keys %s\nstockd http://%s {\nkey %s\n}", d.file(keys), strings.Join(nodes, " http://"),
		d.file(key))
}

// caddyfile writes a Caddyfile, and returns its path and the edge's addresses.
func (d *deployment) caddyfile(c edgeConfig) (path string, addrs []string) {
	site := freeport.Addr()
	name := "edge" + site[strings.LastIndex(site, ":")+1:]
	d.write(name, fmt.Sprintf(`{
admin unix/%s.sock
persist_config off
auto_https off
default_bind 127.0.0.1
storage file_system %s
%s
waiting_room {
%s
}
}
http://%s {
waiting_room sale {
%s
}
%s
}
`, d.file(name), d.file(cmp.Or(c.storage, name+".data")), c.options, c.global, site,
		cmp.Or(c.room, "max_active 10"), cmp.Or(c.handler, `respond "the site"`)))
	return d.file(name), []string{site, d.file(name + ".sock")}
}

// startEdge starts an edge, and waits until its configuration is active.
func (d *deployment) startEdge(c edgeConfig) *process {
	path, addrs := d.caddyfile(c)
	p := d.start(slices.Concat(c.env, []string{"XDG_DATA_HOME=" + path + ".home", "caddy", "run", "--adapter", "caddyfile",
		"--config", path})...)
	p.addrs = addrs
	p.awaitLog("serving initial configuration")
	return p
}

// edge starts an edge, and waits until its room is ready.
func (d *deployment) edge(c edgeConfig) *process {
	p := d.startEdge(c)
	p.await("/.wr/v1/sale/health", `"healthy":true`)
	return p
}
