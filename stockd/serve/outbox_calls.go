package serve

import (
	"encoding/json"
	"fmt"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
	"ticketrush/stockd/web/admin"
)

// Calls converts outbox calls to the form shown by the admin page and `stockd outbox list`.
func Calls(list []ledger.OutboxCall) []admin.Call {
	calls := make([]admin.Call, 0, len(list))
	for _, c := range list {
		call := admin.Call{ID: c.ID, Topic: c.Topic, About: describePayload(c.Payload), Attempts: int(c.Attempts),
			Due: c.Due, Error: c.Error}
		if c.DeadAt.Valid {
			call.DeadAt = &c.DeadAt.Time
		}
		calls = append(calls, call)
	}
	return calls
}

// describePayload returns a label for the payment or order in an outbox payload, or "-".
func describePayload(payload []byte) string {
	var p struct {
		Provider string `json:"provider"`
		Ref      string `json:"ref"`
		Order    string `json:"order"`
		Amount   int64  `json:"amount"`
		Currency string `json:"currency"`
	}
	_ = json.Unmarshal(payload, &p) // unknown payloads yield "-"
	switch {
	case p.Ref != "" && p.Amount != 0:
		return fmt.Sprintf("%s %s, %s %s", p.Provider, p.Ref, money.Format(p.Amount, p.Currency), p.Currency)
	case p.Ref != "":
		return p.Provider + " " + p.Ref
	case p.Order != "":
		return "ord_" + p.Order
	}
	return "-"
}
