package sim

// Mutant is one thing that is wrong on purpose. The simulator has to notice each; what it does not notice it does not
// prove. These are wrong in the simulated ledger, in the simulated driver or in the simulated clients; package mutants
// has those of the product's code.
type Mutant string

// The mutants of the ledger and of what drives the cores. The protocol that each of them breaks is in docs/internals/design.md.
const (
	NoMutant               Mutant = ""
	NoFence                Mutant = "no-fence"                  // a flush is applied whoever owns the partition
	FenceWithoutLock       Mutant = "fence-without-lock"        // ownership is read when the flush begins and not locked
	LoadBeforeBump         Mutant = "load-before-bump"          // claim and load in one statement: the load sees the past
	WallClockExpiry        Mutant = "wall-clock-expiry"         // a node goes by its machine's clock
	FullLifeOnReplay       Mutant = "full-life-on-replay"       // a repeated request is told the full life of its hold
	UnpinWithoutOrderCheck Mutant = "unpin-without-order-check" // seats are unpinned whatever their order is
	PinWithoutAttempt      Mutant = "pin-without-attempt"       // a pin counts for whatever attempt is being paid
	SellWithoutOrderCheck  Mutant = "sell-without-order-check"  // seats are sold whatever their order is
	DecideWithoutPins      Mutant = "decide-without-pins"       // an order is paid without a look at its seats
	DecideOnOldSnapshot    Mutant = "decide-on-old-snapshot"    // the pins are read before the order is locked
	FirstCounterUnchecked  Mutant = "first-counter-unchecked"   // the first hold of a buyer is not compared with the limit
	CounterLeaked          Mutant = "counter-leaked"            // a hold that is refused keeps its count
	RefusalsLost           Mutant = "refusals-lost-on-resend"   // a resend is told that everything was applied
	// a resend is recognised by its number and not by its batch
	ResendBySeqOnly Mutant = "resend-by-seq-only"
	GrantTakenTwice Mutant = "grant-taken-twice" // capacity is credited whenever it is asked for
	// the home speaks for the area, and nobody looks at the others
	SoldOutOfOneSegment Mutant = "sold-out-of-one-segment"
	StepTakenTwice      Mutant = "step-taken-twice" // a segment moves stock whenever it is asked to
)

// Those of holds over several segments.
const (
	LegAfterDrop    Mutant = "leg-accepted-after-dropped" // seats are taken for a hold whoever is trying it, or nobody
	UnlegWithoutRow Mutant = "leg-freed-without-its-row"  // a leg is freed without a look at its hold
	LegExpires      Mutant = "leg-expires-by-itself"      // a leg goes by a deadline of its own, and the ledger lets it
	// a leg that was refused is left out, and the ledger does not count
	CommitWithoutLegs Mutant = "commit-without-legs"
	CommitAfterDrop   Mutant = "held-after-dropped"         // a hold that was dropped is held after all
	DroppedKeepsCount Mutant = "dropped-keeps-its-count"    // a hold that was dropped goes on counting against limits
	OrderOnEndedHold  Mutant = "order-beside-an-ended-hold" // an order is opened on a hold that has ended
	// a hold that is dropped or ends gives everything back but its documents
	DocumentsKept Mutant = "documents-kept-when-dropped"
	// a leg is taken, and which seats the documents stand for is not written down
	DocumentsUnnamed Mutant = "documents-without-seats"
)

// Those of refunds, late payments and events that are cancelled.
const (
	// of several lines that are given back one ends, and the money is that of all
	RefundEndsOneLine Mutant = "refund-ends-one-line"
	RefundedTooSoon   Mutant = "refunded-before-it-is-sent"  // an order is through with its refunds when the first is sent
	UnsellWithoutLine Mutant = "seats-back-without-a-refund" // sold seats come back whatever their lines are
	MassSkipsWide     Mutant = "mass-refund-skips-wide"      // the orders of holds over several segments are left out
	// it has finished when nothing is paid for, whatever may still be
	MassEndsEarly Mutant = "mass-refund-ends-early"
	// an order looks for seats, and its money is given back meanwhile
	LateStillVoided Mutant = "late-payment-still-voided"
	// an order looks for seats while those come back that it had been sold
	LateBeforeUnsold Mutant = "late-before-it-is-unsold"
	LateKeepsMoney   Mutant = "late-payment-keeps-money" // no seats could be had, and nobody sends the money
)

// Those of loss detection, the halt and the recovery.
const (
	NoBarrier              Mutant = "no-barrier"               // a process does not request the marks of witnesses
	OnlyMembersWitness     Mutant = "only-members-witness"     // the owners of recent sessions are no witnesses
	RenewalBeforeCheck     Mutant = "renewal-before-check"     // the renewal replaces marks that were not compared yet
	FlushNotMarked         Mutant = "flush-not-marked"         // only renewals leave a mark
	ResultAfterReset       Mutant = "result-after-reset"       // a response counts although its epoch has ended
	PeerServerIgnored      Mutant = "peer-server-ignored"      // a peer on another server causes no reset
	FlushIgnoresHalt       Mutant = "flush-ignores-halt"       // only the nodes enforce the halt
	OrdersIgnoreHalt       Mutant = "orders-ignore-halt"       // orders are decided and issued during a halt
	EvidenceAfterReload    Mutant = "evidence-after-reload"    // the core is reset before its sales are captured
	EvidenceUnprotected    Mutant = "evidence-unprotected"     // memory that is dropped before the halt leaves no evidence
	RecoveryWithoutReports Mutant = "recovery-without-reports" // the recovery does not wait for the evidence
	QuarantineIgnored      Mutant = "quarantine-ignored"       // the flush accepts seats in quarantine
)

// Mutants are all of them.
var Mutants = []Mutant{
	NoFence, FenceWithoutLock, LoadBeforeBump, WallClockExpiry, FullLifeOnReplay, UnpinWithoutOrderCheck,
	PinWithoutAttempt, SellWithoutOrderCheck,
	DecideWithoutPins, DecideOnOldSnapshot, FirstCounterUnchecked, CounterLeaked, RefusalsLost,
	ResendBySeqOnly, GrantTakenTwice,
	SoldOutOfOneSegment, StepTakenTwice,
	LegAfterDrop, UnlegWithoutRow, LegExpires, CommitWithoutLegs, CommitAfterDrop, DroppedKeepsCount, OrderOnEndedHold,
	DocumentsKept, DocumentsUnnamed,
	RefundEndsOneLine, RefundedTooSoon, UnsellWithoutLine, MassSkipsWide, MassEndsEarly, LateStillVoided,
	LateBeforeUnsold, LateKeepsMoney,
	NoBarrier, OnlyMembersWitness, RenewalBeforeCheck, FlushNotMarked, ResultAfterReset, PeerServerIgnored,
	FlushIgnoresHalt, OrdersIgnoreHalt, EvidenceAfterReload, EvidenceUnprotected, RecoveryWithoutReports,
	QuarantineIgnored,
}
