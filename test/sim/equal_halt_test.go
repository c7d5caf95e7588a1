package sim

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"ticketrush/stockd/stock"
)

// TestHaltEqualsPostgres is TestLedgerEqualsPostgres with flushes, resends and claims during halts.
func TestHaltEqualsPostgres(t *testing.T) {
	t.Parallel()
	compareLedgers(t, mostlyHalts, []string{
		haltedOutcome(stock.KindHold, stock.OutcomeLimitBusy), haltedOutcome(stock.KindOrder, stock.OutcomeOrderLocked),
		haltedOutcome(stock.KindPin, stock.OutcomeOrderLocked), haltedOutcome(stock.KindLeg, stock.OutcomeOrderLocked),
		haltedOutcome(stock.KindExtend, stock.OutcomeApplied), haltedOutcome(stock.KindRelease, stock.OutcomeApplied),
		"claimed during a halt",
	})
}

func haltedOutcome(kind stock.Kind, outcome stock.Outcome) string {
	return fmt.Sprintf("%s during a halt: %d", kindName(kind), outcome)
}

// haltedSteps halts both ledgers, runs a few steps, and ends the halt.
func (p *pair) haltedSteps() {
	defer func() { // also after a failure, because the next sequence uses the same database
		_, err := p.db.SQL().ExecContext(p.ctx, `UPDATE ledger.identity SET halted_at = NULL`)
		p.must(err)
		p.sim.halted = false
	}()
	probe := p.db.Probe(noID)
	snapshot, err := probe.Read(p.ctx, nil)
	p.must(err)
	p.must(probe.Halt(p.ctx, snapshot, "a test"))
	p.assertEqual("halt", snapshot.Halted, p.sim.halt(snapshot.Generation))
	for range rapid.IntRange(1, 3).Draw(p.T, "halted steps") {
		switch rapid.IntRange(0, 7).Draw(p.T, "halted step") {
		case 7:
			p.resend()
		case 6:
			before := p.seen["claimed"]
			p.claim(p.node())
			p.seen["claimed during a halt"] += p.seen["claimed"] - before
		default:
			p.flush()
		}
	}
}
