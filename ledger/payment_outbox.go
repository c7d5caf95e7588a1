package ledger

import "ticketrush/ledger/db"

// OutboxJob is a leased job from the outbox.
type OutboxJob = db.OutboxTakeRow

// OutboxCall is an unfinished outbox job. It is retried when it is due, unless it was abandoned at DeadAt. Error is the
// error of the last attempt.
type OutboxCall = db.OutboxListRow
