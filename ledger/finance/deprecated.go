package finance

// Deprecated: Use Service.
type Desk = Service
