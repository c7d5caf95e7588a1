package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/rush"
)

// crowdFlags holds the load test flags shared by `stockd rush` and `stockd demo --rush`.
type crowdFlags struct {
	Fans        int           `default:"8000" help:"Number of simulated buyers (${default})."`
	Arrive      time.Duration `default:"20s" help:"Period over which they arrive, most of them early (${default})."`
	Parties     string        `default:"1-6" help:"Range of tickets per buyer (${default})."`
	Abandon     float64       `default:"0.1" help:"Fraction of buyers who hold seats and leave (${default})."`
	Late        float64       `default:"0.03" help:"Fraction of buyers who wait until their hold has expired (${default})."`
	Fight       float64       `default:"0.1" help:"Fraction of buyers who compete for the same few seats (${default})."`
	Decline     float64       `default:"0.05" help:"Fraction of buyers whose first payment is declined (${default})."`
	Think       time.Duration `default:"400ms" help:"Mean think time per step (${default})."`
	Visits      int           `default:"3" help:"Maximum visits per buyer while tickets remain (${default})."`
	Seed        uint64        `default:"1" help:"Random seed; the same seed generates the same buyers (${default})."`
	Connections int           `default:"256" help:"Maximum connections to the edge, not counting one stream per open seat map. Bots need more (${default})."`
	Deadline    time.Duration `default:"10m" help:"Fail if the run takes longer than this (${default})."`
	Report      string        `type:"path" placeholder:"FILE" help:"Write an HTML report with charts to this file."`
}

// config converts the flags to a rush.Config. The caller sets the URL and the event.
func (c crowdFlags) config() (rush.Config, error) {
	low, high, err := rush.ParseParties(c.Parties)
	if err != nil {
		return rush.Config{}, failure.ByMisuse(err)
	}
	share := func(v float64) float64 { // in rush.Config, 0 selects the default and -1 means none
		if v == 0 {
			return -1
		}
		return v
	}
	return rush.Config{
		Fans: c.Fans, Arrive: c.Arrive, PartyMin: low, PartyMax: high, Abandon: share(c.Abandon),
		Late: share(c.Late), Fight: share(c.Fight),
		Decline: share(c.Decline), Think: c.Think, Visits: c.Visits, Seed: c.Seed,
		Connections: c.Connections, Deadline: c.Deadline,
	}, nil
}

type rushCommand struct {
	crowdFlags
	URL        string `default:"http://127.0.0.1:8080" help:"Base URL of the edge (${default})."`
	Event      string `default:"arena" help:"The event's slug (${default})."`
	Room       string `help:"The waiting room. Default: the event's room. Use - for none, which may require an API key with the sell scope."`
	APIKeyFile string `name:"api-key-file" type:"path" placeholder:"FILE" help:"File with an API key that creates the holds instead of a pass."`
	SellOut    bool   `help:"Fail if any tickets remain unsold."`
}

// Run runs the load test. It returns an error if any of the test's checks fails.
func (r *rushCommand) Run(ctx context.Context, con console) error {
	c, err := r.config()
	if err != nil {
		return err
	}
	c.URL, c.Event, c.Room, c.SellOut = r.URL, r.Event, r.Room, r.SellOut
	if r.APIKeyFile != "" {
		if c.APIKey, err = (apiFlags{APIKeyFile: r.APIKeyFile}).key(); err != nil {
			return err
		}
	}
	s, err := runRush(ctx, con, c, r.Report)
	if err != nil {
		return err
	}
	if !s.OK() {
		return failure.Told(failure.Failed)
	}
	return nil
}

// runRush runs a load test with a live progress display and prints its summary. If the report path is not empty, it
// also writes an HTML report to that file.
func runRush(ctx context.Context, con console, c rush.Config, report string) (*rush.Summary, error) {
	out, terminal, width := con.terminal()
	show, finish := rush.NewDisplay(out, terminal, width)
	s, err := rush.Run(ctx, c, show)
	finish()
	switch {
	case errors.Is(err, rush.ErrConfig):
		return nil, failure.ByMisuse(err)
	case err != nil:
		return nil, failure.ByAbsence(err)
	}
	fmt.Fprintln(con.out)
	s.WriteText(con.out)
	if report != "" {
		if err := writeReport(s, report); err != nil {
			return nil, failure.ByAbsence(fmt.Errorf("write the report: %w", err))
		}
		fmt.Fprintf(con.out, "\nthe report is in %s\n", report)
	}
	return s, nil
}

func writeReport(s *rush.Summary, path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(s.WriteReport(f), f.Close())
}

// terminal returns standard output, whether it is a terminal and, if so, a function that returns its width.
func (c console) terminal() (out io.Writer, is bool, width func() int) {
	f, ok := c.out.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return c.out, false, nil
	}
	return f, true, func() int {
		w, _, err := term.GetSize(int(f.Fd()))
		if err != nil {
			return 80
		}
		return w
	}
}
