package openlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/room/draw"
	"ticketrush/room/merkle"
)

// Source reads the files of a log, such as "checkpoint" and "tile/entries/000". For a missing file, Read must return an
// error that matches fs.ErrNotExist. It need not read more than BundleMax bytes.
type Source interface {
	Read(path string) ([]byte, error)
}

// BundleMax is the maximum size of a log file in bytes.
const BundleMax = tileWidth * (2 + EntryMax)

// The steps of Verify.
const (
	StepCheckpoint draw.Step = "checkpoint" // the checkpoint exists and has a valid signature
	StepLog        draw.Step = "log"        // the entries hash to the checkpoint's root
	StepSeen       draw.Step = "seen"       // the log is consistent with an earlier checkpoint
	StepEntries    draw.Step = "entries"    // each entry is well formed and has the right index
	StepOnce       draw.Step = "once"       // one commitment, one seal and one draw in each edition, in this order
	StepFrontier   draw.Step = "frontier"   // the frontier never moves back within an edition
)

// Options holds the independently obtained data that Verify checks a log against.
type Options struct {
	Key  note.Verifier // the room's key; if nil, the signature is not checked
	Seen []Checkpoint  // earlier checkpoints, which reveal a rewritten log
	Draw *draw.Header  // a published draw that must match the log; may be nil
}

// Report is the result of Verify.
type Report struct {
	Checkpoint Checkpoint
	Kinds      map[Kind]int64 // entries by kind
	Checks     []draw.Check
}

// OK reports whether no check failed. Skipped checks do not count as failures.
func (r *Report) OK() bool {
	return !slices.ContainsFunc(r.Checks, func(c draw.Check) bool { return c.Err != nil })
}

func (r *Report) add(step draw.Step, err error, format string, args ...any) {
	r.Checks = append(r.Checks, draw.Check{Step: step, Text: fmt.Sprintf(format, args...), Err: err})
}

// Verify reads a whole log, one bundle at a time, and checks it. It returns an error only if the log cannot be read.
// Failed checks are in the report.
func Verify(src Source, o Options) (*Report, error) {
	r := &Report{Kinds: map[Kind]int64{}}
	if ok, err := r.readCheckpoint(src, o); !ok || err != nil {
		return r, err
	}
	w := newLogVerifier(r, o)
	for w.edge.Size < r.Checkpoint.Size {
		from := w.edge.Size
		entries, err := readBundle(src, from/tileWidth, int(min(r.Checkpoint.Size-from, tileWidth)))
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errBundle) {
			r.add(StepLog, err, "%d entries with the root %v", r.Checkpoint.Size, r.Checkpoint.Root)
			return r, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read the log from entry %d on: %w", from, err)
		}
		for _, e := range entries {
			w.entry(e)
		}
	}
	w.finish(o)
	return r, nil
}

// readCheckpoint loads and checks the checkpoint, and reports whether verification can continue.
func (r *Report) readCheckpoint(src Source, o Options) (ok bool, err error) {
	text, err := src.Read("checkpoint")
	if errors.Is(err, fs.ErrNotExist) {
		r.add(StepCheckpoint, err, "the log's checkpoint")
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read the log's checkpoint: %w", err)
	}
	if r.Checkpoint, err = OpenCheckpoint(text); err != nil {
		r.add(StepCheckpoint, err, "the log's checkpoint")
		return false, nil
	}
	c := r.Checkpoint
	if o.Key == nil {
		r.add(StepCheckpoint, nil, "%s, %d entries; its signature is not checked without the room's key", c.Origin, c.Size)
		r.Checks[len(r.Checks)-1].Skipped = true
		return true, nil
	}
	_, err = OpenCheckpoint(text, o.Key)
	r.add(StepCheckpoint, err, "%s, %d entries, signed by %s", c.Origin, c.Size, o.Key.Name())
	return true, nil
}

var errBundle = errors.New("a bundle of entries is damaged")

// readBundle returns the first width entries of bundle n. If the partial bundle no longer exists, it reads the full
// one.
func readBundle(src Source, n int64, width int) ([][]byte, error) {
	path := EntriesPath(n, width)
	raw, err := src.Read(path)
	want := width
	if errors.Is(err, fs.ErrNotExist) && width < tileWidth {
		path, want = EntriesPath(n, tileWidth), tileWidth
		raw, err = src.Read(path)
	}
	if err != nil {
		return nil, err
	}
	entries, err := parseBundle(raw, want)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", errBundle, path, err)
	}
	return entries[:width], nil
}

