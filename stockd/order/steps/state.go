package steps

// State is the state of an order. The values are stored in the ledger.
type State int16

// The states of an order.
const (
	None State = iota // the order does not exist yet
	PendingPayment
	Paying
	Paid
	Issued
	Expired
	Cancelled
	Refunding
	Refunded
	Disputed
	Stuck
)

var stateNames = [...]string{"none", "pending_payment", "paying", "paid", "issued", "expired", "cancelled", "refunding",
	"refunded", "disputed", "stuck"}

func (s State) String() string {
	if s < 0 || int(s) >= len(stateNames) {
		return "unknown"
	}
	return stateNames[s]
}

// Events that change the state of an order.
const (
	EventOpen        = "open"
	EventPayStart    = "pay_start"
	EventPayOK       = "pay_ok"
	EventPayFail     = "pay_fail"
	EventDeadline    = "deadline"
	EventCancel      = "cancel"
	EventIssue       = "issue"
	EventCaptureFail = "capture_fail"
	EventRefundOK    = "refund_ok"
	EventNoSeats     = "no_seats" // no seats were found for a late payment
	EventDispute     = "dispute"
	EventDisputeWon  = "dispute_won"
	EventDisputeLost = "dispute_lost"
)

// transition is one edge of the order state machine.
type transition struct {
	from  State
	event string
	to    State
}

// transitions lists all legal state changes. The ledger stores the same table and rejects any other change; a test
// compares the two.
var transitions = []transition{
	{None, EventOpen, PendingPayment},
	{PendingPayment, EventPayStart, Paying}, {PendingPayment, EventDeadline, Expired},
	{PendingPayment, EventCancel, Cancelled},
	{Paying, EventPayOK, Paid}, {Paying, EventPayFail, PendingPayment}, {Paying, EventPayFail, Expired},
	{Paying, EventDeadline, Paid}, {Paying, EventDeadline, Expired}, {Paying, EventDeadline, Stuck},
	{Paying, EventNoSeats, Refunding},
	{Paid, EventCaptureFail, Cancelled}, {Paid, EventCancel, Refunding}, {Paid, EventIssue, Issued},
	{Paid, EventDispute, Disputed},
	{Issued, EventCancel, Refunding}, {Issued, EventDispute, Disputed},
	{Expired, EventPayOK, Paying}, {Cancelled, EventPayOK, Paying}, // late payment
	// A partial refund returns to Issued, and another one may start while it is in flight.
	{Refunding, EventRefundOK, Refunded}, {Refunding, EventRefundOK, Issued}, {Refunding, EventCancel, Refunding},
	{Disputed, EventDisputeWon, Paid}, {Disputed, EventDisputeWon, Issued}, {Disputed, EventDisputeLost, Refunded},
	{Stuck, EventPayOK, Paid}, {Stuck, EventPayFail, Expired}, {Stuck, EventDeadline, Expired},
}

// May reports whether the state machine allows the given event to move an order between the two states.
func May(from State, event string, to State) bool {
	for _, s := range transitions {
		if s == (transition{from, event, to}) {
			return true
		}
	}
	return false
}

// Allowed returns the events that are legal in a state, in the order of the transition table.
func Allowed(from State) (events []string) {
	seen := map[string]bool{}
	for _, s := range transitions {
		if s.from == from && !seen[s.event] {
			seen[s.event] = true
			events = append(events, s.event)
		}
	}
	return events
}
