package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/alecthomas/kong"

	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/serve"
	"ticketrush/stockd/web/site"
)

type siteCommand struct {
	Addr      string `default:"127.0.0.1:7401" placeholder:"HOST:PORT" help:"Listen address (${default})."`
	Room      string `default:"demo" help:"The waiting room in front of /buy/; empty for none (${default})."`
	Event     string `default:"arena" help:"The event on sale (${default})."`
	AllEvents bool   `help:"Serve every public event under /events, and list them. / shows the list, unless you also pass --event. Requires --api."`
	Title     string `help:"Title shown until the event has loaded, and above the list of events."`
	Account   string `placeholder:"PATH" help:"Path on your site that returns the signed-in user's account token. Default: no accounts."`
	API       string `name:"api" placeholder:"URL,..." help:"URLs of the nodes' API, such as http://127.0.0.1:7101, separated by commas. When one fails, the shop uses the next. Without this flag, the shop requires JavaScript."`
	SignIn    string `placeholder:"PATH" help:"Path of your sign-in page. It receives the return address as ?return=."`
	Provider  string `default:"sandbox" help:"The payment provider, such as stripe (${default})."`
}

// Run serves the shop until ctx is cancelled.
func (s *siteCommand) Run(ctx context.Context, con console, parsed *kong.Context) error {
	if s.AllEvents && s.API == "" {
		return failure.ByMisuse(errors.New("--all-events needs --api, such as --api http://127.0.0.1:7101"))
	}
	isEventFlag := func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == "event" }
	if s.AllEvents && !slices.ContainsFunc(parsed.Path, isEventFlag) {
		s.Event = ""
	}
	l, err := serve.Listen(ctx, s.Addr, "--addr")
	if err != nil {
		return err
	}
	fmt.Fprintf(con.out, "the shop is at http://%s/\n", l.Addr())
	return serve.HTTP(ctx, l, site.Handler(site.Config{Room: s.Room, Event: s.Event, Title: s.Title, Account: s.Account,
		SignIn: s.SignIn, API: s.API, Provider: s.Provider, AllEvents: s.AllEvents}))
}
