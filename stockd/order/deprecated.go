package order

// Deprecated: Use NameRequest.
type NameWish = NameRequest
