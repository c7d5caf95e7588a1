package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"ticketrush/client/shop"
)

// runUntilChildExits runs f. If a child process exits unexpectedly first, it cancels f and returns the child's error.
func (d *Demo) runUntilChildExits(ctx context.Context, f func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var result error
	done := make(chan struct{})
	go func() {
		defer close(done)
		result = f(ctx)
	}()
	select {
	case <-done:
		return result
	case err := <-d.died:
		cancel()
		<-done
		return err
	}
}

// waitReady waits until the nodes, the shop and the edge respond.
func (d *Demo) waitReady(ctx context.Context) error {
	urls := map[string]string{}
	for i, addr := range d.nodeAddrs(d.ports.API) {
		urls[fmt.Sprintf("node %d", i+1)] = "http://" + addr + "/readyz"
	}
	urls["the shop"] = "http://" + loopbackAddr(d.ports.Site) + "/"
	if !d.options.NoEdge {
		urls["Caddy's waiting room"] = d.URL() + "/.wr/v1/" + d.options.Room + "/frontier"
		urls["the shop through Caddy"] = d.URL() + "/"
		urls["the API through Caddy"] = d.URL() + "/v1/openapi.yaml"
	}
	return d.waitFor(ctx, urls)
}

// waitForEvent waits until every node serves the event and the edge serves its availability.
func (d *Demo) waitForEvent(ctx context.Context) error {
	if d.options.Setup == nil {
		return nil
	}
	urls := map[string]string{}
	for i, addr := range d.nodeAddrs(d.ports.API) {
		urls[fmt.Sprintf("the event at node %d", i+1)] = "http://" + addr + "/v1/events/" + d.options.Event
		urls[fmt.Sprintf("the availability at node %d",
			i+1)] = "http://" + addr + "/v1/events/" + d.options.Event + "/availability"
	}
	urls["the availability through Caddy"] = d.URL() + "/v1/events/" + d.options.Event + "/availability"
	return d.waitFor(ctx, urls)
}

// waitFor polls the URLs until each succeeds, for at most readyTimeout. The map's keys name them in errors.
func (d *Demo) waitFor(ctx context.Context, urls map[string]string) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	return d.runUntilChildExits(ctx, func(ctx context.Context) error {
		for what, url := range urls {
			if err := pollUntilOK(ctx, url); err != nil {
				return fmt.Errorf("%s is not ready: %w", what, err)
			}
		}
		return nil
	})
}

// pollUntilOK requests url until it succeeds or ctx is done. The error includes the last failure.
func pollUntilOK(ctx context.Context, url string) error {
	again := func(shop.Answer) (time.Duration, bool) { return 50 * time.Millisecond, true }
	_, _, err := shop.New(shop.Options{Timeout: 5 * time.Second, Retry: again}).Do(ctx,
		shop.Call{Method: http.MethodGet, Path: url})
	return err
}

// Ready returns the demo's addresses and API key.
func (d *Demo) Ready() Ready {
	r := Ready{
		Ready: true, Site: d.URL() + "/", Room: d.options.Room, Admin: "http://" + d.nodeAddr(0, d.ports.API) + "/admin",
		Postgres: d.DSN(), Event: d.options.Event, Mailbox: d.mail.url,
		APIKey: d.apiKey, Logs: d.dir.path("log"), CaddyAdmin: "unix/" + d.dir.path("caddy", "admin.sock"),
	}
	for _, addr := range d.nodeAddrs(d.ports.API) {
		r.API = append(r.API, "http://"+addr)
	}
	return r
}

// Print writes the demo's addresses as a table, then as one line of JSON for scripts.
func (d *Demo) Print(w io.Writer) error {
	r := d.Ready()
	fmt.Fprintln(w)
	row := func(name, value, about string) { fmt.Fprintf(w, "  %-12s %-46s %s\n", name, value, about) }
	row("shop", r.Site, "buy a ticket: you will wait in the room first")
	if !d.options.NoEdge {
		row("with TLS", fmt.Sprintf("https://localhost:%d/", d.ports.HTTPS), "the certificate is Caddy's own")
		row("room", d.URL()+"/.wr/v1/"+r.Room+"/frontier", "the document that everybody polls")
	}
	if r.Mailbox != "" {
		row("mailbox", r.Mailbox, "the mails that buyers get")
	}
	row("admin", r.Admin, "asks for the API key")
	for i, url := range r.API {
		row(fmt.Sprintf("node %d", i+1), url, fmt.Sprintf("%s/metrics", url))
	}
	row("API key", r.APIKey, "for stockd event …: put it into STOCKD_API_KEY")
	row("ledger", "psql '"+r.Postgres+"'", "")
	row("logs", r.Logs, "")
	fmt.Fprintln(w, "\n  Ctrl-C ends it all and leaves nothing behind.")
	line, err := json.Marshal(r)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s\n", line)
	return err
}
