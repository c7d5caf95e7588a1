package order

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

const (
	admissionTTL   = DoorsBefore + DoorsAfter // how long a node remembers an admission
	admissionChunk = 500                      // admissions compared with the ledger in one query
)

func newAdmission(event stock.EventID, seat stock.SeatID, s ledger.Scan, apiKey, request uuid.UUID) admission.Entry {
	return admission.Entry{Event: event, Seat: seat, Ticket: s.Ticket, Gate: s.Gate,
		At: s.At.UTC().Truncate(time.Microsecond), APIKey: apiKey, Request: request}
}

func scanOf(e admission.Entry) ledger.Scan {
	return ledger.Scan{Ticket: e.Ticket, Gate: e.Gate, At: e.At}
}

// admissionsWorker returns the periodic job that restores check-ins which the ledger has lost. Commits can be lost only
// when Postgres restarts or fails over. After either, the job compares all check-ins in the node's memory with the
// ledger. If a check-in's ticket was lost too, the job keeps retrying, because the ticket may later be reissued or
// recovered.
func (s *Service) admissionsWorker() func(context.Context) error {
	var postgresStart, nextExpiry time.Time
	var pending []admission.Entry
	return func(ctx context.Context) error {
		if now := s.config.Now(); now.After(nextExpiry) {
			cutoff := now.Add(-admissionTTL)
			s.config.Admissions.Expire(cutoff)
			pending = slices.DeleteFunc(pending, func(e admission.Entry) bool { return e.At.Before(cutoff) })
			nextExpiry = now.Add(time.Hour)
		}
		if s.config.Admissions.Len() == 0 {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		start, err := s.ledger.PostgresStartTime(ctx)
		if err != nil {
			return err
		}
		if !start.Equal(postgresStart) {
			postgresStart, pending = start, s.config.Admissions.All()
		}
		unknown, err := s.restoreAdmissions(ctx, pending)
		if err == nil {
			pending = unknown
		}
		return err
	}
}

// restoreAdmissions writes to the ledger each remembered check-in that the ledger lacks. It returns the check-ins that
// it could not write because the ledger does not know their ticket.
func (s *Service) restoreAdmissions(ctx context.Context, list []admission.Entry) (unknown []admission.Entry, _ error) {
	type origin struct {
		event  stock.EventID
		apiKey uuid.UUID
	}
	for chunk := range slices.Chunk(list, admissionChunk) {
		tickets := make([]uuid.UUID, len(chunk))
		byTicket := make(map[uuid.UUID]admission.Entry, len(chunk))
		for i, e := range chunk {
			tickets[i], byTicket[e.Ticket] = e.Ticket, e
		}
		tickets, err := s.ledger.TicketsWithoutCheckin(ctx, tickets)
		if err != nil {
			return nil, err
		}
		lost := map[origin][]ledger.Scan{}
		for _, ticket := range tickets {
			e := byTicket[ticket]
			from := origin{e.Event, e.APIKey}
			lost[from] = append(lost[from], scanOf(e))
		}
		for from, scans := range lost {
			verdicts, err := s.ledger.CheckInLate(ctx, from.event, scans, from.apiKey)
			if err != nil {
				return nil, err
			}
			for i, v := range verdicts {
				if !v.Known {
					unknown = append(unknown, byTicket[scans[i].Ticket])
				}
			}
		}
	}
	return unknown, nil
}
