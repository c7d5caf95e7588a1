package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/stock"
)

func (n *stubNode) SegmentSales(context.Context, stock.EventID) ([]ledger.SegmentSales, error) {
	return []ledger.SegmentSales{
		{Segment: 1, Section: "A", Name: "Row 1", Capacity: 10,
			Held: 2, Paying: 1, Sold: 3, Amount: 300},
		{Segment: 2, Section: "A", Name: "Row 2", Capacity: 10, Sold: 4, Amount: 500},
		{Segment: 3, Section: "B", Name: "Floor", Capacity: 50},
	}, nil
}

func (n *stubNode) TariffSales(context.Context, stock.EventID) ([]ledger.TariffSales, error) {
	return []ledger.TariffSales{
		{Category: 1, Type: 0, Held: 1, Sold: 2, Amount: 200},
		{Category: 0, Type: 0, Sold: 1, Amount: 90},
		{Category: 1, Type: 1, Sold: 1, Amount: 50},
		// Earlier versions stored category 0 for areas; this area's real category is 1.
		{Area: 3, Category: 0, Type: 0, Sold: 5, Amount: 500},
	}, nil
}

func (n *stubNode) AuditOf(_ context.Context, number stock.EventID, after int64,
	most int) (found []ledger.AuditEntry, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	name := rest.PrefixEvent + n.events[number].ID.String()
	for _, e := range n.audits {
		if e.ID > after && e.Subject == name && len(found) < most {
			found = append(found, e)
		}
	}
	return found, nil
}

// A report groups sales by the requested dimension, in the event's order, and is forbidden to the sell scope.
func TestReport(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := bearerKey(financeKey)
	ev := w.node.events[1]
	for by, want := range map[string]string{
		"status":   "[{available  60 0 0 0 0} {held  2 2 0 0 0} {paying  1 0 1 0 0} {sold  7 0 0 7 800}]",
		"section":  "[{A  20 2 1 7 800} {B  50 0 0 0 0}]",
		"segment":  "[{1 Row 1 10 2 1 3 300} {2 Row 2 10 0 0 4 500} {3 Floor 50 0 0 0 0}]",
		"category": fmt.Sprintf("[{%s  1 0 0 1 90} {%s  9 1 0 8 750}]", ev.Categories[0], ev.Categories[1]),
		"type":     fmt.Sprintf("[{%s  9 1 0 8 790} {%s  1 0 0 1 50}]", ev.Types[0], ev.Types[1]),
	} {
		r := w.do("GET", "/v1/events/demo/report?by="+by, "", key).want(t, 200, "")
		var doc boxoffice.ReportDoc
		if err := json.Unmarshal(r.text, &doc); err != nil {
			t.Fatal(err)
		}
		got := strings.ReplaceAll(fmt.Sprint(doc.Rows), " "+fmt.Sprint(boxoffice.Prices{}), "") // the stub has no prices
		if got != want || doc.Event != "evt_"+ev.ID.String() || doc.Currency != ev.Currency {
			t.Errorf("by %q: %s, want %s", by, r.text, want)
		}
	}
	if r := w.do("GET", "/v1/events/demo/report", "", key).want(t, 200, ""); r.string("by") != "status" {
		t.Errorf("without by: %s", r.text)
	}
	w.do("GET", "/v1/events/demo/report?by=weather", "", key).want(t, 400, "malformed")
	w.do("GET", "/v1/events/nothing/report", "", key).want(t, 404, "not-found")
	w.do("GET", "/v1/events/demo/report", "", bearerKey(sellKey)).want(t, 403, "forbidden")
	w.do("GET", "/v1/events/demo/report", "").want(t, 401, "unauthorized")
}

// TestChanges checks the pagination of an event's audit log.
func TestChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ops := bearerKey(opsKey)
	for _, state := range []string{"paused", "on_sale"} {
		w.do("PATCH", "/v1/events/demo", `{"state":"`+state+`"}`, ops, header("If-Match", "*")).want(t, 200, "")
	}
	var doc events.ChangesDoc
	read := func(query string) {
		t.Helper()
		r := w.do("GET", "/v1/events/demo/changes"+query, "", ops).want(t, 200, "")
		doc = events.ChangesDoc{}
		if err := json.Unmarshal(r.text, &doc); err != nil {
			t.Fatal(err)
		}
	}
	read("")
	if len(doc.Changes) != 2 || doc.Changes[0].Action != "event.change" || doc.Changes[0].Detail != "paused" ||
		doc.Changes[0].Actor != "Ada" || doc.Changes[0].Key != "ops" || doc.More {
		t.Fatalf("%+v", doc)
	}
	read(fmt.Sprintf("?after=%d", doc.Changes[0].ID))
	if len(doc.Changes) != 1 || doc.Changes[0].Detail != "on_sale" {
		t.Errorf("after the first: %+v", doc)
	}
	last := doc.Next
	read(fmt.Sprintf("?after=%d", last))
	if len(doc.Changes) != 0 || doc.Next != last {
		t.Errorf("after the last: %+v", doc)
	}
	ev := w.node.events[1]
	for range events.ChangesAtOnce {
		if err := w.node.Audit(t.Context(), "p", "a", "evt_"+ev.ID.String(), nil, netip.Addr{}); err != nil {
			t.Fatal(err)
		}
	}
	if read(""); len(doc.Changes) != events.ChangesAtOnce || !doc.More {
		t.Errorf("%d changes, more is %t", len(doc.Changes), doc.More)
	}
	w.do("GET", "/v1/events/demo/changes?after=-1", "", ops).want(t, 400, "malformed")
	w.do("GET", "/v1/events/demo/changes?after=x", "", ops).want(t, 400, "malformed")
	w.do("GET", "/v1/events/demo/changes", "", bearerKey(financeKey)).want(t, 403, "forbidden")
	w.do("GET", "/v1/events/demo/changes", "").want(t, 401, "unauthorized")
}
