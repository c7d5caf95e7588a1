// Package verifydraw implements `stockd verify-draw`. It loads a waiting room's published draw and log from files or
// over HTTP, verifies them with packages draw and openlog, and prints the result of each check.
package verifydraw

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"ticketrush/room/draw"
	"ticketrush/room/openlog"
	"ticketrush/stockd/command/failure"
)

// Request names the draw to verify and the evidence to check it against. The fields correspond to the argument and
// flags of `stockd verify-draw`.
type Request struct {
	Draw    string   // file or URL of the published draw
	Log     string   // directory or URL of the room's log; "none" skips the log
	Key     string   // the room's public key, or a file that contains it
	Seen    []string // files with earlier checkpoints
	Receipt []string // files with receipts
	Tid     []string // visitor IDs in hexadecimal
}

// noLog is the value of Request.Log that skips the log.
const noLog = "none"

// Run verifies the draw, prints each check to out, and returns an error if any check fails.
func (v *Request) Run(ctx context.Context, out io.Writer) error {
	in, err := v.read()
	if err != nil {
		return err
	}
	draws, log, err := v.sources(ctx)
	if err != nil {
		return failure.ByMisuse(err)
	}
	file, err := draws.open()
	if errors.Is(err, fs.ErrNotExist) && isURL(draws.name) {
		return failure.ByAbsence(fmt.Errorf("the draw: %w; a room serves it once it has drawn", err))
	}
	if err != nil {
		return failure.ByAbsence(fmt.Errorf("the draw: %w", err))
	}
	defer file.Close()
	report, err := draw.VerifyDraw(file, in.tidsToLocate()...)
	if err != nil {
		return fmt.Errorf("the draw %s: %w", draws, err)
	}
	t := &printer{out: out}
	t.checks(report.Checks)
	t.places(report, in.tids)
	t.receipts(report, in.receipts)
	if err := v.verifyLog(t, log, report, in); err != nil {
		return err
	}
	return t.printVerdict()
}

// verifyInput holds the parsed inputs of a Request: the room's public key, earlier checkpoints of its transparency log,
// receipts (proofs of a visitor's rank), and the visitor IDs to look up.
type verifyInput struct {
	key      note.Verifier
	seen     []openlog.Checkpoint
	receipts []namedReceipt
	tids     []draw.Tid
}

// tidsToLocate returns the visitor IDs to look up in the draw: those of --tid, followed by those of the receipts.
func (in *verifyInput) tidsToLocate() []draw.Tid {
	asked := slices.Clone(in.tids)
	for _, r := range in.receipts {
		if r.err == nil {
			asked = append(asked, draw.Tid(r.receipt.Tid))
		}
	}
	return asked
}

// namedReceipt is a receipt file's name with its parsed content or parse error.
type namedReceipt struct {
	name    string
	receipt *draw.Receipt
	err     error
}

// read loads and parses the request's key, checkpoints, receipts and visitor IDs.
func (v *Request) read() (in verifyInput, err error) {
	if v.Key != "" {
		if in.key, err = readVerifier(v.Key); err != nil {
			return in, failure.ByMisuse(fmt.Errorf("--key: %w", err))
		}
	}
	for _, name := range v.Seen {
		text, err := ReadText(name, openlog.CheckpointMax)
		if err != nil {
			return in, failure.ByMisuse(fmt.Errorf("--seen: %w", err))
		}
		var keys []note.Verifier
		if in.key != nil {
			keys = append(keys, in.key)
		}
		c, err := openlog.OpenCheckpoint(text, keys...)
		if err != nil {
			return in, failure.ByMisuse(fmt.Errorf("--seen %s: %w", name, err))
		}
		in.seen = append(in.seen, c)
	}
	for _, name := range v.Receipt {
		text, err := ReadText(name, 64<<10)
		if err != nil {
			return in, failure.ByMisuse(fmt.Errorf("--receipt: %w", err))
		}
		r, err := draw.ParseReceipt(text)
		in.receipts = append(in.receipts, namedReceipt{name, r, err})
	}
	for _, text := range v.Tid {
		var tid draw.TidText
		if err := tid.UnmarshalText([]byte(strings.ToLower(text))); err != nil {
			return in, failure.ByMisuse(fmt.Errorf("--tid: %w", err))
		}
		in.tids = append(in.tids, draw.Tid(tid))
	}
	return in, nil
}

// readVerifier parses key as a public key or, failing that, as the name of a file that contains one.
func readVerifier(key string) (note.Verifier, error) {
	if v, err := note.NewVerifier(key); err == nil {
		return v, nil
	}
	text, err := ReadText(key, 4<<10)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%q is neither a key, name+hash+base64, nor a file that has one", key)
	}
	if err != nil {
		return nil, err
	}
	v, err := note.NewVerifier(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%s has no key of the form name+hash+base64: %w", key, err)
	}
	return v, nil
}

// verifyLog verifies the room's transparency log and checks the draw against it. If log is nil, it reports the check as
// skipped.
func (v *Request) verifyLog(t *printer, log *logSource, report *draw.Report, in verifyInput) error {
	if log == nil {
		t.check("log", draw.Check{Skipped: true,
			Text: "that C and R were published in time shows the room's log only, and --log names none"})
		return nil
	}
	o := openlog.Options{Key: in.key, Seen: in.seen}
	if report.Header.Format != "" {
		o.Draw = &report.Header
	}
	r, err := openlog.Verify(log, o)
	if err != nil {
		return failure.ByAbsence(fmt.Errorf("the log %s: %w", log, err))
	}
	t.log(r)
	return nil
}
