package serve

import (
	"context"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/api"
	"ticketrush/stockd/mail"
)

// mailRemedy accompanies the alarm about undelivered mail.
const mailRemedy = "Run stockd mail status for the reason, and stockd mail test to try the server."

// openOutbox opens the mail outbox. The outbox throttles sending while API write requests are running or queued.
func openOutbox(ctx context.Context, sender *mail.Sender, perSecond float64, l *ledger.DB,
	a api.Config) (*mail.Outbox, error) {
	return mail.Open(ctx, mail.Config{
		Sender: sender, Ledger: l, Contacts: a.Contacts, Source: api.Letters(a), PerSecond: perSecond,
		Log: a.Log, Registry: a.Registry,
		Busy: func() bool {
			gate := a.Gate.Numbers(time.Since(a.GateBegan))
			return gate.Busy[1] > 0 || gate.Oldest > 0
		},
	})
}
