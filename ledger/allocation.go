package ledger

import "ticketrush/stockd/stock"

// Allocation is a part of an event's stock, and who may buy it.
type Allocation struct {
	No     stock.Allocation
	Name   string
	Access string // everybody, code, key, nobody
}
