package rest

import "ticketrush/stockd/stock"

// CountsDoc is the JSON form of stock counts.
type CountsDoc struct {
	Capacity int32 `json:"capacity"`
	Free     int32 `json:"free"`
	Held     int32 `json:"held"`
	Sold     int32 `json:"sold"`
}

// NewCountsDoc converts stock counts. Seats with a payment in flight count as held, because they may become free again.
func NewCountsDoc(c stock.Counts) CountsDoc {
	return CountsDoc{c.Capacity, c.Free, c.Held + c.Paying, c.Sold}
}

// Add adds each of the counts in o to the corresponding count in c.
func (c *CountsDoc) Add(o CountsDoc) {
	c.Capacity, c.Free, c.Held, c.Sold = c.Capacity+o.Capacity, c.Free+o.Free, c.Held+o.Held, c.Sold+o.Sold
}
