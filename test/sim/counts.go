package sim

// Scenario is a fault or code path whose coverage is counted. A run of at least EnoughSeeds seeds fails if any scenario
// never occurred.
type Scenario int

// The scenarios. scenarioNames describes each of them.
const (
	SawKill Scenario = iota
	SawPause
	SawDatabaseCut
	SawPeerCut
	SawDatabaseRestart
	SawDatabaseDown
	SawDatabaseJump
	SawWrongClock
	SawFalseGossip
	SawTwin
	SawDrained
	SawSlowCommit
	SawSlowMessage
	SawHeldBack
	SawCrashedTransaction
	SawUnknown
	SawReplyLost
	SawResendFound
	SawResendApplied
	SawFenced
	SawFlushWaits
	SawRenewFailed
	SawSessionOver
	SawClaimFailed
	SawLoadFailed
	SawReleaseFailed
	SawSegmentsAdded
	SawTakeOverWithHolds
	SawTakeOverWithPins
	SawHandOffWithHolds
	SawOvertaken
	SawMoving
	SawForwarded
	SawBusy
	SawGranted
	SawReplay
	SawDuplicate
	SawRetry
	SawExtended
	SawReleased
	SawExpired
	SawSoldOut
	SawAllHeld
	SawSeatTaken
	SawLimit
	SawOverLimitAtFirst
	SawBatchWithRefusal
	SawFinalNo
	SawOrderLocked
	SawOrderNo
	SawPaid
	SawIssued
	SawDeclined
	SawLeft
	SawPaymentResumed
	SawSecondAttempt
	SawLoosePin
	SawSoldBefore
	SawOrderExpired
	SawStuck
	SawProviderSilent
	SawSilentWebhook
	SawDoubleWebhook
	SawLateWebhook
	SawLatePayment
	SawOrphan
	SawVoided
	SawRefunded
	SawCaptureRefused
	SawUnsold
	SawNotPinned
	SawEager
	SawImpatient
	SawLateCommand
	SawGrantGiven
	SawGrantTaken
	SawGrantGone
	SawGrantAgain
	SawGrantLeft
	SawGrantAtKill
	SawGathered
	SawNotSold
	SawWideBegun
	SawWideAgain
	SawWideHeld
	SawWideDropped
	SawWideLeft
	SawWideExpired
	SawWideReleased
	SawWideOrdered
	SawWideSold
	SawWideLimit
	SawWideDocument
	SawWideNamed
	SawWideBack
	SawWideBusy
	SawCoordinatorDied
	SawLegLate
	SawLegKept
	SawLegFollowed
	SawTakeOverWithLegs
	SawTakeOverWhileTrying
	SawReturned
	SawReturnedInPart
	SawRefundVoided
	SawCancelled
	SawMassRefund
	SawPaidLate
	SawLateSame
	SawLateOffered
	SawLateAccepted
	SawLatePlaced
	SawLateReturned
	SawWoken
	SawSeatsMoved
	SawPlacesMoved
	SawResized
	SawStepAgain
	SawMoveResumed
	SawAllocatedHeld
	SawFailover
	SawLaggingStandby
	SawSnapshot
	SawTwoPrimaries
	SawCallBeforeBarrier
	SawResponseAfterReset
	SawPeerOnOtherServer
	SawSilentWitness
	SawHalt
	SawHaltForPeer
	SawHaltForSilence
	SawLossWithoutWitness
	SawFlushHalted
	SawOrderHalted
	SawDeferredPayment
	SawEvidence
	SawRecovery
	SawLostSale
	SawLostSaleOfLiveHold
	SawQuarantined
	SawHoldAfterLoss
	SawPartySplit
	SawRecordReplayed
	SawEventSoldOut
	SawStaleSoldOut
	SawLateUnit
	SawExternalOpened
	SawExternalEnded
	SawExternalEndedWide
	SawExternalAdded
	SawExternalRetry
	SawReferenceTaken
	SawOutcomeBeforePin
	SawOutcomeConflict
	SawShopRefunded
	SawShopRefundedAll
	numScenarios
)

