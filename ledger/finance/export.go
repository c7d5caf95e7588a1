package finance

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// ExportOptions selects the rows and the format of an export.
type ExportOptions struct {
	Kind   string // one of ExportKinds
	Format string // csv, jsonl, xlsx
	Locale string // formats CSV for a spreadsheet locale such as de-DE; "" is for programs
	// From and To are the first and last business day, at midnight UTC; zero means no limit. A transfer belongs to the day
	// that was open when it was posted.
	From, To time.Time
	Event    stock.EventID // 0: all
	Slug     string        // of Event, for the name of the file
	Now      time.Time

	Organiser string      // only this organiser's events; "": all that the service may read
	Accounts  *AccountMap // for journal; nil: the ledger's own accounts
	Period    string      // for tax: day, month, quarter or year; "": month
}

// Manifest describes an export, with evidence that it is complete.
type Manifest struct {
	Kind       string        `json:"kind"`
	Format     string        `json:"format"`
	Locale     string        `json:"locale,omitempty"`
	File       string        `json:"file"`
	From       string        `json:"from,omitempty"`
	To         string        `json:"to,omitempty"`
	Event      stock.EventID `json:"event,omitempty"`
	Rows       int64         `json:"rows"`
	Bytes      int64         `json:"bytes"`
	SHA256     string        `json:"sha256"`
	At         time.Time     `json:"at"`
	Checkpoint string        `json:"checkpoint,omitempty"` // of the last signed day

	Organiser      string `json:"organiser,omitempty"`
	Period         string `json:"period,omitempty"`
	AccountsSHA256 string `json:"accounts_sha256,omitempty"` // of the account mapping's file
}

// Errors of Export.
var (
	ErrExport       = errors.New("this cannot be exported")
	ErrExportExists = errors.New("the file exists already")
	// ErrShared means that an export kind cannot be restricted to one organiser.
	ErrShared = errors.New("these rows cannot be divided by organiser")
)

// ExportKinds returns the valid values of ExportOptions.Kind, sorted.
func ExportKinds() []string {
	var names []string
	for n := range exportKinds {
		names = append(names, n)
	}
	slices.Sort(names)
	return names
}

// plan holds the validated options of an export: its kind, selection and locale.
type plan struct {
	kind       *exportKind
	first, end time.Time
	event      stock.EventID
	organiser  string
	local      *locale // nil: none
}

