package sim

import (
	"slices"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

const evidenceRetry = 150 * time.Millisecond

// ledgerView identifies the ledger that a process loaded its memory from, so that the process notices a halt, a
// recovery or a change of server and reloads. It models stockd/node/halt.go.
type ledgerView struct {
	generation int64
	halted     bool
	server     *server // nil before the first check
}

// observeLedger acts on the result of a check for lost commits. If the ledger is no longer the one that the process
// loaded its memory from, the process saves its in-memory sales as evidence and reloads everything.
func (p *process) observeLedger(s *snapshot, server *server) {
	last, next := p.view, ledgerView{s.Generation, s.Halted, server}
	if last == next {
		return
	}
	p.view = next
	newGeneration := last.server != nil && last.generation != next.generation
	if newGeneration || last.server != nil && (next.halted || last.server.timeline != server.timeline) {
		if p.w.mutant != EvidenceAfterReload {
			p.evidence.add(p.core.Sales())
		}
		p.step(owner.Reset{Cause: "the ledger has changed"})
	}
	if s.Halted || newGeneration {
		p.evidence.reportDue = true
		p.evidence.version++
		p.reportEvidence()
	}
}

// leadsToSale reports whether operations of this kind lead to a sale, and are therefore rejected during a halt.
func leadsToSale(kind stock.Kind) bool {
	return kind == stock.KindHold || kind == stock.KindLeg || kind == stock.KindOrder || kind == stock.KindPin ||
		kind == stock.KindSell
}

// evidence holds the pinned and sold seats that were in memory when the ledger may have lost commits, as in
// stockd/node/evidence.go.
type evidence struct {
	sales     []stock.Sale
	version   int // incremented on each change
	reportDue bool
	reporting bool
}

func (e *evidence) add(sales []stock.Sale) {
	e.sales = append(e.sales, sales...)
	e.version++
}

// protectEvidence runs before the process's owner.Core handles an input that may make it drop partitions. It saves
// their in-memory sales, which may be the only record if the ledger has lost commits.
func (p *process) protectEvidence(in owner.Input) {
	if p.w.mutant == EvidenceUnprotected {
		return
	}
	var dropped []owner.PartEpoch
	switch in := in.(type) {
	case owner.Renewed:
		if !in.Alive {
			p.evidence.add(p.core.Sales())
		}
	case owner.Overtaken:
		dropped = in.Parts
	case owner.Released:
		if in.Failed {
			dropped = in.Parts
		}
	}
	for _, pe := range dropped {
		p.evidence.add(p.core.SalesOf(pe.Part))
	}
}

// reportEvidence writes the process's evidence of lost sales to the ledger if a report is due. If no report is due and
// sales are not halted, it discards the in-memory evidence.
func (p *process) reportEvidence() {
	e := &p.evidence
	if e.reporting || !p.conn.confirmed {
		return
	}
	if !e.reportDue {
		if !p.view.halted {
			e.sales = nil
		}
		return
	}
	e.reporting = true
	version, sales := e.version, slices.Clone(e.sales)
	p.query(func() { p.w.seen[SawEvidence] += p.w.ledger.storeEvidence(p.id, sales) }, func(ok bool) {
		wait := evidenceRetry
		if ok {
			wait, e.reportDue = 0, e.version != version
		}
		p.w.after(wait, func() {
			p.deliver(func() {
				e.reporting = false
				p.reportEvidence()
			})
		})
	})
}
