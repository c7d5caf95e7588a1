package owner

import "ticketrush/stockd/stock"

// salesLister is the optional part of an Engine that Sales uses.
type salesLister interface {
	AppendSales([]stock.Sale) []stock.Sale
}

// Sales returns every pinned or sold seat in memory. If the ledger has lost commits, this is the only record of them.
func (c *Core) Sales() []stock.Sale {
	var sales []stock.Sale
	for p := range c.parts {
		sales = append(sales, c.SalesOf(stock.PartitionID(p))...)
	}
	return sales
}

// SalesOf returns the pinned and sold seats of one partition.
func (c *Core) SalesOf(part stock.PartitionID) (sales []stock.Sale) {
	if part >= stock.Partitions || c.parts[part].tenure == nil {
		return nil
	}
	t := c.parts[part].tenure
	for _, s := range t.segments {
		if lister, ok := s.engine.(salesLister); ok && !t.ended {
			c.callEngine(t, func() { sales = lister.AppendSales(sales) })
		}
	}
	return sales
}
