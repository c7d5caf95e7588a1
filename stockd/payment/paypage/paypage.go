package paypage

import (
	"embed"
	"html/template"
	"io"
	"slices"

	"ticketrush/stockd/locale"
)

// CSP is the page's Content-Security-Policy. It allows no scripts and only same-origin styles.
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
	ActionSuccess = "success" // authorises the payment
	ActionDecline = "decline" // declines the payment
	ActionSlow    = "slow"    // authorises after a few seconds
	ActionLate    = "late"    // authorises after the payment deadline
	ActionDouble  = "double"  // authorises and sends the webhook twice
	ActionTwice   = "twice"   // authorises and also captures a duplicate payment
	ActionLost    = "lost"    // authorises without a webhook, so the shop has to poll

	ActionAfterAll = "after-all" // authorises a payment that was declined earlier

	ActionDispute       = "dispute"      // opens a chargeback on a captured payment
	ActionDisputeWon    = "dispute-won"  // closes the dispute in the shop's favour
	ActionDisputeLost   = "dispute-lost" // closes the dispute in the cardholder's favour
	ActionSendRefunds   = "send-refunds"
	ActionRefuseRefunds = "refuse-refunds"
	ActionFailRefunds   = "fail-refunds" // accepts refunds, then reports them as failed
)

// Actions lists all actions.
var Actions = []string{
	ActionSuccess, ActionDecline, ActionSlow, ActionLate, ActionDouble, ActionTwice, ActionLost, ActionAfterAll,
	ActionDispute, ActionDisputeWon, ActionDisputeLost, ActionSendRefunds, ActionRefuseRefunds, ActionFailRefunds,
}

// Bank reports whether an action simulates a bank's behaviour after the payment has completed, such as a dispute. After
// such an action the visitor stays on the payment page instead of returning to the shop.
func Bank(action string) bool {
	switch action {
	case ActionDispute, ActionDisputeWon, ActionDisputeLost, ActionSendRefunds, ActionRefuseRefunds, ActionFailRefunds:
		return true
	}
	return false
}

// Errors that the payment page can show, as values of Data.Trouble: the ledger is unavailable, the payment is unknown,
// or the action is invalid.
const (
	TroubleAway    = "away"
	TroubleUnknown = "unknown"
	TroubleRefused = "refused"
)

// Data is the input of the page's template.
type Data struct {
	Language locale.Language
	// Trouble is empty or one of the Trouble constants. If it is set, the page shows that error instead of the payment.
	Trouble string
	// Payment is the provider's payment ID. It is only displayed; the forms post to the page's own URL.
	Payment string
	// Order is the order's short number.
	Order string
	// Amount is in minor units of Currency, which is an ISO 4217 code such as "EUR".
	Amount   int64
	Currency string
	// ReturnURL is the link back to the shop. html/template filters out unsafe schemes such as javascript.
	ReturnURL string
	// CancelURL is the link for leaving without paying. It defaults to ReturnURL.
	CancelURL string
	// Last is set if this is the order's last payment attempt.
	Last bool
	// State is "" or "created" while the payment is open. In any other state the page shows the outcome and no pay button.
	State string
	// Refunded is the amount refunded so far.
	Refunded int64
	// Refunds is the simulated outcome of the next refund: "send", "refuse" or "fail".
	Refunds string
	// Dispute is "", "opened", "won" (by the shop) or "lost".
	Dispute string
}

// Open reports whether the payment can still be paid or declined.
func (d Data) Open() bool { return d.State == "" || d.State == "created" }

// Text returns the translation of key in the page's language.
func (d Data) Text(key string, pairs ...any) string { return texts.Text(d.Language, key, pairs...) }

// Money formats an amount of the payment's currency.
func (d Data) Money(minor int64) string { return d.Language.Money(minor, d.Currency) }

// Remedy returns the advice that is shown with the error in Trouble.
func (d Data) Remedy() string { return d.Text(d.Trouble + ".remedy") }

// Outcome returns the message for a payment that is no longer open.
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

// Render writes the page as a complete UTF-8 HTML document.
func Render(w io.Writer, d Data) error { return page.Execute(w, d) }
