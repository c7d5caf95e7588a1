package mail

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
)

// store is the part of the ledger that an Outbox uses.
type store interface {
	MailAgain(ctx context.Context, arg ledger.MailRequest) (int32, error)
	MailBacklog(ctx context.Context) (db.MailBacklogRow, error)
	MailKnown(ctx context.Context, id uuid.UUID) (bool, error)
	MailLease(ctx context.Context, seconds float64) (ledger.Mail, error)
	MailLeased(ctx context.Context, tries int32, id uuid.UUID) (bool, error)
	MailNoticeStep(ctx context.Context, limit int32) (bool, error)
	MailOfOrder(ctx context.Context, orderID uuid.UUID) (db.MailsOfOrdersRow, error)
	MailSettle(ctx context.Context, state string, reason string, seconds float64, id uuid.UUID, tries int32) error
	MailSwitchOn(ctx context.Context, seconds float64) error
	MailsRequeue(ctx context.Context, ids []uuid.UUID) error
}