// logVerifier accumulates the state of Verify, entry by entry.
type logVerifier struct {
	report   *Report
	edge     merkle.Edge
	roots    map[int64]*tlog.Hash // roots at the sizes that have to be compared
	editions map[uint16]*editionState
	failures map[draw.Step]*stepFailures
}

// stepFailures holds the first error of a step and the number of errors.
type stepFailures struct {
	first error
	n     int
}

func newLogVerifier(r *Report, o Options) *logVerifier {
	w := &logVerifier{
		report: r, roots: map[int64]*tlog.Hash{}, editions: map[uint16]*editionState{},
		failures: map[draw.Step]*stepFailures{},
	}
	for _, c := range o.Seen {
		w.roots[c.Size] = nil
	}
	if o.Draw != nil && o.Draw.Log != nil {
		w.roots[o.Draw.Log.Size] = nil
	}
	w.saveRoot()
	return w
}

// saveRoot saves the Merkle root of the entries read so far, if a later check needs the root at this log size.
func (w *logVerifier) saveRoot() {
	if _, ok := w.roots[w.edge.Size]; ok {
		root := w.edge.Root()
		w.roots[w.edge.Size] = &root
	}
}

func (w *logVerifier) entry(e []byte) {
	n := w.edge.Size
	w.edge.Append(tlog.RecordHash(e))
	w.saveRoot()
	head, err := checkEntry(e, n)
	if err != nil {
		w.addFailure(StepEntries, fmt.Errorf("entry %d: %w", n, err))
		return
	}
	w.count(head.Kind)
	s := w.editions[head.Edition]
	if s == nil {
		s = newEditionState()
		w.editions[head.Edition] = s
	}
	if step, err := s.applyEntry(head, e); err != nil {
		w.addFailure(step, fmt.Errorf("entry %d: %w", n, err))
	}
}

// kindsMax limits the size of Report.Kinds for an untrusted log. Further kinds are counted as "other".
const kindsMax = 64

func (w *logVerifier) count(kind Kind) {
	kinds := w.report.Kinds
	if _, ok := kinds[kind]; !ok && len(kinds) >= kindsMax {
		kind = "other"
	}
	kinds[kind]++
}

func (w *logVerifier) addFailure(step draw.Step, err error) {
	if f := w.failures[step]; f != nil {
		f.n++
		return
	}
	w.failures[step] = &stepFailures{first: err, n: 1}
}

// stepError summarizes the failures of a step as one error, or returns nil.
func (w *logVerifier) stepError(step draw.Step) error {
	f := w.failures[step]
	if f == nil {
		return nil
	}
	if f.n == 1 {
		return f.first
	}
	return fmt.Errorf("%w (and %d more)", f.first, f.n-1)
}

// finish adds the checks that need the whole log.
func (w *logVerifier) finish(o Options) {
	r, c := w.report, w.report.Checkpoint
	var wrong error
	if root := w.edge.Root(); root != c.Root {
		wrong = fmt.Errorf("the entries have the root %v", root)
	}
	r.add(StepLog, wrong, "%d entries with the root %v", c.Size, c.Root)
	for _, seen := range o.Seen {
		r.add(StepSeen, w.checkPrefix(seen.Origin, seen.Size, seen.Root),
			"the log begins with the %d entries of an earlier checkpoint", seen.Size)
	}
	r.add(StepEntries, w.stepError(StepEntries), "each entry is a line of JSON with its own number")
	r.add(StepOnce, w.stepError(StepOnce), "each edition has at most one commitment, one seal and one draw, in this order")
	r.add(StepFrontier, w.stepError(StepFrontier), "the frontier never goes back: %d moves", r.Kinds[KindFrontier])
	if o.Draw != nil {
		w.checkDraw(o.Draw)
	}
}

// checkPrefix returns an error unless the log has the given origin, and had the given Merkle root at the given size.
func (w *logVerifier) checkPrefix(origin string, size int64, root tlog.Hash) error {
	if origin != w.report.Checkpoint.Origin {
		return fmt.Errorf("the other one is of the log %q", origin)
	}
	got := w.roots[size]
	if got == nil {
		return fmt.Errorf("the log has only %d entries now", w.edge.Size)
	}
	if *got != root {
		return fmt.Errorf("the first %d entries had the root %v, now they have %v: the log was written anew", size, root,
			*got)
	}
	return nil
}

// decodeEntry decodes an entry into the struct for its kind, ignoring unknown fields.
func decodeEntry(e []byte, into any) error {
	if err := json.Unmarshal(e, into); err != nil {
		return fmt.Errorf("%w: %w", ErrEntry, err)
	}
	return nil
}
