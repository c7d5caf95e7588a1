package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/serve"
	"ticketrush/stockd/textfile"
	"ticketrush/stockd/ticket/gate"
)

type gateCommand struct {
	Fetch  gateFetch  `cmd:"" help:"Download the bundle that a gate needs to check tickets offline."`
	Check  gateCheck  `cmd:"" help:"Check ticket codes from arguments, a file or a barcode scanner."`
	Serve  gateServe  `cmd:"" help:"Serve a local page that scans tickets with this device's camera."`
	Merge  gateMerge  `cmd:"" help:"Merge the logs of several gates and report duplicate scans."`
	Upload gateUpload `cmd:"" help:"Upload a scan log to the ledger and report duplicate scans."`
}

// gateFiles holds the flags shared by the commands that check tickets offline.
type gateFiles struct {
	Bundle   string `default:"gate.json" type:"path" help:"The bundle written by stockd gate fetch (${default})."`
	Log      string `default:"scans.log" type:"path" help:"The scan log. It is created if necessary (${default})."`
	Gate     string `required:"" placeholder:"NAME" help:"This gate's name, shown in warnings about duplicate scans."`
	Rehearse bool   `help:"Ignore the tickets' validity period, for a rehearsal."`
}

// open loads the bundle and opens the scan log, warning about stale or damaged data. The caller closes the log.
func (f *gateFiles) open(con console) (*gate.Checker, *gate.Log, error) {
	b, err := gate.Load(f.Bundle)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil, failure.ByAbsence(fmt.Errorf("there is no bundle %s; fetch it with `stockd gate fetch EVENT --out "+
			"%s`", f.Bundle, f.Bundle))
	}
	if err != nil {
		return nil, nil, failure.ByAbsence(err)
	}
	log, err := gate.OpenLog(f.Log)
	if err != nil {
		return nil, nil, failure.ByAbsence(err)
	}
	if n := log.Cut(); n > 0 {
		fmt.Fprintf(con.err, "the last line of %s was torn; removed %d bytes of a scan that was never confirmed\n", f.Log, n)
	}
	warnOfUnknownSeats(con, f.Log, log.Seats(), log.Scans())
	if b.Tickets == nil {
		fmt.Fprintf(con.err, "%s has no list of valid tickets, because an older version wrote it; fetch it again\n", f.Bundle)
	}
	if age := time.Since(b.AsOf); age > 6*time.Hour {
		fmt.Fprintf(con.err, "the list of void tickets is %v old; fetch it again when you are online\n",
			age.Round(time.Minute))
	}
	c, err := gate.NewChecker(f.Gate, b, log, f.Rehearse)
	if err != nil {
		return nil, nil, failure.ByMisuse(errors.Join(err, log.Close()))
	}
	return c, log, nil
}

// warnOfUnknownSeats prints a warning if any scans have no recorded seat. This happens if an older version of the gate
// made the scans, or if the log was copied without its seats file.
func warnOfUnknownSeats(con console, log string, seats gate.Seats, scans []gate.Scan) {
	if n := seats.Unknown(scans); n > 0 {
		fmt.Fprintf(con.err, "%d scans of %s have no seat in %s, so a second ticket for their seats is not detected; "+
			"always copy both files\n", n, log, gate.SeatsPath(log))
	}
}

type gateFetch struct {
	apiFlags
	Event string `arg:"" help:"The event, by slug or id."`
	Out   string `default:"gate.json" type:"path" help:"Output file (${default})."`
}

// Run downloads the gate bundle (an event's data for offline ticket checks). It validates the bundle before saving it,
// so that an invalid bundle never replaces a valid one.
func (g *gateFetch) Run(ctx context.Context, con console) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	var b gate.Bundle
	if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodGet, Path: shop.EventPath(g.Event) + "/gate-bundle",
		Into: &b}); err != nil {
		return err
	}
	if err := b.Check(); err != nil {
		return err
	}
	if err := b.Save(g.Out); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "wrote %s: %s, %d tickets sold, %d void, good from %s to %s\n", g.Out, b.Name,
		len(b.Seats), len(b.Revoked),
		b.ValidFrom.Format(time.RFC3339), b.ValidUntil.Format(time.RFC3339))
	return nil
}

type gateCheck struct {
	gateFiles
	File  string   `short:"f" type:"path" placeholder:"FILE" help:"Read codes from a file, one per line; - is standard input."`
	JSON  bool     `help:"Print each verdict as a line of JSON."`
	Codes []string `arg:"" optional:"" help:"Ticket codes. Default: read them from standard input, one per line."`
}

// Run checks each code and prints its verdict. It fails if any verdict is not OK.
func (g *gateCheck) Run(con console) error {
	c, log, err := g.open(con)
	if err != nil {
		return err
	}
	green := true
	one := func(code string) error {
		v, err := c.Check(code, time.Now())
		if err != nil {
			return err
		}
		green = green && v.Result == gate.OK
		return g.printVerdict(con.out, v)
	}
	err = g.forEachCode(one)
	if err := errors.Join(err, log.Close()); err != nil {
		return err
	}
	if !green {
		return failure.Told(failure.Failed)
	}
	return nil
}

