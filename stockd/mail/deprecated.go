package mail

// Deprecated: Use Requester.
type Asker = Requester
