package ledger

import "ticketrush/ledger/db"

type (
	// Mail is a leased row of the mail outbox.
	Mail = db.MailLeaseRow
	// MailRequest is a rate-limited request to resend an order's tickets.
	MailRequest = db.MailAgainParams
)
