package api

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// allocationNameMax is the most letters of an allocation's name.
const allocationNameMax = 60

type areaCounts struct {
	Area string `json:"area"`
	countsDoc
}

type allocationDoc struct {
	Name   string `json:"name"`
	Access string `json:"access"`
	countsDoc
	Seats []string     `json:"seats,omitzero"`
	Areas []areaCounts `json:"areas"`
}

type allocationsDoc struct {
	Allocations []allocationDoc   `json:"allocations"`
	Seats       map[string]string `json:"seats,omitzero"`
}

func (ev *event) allocationDoc(a node.Allocation, all ledger.Stock) allocationDoc {
	doc := allocationDoc{Name: a.Name, Access: a.Access, Areas: []areaCounts{}}
	counts := all.CountsIn(a.No.Mask())
	for seg := range ev.segments() {
		c, _ := ev.node().Area(seg.No, counts)
		if doc.add(countsOf(c)); seg.Area && c.Capacity > 0 {
			doc.Areas = append(doc.Areas, areaCounts{seg.Section, countsOf(c)})
		}
	}
	return doc
}

// addSeats names the seats of each allocation but the public one, and adds the states of all.
func (doc *allocationsDoc) addSeats(ev *event, all ledger.Stock) {
	doc.Seats = map[string]string{}
	for i := 1; i < len(doc.Allocations); i++ {
		doc.Allocations[i].Seats = []string{}
	}
	for seg := range ev.segments() {
		if seg.Area {
			continue
		}
		doc.Seats[strconv.Itoa(int(seg.No))] = base64.StdEncoding.EncodeToString(all[seg.No].Seats)
		for i, a := range all[seg.No].Allocations {
			if a > 0 && int(a) < len(doc.Allocations) {
				doc.Allocations[a].Seats = append(doc.Allocations[a].Seats, seg.Seats[i].Label)
			}
		}
	}
}

func (s *server) getAllocations(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.eventForKey(r, scopeBoxOffice, scopeFinance)
	if err != nil {
		return err
	}
	seats := r.URL.Query().Get("seats")
	if seats != "" && seats != "0" && seats != "1" {
		return invalid(fault{"seats", "0 or 1."})
	}
	all, err := s.Node.StockOf(r.Context(), ev.Number, ev.node().SegmentNumbers(), seats == "1" || len(ev.Allocations) > 0)
	if err != nil {
		return err
	}
	var doc allocationsDoc
	for _, a := range ev.node().AllAllocations() {
		doc.Allocations = append(doc.Allocations, ev.allocationDoc(a, all))
	}
	if seats == "1" {
		doc.addSeats(ev, all)
	}
	return answer(w, http.StatusOK, doc)
}

type allocationBody struct {
	Access string `json:"access"`
	Reason text   `json:"reason,omitempty"`
}

var errAllocationsFull = fault{"name", fmt.Sprintf("An event has %d allocations at most beside public. Use one of "+
	"those that it has.", stock.AllocationsMax-1)}

// resolve returns the allocation as it is; a new one has no access yet.
func (b *allocationBody) resolve(ev *event, name text) (node.Allocation, error) {
	f := reasonFaults(b.Reason)
	a, found := ev.allocation(name.String())
	if !found {
		a = node.Allocation{No: stock.Allocation(len(ev.Allocations) + 1), Name: name.String()}
	}
	if name == "" || name.letters() > allocationNameMax || !utf8.ValidString(a.Name) ||
		strings.ContainsFunc(a.Name, unicode.IsControl) {
		f.add("name", "1 to %d characters in UTF-8, on one line.", allocationNameMax)
	}
	switch {
	case !slices.Contains([]string{node.AccessEverybody, node.AccessCode, node.AccessKey, node.AccessNobody}, b.Access):
		f.add("/access", "everybody, code, key or nobody.")
	case a.No == stock.Public && b.Access != a.Access:
		f.add("/access", "public is always open to everybody. Move its places to another allocation.")
	case a.No >= stock.AllocationsMax:
		f = append(f, errAllocationsFull)
	}
	if len(f) > 0 {
		return a, invalid(f...)
	}
	return a, nil
}

func (s *server) putAllocation(w http.ResponseWriter, r *http.Request) error {
	var body allocationBody
	ev, key, dry, err := s.stockChange(w, r, &body)
	if err != nil {
		return err
	}
	a, err := body.resolve(ev, text(strings.TrimSpace(r.PathValue("name"))))
	if err != nil {
		return err
	}
	var all ledger.Stock
	if a.Access != "" {
		if all, err = s.Node.StockOf(r.Context(), ev.Number, ev.node().SegmentNumbers(), true); err != nil {
			return err
		}
	}
	if !dry && a.Access != body.Access {
		err := s.Node.SetAllocation(r.Context(), ev.Number, a.Name, body.Access)
		if errors.Is(err, ledger.ErrAllocationsFull) {
			return invalid(errAllocationsFull)
		}
		if err != nil {
			return err
		}
		s.audit(r, key, "allocation.set", prefixEvent+ev.ID.String(), withReason(a.Name+": access "+body.Access, body.Reason))
	}
	a.Access = body.Access
	return answer(w, http.StatusOK, ev.allocationDoc(a, all))
}

// stockChange reads an organiser's request that changes the stock of an event.
func (s *server) stockChange(w http.ResponseWriter, r *http.Request,
	body any) (ev *event, key Key, dry bool, err error) {
	if ev, key, err = s.eventForKey(r, scopeOrganiser); err != nil {
		return nil, key, false, err
	}
	if dry, err = dryRun(r); err != nil {
		return nil, key, false, err
	}
	if !ev.CancelledAt.IsZero() {
		return nil, key, false, endProblem(ledger.ErrEventCancelled, "change")
	}
	return ev, key, dry, decodeBody(w, r, venueBody{body, ev.TimeZone}, false)
}

func reasonFaults(reason text) (f faults) {
	if reason.letters() > reasonMax {
		f.add("/reason", "At most %d characters.", reasonMax)
	}
	return f
}
