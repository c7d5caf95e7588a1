package paypage

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func render(t *testing.T, d Data) string {
	t.Helper()
	var b strings.Builder
	if err := Render(&b, d); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestOpenPaymentHasEveryAction(t *testing.T) {
	t.Parallel()
	html := render(t, Data{Payment: "pay_1", Order: "ord_1", Amount: 19450, Currency: "EUR",
		ReturnURL: "/tickets?order=ord_1"})
	for _, action := range []string{ActionSuccess, ActionDecline, ActionSlow, ActionLate,
		ActionDouble, ActionTwice, ActionLost} {
		if !strings.Contains(html, `name="action" value="`+action+`"`) {
			t.Errorf("no button for %s", action)
		}
	}
	for _, want := range []string{"€194.50", "ord_1", "pay_1", `href="/tickets?order=ord_1"`,
		`href="/sandbox/paypage.css"`} {
		if !strings.Contains(html, want) {
			t.Errorf("no %q in the page", want)
		}
	}
}

// The cancel link points to CancelURL, and the page warns before the last payment attempt.
func TestLastAttemptWarningAndCancelLink(t *testing.T) {
	t.Parallel()
	html := render(t, Data{Payment: "pay_1", ReturnURL: "/tickets", CancelURL: "/tickets?payment=cancelled", Last: true})
	for _, want := range []string{`href="/tickets?payment=cancelled"`, "This is the last try"} {
		if !strings.Contains(html, want) {
			t.Errorf("no %q in the page", want)
		}
	}
	if strings.Contains(render(t, Data{Payment: "pay_1"}), "last try") ||
		!strings.Contains(render(t, Data{State: "failed", Last: true}), "the last try") {
		t.Error("the last-attempt warning is shown in the wrong state")
	}
}

func TestSettledPaymentCannotBePaidAgain(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]string{
		"pending": "still processing", "authorized": "You’ve paid.", "captured": "You’ve paid.",
		"failed": "was declined", "voided": "haven’t been charged",
		"refunded": "sent your money back", "odd": "already settled: odd.",
	} {
		html := render(t, Data{Payment: "pay_1", State: state, ReturnURL: "/tickets"})
		if strings.Contains(html, `value="success"`) || strings.Contains(html, `value="decline"`) ||
			!strings.Contains(html, want) {
			t.Errorf("state %s: the page still offers to pay or decline, or lacks the outcome", state)
		}
	}
}

// The page offers exactly the dispute and refund actions that are valid in the payment's state.
func TestSimulationsDependOnState(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		data   Data
		offers []string
		want   string
	}{
		"taken": {Data{State: "captured", Refunds: "send"},
			[]string{ActionDispute, ActionRefuseRefunds, ActionFailRefunds}, "You’ve paid."},
		"disputed": {Data{State: "captured", Refunds: "send", Dispute: "opened"},
			[]string{ActionDisputeLost, ActionDisputeWon, ActionRefuseRefunds, ActionFailRefunds}, "until it is decided"},
		"won": {Data{State: "captured", Refunds: "refuse", Dispute: "won"},
			[]string{ActionSendRefunds, ActionFailRefunds}, "for the shop"},
		"lost": {Data{State: "captured", Refunds: "fail", Dispute: "lost"},
			[]string{ActionSendRefunds, ActionRefuseRefunds}, "tickets stop working"},
		"in part": {Data{State: "captured", Refunds: "send", Refunded: 1200, Currency: "EUR"},
			[]string{ActionDispute, ActionRefuseRefunds, ActionFailRefunds}, "Refunded: €12.00"},
		"declined": {Data{State: "failed", Refunds: "send"}, []string{ActionAfterAll}, "was declined"},
		"called":   {Data{State: "voided", Refunds: "send"}, nil, "haven’t been charged"},
	} {
		html := render(t, c.data)
		var offered []string
		for _, m := range regexp.MustCompile(`name="action" value="([a-z-]+)"`).FindAllStringSubmatch(html, -1) {
			offered = append(offered, m[1])
		}
		if !slices.Equal(offered, c.offers) || !strings.Contains(html, c.want) {
			t.Errorf("%s: offers %v, want %v; contains %q: %v", name, offered, c.offers, c.want, strings.Contains(html, c.want))
		}
	}
}

func TestDataIsEscaped(t *testing.T) {
	t.Parallel()
	html := render(t, Data{Payment: `"><script>x`, Order: `<b>`, Currency: `<i>`, ReturnURL: "javascript:alert(1)",
		State: `<u>`})
	if found := regexp.MustCompile(`<script|<b>|<i>|<u>|javascript:`).FindString(html); found != "" {
		t.Errorf("%q is not escaped", found)
	}
}

func TestWorksUnderCSP(t *testing.T) {
	t.Parallel()
	html := render(t, Data{Payment: "pay_1"})
	if found := regexp.MustCompile(`<script|<style|\sstyle=|\son[a-z]+=`).FindString(html); found != "" {
		t.Errorf("the page contains %q, which the CSP blocks", found)
	}
}

func TestErrorPageShowsRemedy(t *testing.T) {
	t.Parallel()
	for trouble, want := range map[string]string{
		TroubleAway: "press the button again", TroubleUnknown: "Start the payment again", TroubleRefused: "one of the",
	} {
		if html := render(t, Data{Trouble: trouble}); !strings.Contains(html, want) || strings.Contains(html, "<form") {
			t.Errorf("%s: %s", trouble, html)
		}
	}
}

func TestTranslationsAreComplete(t *testing.T) {
	t.Parallel()
	if err := texts.Check(); err != nil {
		t.Error(err)
	}
	for _, action := range Actions {
		if action != ActionSuccess && texts["en"]["action."+action] == nil {
			t.Errorf("%s has no text", action)
		}
	}
	html := render(t, Data{Language: "de", Amount: 119450, Currency: "EUR"})
	if !strings.Contains(html, "1.194,50\u00a0€ bezahlen") {
		t.Error(html)
	}
}
