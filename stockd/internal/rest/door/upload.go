package door

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

const (
	batchMax = 500
	// scanAgeMax limits how far a scan is dated back, if the scanner's clock was reset after it.
	scanAgeMax = 366 * 24 * time.Hour
)

type offlineScan struct {
	ID        string     `json:"id"`
	Ticket    string     `json:"ticket"`
	Direction string     `json:"direction,omitempty"`
	At        *time.Time `json:"at"`
}

// offlineScans returns the batch as copies of template, whose time is now. It trusts the scanner's clock only for the
// age of a scan. Scans that seem to lie in the future keep their order, and end now.
func (b *scansBody) offlineScans(template admission.Scan, f *problem.FieldErrors) []admission.Scan {
	switch {
	case b.ID != "" || b.Code != nil || b.Ticket != "" || b.Direction != "":
		f.Add("", "Send either one online scan or scans that were made offline.")
	case len(b.Scans) == 0 || len(b.Scans) > batchMax:
		f.Add("/scans", "Send 1 to %d scans per request.", batchMax)
	case b.SentAt == nil:
		f.Add("/sent_at", "Must be the current time on the clock that timed the scans.")
	}
	if len(*f) > 0 {
		return nil
	}
	scans := make([]admission.Scan, len(b.Scans))
	for i, one := range b.Scans {
		scan, pointer := template, "/scans/"+strconv.Itoa(i)
		scan.ID, scan.Exit = parseScan(one.ID, one.Direction, pointer, f)
		scan.Ticket = parseTicket(one.Ticket, pointer, f)
		if one.At == nil {
			f.Add(pointer+"/at", "Must be the time of the scan.")
			continue
		}
		youngest := time.Duration(len(scans)-1-i) * time.Microsecond
		scan.At = scan.At.Add(-min(max(b.SentAt.Sub(*one.At), youngest), scanAgeMax+youngest))
		scans[i] = scan
	}
	return scans
}

func (s *Server) upload(w http.ResponseWriter, r *http.Request, by *scanner, scans []admission.Scan) error {
	uploaded, err := s.Door.Upload(r.Context(), by.scope, scans)
	if err != nil {
		return err
	}
	stored := 0
	for _, u := range uploaded {
		if u.Known {
			stored++
		}
	}
	conflicts, err := s.describeConflicts(r.Context(), by.event, admission.Conflicts(by.scope.Validity, uploaded))
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK,
		map[string]any{"rehearsal": by.scope.Rehearsal, "stored": stored, "conflicts": conflicts})
}

type conflictDoc struct {
	Kind string `json:"kind"`
	ticketDoc
	Reason   string   `json:"reason,omitempty"`
	Scan     *scanDoc `json:"scan"`
	Previous *scanDoc `json:"previous,omitempty"`
}

func (s *Server) describeConflicts(ctx context.Context, ev *rest.Event, list []admission.Conflict) ([]conflictDoc,
	error) {
	docs, ids := make([]conflictDoc, len(list)), make([]uuid.UUID, len(list))
	if len(list) == 0 {
		return docs, nil
	}
	for i, c := range list {
		ids[i] = c.Scan.Ticket
	}
	rows, err := s.Door.Queries.DoorTickets(ctx, ids, nil, nil, int32(ev.Number), int32(len(ids)))
	tickets := map[uuid.UUID]db.DoorTicketsRow{}
	for _, t := range rows {
		tickets[t.ID] = t
	}
	for i, c := range list {
		docs[i] = conflictDoc{Kind: c.Kind, Scan: describeScan(&c.Scan), Previous: describeScan(c.Previous)}
		if t, ok := tickets[c.Scan.Ticket]; ok {
			docs[i].ticketDoc, docs[i].Reason = describeTicket(ev, t.OrderID, t.Seat, t.Type), t.VoidReason
		}
	}
	return docs, err
}
