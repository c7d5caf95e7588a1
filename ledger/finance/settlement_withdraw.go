package finance

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger/db"
)

// ErrNoSettlementFile means that a name matches no file, or several.
var ErrNoSettlementFile = errors.New("no such settlement file")

// ImportedFile is an imported settlement file.
type ImportedFile struct {
	ID          int64      `json:"id"`
	Provider    string     `json:"provider"`
	Name        string     `json:"name"`
	Lines       int64      `json:"lines"`  // in the file
	Counts      int64      `json:"counts"` // lines that count because of this file
	By          string     `json:"by"`
	At          time.Time  `json:"at"`
	WithdrawnBy string     `json:"withdrawn_by,omitempty"`
	WithdrawnAt *time.Time `json:"withdrawn_at,omitempty"`
	Reason      string     `json:"reason,omitempty"`
}

// Withdrawn is the result of WithdrawSettlement, which undoes the import of a settlement file.
type Withdrawn struct {
	File  ImportedFile
	Again bool  // already withdrawn, see File; nothing was done
	Ended int64 // lines that no longer count
	Kept  int64 // lines that count because of other files
}

// SettlementFiles returns the imported files, in order of time.
func (d *Service) SettlementFiles(ctx context.Context) ([]ImportedFile, error) {
	files := []ImportedFile{}
	err := d.inTx(ctx, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error {
		rows, err := db.New(tx).SettlementFiles(ctx)
		for _, r := range rows {
			f := ImportedFile{ID: r.ID, Provider: r.Provider, Name: r.Name, Lines: int64(r.Lines), Counts: r.Counts,
				By: r.ImportedBy, At: r.ImportedAt, WithdrawnBy: r.WithdrawnBy, Reason: r.Reason}
			if r.WithdrawnAt.Valid {
				f.WithdrawnAt = &r.WithdrawnAt.Time
			}
			files = append(files, f)
		}
		return err
	})
	return files, err
}

// WithdrawSettlement undoes the import of a settlement file, given its ID or name. Its lines no longer count, and their
// postings are reversed on the open business day, so that a corrected file can be imported. An unknown or ambiguous
// name returns ErrNoSettlementFile.
func (d *Service) WithdrawSettlement(ctx context.Context, name, reason, by string) (*Withdrawn, error) {
	files, err := d.SettlementFiles(ctx)
	if err != nil {
		return nil, err
	}
	file, err := findSettlementFile(files, name)
	if err != nil {
		return nil, err
	}
	done := &Withdrawn{}
	err = d.inTx(ctx, nil, func(tx *sql.Tx) error {
		r, err := db.New(tx).SettlementWithdraw(ctx, file.ID, reason, by)
		if errors.Is(err, sql.ErrNoRows) {
			done.Again, err = true, nil
		}
		done.Ended, done.Kept = r.Ended, r.Kept
		return err
	})
	if err != nil {
		return nil, err
	}
	if files, err = d.SettlementFiles(ctx); err != nil { // reload to get the withdrawal
		return nil, err
	}
	file, err = findSettlementFile(files, strconv.FormatInt(file.ID, 10))
	if err == nil {
		done.File = *file
	}
	return done, err
}

// findSettlementFile looks up a file by ID or by name. It prefers a file that has not been withdrawn, and returns
// ErrNoSettlementFile if the name is unknown or ambiguous.
func findSettlementFile(files []ImportedFile, name string) (*ImportedFile, error) {
	var named []*ImportedFile
	var live []string
	id, _ := strconv.ParseInt(name, 10, 64)
	for i := range files {
		f := &files[i]
		if f.Name != name && f.ID != id {
			continue
		}
		if f.ID == id {
			return f, nil
		}
		named = append(named, f)
		if f.WithdrawnAt == nil {
			live = append(live, strconv.FormatInt(f.ID, 10))
			named[0] = f
		}
	}
	switch {
	case len(named) == 0:
		return nil, fmt.Errorf("%w %q: stockd settlement list shows those that were imported", ErrNoSettlementFile, name)
	case len(live) > 1:
		return nil, fmt.Errorf("%w: %d files are called %q: say which by its id, %s", ErrNoSettlementFile, len(live), name,
			strings.Join(live, " or "))
	}
	return named[0], nil
}
