package ledger

import "ticketrush/ledger/db"

// OutboxJob is a leased job from the outbox.
type OutboxJob = db.OutboxTakeRow

// OutboxCall is an unfinished outbox job. It is retried when it is due, unless the DeadAt field shows that it was
// abandoned. The Error field holds the error of the last attempt.
type OutboxCall = db.OutboxListRow
