package node

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

const (
	evidenceRetry   = 500 * time.Millisecond
	evidenceTimeout = 5 * time.Minute
	// evidenceKeep is how long a copy is kept without a halt. By then a node has loaded the same sales again, or has
	// noticed that the ledger lacks them.
	evidenceKeep = time.Minute
)

// evidence is a copy of the pinned and sold seats that the node had in memory when the ledger may have lost commits. It
// is compared with the ledger to find lost sales. The copy is kept while sales are halted, because after a split brain
// the node cannot know which Postgres primary the operator will keep.
type evidence struct {
	wake chan struct{}

	mu        sync.Mutex // guards the fields below
	seats     map[evidenceKey]ledger.Evidence
	version   int  // incremented on each change
	reportDue bool // whether the seats must be compared with the ledger
	keepUntil time.Time
}

type evidenceKey struct {
	event, order uuid.UUID
	seat         stock.SeatID
	attempt      int32
}

func (e *evidence) add(catalog *Catalog, sales []stock.Sale) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.seats == nil {
		e.seats = make(map[evidenceKey]ledger.Evidence, len(sales))
	}
	for _, sale := range sales {
		event, ok := catalog.ByNumber(sale.Event)
		if !ok {
			continue
		}
		key := evidenceKey{event: event.ID, order: sale.Order, seat: sale.Seat, attempt: sale.Attempt}
		if sale.Ver > e.seats[key].Ver {
			e.seats[key] = ledger.Evidence{EventUID: event.ID, Sale: sale}
		}
	}
	e.keepUntil = time.Now().Add(evidenceKeep)
	e.version++
}

func (e *evidence) requestReport() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.reportDue = true
	e.version++
	wakeUp(e.wake)
}

func (e *evidence) discard() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.seats, e.reportDue = nil, false
	e.version++
}

// captureEvidence copies the core's pinned and sold seats, in case the ledger has lost them. It runs on the loop
// goroutine.
func (n *Node) captureEvidence(core *owner.Core) { n.evidence.add(n.Catalog(), core.Sales()) }

// protectEvidence copies the sales that an input is about to discard from memory. This is needed because a node can
// lose its session or a partition before it notices a failover, and the next owner may load the partition from a server
// that lacks the sales.
func (n *Node) protectEvidence(in owner.Input) {
	var dropped []owner.PartEpoch
	switch in := in.(type) {
	case owner.Renewed:
		if !in.Alive {
			n.captureEvidence(n.core)
		}
	case owner.Overtaken:
		dropped = in.Parts
	case owner.Released:
		if !n.stopping.Load() {
			dropped = in.Parts
		}
	}
	for _, pe := range dropped {
		if sales := n.core.SalesOf(pe.Part); len(sales) > 0 {
			n.evidence.add(n.Catalog(), sales)
		}
	}
}

// runEvidence is the worker that records lost sales in the ledger after a possible loss of commits. It calls
// reportEvidence whenever it is woken or the copy is due to be freed, and retries until the call succeeds.
func (n *Node) runEvidence() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.evidence.wake:
		case <-time.After(evidenceKeep):
		}
		if err := n.reportEvidence(); err != nil && sleep(n.ctx, evidenceRetry) {
			n.log.Warn("the evidence of lost sales could not be stored; retrying", "error", err)
			wakeUp(n.evidence.wake)
		}
	}
}

// reportEvidence compares the ledger with the sales that were copied from memory after a possible loss of commits, if
// that comparison is pending, and records the missing ones as evidence. Unless sales are halted, it frees a copy that
// was compared or is older than evidenceKeep.
func (n *Node) reportEvidence() error {
	e := &n.evidence
	e.mu.Lock()
	version, due := e.version, e.reportDue
	var seats []ledger.Evidence
	if due {
		seats = slices.Collect(maps.Values(e.seats))
	}
	e.mu.Unlock()
	if !n.store.server.Connections().State().Confirmed {
		return nil // the barrier wakes the worker
	}
	if due {
		ctx, cancel := context.WithTimeout(n.ctx, evidenceTimeout)
		defer cancel()
		stored, err := n.store.server.StoreEvidence(ctx, n.self.ID, seats)
		if err != nil {
			return err
		}
		n.log.Info("pinned and sold seats were compared with the ledger", "seats", len(seats), "newly_missing", stored)
	}
	n.loss.checking.Lock() // a check captures seats and requests their report in two steps
	defer n.loss.checking.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.version == version {
		e.reportDue = false
		if n.LedgerHalt() == nil && (due || time.Now().After(e.keepUntil)) {
			e.seats = nil
		}
	}
	return nil
}