// forEachCode calls check for each code in the arguments and in --file. If neither is given, it reads standard input.
func (g *gateCheck) forEachCode(check func(string) error) error {
	for _, code := range g.Codes {
		if err := check(code); err != nil {
			return err
		}
	}
	if len(g.Codes) > 0 && g.File == "" {
		return nil
	}
	var in io.Reader = os.Stdin
	if g.File != "" && g.File != "-" {
		f, err := os.Open(g.File)
		if err != nil {
			return failure.ByAbsence(fmt.Errorf("read the codes: %w", err))
		}
		defer f.Close()
		in = f
	}
	lines := textfile.Lines(in)
	for lines.Scan() {
		if code := lines.Text(); code != "" {
			if err := check(code); err != nil {
				return err
			}
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("read the codes: %w", err)
	}
	return nil
}

func (g *gateCheck) printVerdict(w io.Writer, v gate.Verdict) error {
	if g.JSON {
		return json.NewEncoder(w).Encode(v)
	}
	what := strings.Join(strings.Fields(strings.Join([]string{v.Seat, v.Type, v.Holder}, " ")), " ")
	if what != "" {
		what += ": "
	}
	_, err := fmt.Fprintf(w, "%-5s  %-11s  %s%s\n", strings.ToUpper(v.Colour), v.Result, what, v.Text)
	return err
}

type gateServe struct {
	gateFiles
	Listen string `default:"127.0.0.1:7180" help:"Listen address; it must be a loopback address (${default})."`
}

// Run serves the scanner page until ctx is cancelled.
func (g *gateServe) Run(ctx context.Context, con console) error {
	host, _, err := net.SplitHostPort(g.Listen)
	if ip := net.ParseIP(host); err != nil || host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return failure.ByMisuse(fmt.Errorf("--listen %s: use a loopback address such as 127.0.0.1:7180; browsers allow "+
			"camera access there, and the page has no authentication", g.Listen))
	}
	c, log, err := g.open(con)
	if err != nil {
		return err
	}
	listener, err := serve.Listen(ctx, g.Listen, "--listen")
	if err != nil {
		return errors.Join(err, log.Close())
	}
	logger := slog.New(slog.NewTextHandler(con.err, nil))
	server := &http.Server{Handler: gate.NewServer(c, g.Bundle, time.Now, logger).Handler(),
		ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 10 * time.Second}
	fmt.Fprintf(con.out, "gate %s of %s: http://%s\n", g.Gate, c.Bundle().Name, listener.Addr())
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	select {
	case err := <-ended:
		return errors.Join(err, log.Close())
	case <-ctx.Done():
		return errors.Join(server.Close(), log.Close())
	}
}

type gateMerge struct {
	Out  string   `type:"path" placeholder:"FILE" help:"Write the merged log to this file. Gates can continue with it."`
	JSON bool     `help:"Print each duplicate scan as a line of JSON."`
	Logs []string `arg:"" type:"existingfile" help:"The scan logs, in any order."`
}

// Run merges the scan logs. It fails if a ticket or seat was scanned twice.
func (g *gateMerge) Run(con console) error {
	var logs [][]gate.Scan
	var seats gate.Seats
	for _, path := range g.Logs {
		scans, err := gate.ReadLog(path)
		if err != nil {
			return failure.ByAbsence(err)
		}
		if err := seats.Read(path); err != nil { // after the log, because a running gate writes the log last
			return failure.ByAbsence(err)
		}
		warnOfUnknownSeats(con, path, seats, scans)
		logs = append(logs, scans)
	}
	merged := gate.Merge(logs...)
	if g.Out != "" {
		if err := gate.WriteLog(g.Out, merged); err != nil {
			return failure.ByAbsence(err)
		}
		if err := seats.Write(g.Out); err != nil {
			return failure.ByAbsence(err)
		}
	}
	doubles := seats.Doubles(merged)
	for _, d := range doubles {
		if g.JSON {
			if err := json.NewEncoder(con.out).Encode(d); err != nil {
				return err
			}
			continue
		}
		other := ""
		if d.Again.Ticket != d.First.Ticket {
			other = fmt.Sprintf(", with tkt_%s for the same seat", d.Again.Ticket)
		}
		fmt.Fprintf(con.out, "tkt_%s: first at gate %s, %s; again at gate %s, %s%s\n", d.First.Ticket, d.First.Gate,
			d.First.At.Format(time.RFC3339), d.Again.Gate, d.Again.At.Format(time.RFC3339), other)
	}
	tickets := len(merged) - len(gate.Doubles(merged))
	fmt.Fprintf(con.err, "%d scans of %d tickets, %d of them again\n", len(merged), tickets, len(doubles))
	if len(doubles) > 0 {
		return failure.Told(failure.Failed)
	}
	return nil
}

type gateUpload struct {
	apiFlags
	Event string `arg:"" help:"The event, by slug or id."`
	Log   string `default:"scans.log" type:"path" help:"The scan log (${default})."`
}

// uploadBatch is the maximum number of scans per request.
const uploadBatch = 400

// Run uploads the scan logs; repeating an upload is safe. It fails if any scan is a duplicate or belongs to a void
// ticket.
func (g *gateUpload) Run(ctx context.Context, con console) error {
	scans, err := gate.ReadLog(g.Log)
	if err != nil {
		return failure.ByAbsence(err)
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	good := true
	for rest := scans; len(rest) > 0; {
		n := min(len(rest), uploadBatch)
		list := make([]map[string]any, 0, n)
		for _, s := range rest[:n] {
			list = append(list, map[string]any{"ticket": "tkt_" + s.Ticket.String(), "gate": s.Gate, "at": s.At})
		}
		var response struct {
			Results []struct{ Result, Ticket, Text string }
		}
		if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodPost, Path: shop.EventPath(g.Event) + "/checkins",
			Body: map[string]any{"scans": list}, Into: &response}); err != nil {
			return err
		}
		for i, r := range response.Results {
			if r.Result != string(gate.OK) && i < n {
				good = false
				fmt.Fprintf(con.out, "%s at gate %s, %s: %s\n", r.Ticket, rest[i].Gate, rest[i].At.Format(time.RFC3339), r.Text)
			}
		}
		rest = rest[n:]
	}
	fmt.Fprintf(con.err, "told %d scans\n", len(scans))
	if !good {
		return failure.Told(failure.Failed)
	}
	return nil
}
