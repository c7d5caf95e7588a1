package ledger

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
)

type (
	// Mail is a leased row of the mail outbox.
	Mail = db.MailLeaseRow
	// MailRequest is a rate-limited request to resend an order's tickets.
	MailRequest = db.MailAgainParams
)

// MailOfOrder returns an order's encrypted contact and the state of its latest ticket mail. Each is empty if there is
// none.
func (l *DB) MailOfOrder(ctx context.Context, order uuid.UUID) (db.MailsOfOrdersRow, error) {
	return l.bulk.Mail(ctx, order)
}
