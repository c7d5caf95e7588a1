package chaos

import (
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Report holds the measurements and violations of a run.
type Report struct {
	Machine    string
	Started    time.Time
	Load       time.Duration // total time under load
	Lines      []Line
	Operations int64 // acknowledged
	Checked    int   // operations checked by porcupine
	Seats      int   // seats covered by those operations
	Sold       int
	Untold     int   // unacknowledged holds, created by delayed duplicates of rejected requests
	Checks     int   // reconcile checks run
	Accounts   int64 // accounts in the trial balance
	Clearing   int64 // clearing accounts reconciled
	Refunds    Refunds
	Rooms      Rooms
	Tickets    Tickets
	Met        map[string]int // counts of client observations, such as retried errors, by kind
	Errors     []string       // errors that clients should never receive
	Wrong      []string       // violated guarantees
}

// Failover is the result of a fault that replaces the Postgres primary.
type Failover struct {
	// Resumed is the time until a purchase had completed at every node. It is measured from when the new primary accepts
	// commits or, if commits were lost, from when the operator reopens the event.
	Resumed time.Duration
	Lost    int           // tickets that buyers received and the ledger lost
	Halted  time.Duration // from the loss until the ledger was halted and a buyer had received that error
}

// String describes the result in a sentence.
func (f Failover) String() string {
	if f.Lost == 0 {
		return fmt.Sprintf("no halt; every node sold again %d ms after the primary accepted commits",
			f.Resumed.Milliseconds())
	}
	return fmt.Sprintf("%d tickets lost; halted after %d ms; every node sold again %d ms after the event was reopened",
		f.Lost, f.Halted.Milliseconds(), f.Resumed.Milliseconds())
}

// Tickets counts the tickets that buyers received and returned, and those accepted by the offline gate scanner and by
// the online check-in.
type Tickets struct {
	Received, Returned int
	Gate, Online       int
}

// Rooms summarises the activity in the waiting rooms.
type Rooms struct {
	Rooms    int // across all deployments
	Passes   int // acknowledged
	Renewals int
	Owners   int // successive owners seen by the edges
	Most     int // peak number of visitors admitted to one room
	Slots    int // per room
}

func (r *Rooms) add(s *stayLog, peak int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.Rooms++
	r.Passes += len(s.all) + len(s.past)
	r.Renewals += s.renewals
	r.Owners += s.owners
	r.Most, r.Slots = max(r.Most, peak), s.slots
}

// OK reports whether all guarantees held and no client received an unexpected error. It ignores the outages, which
// depend on the machine; see Misses.
func (r *Report) OK() bool { return len(r.Wrong) == 0 && len(r.Errors) == 0 }

// add adds a deployment's counts and errors to the report.
func (r *Report) add(d *deployment) {
	r.Operations += d.crowd.ops.Load()
	if !d.needs.lossy() { // a history with lost commits is not checked
		r.Checked += d.history.operations()
		r.Seats += d.history.seatsTouched()
		d.crowd.refunds.count(r.Refunds.add)
	}
	d.tally.mu.Lock()
	defer d.tally.mu.Unlock()
	if r.Met == nil {
		r.Met = map[string]int{}
	}
	for what, n := range d.tally.met {
		r.Met[what] += n
	}
	r.Errors = append(r.Errors, d.tally.errors...)
}

// writeOutages prints the medians of each fault, and compares its outage with the bound and the target.
func (r *Report) writeOutages(w io.Writer) {
	fmt.Fprintf(w, "\n%s\nmedians in ms; the outage is the gap less its unavoidable part (down) and the calm gap\n\n",
		r.Machine)
	fmt.Fprintf(w, "%-18s %4s %7s %7s %7s %7s %7s %7s %8s  %s\n", "fault", "runs", "edge", "node", "down", "calm",
		"outage", "bound", "load", "result")
	var notes []string
	for _, l := range r.Lines {
		if l.Skipped != "" {
			fmt.Fprintf(w, "%-18s skipped: %s\n", l.Fault, l.Skipped)
			continue
		}
		m, result := l.Median(), "met"
		switch {
		case l.miss() != "":
			result = "MISSED"
		case l.Target > 0 && l.Outage() > l.Target:
			result += "; target " + millis(l.Target) + " missed"
		case l.Target > 0:
			result += "; target " + millis(l.Target) + " met"
		}
		fmt.Fprintf(w, "%-18s %4d %7d %7d %7d %7d %7d %7d %6.0f/s  %s\n", l.Fault, len(l.Samples), m.Edge.Milliseconds(),
			m.Nodes.Milliseconds(), m.Took.Milliseconds(), m.Calm.Milliseconds(), l.Outage().Milliseconds(),
			l.Bound.Milliseconds(), m.Rate, result)
		if m.LetIn > 0 {
			notes = append(notes, fmt.Sprintf("%-18s %d visitors admitted at the edge meanwhile; none for at most %s",
				l.Fault, m.LetIn, millis(m.Closed)))
		}
		if m.Failover != (Failover{}) {
			notes = append(notes, fmt.Sprintf("%-18s %v", l.Fault, m.Failover))
		}
	}
	if len(notes) > 0 {
		fmt.Fprintf(w, "\n%s\n", strings.Join(notes, "\n"))
	}
}

// Write prints the report as text. It ends with the missed bounds.
func (r *Report) Write(w io.Writer) {
	r.writeOutages(w)
	fmt.Fprintf(w, "\noperations    %d in %v, %.0f/s\n", r.Operations, r.Load.Round(time.Second),
		float64(r.Operations)/max(r.Load.Seconds(), 1))
	fmt.Fprintf(w, "history       %d operations on %d seats; sold %d; held by late copies of refused requests %d\n",
		r.Checked, r.Seats, r.Sold, r.Untold)
	if n := r.Rooms; n.Rooms > 0 {
		fmt.Fprintf(w, "rooms         %d; passes %d, renewals %d; owners met %d; most inside at once %d of %d\n", n.Rooms,
			n.Passes, n.Renewals, n.Owners, n.Most, n.Slots)
	}
	fmt.Fprintf(w, "tickets       received %d, returned %d; green at a gate %d, at the online check-in %d\n",
		r.Tickets.Received, r.Tickets.Returned, r.Tickets.Gate, r.Tickets.Online)
	n := r.Refunds
	fmt.Fprintf(w, "refunds       asked %d, sent %d; seats back on sale %d, sold again %d; of a cancelled event %d "+
		"orders, %d refunds sent\n", n.Asked, n.Sent, n.Seats, n.Again, n.Cancelled, n.CancelSent)
	fmt.Fprintf(w, "paid late     %d: their seats %d, others %d, money back %d; disputes %d, lost %d\n", n.Late,
		n.LateSeats, n.LateOthers, n.Late-n.LateSeats-n.LateOthers, n.Disputes, n.Lost)
	var met []string
	for _, what := range slices.Sorted(maps.Keys(r.Met)) {
		met = append(met, fmt.Sprintf("%s %d", what, r.Met[what]))
	}
	fmt.Fprintf(w, "met           %s\n", strings.Join(met, " · "))
	for _, e := range r.Errors {
		fmt.Fprintf(w, "error         %s\n", e)
	}
	for _, e := range r.Wrong {
		fmt.Fprintf(w, "WRONG         %s\n", e)
	}
	if len(r.Wrong) == 0 {
		if r.Checked > 0 {
			fmt.Fprintln(w, "porcupine: ok")
		}
		fmt.Fprintf(w, "reconcile: %d checks, no breaks; trial balance 0 over %d accounts, %d clearing "+
			"accounts explained\noversold 0, lost 0\n", r.Checks, r.Accounts, r.Clearing)
	}
	if r.OK() {
		fmt.Fprintln(w, "every promise was kept")
	} else {
		fmt.Fprintln(w, "a promise was BROKEN, see above")
	}
	for _, miss := range r.Misses() {
		fmt.Fprintf(w, "MISSED        %s\n", miss)
	}
}

// machine describes the hardware and the Go version.
func machine() string {
	model := runtime.GOARCH
	if text, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for line := range strings.Lines(string(text)) {
			if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
				break
			}
		}
	}
	return fmt.Sprintf("%d cores (%s), %s/%s, %s; crowd, nodes, edge and Postgres share them", runtime.NumCPU(), model,
		runtime.GOOS, runtime.GOARCH, runtime.Version())
}
