package sim

// Mutant names a deliberate bug in the simulated ledger, driver or clients. The simulator must detect each one, which
// shows that its checks are effective. Package mutants has the mutants of the product's code.
type Mutant string

// Mutants of the ledger and the driver. docs/internals/design.md describes the protocols that they break.
const (
	NoMutant               Mutant = ""
	NoFence                Mutant = "no-fence"                  // a flush skips the ownership check
	FenceWithoutLock       Mutant = "fence-without-lock"        // ownership is checked early, without a lock
	LoadBeforeBump         Mutant = "load-before-bump"          // the load uses a snapshot from before the claim
	WallClockExpiry        Mutant = "wall-clock-expiry"         // a node uses its own wall clock
	FullLifeOnReplay       Mutant = "full-life-on-replay"       // a replay reports the hold's full TTL
	UnpinWithoutOrderCheck Mutant = "unpin-without-order-check" // unpin ignores the order's state
	PinWithoutAttempt      Mutant = "pin-without-attempt"       // pin ignores the attempt number
	SellWithoutOrderCheck  Mutant = "sell-without-order-check"  // sell ignores the order's state
	DecideWithoutPins      Mutant = "decide-without-pins"       // an order is paid without checking its pins
	DecideOnOldSnapshot    Mutant = "decide-on-old-snapshot"    // the pins are read before the order is locked
	FirstCounterUnchecked  Mutant = "first-counter-unchecked"   // a buyer's first hold skips the limit check
	CounterLeaked          Mutant = "counter-leaked"            // a rejected hold still counts against limits
	RefusalsLost           Mutant = "refusals-lost-on-resend"   // a resend reports every operation as applied
	// ResendBySeqOnly identifies a resend by its sequence number and ignores the batch ID.
	ResendBySeqOnly Mutant = "resend-by-seq-only"
	GrantTakenTwice Mutant = "grant-taken-twice" // a capacity transfer is credited on every retry
	// SoldOutOfOneSegment reports an area as sold out without checking its other shards.
	SoldOutOfOneSegment Mutant = "sold-out-of-one-segment"
	StepTakenTwice      Mutant = "step-taken-twice" // a move step is applied on every retry
)

// Mutants of multi-segment holds.
const (
	LegAfterDrop    Mutant = "leg-accepted-after-dropped" // a leg is taken outside the hold's current try
	UnlegWithoutRow Mutant = "leg-freed-without-its-row"  // a leg is freed without checking its hold
	LegExpires      Mutant = "leg-expires-by-itself"      // a leg expires independently of its hold
	// CommitWithoutLegs commits a hold although one of its legs was rejected.
	CommitWithoutLegs Mutant = "commit-without-legs"
	CommitAfterDrop   Mutant = "held-after-dropped"         // a dropped hold can still commit
	DroppedKeepsCount Mutant = "dropped-keeps-its-count"    // a dropped hold still counts against limits
	OrderOnEndedHold  Mutant = "order-beside-an-ended-hold" // an order is opened on a hold that has ended
	// DocumentsKept does not release document quotas when a hold is dropped or ends.
	DocumentsKept Mutant = "documents-kept-when-dropped"
	// DocumentsUnnamed takes a leg without assigning its documents to seats.
	DocumentsUnnamed Mutant = "documents-without-seats"
)

// Mutants of refunds, late and external payments, and event cancellation.
const (
	// RefundEndsOneLine refunds the price of several lines but marks only one as refunded.
	RefundEndsOneLine Mutant = "refund-ends-one-line"
	RefundedTooSoon   Mutant = "refunded-before-it-is-sent"  // refunding ends when the first refund is sent
	UnsellWithoutLine Mutant = "seats-back-without-a-refund" // seats of unrefunded lines are released
	MassSkipsWide     Mutant = "mass-refund-skips-wide"      // a mass refund skips multi-segment orders
	// MassEndsEarly finishes a mass refund while payments or refunds are still in progress.
	MassEndsEarly Mutant = "mass-refund-ends-early"
	// LateStillVoided voids a late payment while its order is looking for seats.
	LateStillVoided Mutant = "late-payment-still-voided"
	// LateBeforeUnsold reopens an order before its previously sold seats are released.
	LateBeforeUnsold Mutant = "late-before-it-is-unsold"
	LateKeepsMoney   Mutant = "late-payment-keeps-money" // a late payment that gets no seats is not refunded
	// ReferenceReused opens an order with an external payment whose reference is in use.
	ReferenceReused Mutant = "reference-reused"
)

// Mutants of loss detection, the halt and the recovery.
const (
	NoBarrier              Mutant = "no-barrier"               // a process does not request the marks of witnesses
	OnlyMembersWitness     Mutant = "only-members-witness"     // owners of recent sessions are not witnesses
	RenewalBeforeCheck     Mutant = "renewal-before-check"     // the renewal replaces marks that were not compared yet
	FlushNotMarked         Mutant = "flush-not-marked"         // only renewals leave a mark
	ResultAfterReset       Mutant = "result-after-reset"       // a response from an old epoch is accepted
	PeerServerIgnored      Mutant = "peer-server-ignored"      // a peer on another server causes no reset
	FlushIgnoresHalt       Mutant = "flush-ignores-halt"       // only the nodes enforce the halt
	OrdersIgnoreHalt       Mutant = "orders-ignore-halt"       // orders are decided and issued during a halt
	EvidenceAfterReload    Mutant = "evidence-after-reload"    // the core is reset before its sales are captured
	EvidenceUnprotected    Mutant = "evidence-unprotected"     // memory that is dropped before the halt leaves no evidence
	RecoveryWithoutReports Mutant = "recovery-without-reports" // the recovery does not wait for the evidence
	QuarantineIgnored      Mutant = "quarantine-ignored"       // the flush accepts seats in quarantine
)

// Mutants lists all mutants of the simulated components.
var Mutants = []Mutant{
	NoFence, FenceWithoutLock, LoadBeforeBump, WallClockExpiry, FullLifeOnReplay, UnpinWithoutOrderCheck,
	PinWithoutAttempt, SellWithoutOrderCheck,
	DecideWithoutPins, DecideOnOldSnapshot, FirstCounterUnchecked, CounterLeaked, RefusalsLost,
	ResendBySeqOnly, GrantTakenTwice,
	SoldOutOfOneSegment, StepTakenTwice,
	LegAfterDrop, UnlegWithoutRow, LegExpires, CommitWithoutLegs, CommitAfterDrop, DroppedKeepsCount, OrderOnEndedHold,
	DocumentsKept, DocumentsUnnamed,
	RefundEndsOneLine, RefundedTooSoon, UnsellWithoutLine, MassSkipsWide, MassEndsEarly, LateStillVoided,
	LateBeforeUnsold, LateKeepsMoney, ReferenceReused,
	NoBarrier, OnlyMembersWitness, RenewalBeforeCheck, FlushNotMarked, ResultAfterReset, PeerServerIgnored,
	FlushIgnoresHalt, OrdersIgnoreHalt, EvidenceAfterReload, EvidenceUnprotected, RecoveryWithoutReports,
	QuarantineIgnored,
}
