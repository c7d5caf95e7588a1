package boxoffice

import (
	"context"
	"strconv"
	"time"

	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/stock"
)

// priceReader is the optional method of Node that reads the prices of sold tickets.
type priceReader interface {
	SoldPrices(ctx context.Context, timed bool, event stock.EventID) ([]db.SoldPricesRow, error)
}

// Prices splits the sold tickets of a report's row by what was paid for them. Amounts are in minor units, with fee and
// tax.
type Prices struct {
	Paid               int64 `json:"paid"`
	Average            int64 `json:"average"` // of the paid tickets
	Complimentary      int64 `json:"complimentary"`
	ComplimentaryValue int64 `json:"complimentary_value"` // their list price
	Discounted         int64 `json:"discounted"`          // a subset of Paid
	Discount           int64 `json:"discount"`
}

// addPrices sets the Prices of the report's rows.
func (s *Server) addPrices(ctx context.Context, ev *rest.Event, by string, sums *report) error {
	reader, ok := s.Node.(priceReader)
	if !ok {
		return nil
	}
	groups, err := reader.SoldPrices(ctx, by == "hour", ev.Number)
	amounts := make([]int64, len(sums.rows))
	for _, g := range groups {
		i, ok := sums.at[priceKey(ev, by, g)]
		if !ok { // sold since the rows were read
			continue
		}
		p := &sums.rows[i].Prices
		p.Paid, amounts[i] = p.Paid+g.Paid, amounts[i]+g.Amount
		p.Complimentary, p.ComplimentaryValue = p.Complimentary+g.Complimentary, p.ComplimentaryValue+g.ComplimentaryValue
		p.Discounted, p.Discount = p.Discounted+g.Discounted, p.Discount+g.Discount
		if p.Paid > 0 {
			p.Average = (amounts[i] + p.Paid/2) / p.Paid
		}
	}
	return err
}

// priceKey returns the key of the report's row that a group of sold tickets belongs to.
func priceKey(ev *rest.Event, by string, g db.SoldPricesRow) string {
	switch by {
	case "section":
		return g.Section
	case "segment":
		return strconv.Itoa(int(g.Segment))
	case "category":
		if seg := ev.NodeEvent().Segment(g.Segment); seg != nil && seg.Area {
			g.Category = seg.Category()
		}
		return rest.NameAt(ev.Categories, g.Category)
	case "type":
		return rest.NameAt(ev.Types, g.Type)
	case "allocation":
		for _, a := range ev.NodeEvent().AllAllocations() {
			if a.No == g.Allocation {
				return a.Name
			}
		}
		return ""
	case "hour":
		return hourKey(g.At, ev.Location())
	default:
		return "sold"
	}
}

// hourKey returns the start of the local hour that contains a 15-minute interval.
func hourKey(quarter time.Time, zone *time.Location) string {
	at := quarter.In(zone)
	return at.Add(-time.Duration(at.Minute()) * time.Minute).Format(time.RFC3339)
}
