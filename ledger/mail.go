package ledger

import "ticketrush/ledger/db"

type (
	// Mail is a leased row of the outbox of mails.
	Mail = db.MailLeaseRow
	// MailWish asks for an order's tickets again, within limits.
	MailWish = db.MailAgainParams
)
