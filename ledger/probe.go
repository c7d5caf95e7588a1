package ledger

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/witness"
	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/flushenc"
	"ticketrush/stockd/owner"
)

// Probe maintains a node's session (its lease) and checks the ledger for lost commits. It uses a dedicated connection,
// because after a reconnect all other connections are blocked until that check is complete.
type Probe struct {
	queries *db.Queries
	run     uuid.NullUUID
}

// Probe returns the probe for a node process. The run parameter is the unique ID of that process.
func (l *DB) Probe(run uuid.UUID) Probe {
	return Probe{queries: l.sessions, run: uuid.NullUUID{UUID: run, Valid: run != uuid.Nil}}
}

// OpenSession opens a session that expires after ttl.
func (p Probe) OpenSession(ctx context.Context, node, apiAddr, internalAddr string,
	ttl time.Duration) (witness.Session, error) {
	id, err := p.queries.SessionOpen(ctx, db.SessionOpenParams{Node: node, APIAddr: apiAddr, InternalAddr: internalAddr,
		Run: p.run, FormatLevel: FormatLevel, TtlMs: ttl.Milliseconds()})
	return witness.Session{ID: id, Run: p.run.UUID}, err
}

// RenewSession renews a node's lease for ttl from now. If the session has expired, it still writes the row but does not
// extend it. It returns the zero Session, and writes nothing, if the ledger has lost the row or the last acknowledged
// renewal, which the last parameter identifies.
func (p Probe) RenewSession(ctx context.Context, last witness.Session,
	ttl time.Duration) (renewed witness.Session, alive bool, err error) {
	row, err := p.queries.SessionRenew(ctx, ttl.Milliseconds(), last.ID, p.run, last.Renewals)
	if errors.Is(err, sql.ErrNoRows) {
		return witness.Session{}, false, nil
	}
	return witness.Session{ID: last.ID, Run: p.run.UUID, Renewals: row.Renewals}, row.Alive, err
}

// EndSession ends a session of this process, so that its partitions can be claimed at once.
func (p Probe) EndSession(ctx context.Context, id int64) error {
	return p.queries.SessionEnd(ctx, id, p.run)
}

// Snapshot holds the ledger state against which a node checks its last acknowledged commits (see witness.Marks).
type Snapshot struct {
	witness.Ledger
	Halt *Halt // nil unless Halted
	// Server identifies the Postgres process that a node last recorded. Verified is true once a node has checked that this
	// server has all commits that the nodes know of. Timeline is the timeline of the last verified server, or else of the
	// first recorded one.
	Server, Timeline string
	Verified         bool
	FormatLevel      int
}

// Read returns the ledger's identity, and the flush and session rows that the given commit marks refer to.
func (p Probe) Read(ctx context.Context, marks []witness.Marks) (*Snapshot, error) {
	var parts []int32
	var seqs, sessions []int64
	for i := range marks {
		sessions = append(sessions, marks[i].Session.ID)
		for _, f := range marks[i].Flushes {
			parts, seqs = append(parts, f.Part), append(seqs, f.Seq)
		}
	}
	row, err := p.queries.IdentityGet(ctx)
	if err != nil {
		return nil, err
	}
	s := &Snapshot{
		Ledger: witness.Ledger{ID: row.ID, Generation: row.Generation, Halted: row.HaltedAt.Valid},
		Halt:   haltOf(&row), Server: row.Server, Timeline: row.Timeline, Verified: row.Verified,
		FormatLevel: int(row.FormatLevel),
	}
	flushes, err := p.queries.MarkedFlushes(ctx, parts, seqs)
	if err != nil {
		return nil, err
	}
	for _, f := range flushes {
		s.Flushes = append(s.Flushes,
			witness.Flush{Part: f.Part, Seq: f.Seq, Batch: f.Batch, Digest: hex.EncodeToString(f.Digest)})
	}
	rows, err := p.queries.MarkedSessions(ctx, sessions)
	for _, r := range rows {
		s.Sessions = append(s.Sessions, witness.Session{ID: r.ID, Run: r.Run.UUID, Renewals: r.Renewals})
	}
	return s, err
}

// Halt halts sales, unless they are already halted or the operator has completed a recovery since s was read (the
// ledger's generation is newer). It updates s with the result.
func (p Probe) Halt(ctx context.Context, s *Snapshot, reason string) error {
	if err := p.queries.HaltBegin(ctx, reason, s.Generation); err != nil {
		return err
	}
	row, err := p.queries.IdentityGet(ctx)
	if err != nil {
		return err
	}
	s.Generation, s.Halted, s.Halt = row.Generation, row.HaltedAt.Valid, haltOf(&row)
	return nil
}

// RecordServer records that Postgres has restarted or failed over. It also selects the witnesses: the node sessions
// whose processes may have seen commits that the new server lacks. These are the sessions that expire at most the
// given window before the newest session. Call it before writing a session row on the new server.
func (p Probe) RecordServer(ctx context.Context, server, timeline string, window time.Duration) error {
	return p.queries.ServerRecord(ctx, server, window.Milliseconds(), timeline)
}

// Witnesses returns the owners of the sessions that RecordServer selected, or none once the server is verified.
func (p Probe) Witnesses(ctx context.Context) ([]witness.Witness, error) {
	rows, err := p.queries.Witnesses(ctx)
	witnesses := make([]witness.Witness, len(rows))
	for i, r := range rows {
		witnesses[i] = witness.Witness{Node: r.Node, Addr: r.InternalAddr, Run: r.Run.UUID}
	}
	return witnesses, err
}

// VerifyServer records that a Postgres server was checked for lost commits, using the commit marks of all its
// witnesses.
func (p Probe) VerifyServer(ctx context.Context, server, timeline string) error {
	return p.queries.ServerVerify(ctx, timeline, server)
}

// MarkOf returns the commit mark of a flush, which lets nodes detect the loss of that flush. It returns false if every
// partition in the batch was fenced. The partitions commit together, so the mark covers only the smallest Work, which
// is the cheapest to hash.
func MarkOf(batch *owner.Batch, results []owner.WorkResult) (witness.Flush, bool) {
	var work *owner.Work
	for i := range results {
		if w := &batch.Works[i]; !results[i].Fenced && (work == nil || len(w.Ops) < len(work.Ops)) {
			work = w
		}
	}
	if work == nil {
		return witness.Flush{}, false
	}
	sum := hex.EncodeToString(flushenc.Digest(batch, work)[:sha256.Size])
	return witness.Flush{Part: int32(work.Part), Seq: work.Seq, Batch: batch.ID, Digest: sum}, true
}
