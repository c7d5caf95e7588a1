package ledger

import "ticketrush/ledger/db"

// OutboxJob is a background job from the transactional outbox, such as a call to a payment provider, that a worker has
// leased.
type OutboxJob = db.OutboxTakeRow

// OutboxCall is an unfinished outbox job. It is retried when it is due, unless the DeadAt field shows that it was
// abandoned. The Error field holds the error of the last attempt.
type OutboxCall = db.OutboxListRow