var scenarioNames = [numScenarios]string{
	"kill", "pause longer than the lease", "message lost: cut from the database",
	"message lost: cut from the peers", "database restarted",
	"database away", "database clock set", "machine with a wrong clock", "false gossip", "two processes with one node id",
	"node drained", "slow commit",
	"slow message", "message held back by a pause", "transaction lost in a crash", "unknown commit",
	"reply lost after the commit",
	"resend found its batch", "resend was applied", "fenced flush", "flush waits for a flush",
	"renewal failed", "session over",
	"claim failed", "load failed", "release failed", "segments loaded later",
	"take-over with live holds", "take-over with pins",
	"hand-off with remaining lives", "owner hears that it was overtaken", "partition on its way", "forwarded",
	"hold busy", "hold granted",
	"request replayed", "client duplicate", "client retry", "hold extended", "hold released",
	"hold expired", "sold out", "all held",
	"seat taken", "limit reached", "limit reached by the first hold", "batch with a refusal in it",
	"final no", "order locked",
	"order says no", "paid", "issued", "payment declined", "payment stopped by its buyer",
	"payment resumed by another call", "second attempt", "loose pin", "sold before",
	"order expired unpaid", "order stuck", "provider silent", "webhook long after", "webhook sent twice",
	"webhook late", "late payment",
	"money of a payment not written down", "void", "refund", "capture refused",
	"sold seats given back", "payment before the pin",
	"provider asked before the pin", "speculative follow", "late internal command", "capacity given", "capacity taken",
	"capacity asked for that was taken", "capacity asked for twice and given once", "grant left on its way found",
	"grant on its way at a kill", "area gathered", "called sold out by its home, and not so",
	"wide hold tried", "wide hold tried again after it was dropped", "wide hold held",
	"wide hold dropped by its coordinator", "wide hold dropped by somebody else",
	"wide hold expired", "wide hold released", "order of a wide hold", "wide hold sold to the last seat",
	"limit reached by a wide hold", "document used up by a wide hold", "documents of a wide hold named",
	"documents of a wide sale given back", "wide hold asked for while it is tried",
	"coordinator killed on the way", "leg refused: its hold is not being tried", "leg that its hold keeps asked to go",
	"leg freed by its owner alone",
	"take-over with legs", "take-over while a hold is being tried",
	"order given back", "order given back in part", "refund of what was only authorised", "event cancelled",
	"order refunded with its event", "order paid late", "late order has its seats again",
	"other seats offered", "other seats accepted", "late order paid", "late order sent its money back",
	"segment of a past event loaded",
	"seats moved", "standing places moved", "capacity changed", "step of a move asked for twice and taken once",
	"move found half done", "hold from a named allocation",
	"failover without loss", "failover to a lagging standby", "snapshot restored", "two primaries",
	"call waits for the barrier", "response after a connection reset", "peer on another server", "silent witness",
	"halt for a missing mark", "halt for a peer's mark alone", "halt for a silent witness",
	"loss without a reachable witness", "flush rejected by the halt", "order step rejected by the halt",
	"payment event applied after the halt", "evidence stored", "recovery", "lost sale in a survivor's memory",
	"lost sale whose hold survived", "seat rejected by the quarantine", "seat held after a loss",
	"party split over segments", "result replayed from the ledger", "whole event sold out",
	"sold out reported after a return", "late order has a new unit of its area",
	"external payment for a hold", "external payment for an ended hold", "external payment for an ended wide hold",
	"external payment for an order", "shop retry", "reference in use", "outcome before the pin", "conflicting outcome",
	"refund sent by the shop", "whole payment returned by the shop",
}

func (s Scenario) String() string { return scenarioNames[s] }

// Counts holds the number of occurrences of each scenario.
type Counts [numScenarios]int

func (c *Counts) add(o *Counts) {
	for i := range c {
		c[i] += o[i]
	}
}

// Unseen returns the scenarios that never occurred.
func (c *Counts) Unseen() (never []Scenario) {
	for i, n := range c {
		if n == 0 {
			never = append(never, Scenario(i))
		}
	}
	return never
}

// EnoughSeeds is the smallest number of seeds that must cover every scenario.
const EnoughSeeds = 4000
