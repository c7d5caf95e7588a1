// Package records extends the signature of a business day from its postings to its invoices, till entries, payouts and
// audit log. A Statement lists a digest for each table, and the checkpoint's stock hash commits to the statement, so
// that programs which accept only the original checkpoint lines still verify it. docs/finance/signatures.md specifies
// the format.
package records

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// sections lists the tables of a new statement, in order. The query RecordDigests selects their rows and columns.
var sections = []string{"audit_log", "desk_deposits", "desk_invoice_payments", "desk_payments", "events", "invoices",
	"order_lines", "payouts"}

// Statement describes the rows that were written since the previous statement, up to the close of Day.
type Statement struct {
	Day      string // as 2006-01-02
	ClosedAt time.Time
	Stock    tlog.Hash // digest of the stock journals' heads
	Tables   []Table
}

// Table is the number and the digest of one table's rows in a statement.
type Table struct {
	Name   string
	Rows   int64
	Digest tlog.Hash
}

const header = "ticketrush/records/v1"

// Text returns the canonical form.
func (s *Statement) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\nday %s\nclosed %s\nstock %s\n", header, s.Day, s.ClosedAt.UTC().Format(time.RFC3339), s.Stock)
	for _, t := range s.Tables {
		fmt.Fprintf(&b, "%s %d %s\n", t.Name, t.Rows, t.Digest)
	}
	return b.String()
}

// Binding returns the stock hash of the checkpoint that commits to a statement. A checkpoint without a statement has
// the hash of 44 bytes per partition there. The outer hash here has a 32-byte input, so the two cannot be confused.
func Binding(text string) tlog.Hash {
	inner := sha256.Sum256([]byte(text))
	return sha256.Sum256(inner[:])
}

var errMalformed = errors.New("its records statement is malformed, or has a newer format than this program reads")

// parse accepts only the canonical form.
func parse(text string) (*Statement, error) {
	lines := strings.Split(text, "\n")
	if len(lines) < 5 {
		return nil, errMalformed
	}
	// An invalid value parses as zero, which the comparison at the end rejects.
	s := &Statement{Day: strings.TrimPrefix(lines[1], "day ")}
	s.ClosedAt, _ = time.Parse(time.RFC3339, strings.TrimPrefix(lines[2], "closed "))
	s.Stock, _ = tlog.ParseHash(strings.TrimPrefix(lines[3], "stock "))
	for _, line := range lines[4 : len(lines)-1] {
		var t Table
		var digest string
		if _, err := fmt.Sscanf(line, "%s %d %s", &t.Name, &t.Rows, &digest); err != nil {
			return nil, errMalformed
		}
		t.Digest, _ = tlog.ParseHash(digest)
		s.Tables = append(s.Tables, t)
	}
	if s.Text() != text {
		return nil, errMalformed
	}
	return s, nil
}
