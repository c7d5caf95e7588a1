package rooms_test

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/room"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// eventOfFiveSeats puts a five-seat event on sale behind the named room.
func (g *gang) eventOfFiveSeats(name string) *node.Event {
	g.t.Helper()
	row := chart.Row{Name: "1"}
	for i, seat := range []string{"1", "2", "3", "4", "5"} {
		row.Seats = append(row.Seats, chart.Seat{Name: seat, X: float64(i), Y: 1})
	}
	text, err := (&chart.Chart{Format: chart.Format, Name: "hall", Width: 100, Height: 100,
		Categories: []chart.Category{{Name: "A", Color: "#aa0000"}},
		Sections:   []chart.Section{{ID: "S", Name: "Stalls", Category: "A", Rows: []chart.Row{row}}}}).Encode()
	if err != nil {
		g.t.Fatal(err)
	}
	hall, _, err := g.nodes[0].CreateChart(g.t.Context(), chart.Options{}, text, "")
	if err != nil {
		g.t.Fatal(err)
	}
	event, err := g.nodes[0].CreateEvent(g.t.Context(), node.NewEvent{ChartID: hall.ID, Slug: "gala", Name: "Gala",
		Room: name, StartsAt: time.Now().Add(24 * time.Hour), Currency: "EUR", OnSale: true, Types: []string{"adult"},
		Tiers: []node.Tier{{Face: 5000}}})
	if err != nil {
		g.t.Fatal(err)
	}
	return event
}

func TestFrontierDocumentShowsHeldTickets(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	r := g.enter(g.client(), "spring", room.Settings{Rate: 10})
	event := g.eventOfFiveSeats("spring")
	request := stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
	hold := stock.Command{Kind: stock.KindHold, Event: event.Number, Segment: 1, Request: request,
		Hold: stock.NewCoordinatedID(stock.PartitionOf(event.Number, 1), request.Scope, request.Key, "hold"),
		Ask:  stock.Ask{Quantity: 2, Allocations: stock.AllAllocations},
		TTL:  time.Hour.Milliseconds(), MaxTTL: time.Hour.Milliseconds()}
	testkit.Until(t, "the hold", func() bool {
		answer, err := g.nodes[0].Do(t.Context(), hold)
		return err == nil && answer.Hold != nil
	})

	var supply *room.Supply
	edge := room.NewEdge("a", 1, time.Now())
	testkit.Until(t, "a document with three free tickets", func() bool {
		sent := time.Now()
		report := edge.Report(sent)
		answer, err := r.Sync(t.Context(), &report)
		if err != nil {
			return false
		}
		if document, err := room.ReadDocument(answer.Document); err == nil {
			supply = document.Stock
		}
		edge.Took(sent, time.Now(), &report, answer)
		return supply != nil && supply.Left == 3
	})
	if supply.Held != 2 {
		t.Errorf("the document shows %d held tickets, want 2", supply.Held)
	}
}