func (o ExportOptions) plan() (*plan, error) {
	k, ok := exportKinds[o.Kind]
	if !ok {
		return nil, fmt.Errorf("%w: there is no kind %q; there are %s", ErrExport, o.Kind, strings.Join(ExportKinds(), ", "))
	}
	k.currencyAt = k.currencyColumn()
	p := &plan{kind: &k, first: o.From, end: o.To, event: o.Event}
	if err := o.checkAccounting(); err != nil {
		return nil, err
	}
	if !slices.Contains([]string{"csv", "jsonl", "xlsx"}, o.Format) {
		return nil, fmt.Errorf("%w: there is no format %q; there are csv, jsonl and xlsx", ErrExport, o.Format)
	}
	if o.Locale != "" {
		if o.Format != "csv" {
			return nil, fmt.Errorf("%w: only csv has locales, not %s", ErrExport, o.Format)
		}
		l, err := findLocale(o.Locale)
		if err != nil {
			return nil, err
		}
		p.local = &l
	}
	if o.Event != 0 && !k.event {
		return nil, fmt.Errorf("%w: rows of %s belong to no event", ErrExport, o.Kind)
	}
	if p.first.IsZero() {
		p.first = time.Date(1900, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	if p.end.IsZero() {
		p.end = time.Date(2900, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	if p.end.Before(p.first) {
		return nil, fmt.Errorf("%w: the last day, %s, is before the first, %s", ErrExport,
			p.end.Format(day), p.first.Format(day))
	}
	return p, nil
}

// Export streams rows from one snapshot to w, in a fixed order and in constant memory. It returns the number of rows.
func (d *Service) Export(ctx context.Context, o ExportOptions, w io.Writer) (rows int64, err error) {
	p, err := o.plan()
	if err != nil {
		return 0, err
	}
	var to sink
	if d.organiser != "" && !p.kind.event {
		return 0, fmt.Errorf("%s: %w", o.Kind, ErrShared)
	}
	if p.organiser, err = d.exportOrganiser(ctx, o, p.kind); err != nil {
		return 0, err
	}
	err = d.inTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true}, func(tx *sql.Tx) error {
		// A slow reader of the output leaves the session idle.
		const session = "SET LOCAL timezone = 'UTC'; SET LOCAL datestyle = 'ISO'; SET LOCAL " +
			"idle_in_transaction_session_timeout = 0; SET LOCAL statement_timeout = 0"
		if _, err := tx.ExecContext(ctx, session); err != nil {
			return err
		}
		var arguments []any
		if p.kind.arguments != nil {
			if arguments, err = p.kind.arguments(ctx, tx, o, p); err != nil {
				return err
			}
		}
		if to, err = d.sink(ctx, tx, o, p, w); err != nil {
			return err
		}
		rows, err = p.stream(ctx, tx, arguments, to.row)
		return err
	})
	if to == nil {
		return 0, err
	}
	defer to.close()
	if err != nil {
		return rows, err
	}
	return rows, to.end()
}

// exportOrganiser returns the organiser to which an export is restricted, or "". The options cannot widen the
// restriction of the service.
func (d *Service) exportOrganiser(ctx context.Context, o ExportOptions, k *exportKind) (string, error) {
	if o.Organiser == "" || o.Organiser == d.organiser {
		return d.organiser, nil
	}
	if !k.event {
		return "", fmt.Errorf("%w: rows of %s belong to no organiser", ErrExport, o.Kind)
	}
	if d.organiser == "" && ownerPattern.MatchString(o.Organiser) {
		if exists, err := db.New(d.pool).OrganiserExists(ctx, o.Organiser); exists || err != nil {
			return o.Organiser, err
		}
	}
	return "", fmt.Errorf("%w: no event that you may read has the organiser %.80q", ErrExport, o.Organiser)
}

// sink writes the rows of an export. A nil cell is NULL; cells are valid until row returns.
type sink interface {
	row(cells [][]byte) error
	end() error // flushes the rest
	close()     // releases resources, also after an error
}

func (d *Service) sink(ctx context.Context, tx *sql.Tx, o ExportOptions, p *plan, w io.Writer) (sink, error) {
	switch {
	case o.Format == "jsonl":
		return newLines(w, p.kind, nil, appendJSON), nil
	case o.Format == "csv" && p.local == nil:
		return newLines(w, p.kind, csvHeader(p.kind), appendCSV), nil
	}
	s, err := d.newSheet(ctx, tx, p.kind, time.Now())
	if err != nil {
		return nil, err
	}
	if o.Accounts != nil {
		s.names = o.Accounts.names
	}
	if o.Format == "xlsx" {
		b, err := newWorkbook(s, o.Kind, w)
		if err != nil {
			return nil, err
		}
		return b, nil
	}
	head, row := localRows(s, *p.local)
	return newLines(w, p.kind, head, row), nil
}

// lines writes rows as lines of text, in large writes.
type lines struct {
	w      io.Writer
	kind   *exportKind
	buffer []byte
	write  rowWriter
}

func newLines(w io.Writer, k *exportKind, head []byte, row rowWriter) *lines {
	return &lines{w: w, kind: k, buffer: append(make([]byte, 0, 1<<16), head...), write: row}
}

func (l *lines) row(cells [][]byte) error {
	if l.buffer = l.write(l.buffer, l.kind, cells); len(l.buffer) < 1<<15 {
		return nil
	}
	return l.end()
}

func (l *lines) end() error {
	_, err := l.w.Write(l.buffer)
	l.buffer = l.buffer[:0]
	return err
}

func (l *lines) close() {}

// stream runs the export's query with the selection and the kind's own arguments, and passes each row to the callback.
func (p *plan) stream(ctx context.Context, tx *sql.Tx, arguments []any,
	each func(cells [][]byte) error) (n int64, err error) {
	found, err := tx.QueryContext(ctx, p.kind.query, append([]any{p.first, p.end, p.event, p.organiser}, arguments...)...)
	if err != nil {
		return 0, err
	}
	defer found.Close()
	cells := make([][]byte, len(p.kind.columns))
	raw := make([]sql.RawBytes, len(cells))
	into := make([]any, len(cells))
	for i := range raw {
		into[i] = &raw[i]
	}
	for ; found.Next(); n++ {
		if err := found.Scan(into...); err != nil {
			return n, err
		}
		for i := range raw {
			cells[i] = raw[i]
		}
		if err := each(cells); err != nil {
			return n, err
		}
	}
	return n, found.Err()
}

// ExportFile writes an export and its manifest to dir. The file is renamed into place when it is complete. An existing
// file is overwritten only if the replace parameter is true.
func (d *Service) ExportFile(ctx context.Context, o ExportOptions, dir string, replace bool) (*Manifest, error) {
	m := &Manifest{Kind: o.Kind, Format: o.Format, Locale: o.Locale, Event: o.Event,
		At: o.Now.UTC().Truncate(time.Second), File: o.file(), Organiser: o.Organiser, Period: o.Period}
	if o.Accounts != nil {
		m.AccountsSHA256 = o.Accounts.sha256
	}
	if !o.From.IsZero() {
		m.From = o.From.Format(day)
	}
	if !o.To.IsZero() {
		m.To = o.To.Format(day)
	}
	p, err := o.plan()
	if err != nil {
		return nil, err
	}
	if _, err := d.exportOrganiser(ctx, o, p.kind); err != nil { // the organiser is part of the file's name
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	path := filepath.Join(dir, m.File)
	if _, err := os.Stat(path); err == nil && !replace {
		return nil, fmt.Errorf("%w: %s; choose another directory, or replace it with --force", ErrExportExists, path)
	}
	f, err := os.CreateTemp(dir, m.File+".part-*")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails after the rename
	defer f.Close()
	sum := sha256.New()
	counted := &counter{}
	out := bufio.NewWriterSize(io.MultiWriter(f, sum, counted), 1<<16)
	if m.Rows, err = d.Export(ctx, o, out); err != nil {
		return nil, err
	}
	if err := errors.Join(out.Flush(), f.Sync(), f.Close()); err != nil {
		return nil, err
	}
	m.Bytes, m.SHA256 = counted.n, hex.EncodeToString(sum.Sum(nil))
	switch last, err := d.ledger.LastClosing(ctx); {
	case err == nil:
		m.Checkpoint = last.Checkpoint
	case !errors.Is(err, sql.ErrNoRows):
		return nil, err
	}
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, err
	}
	//nolint:gosec // the finance group may read it
	if err := os.WriteFile(path+".manifest.json", append(text, '\n'), 0o640); err != nil {
		return nil, err
	}
	return m, os.Rename(f.Name(), path)
}

// file returns a file name that describes the export.
func (o ExportOptions) file() string {
	name := o.Kind
	if o.Organiser != "" {
		name += "-" + o.Organiser
	}
	if o.Event != 0 {
		name += "-" + cmp.Or(o.Slug, fmt.Sprintf("event%d", o.Event))
	}
	if !o.From.IsZero() {
		name += "-" + o.From.Format(day)
	}
	if !o.To.IsZero() && !o.To.Equal(o.From) {
		name += "-" + o.To.Format(day)
	}
	return name + "." + o.Format
}

// counter counts bytes.
type counter struct{ n int64 }

func (c *counter) Write(b []byte) (int, error) {
	c.n += int64(len(b))
	return len(b), nil
}
