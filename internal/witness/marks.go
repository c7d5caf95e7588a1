// Package witness detects that the ledger has lost acknowledged commits, as it can after a failover to a lagging
// standby, after a restore, or when there are two primaries.
//
// What survives such a loss is a prefix of the write-ahead log, so a process's latest commits represent all its earlier
// ones. These commit marks are its last flush on each lane (flush connection) and its last session renewal. Before each
// renewal, a node checks that the ledger has its own marks and those of its peers, and halts sales if one is missing.
// After a reconnect, the node writes nothing else until it has collected the marks of all witnesses (see Barrier).
//
// The package performs no I/O, so that the node and the simulator run the same code.
package witness

import (
	"fmt"
	"slices"

	"github.com/google/uuid"
)

// Flush identifies a committed batch of one partition. It includes the batch's digest, because batch IDs can repeat
// after the ledger has lost commits.
type Flush struct {
	Part   int32     `json:"part"`
	Seq    int64     `json:"seq"`
	Batch  uuid.UUID `json:"batch"`
	Digest string    `json:"digest"` // hexadecimal
}

// Session identifies one committed renewal of a node's session (its lease in the ledger). If the ledger later shows
// fewer renewals, it has lost commits.
type Session struct {
	ID       int64     `json:"id"`
	Run      uuid.UUID `json:"run"`
	Renewals int64     `json:"renewals"`
}

// Marks (commit marks) identify the last commits that the ledger acknowledged to one node process, called a run. Nodes
// compare them with the ledger after a failover or restart to detect lost commits.
type Marks struct {
	Node       string        `json:"node"`
	Run        uuid.UUID     `json:"run"`
	Version    int64         `json:"version"` // grows with each change
	Ledger     uuid.UUID     `json:"ledger"`
	Generation int64         `json:"generation"`
	Session    Session       `json:"session"` // ID is 0 until the first session is open
	Flushes    map[int]Flush `json:"flushes"` // by lane
	Halted     bool          `json:"halted"`  // the run has seen the halt in this generation
}

// Ledger holds the database rows against which [Marks] are checked to detect lost commits. Collect the marks before
// reading the rows, or a newer commit would appear to be lost.
type Ledger struct {
	ID         uuid.UUID
	Generation int64
	Halted     bool
	Flushes    []Flush   // the rows at the marked partitions and sequence numbers
	Sessions   []Session // the marked session rows
}

// Missing returns a description of the first commit mark that the ledger lacks, or "" if it has them all. It ignores
// marks of another ledger, and marks from before a recovery (an earlier generation), whose loss the operator has
// accepted.
func (l *Ledger) Missing(marks []Marks) string {
	for i := range marks {
		m := &marks[i]
		if m.Ledger != l.ID || m.Generation < l.Generation {
			continue
		}
		if commit := l.missingCommit(m); commit != "" {
			return fmt.Sprintf("the ledger lacks %s, which it acknowledged to node %s", commit, m.Node)
		}
	}
	return ""
}

func (l *Ledger) missingCommit(m *Marks) string {
	if m.Generation > l.Generation {
		return "the last run of stockd restored"
	}
	var lost *Flush
	for _, f := range m.Flushes {
		if !slices.Contains(l.Flushes, f) && (lost == nil || f.Part < lost.Part) {
			lost = &f
		}
	}
	if lost != nil {
		return fmt.Sprintf("flush %d of partition %d", lost.Seq, lost.Part)
	}
	if m.Session.ID != 0 && !slices.ContainsFunc(l.Sessions, m.Session.precedes) {
		return fmt.Sprintf("renewal %d of session %d", m.Session.Renewals, m.Session.ID)
	}
	if m.Halted && !l.Halted {
		return "a halt"
	}
	return ""
}

// precedes reports whether row is the same session as s and has been renewed at least as often.
func (s Session) precedes(row Session) bool {
	return row.ID == s.ID && row.Run == s.Run && row.Renewals >= s.Renewals
}
