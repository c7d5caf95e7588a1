package stock

// Deprecated: Use SeatTransition.
type Move = SeatTransition
