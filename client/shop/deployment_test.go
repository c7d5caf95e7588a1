package shop_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"ticketrush"
	"ticketrush/caddymodule/program"
	"ticketrush/client/shop"
	"ticketrush/stockd/config"
	"ticketrush/stockd/demo"
	"ticketrush/stockd/serve"
)

// site is the edge URL of a real deployment with Postgres, a node and Caddy. At otherSite, the same Caddy serves the
// events of a second ledger.
var site, otherSite string

// TestMain starts the demo. The test binary also acts as the demo's child processes: the node, Caddy and the cleanup.
func TestMain(m *testing.M) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	code := 0
	var err error
	switch {
	case len(os.Args) > 1 && os.Args[1] == "serve":
		err = node(ctx, os.Args[3])
	case len(os.Args) > 1 && os.Args[1] == "sweep":
		err = demo.Sweep(os.Args[2], os.Stdin)
	case len(os.Args) > 1 && os.Args[1] == "run":
		program.Main()
	default:
		code, err = withDeployment(ctx, m)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func node(ctx context.Context, file string) error {
	c, err := config.Read(file, nil)
	if err != nil {
		return err
	}
	c = c.WithDefaults("")
	secrets, err := c.Secrets(nil)
	if err != nil {
		return err
	}
	return serve.Run(ctx, c, secrets, slog.New(slog.DiscardHandler))
}

func withDeployment(ctx context.Context, m *testing.M) (code int, err error) {
	flag.Parse()
	if testing.Short() { // no deployment; the example needs one, and cannot skip itself
		skip := flag.Lookup("test.skip").Value
		if err := skip.Set(strings.TrimPrefix(skip.String()+"|^Example$", "|")); err != nil {
			return 1, err
		}
		return m.Run(), nil
	}
	options := demo.Options{Executable: os.Args[0], Caddy: os.Args[0], Nodes: 1, Event: "concert", Setup: putOnSale}
	other := options
	other.NoEdge, other.Room, other.Event = true, "-", "opera" // its event has no room
	o, err := demo.Start(ctx, other)
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, o.Stop()) }()
	dir, err := os.MkdirTemp("", "ledgers")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)
	if options.Caddyfile, err = withOtherLedger(o, dir); err != nil {
		return 1, err
	}
	d, err := demo.Start(ctx, options)
	if err != nil {
		return 1, err
	}
	site, otherSite = d.URL(), strings.Replace(d.URL(), "127.0.0.1", "127.0.0.2", 1)
	code = m.Run()
	return code, d.Stop()
}

// withOtherLedger writes the demo's Caddyfile with an additional site for the second ledger.
func withOtherLedger(o *demo.Demo, dir string) (path string, err error) {
	nodes, err := o.Client()
	if err != nil {
		return "", err
	}
	key, path := filepath.Join(dir, "other.key"), filepath.Join(dir, "Caddyfile")
	site := fmt.Sprintf(`
http://127.0.0.2:{$HTTP_PORT} {
	bind 127.0.0.2
	@stockd path /v1/* /sandbox/*
	stockd @stockd http://%s {
		key %s
		admission stockd
	}
}
`, nodes.Seeds[0], key)
	return path, errors.Join(os.WriteFile(key, []byte(nodes.InternalKey), 0o600),
		os.WriteFile(path, append(ticketrush.Caddyfile, site...), 0o600))
}

// putOnSale opens an event with one row of four seats.
func putOnSale(ctx context.Context, place demo.SetupTarget) error {
	ops := shop.New(shop.Options{URL: place.API, Key: place.APIKey})
	chart, err := ops.ImportChart(ctx, []byte("section,row,seat,category\nN,1,1,A\nN,1,2,A\nN,1,3,A\nN,1,4,A\n"),
		map[string][]string{"format": {"csv"}, "name": {"Hall"}})
	if err != nil {
		return err
	}
	_, err = ops.CreateEvent(ctx, map[string]any{
		"slug": place.Event, "name": "A concert", "chart": chart.ID, "room": strings.TrimPrefix(place.Room, "-"),
		"currency": "EUR", "open": true,
		"starts_at": time.Now().AddDate(0, 1, 0), "prices": []shop.Price{{Category: "A", Type: "adult", Face: 5000}},
	})
	return err
}

// TestDocHasTheExample compares docs/own-shop/api.md with the example, which runs.
func TestDocHasTheExample(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("../../docs/own-shop/api.md")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	_, code, _ := strings.Cut(string(source), "\n// buy ")
	code, _, _ = strings.Cut("// buy "+code, "\n}\n")
	if !strings.Contains(string(doc), "```go\n"+code+"\n}\n```\n") {
		t.Errorf("the section \"From Go\" of docs/own-shop/api.md lacks this function of example_test.go:\n%s\n}", code)
	}
}
