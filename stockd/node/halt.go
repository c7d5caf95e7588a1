package node

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/google/uuid"

	"ticketrush/internal/pgconn"
	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// lossState holds the results of the node's checks for lost commits.
type lossState struct {
	halt          atomic.Pointer[ledger.Halt]
	sessionOpened chan struct{} // wakes the barrier

	checking sync.Mutex // held during a check; guards last
	last     ledgerView
}

// ledgerView identifies the database from which a node loaded its in-memory stock. The node compares views to detect a
// restore, failover or halt that requires a reload.
type ledgerView struct {
	id         uuid.UUID
	generation int64
	halted     bool
	server     pgconn.Server
}

// reloadCause returns the reason why data loaded from the ledger state v is invalid in the next state, or "" if the
// data is still valid.
func (v ledgerView) reloadCause(next ledgerView) string {
	switch {
	case v.id == uuid.Nil:
		return ""
	case v.id != next.id:
		return "the database contains a different ledger"
	case next.halted && v != next:
		return "the ledger has lost commits"
	case v.generation != next.generation:
		return "the ledger was restored"
	case v.server.Timeline != next.server.Timeline:
		return fmt.Sprintf("Postgres has changed from timeline %s to %s", v.server.Timeline, next.server.Timeline)
	}
	return ""
}

// LedgerHalt returns the halt that this node last read from the ledger, or nil if sales are not halted. The node reads
// it with each renewal of its session.
func (n *Node) LedgerHalt() *ledger.Halt { return n.loss.halt.Load() }

// observeLedger acts on the result of a check for lost commits. If the ledger is no longer the one that memory was
// loaded from, the node saves its in-memory sales as evidence and reloads everything.
func (n *Node) observeLedger(s *ledger.Snapshot, server pgconn.Server) {
	if level := int64(s.FormatLevel); level != n.formatLevel.Swap(level) {
		wakeUp(n.membersStale)
	}
	last, next := n.loss.last, ledgerView{id: s.ID, generation: s.Generation, halted: s.Halted, server: server}
	if last == next {
		return
	}
	n.loss.last = next
	if s.Halted {
		n.loss.halt.Store(s.Halt)
		n.log.Error("sales are halted because the ledger has lost commits", "reason", s.Halt.Reason,
			"remedy", ledger.HaltRemedy)
	}
	if last.id != next.id {
		n.evidence.discard()
	}
	if cause := last.reloadCause(next); cause != "" {
		if last.id == next.id {
			n.withCore(n.captureEvidence)
		}
		n.catalog.Invalidate()
		wakeUp(n.catalogWake)
		n.post(owner.Reset{Cause: cause})
	}
	// The halt ends only after the catalog is marked stale, because recovery pauses events.
	if !s.Halted && n.loss.halt.Swap(nil) != nil {
		n.log.Info("the halt has ended")
	}
	if s.Halted || last.id == next.id && last.generation != next.generation {
		n.evidence.requestReport()
	}
}

// saleBlocked returns an error if a command of this kind leads to a sale and must not run now. The flush enforces the
// halt too; this check gives the caller the reason.
func (n *Node) saleBlocked(kind stock.Kind) error {
	switch kind {
	case stock.KindHold, stock.KindLeg, stock.KindOrder, stock.KindPin, stock.KindSell:
	default:
		return nil
	}
	if n.LedgerHalt() != nil {
		return ledger.ErrHalted
	}
	if n.catalog.Stale() && (kind == stock.KindHold || kind == stock.KindLeg) {
		return ErrLedgerAway
	}
	return nil
}
