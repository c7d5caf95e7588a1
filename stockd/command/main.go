package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	_ "time/tzdata" // people's time zones, where the machine has none
	"unicode/utf8"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/probe"

	"github.com/alecthomas/kong"
	_ "golang.org/x/crypto/x509roots/fallback" // authorities, where the machine has none, as in a container
)

// commands is the root of the kong grammar. The order of its fields is the order of the help.
type commands struct {
	Init    initCommand    `cmd:"" group:"run" help:"Write the keys, configuration and SQL for a new deployment."`
	Serve   serveCommand   `cmd:"" group:"run" help:"Run a node."`
	Migrate migrateCommand `cmd:"" group:"run" help:"Apply pending migrations to the ledger's schema."`
	Site    siteCommand    `cmd:"" group:"run" help:"Serve the shop's web pages."`
	Status  statusCommand  `cmd:"" group:"run" help:"Show nodes, waiting rooms, events and alarms."`
	Probe   probe.Command  `cmd:"" group:"run" help:"Request a health check's URL. The exit code is 1 unless the status is 200."`
	Doctor  doctorCommand  `cmd:"" group:"run" help:"Check a deployment before a sale, and print the fix for each finding."`
	Outbox  outboxCommand  `cmd:"" group:"run" help:"List and retry unfinished calls to payment providers and the inventory."`
	Feed    feedCommand    `cmd:"" group:"run" help:"Inspect the feed and its webhooks, and replay entries."`
	Openapi openapiCommand `cmd:"" group:"run" name:"openapi" help:"Print the OpenAPI specification."`
	Version versionCommand `cmd:"" group:"run" help:"Print the version."`

	Keys   keysCommand   `cmd:"" group:"access" help:"Create and rotate keys and certificates."`
	Apikey apikeyCommand `cmd:"" group:"access" name:"apikey" help:"Manage API keys."`

	Event eventCommand `cmd:"" group:"events" help:"Manage events, their allocations and box office sales."`

	Gate gateCommand `cmd:"" group:"gate" help:"Check tickets at the venue, online or offline."`

	Room   roomCommand   `cmd:"" group:"rooms" help:"Manage organisers' access to waiting rooms."`
	Verify verifyCommand `cmd:"" group:"rooms" name:"verify-draw" help:"Verify a waiting room's draw from its published data."`

	Rehearse rehearseCommand `cmd:"" group:"rooms" help:"Send simulated visitors through a waiting room to your site, and write a report."`

	Order orderCommand `cmd:"" group:"support" help:"Find, correct and resend orders."`
	Mail  mailCommand  `cmd:"" group:"support" help:"Test mail delivery, customise templates and inspect the mail queue."`
	Erase eraseCommand `cmd:"" group:"support" help:"Erase a buyer's personal data from the ledger."`

	Reconcile  reconcileCommand  `cmd:"" group:"finance" help:"Check that inventory, orders, payments and postings agree."`
	Settlement settlementCommand `cmd:"" group:"finance" name:"settlement" help:"Import and withdraw payment providers' settlement files."`
	Refund     refundCommand     `cmd:"" group:"finance" help:"Assign refunds that were made at the payment provider, and settle those that it rejected."`
	Invoice    invoiceCommand    `cmd:"" group:"finance" help:"Issue invoices and credit notes."`
	Organiser  organiserCommand  `cmd:"" group:"finance" help:"Recognise revenue and record payouts to organisers."`
	Till       tillCommand       `cmd:"" group:"finance" help:"Record box office deposits and the payment of sales on invoice."`
	Export     exportCommand     `cmd:"" group:"finance" help:"Export postings, movements, orders, invoices or settlement lines, with a manifest."`
	Business   businessCommand   `cmd:"" group:"finance" name:"business-day" help:"Show or set the time at which business days end."`
	CloseDay   closeDayCommand   `cmd:"" group:"finance" name:"close-day" help:"Close a business day and sign its postings."`
	Prove      proveCommand      `cmd:"" group:"finance" help:"Create or verify Merkle proofs for signed postings, or check published checkpoints."`

	Restored restoredCommand `cmd:"" group:"recovery" help:"Prepare a restored ledger for nodes. With --lost, recover from lost commits and end a halt."`
	Recovery recoveryCommand `cmd:"" group:"recovery" help:"After restored --lost: list, adopt and release lost sales, and resume refunds."`

	Demo  demoCommand  `cmd:"" group:"demo" help:"Run a complete local demo: Postgres, three nodes, Caddy and a shop."`
	Rush  rushCommand  `cmd:"" group:"demo" help:"Load-test a deployment with simulated buyers and verify their purchases."`
	Sweep sweepCommand `cmd:"" group:"demo" hidden:"" help:"Wait for the demo to exit, then remove its files."`

	PrintVersion kong.VersionFlag `name:"version" help:"Print the version."`
}

