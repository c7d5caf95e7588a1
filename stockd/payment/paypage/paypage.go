package paypage

import (
	"embed"
	"html/template"
	"io"
	"slices"

	"ticketrush/stockd/locale"
)

// CSP is the Content-Security-Policy for the page: no script at all, and styles of its own origin only.
const CSP = "default-src 'none'; style-src 'self'; img-src data:; form-action 'self'; base-uri 'none'; " +
	"frame-ancestors 'none'"

// Stylesheet is the page's CSS. Serve it as text/css at /sandbox/paypage.css.
//
//go:embed paypage.css
var Stylesheet []byte

//go:embed paypage.html locales
var files embed.FS

var (
	page  = template.Must(template.ParseFS(files, "paypage.html"))
	texts = locale.MustLoad(files, "locales/LANG.json")
)

// The actions that the page's forms send in the field "action".
const (
	ActionSuccess = "success" // pays
	ActionDecline = "decline" // refuses to pay
	ActionSlow    = "slow"    // pays, and the bank takes some seconds
	ActionLate    = "late"    // pays, and the bank takes until the shop does not wait any more
	ActionDouble  = "double"  // pays, and the bank tells the shop twice
	ActionTwice   = "twice"   // pays, and the bank takes the money a second time
	ActionLost    = "lost"    // pays, and the bank never tells the shop, which has to ask

	ActionAfterAll = "after-all" // pays what was declined before

	ActionDispute       = "dispute"      // wants captured money back, by way of the cardholder's bank
	ActionDisputeWon    = "dispute-won"  // ends that for the shop
	ActionDisputeLost   = "dispute-lost" // ends that for the cardholder
	ActionSendRefunds   = "send-refunds"
	ActionRefuseRefunds = "refuse-refunds"
	ActionFailRefunds   = "fail-refunds" // takes them, and says some seconds later that they failed
)

// Actions are all of them.
var Actions = []string{
	ActionSuccess, ActionDecline, ActionSlow, ActionLate, ActionDouble, ActionTwice, ActionLost, ActionAfterAll,
	ActionDispute, ActionDisputeWon, ActionDisputeLost, ActionSendRefunds, ActionRefuseRefunds, ActionFailRefunds,
}

// Bank reports whether an action is about a payment that was made, so that its visitor stays at the bank.
func Bank(action string) bool {
	switch action {
	case ActionDispute, ActionDisputeWon, ActionDisputeLost, ActionSendRefunds, ActionRefuseRefunds, ActionFailRefunds:
		return true
	}
	return false
}

// The reasons why a payment cannot be shown or decided.
const (
	TroubleAway    = "away"
	TroubleUnknown = "unknown"
	TroubleRefused = "refused"
)

// Data is what the page shows.
type Data struct {
	Language locale.Language
	// Trouble is one of the Trouble constants, shown in place of the payment; empty: none.
	Trouble string
	// Payment is the provider's id of the payment; the forms are posted to the page's own URL.
	Payment string
	// Order is the order's short number.
	Order string
	// Amount is in minor units of Currency, a code such as "EUR".
	Amount   int64
	Currency string
	// ReturnURL is where the visitor goes back to. html/template refuses every scheme but http, https and a local path.
	ReturnURL string
	// CancelURL is where they go without paying; empty means ReturnURL.
	CancelURL string
	// Last says that the shop does not let them try again.
	Last bool
	// State is "" or "created" while the payment is open; anything else is shown as already decided, without buttons.
	State string
	// Refunded is the amount that went back so far.
	Refunded int64
	// Refunds says what becomes of the next refund: "send", "refuse" or "fail".
	Refunds string
	// Dispute is "", "opened", "won" (by the shop) or "lost".
	Dispute string
}

// Open reports whether the payment can still be decided.
func (d Data) Open() bool { return d.State == "" || d.State == "created" }

// Text returns a text in the page's language.
func (d Data) Text(key string, pairs ...any) string { return texts.Text(d.Language, key, pairs...) }

// Money formats an amount of the payment's currency.
func (d Data) Money(minor int64) string { return d.Language.Money(minor, d.Currency) }

// Remedy says what to do about the trouble.
func (d Data) Remedy() string { return d.Text(d.Trouble + ".remedy") }

// Outcome says how a settled payment ended.
func (d Data) Outcome() string {
	switch {
	case d.State == "failed" && d.Last:
		return d.Text("failed_last")
	case texts[locale.English]["state."+d.State] == nil:
		return d.Text("settled", "state", d.State)
	}
	return d.Text("state." + d.State)
}

// Simulations returns the actions that are possible in the payment's state, other than ActionSuccess.
func (d Data) Simulations() []string {
	switch {
	case d.Open():
		return []string{ActionDecline, ActionSlow, ActionLate, ActionDouble, ActionTwice, ActionLost}
	case d.State == "failed":
		return []string{ActionAfterAll}
	case d.State != "captured":
		return nil
	}
	disputes := map[string][]string{"": {ActionDispute}, "opened": {ActionDisputeLost, ActionDisputeWon}}
	return slices.DeleteFunc(append(disputes[d.Dispute], ActionSendRefunds, ActionRefuseRefunds, ActionFailRefunds),
		func(action string) bool { return action == d.Refunds+"-refunds" })
}

// Render writes the page, a whole document in UTF-8.
func Render(w io.Writer, d Data) error { return page.Execute(w, d) }
