package events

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
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// allocationNameMax is the maximum length of an allocation's name, in characters.
const allocationNameMax = 60

type areaCounts struct {
	Area string `json:"area"`
	rest.CountsDoc
}

type allocationDoc struct {
	Name   string `json:"name"`
	Access string `json:"access"`
	rest.CountsDoc
	Seats []string     `json:"seats,omitzero"`
	Areas []areaCounts `json:"areas"`
}

// AllocationsDoc is the response with an event's allocations.
type AllocationsDoc struct {
	Allocations []allocationDoc   `json:"allocations"`
	Seats       map[string]string `json:"seats,omitzero"`
}

func newAllocationDoc(ev *rest.Event, a node.Allocation, all ledger.Stock) allocationDoc {
	doc := allocationDoc{Name: a.Name, Access: a.Access, Areas: []areaCounts{}}
	counts := all.CountsIn(a.No.Mask())
	for seg := range ev.PrimarySegments() {
		c, _ := ev.NodeEvent().Area(seg.No, counts)
		if doc.Add(rest.NewCountsDoc(c)); seg.Area && c.Capacity > 0 {
			doc.Areas = append(doc.Areas, areaCounts{seg.Section, rest.NewCountsDoc(c)})
		}
	}
	return doc
}

// addSeats adds per-seat detail to the response: the state of every seat, and each allocation's seat labels. It lists
// no labels for the default "public" allocation.
func (doc *AllocationsDoc) addSeats(ev *rest.Event, all ledger.Stock) {
	doc.Seats = map[string]string{}
	for i := 1; i < len(doc.Allocations); i++ {
		doc.Allocations[i].Seats = []string{}
	}
	for seg := range ev.PrimarySegments() {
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

// ListAllocations handles GET /v1/events/{ev}/allocations.
func (s *Server) ListAllocations(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeBoxOffice, rest.ScopeFinance)
	if err != nil {
		return err
	}
	seats := r.URL.Query().Get("seats")
	if seats != "" && seats != "0" && seats != "1" {
		return problem.InvalidField("seats", "Must be 0 or 1.")
	}
	all, err := s.Node.StockOf(r.Context(), ev.Number, ev.NodeEvent().SegmentNumbers(), seats == "1" ||
		len(ev.Allocations) > 0)
	if err != nil {
		return err
	}
	var doc AllocationsDoc
	for _, a := range ev.NodeEvent().AllAllocations() {
		doc.Allocations = append(doc.Allocations, newAllocationDoc(ev, a, all))
	}
	if seats == "1" {
		doc.addSeats(ev, all)
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

type allocationBody struct {
	Access string    `json:"access"`
	Reason rest.Text `json:"reason,omitempty"`
}

var errAllocationsFull = problem.FieldError{Pointer: "name",
	Detail: fmt.Sprintf("An event can have at most %d allocations besides public. Use an existing one.",
		stock.AllocationsMax-1)}

// resolve validates the body and returns the named allocation as it is before the change. If the allocation does not
// exist yet, its Access field is empty.
func (b *allocationBody) resolve(ev *rest.Event, name rest.Text) (node.Allocation, error) {
	f := checkReason(b.Reason)
	a, found := ev.FindAllocation(name.String())
	if !found {
		a = node.Allocation{No: stock.Allocation(len(ev.Allocations) + 1), Name: name.String()}
	}
	if name == "" || name.Length() > allocationNameMax || !utf8.ValidString(a.Name) ||
		strings.ContainsFunc(a.Name, unicode.IsControl) {
		f.Add("name", "Must be one line of 1 to %d characters in UTF-8.", allocationNameMax)
	}
	switch {
	case !slices.Contains([]string{node.AccessEverybody, node.AccessCode, node.AccessKey, node.AccessNobody}, b.Access):
		f.Add("/access", "Must be everybody, code, key or nobody.")
	case a.No == stock.Public && b.Access != a.Access:
		f.Add("/access", "public is always open to everybody. Move its stock to another allocation.")
	case a.No >= stock.AllocationsMax:
		f = append(f, errAllocationsFull)
	}
	if len(f) > 0 {
		return a, problem.Validation(f...)
	}
	return a, nil
}

// SetAllocation handles PUT /v1/events/{ev}/allocations/{name}.
func (s *Server) SetAllocation(w http.ResponseWriter, r *http.Request) error {
	var body allocationBody
	ev, key, dry, err := s.readStockChange(w, r, &body)
	if err != nil {
		return err
	}
	a, err := body.resolve(ev, rest.Text(strings.TrimSpace(r.PathValue("name"))))
	if err != nil {
		return err
	}
	var all ledger.Stock
	if a.Access != "" {
		if all, err = s.Node.StockOf(r.Context(), ev.Number, ev.NodeEvent().SegmentNumbers(), true); err != nil {
			return err
		}
	}
	if !dry && a.Access != body.Access {
		err := s.Node.SetAllocation(r.Context(), ev.Number, a.Name, body.Access)
		if errors.Is(err, ledger.ErrAllocationsFull) {
			return problem.Validation(errAllocationsFull)
		}
		if err != nil {
			return err
		}
		s.Audit(r, key, "allocation.set", rest.PrefixEvent+ev.ID.String(),
			rest.WithReason(a.Name+": access "+body.Access, body.Reason))
	}
	a.Access = body.Access
	return rest.WriteJSON(w, http.StatusOK, newAllocationDoc(ev, a, all))
}

// readStockChange authorizes an organiser's request to change an event's stock, and decodes its body.
func (s *Server) readStockChange(w http.ResponseWriter, r *http.Request,
	body any) (ev *rest.Event, key rest.Key, dry bool, err error) {
	if ev, key, err = s.EventForKey(r, rest.ScopeOrganiser); err != nil {
		return nil, key, false, err
	}
	if dry, err = rest.IsDryRun(r); err != nil {
		return nil, key, false, err
	}
	if !ev.CancelledAt.IsZero() {
		return nil, key, false, endProblem(ledger.ErrEventCancelled, "change")
	}
	return ev, key, dry, rest.DecodeBody(w, r, rest.VenueBody{To: body, Zone: ev.TimeZone}, false)
}

func checkReason(reason rest.Text) (f problem.FieldErrors) {
	if reason.Length() > rest.ReasonMax {
		f.Add("/reason", "Must have at most %d characters.", rest.ReasonMax)
	}
	return f
}