// commandGroups are the sections of `stockd --help` and docs/reference/commands.md, keyed by the group tags.
var commandGroups = []kong.Group{
	{Key: "run", Title: "Run the service"},
	{Key: "access", Title: "Manage keys"},
	{Key: "events", Title: "Manage events"},
	{Key: "allocations", Title: "Manage allocations"},
	{Key: "box-office", Title: "Run the box office"},
	{Key: "gate", Title: "Check tickets"},
	{Key: "rooms", Title: "Manage waiting rooms"},
	{Key: "support", Title: "Support buyers"},
	{Key: "finance", Title: "Keep the accounts"},
	{Key: "recovery", Title: "Recover from data loss"},
	{Key: "demo", Title: "Try it out"},
}

// console holds a command's standard output and standard error, so that tests can capture them.
type console struct {
	out, err io.Writer
}

// json prints v as indented JSON.
func (c console) json(v any) error {
	e := json.NewEncoder(c.out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// Main runs the command in os.Args and exits with its exit code. SIGINT and SIGTERM cancel the command.
func Main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], console{out: os.Stdout, err: os.Stderr})
	stop()
	os.Exit(code)
}

// run parses and executes one command line and returns the exit code.
func run(ctx context.Context, args []string, con console) int {
	helpExit := -1 // set by kong after --help or --version
	parser := newParser(ctx, con, func(code int) { helpExit = code })
	if len(args) == 0 {
		args = []string{"--help"}
	}
	if i := slices.IndexFunc(args, func(arg string) bool { return !utf8.ValidString(arg) }); i >= 0 {
		// kong would silently replace invalid bytes with U+FFFD, which could end up in stored text.
		return report(con.err, failure.ByMisuse(fmt.Errorf("argument %d, %q, is not UTF-8: set the terminal to UTF-8 "+
			"(LANG=C.UTF-8), and rename a file whose name is not", i+1, args[i])))
	}
	parsed, err := parser.Parse(args)
	if helpExit >= 0 {
		return helpExit
	}
	if err != nil {
		return report(con.err, failure.ByMisuse(fmt.Errorf("%w\nstockd --help lists the commands, stockd COMMAND --help "+
			"their flags", err)))
	}
	return report(con.err, parsed.Run())
}

// newParser builds the command-line parser. It calls exit after printing the help or the version.
func newParser(ctx context.Context, con console, exit func(code int)) *kong.Kong {
	parser, err := kong.New(new(commands),
		kong.Name("stockd"),
		kong.Description("Inventory, checkout and waiting room service for ticket on-sales and flash sales."),
		kong.ExplicitGroups(commandGroups),
		kong.UsageOnError(),
		kong.Vars{"version": versionLine(), "providers": strings.Join(config.ProviderNames(), ",")},
		kong.Writers(con.out, con.err),
		kong.Exit(exit),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.Bind(con),
		kong.BindTo(ctx, (*context.Context)(nil)),
	)
	if err != nil {
		panic(err) // a malformed struct tag, which every test would catch
	}
	return parser
}

// report prints err, unless the command has already done so, and returns its exit code.
func report(w io.Writer, err error) int {
	if err == nil {
		return failure.Done
	}
	var f *failure.Error
	if call, ok := errors.AsType[*shop.Unanswered](err); ok && !errors.As(err, &f) {
		err = explainNoResponse(call)
	}
	if !errors.As(err, &f) {
		f = &failure.Error{Code: failure.Failed, Err: err}
	}
	if f.Err != nil {
		fmt.Fprintf(w, "stockd: %v\n", err)
	}
	return f.Code
}
