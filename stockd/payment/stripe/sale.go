package stripe

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Metadata keys that record on a Stripe payment what it pays for, so that the order can be rebuilt if the ledger loses
// it. The order lines are split across metaSeats+"1", metaSeats+"2" and so on.
const (
	metaEvent   = "ticketrush_event"
	metaAttempt = "ticketrush_attempt"
	metaSeats   = "ticketrush_seats_"

	// lineFormat encodes an order line: seat, ticket type, face value, fee and tax. Spaces separate the lines.
	lineFormat = "%d:%d:%d:%d:%d"
	// detailsFormat follows it if the line has tax rates or a list price; see stock.LineDetails.
	detailsFormat = ":%d:%d:%d:%d:%d:%d"
	// metaValueMax is Stripe's limit on the length of a metadata value. Stripe also limits metadata to 50 keys; the lines
	// of the largest order need at most 32.
	metaValueMax = 500
)

// addSale adds the sale to the metadata.
func (m metadata) addSale(sale *order.Sale) {
	m[metaEvent], m[metaAttempt] = sale.Event.String(), strconv.Itoa(int(sale.Attempt))
	n := 1
	for _, l := range sale.Lines {
		line := fmt.Sprintf(lineFormat, l.Seat, l.Type, l.Face, l.Fee, l.Tax)
		if d := l.Details(); d != stock.NoDetails {
			line += fmt.Sprintf(detailsFormat, d[0], d[1], d[2], d[3], d[4], d[5])
		}
		if len(m[metaSeats+strconv.Itoa(n)])+1+len(line) > metaValueMax {
			n++
		}
		key := metaSeats + strconv.Itoa(n)
		m[key] = strings.TrimPrefix(m[key]+" "+line, " ")
	}
}

// sale parses the metadata written by addSale. It validates the values, because they can be edited in Stripe's
// dashboard.
func (m metadata) sale() (order.Sale, error) {
	sale := order.Sale{Event: parseUUID(m[metaEvent]), Order: parseUUID(m[metaOrder])}
	for n := 1; m[metaSeats+strconv.Itoa(n)] != ""; n++ {
		for text := range strings.FieldsSeq(m[metaSeats+strconv.Itoa(n)]) {
			var l stock.OrderLine
			d := stock.NoDetails
			_, err := fmt.Sscanf(text, lineFormat, &l.Seat, &l.Type, &l.Face, &l.Fee, &l.Tax)
			if strings.Count(text, ":") > strings.Count(lineFormat, ":") {
				_, err = fmt.Sscanf(text, lineFormat+detailsFormat, &l.Seat, &l.Type, &l.Face, &l.Fee, &l.Tax,
					&d[0], &d[1], &d[2], &d[3], &d[4], &d[5])
			}
			if err != nil || !l.SetDetails(d) || min(l.Face, l.Fee, l.Tax) < 0 || l.Type < 0 || l.Type > math.MaxUint8 ||
				len(sale.Lines) > 0 && l.Seat <= sale.Lines[len(sale.Lines)-1].Seat {
				return sale, fmt.Errorf("%w: %s%d has the invalid entry %q", order.ErrNoSale, metaSeats, n, text)
			}
			sale.Lines = append(sale.Lines, l)
		}
	}
	attempt, err := strconv.ParseInt(m[metaAttempt], 10, 32)
	if sale.Attempt = int32(attempt); err != nil || attempt < 1 || len(sale.Lines) == 0 || sale.Order == uuid.Nil {
		return sale, order.ErrNoSale
	}
	return sale, nil
}

// Sale returns the order and seats recorded in a payment's metadata, from which a lost order can be rebuilt. It
// implements order.SaleRecorder.
func (p *Provider) Sale(ctx context.Context, ref string) (order.Sale, error) {
	if err := p.limiter.acquire(ctx); err != nil {
		return order.Sale{}, err
	}
	defer p.limiter.release()
	i, err := p.fetchIntent(ctx, ref)
	switch {
	case err != nil:
		return order.Sale{}, err
	case i == nil:
		return order.Sale{}, order.ErrNoSale
	case i.Metadata[metaCluster] != p.config.Cluster:
		return order.Sale{}, fmt.Errorf("%w: its cluster is %q, not %q", order.ErrNoSale, i.Metadata[metaCluster],
			p.config.Cluster)
	}
	return i.Metadata.sale()
}

// Refunded returns the refunded amount of a payment in minor units.
func (p *Provider) Refunded(ctx context.Context, ref string) (int64, error) {
	if err := p.limiter.acquire(ctx); err != nil {
		return 0, err
	}
	defer p.limiter.release()
	i, err := p.fetchIntent(ctx, ref)
	if err != nil || i == nil || i.Charge.Object == nil {
		return 0, err
	}
	amount, _ := fromStripe(i.Charge.Object.AmountRefunded, i.Currency)
	return amount, nil
}
