package command

import (
	"context"
	"fmt"

	"ticketrush/stockd/serve"
	"ticketrush/stockd/web/site"
)

type siteCommand struct {
	Addr     string `default:"127.0.0.1:7401" placeholder:"HOST:PORT" help:"Listen address (${default})."`
	Room     string `default:"demo" help:"The waiting room in front of /buy/; empty for none (${default})."`
	Event    string `default:"arena" help:"The event on sale (${default})."`
	Title    string `help:"Title shown until the event has loaded."`
	Account  string `placeholder:"PATH" help:"Path on your site that returns the signed-in user's account token. Default: no accounts."`
	API      string `name:"api" placeholder:"URL,..." help:"URLs of the nodes' API, such as http://127.0.0.1:7101, separated by commas. When one fails, the shop uses the next. Without this flag, the shop requires JavaScript."`
	SignIn   string `placeholder:"PATH" help:"Path of your sign-in page. It receives the return address as ?return=."`
	Provider string `default:"sandbox" help:"The payment provider, such as stripe (${default})."`
}

// Run serves the shop until ctx is cancelled.
func (s *siteCommand) Run(ctx context.Context, con console) error {
	l, err := serve.Listen(ctx, s.Addr, "--addr")
	if err != nil {
		return err
	}
	fmt.Fprintf(con.out, "the shop is at http://%s/\n", l.Addr())
	return serve.HTTP(ctx, l, site.Handler(site.Config{Room: s.Room, Event: s.Event, Title: s.Title, Account: s.Account,
		SignIn: s.SignIn, API: s.API, Provider: s.Provider}))
}
