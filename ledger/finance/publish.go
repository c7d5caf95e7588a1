package finance

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/records"
)

// Published is one JSON line in the file of published checkpoints. A copy of that file makes later tampering with the
// ledger detectable.
type Published struct {
	Day        string `json:"day"`
	Size       int64  `json:"size"`
	Checkpoint string `json:"checkpoint"` // the signed note
	// Records is the statement of the day's invoices, till entries, payouts and audit log that Checkpoint.Stock commits
	// to. It is empty if an older program signed or published the day.
	Records string `json:"records,omitempty"`
}

// ErrPublished means that the ledger differs from the published checkpoints.
var ErrPublished = errors.New("the ledger is not what was published")

// publishedMax is the size limit of the file of published checkpoints. At about 1,100 bytes per day, it suffices for
// more than a century.
const publishedMax = 64 << 20

// Publish appends the checkpoints that a file lacks, in date order, and returns their number. Keep the file where the
// database administrators cannot write to it. ErrPublished means that a checkpoint in the file differs from the
// ledger's, so either the file or the ledger was altered.
func (d *Service) Publish(ctx context.Context, path string) (int, error) {
	closings, err := d.ledger.Closings(ctx)
	if err != nil {
		return 0, err
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, publishedMax))
	if err != nil {
		return 0, err
	}
	var more bytes.Buffer
	if len(text) > 0 && text[len(text)-1] != '\n' {
		more.WriteByte('\n') // terminates a line that a crash truncated, which may make it complete
	}
	published, err := ReadPublished(append(text, more.Bytes()...))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	if len(published) > len(closings) {
		return 0, fmt.Errorf("%w: %s has %d checkpoints, the ledger %d", ErrPublished, path, len(published), len(closings))
	}
	for i, c := range closings {
		if i < len(published) {
			if published[i].Checkpoint != c.Checkpoint {
				return 0, fmt.Errorf("%w: the checkpoint of %s in %s is another one", ErrPublished, published[i].Day, path)
			}
			continue
		}
		line, err := json.Marshal(Published{Day: c.Day.Format(day), Size: c.TreeSize, Checkpoint: c.Checkpoint,
			Records: c.Records})
		if err != nil {
			return 0, err
		}
		more.Write(append(line, '\n'))
	}
	if _, err := f.Write(more.Bytes()); err != nil {
		return 0, err
	}
	return len(closings) - len(published), errors.Join(f.Sync(), f.Close())
}

// ReadPublished parses a file of checkpoints. It tolerates an interrupted write: a truncated line is skipped if it is
// the last one, or if the next line contains the same checkpoint in full.
func ReadPublished(text []byte) ([]Published, error) {
	var all []Published
	var torn []byte
	lines := bytes.SplitAfter(text, []byte("\n"))
	for i, line := range lines {
		whole := bytes.HasSuffix(line, []byte("\n"))
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		var p Published
		if err := json.Unmarshal(line, &p); err != nil || !whole {
			torn = line
			continue
		}
		if torn != nil && !bytes.HasPrefix(line, torn) {
			return nil, fmt.Errorf("line %d is not a checkpoint as stockd close-day writes it", i)
		}
		torn = nil
		all = append(all, p)
	}
	return all, nil
}

// CheckPublished verifies that each published checkpoint is signed with key, extends the previous one, and matches the
// ledger's transfers and the other records that it covers. It returns the number of checkpoints.
func (d *Service) CheckPublished(ctx context.Context, text []byte, key note.Verifier) (int, error) {
	all, err := ReadPublished(text)
	if err != nil {
		return 0, err
	}
	roots, err := d.reconciler.closedRoots(ctx)
	if err != nil {
		return 0, err
	}
	prev := Checkpoint{Root: emptyRoot}
	var signed []records.Signed
	for _, p := range all {
		c, err := OpenCheckpoint(p.Checkpoint, key)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", p.Day, err)
		}
		if c.PrevSize != prev.Size || c.PrevRoot != prev.Root {
			return 0, fmt.Errorf("%w: the checkpoint of %s does not continue the one before", ErrPublished, c.Day)
		}
		now, ok := roots[c.Day]
		switch {
		case !ok:
			return 0, fmt.Errorf("%w: it has no closing of %s", ErrPublished, c.Day)
		case now.Size != c.Size:
			return 0, fmt.Errorf("%w: until %s there were %d transfers, now there are %d", ErrPublished, c.Day, c.Size, now.Size)
		case now.Root != c.Root:
			return 0, fmt.Errorf("%w: a transfer of %s or before has been changed; stockd reconcile may name it", ErrPublished,
				c.Day)
		}
		prev = *c
		signed = append(signed, records.Signed{Day: c.Day, Stock: c.Stock, Statement: p.Records})
	}
	if err := d.checkRecords(ctx, signed); err != nil {
		return 0, err
	}
	return len(all), nil
}

// checkRecords returns ErrPublished with each table and day whose rows differ from the signed ones.
func (d *Service) checkRecords(ctx context.Context, signed []records.Signed) error {
	return d.inTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true}, func(tx *sql.Tx) error {
		closings, err := db.New(tx).ClosingRecords(ctx)
		if err != nil {
			return err
		}
		result, err := records.Verify(ctx, db.New(tx), closings, signed)
		if err != nil || len(result.Differences) == 0 {
			return err
		}
		var list strings.Builder
		for _, x := range result.Differences {
			fmt.Fprintf(&list, "\n  %s: %s", x.Subject(), x.Text)
		}
		return fmt.Errorf("%w:%s", ErrPublished, list.String())
	})
}
