package order

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// DoorsBefore and DoorsAfter define the period in which gates admit tickets. It begins DoorsBefore before the event
// starts. It lasts until the event ends or, if the event has no end time, until DoorsAfter after the start.
const (
	DoorsBefore = 24 * time.Hour
	DoorsAfter  = 24 * time.Hour
)

// TicketsForGate returns the valid tickets of an event.
func (s *Service) TicketsForGate(ctx context.Context, event stock.EventID) ([]ledger.GateTicket, error) {
	return s.ledger.TicketsForGate(ctx, event)
}

// TicketsRevoked returns one page of an event's void tickets, with at most count entries. The after and afterID
// parameters are the pagination cursor.
func (s *Service) TicketsRevoked(ctx context.Context, event stock.EventID, after time.Time, afterID uuid.UUID,
	count int32) ([]ledger.RevokedTicket, error) {
	return s.ledger.TicketsRevoked(ctx, event, after, afterID, count)
}

// LastLoss returns the latest time at which the ledger may have lost tickets. During a halt, that is the current time.
// Otherwise it is the time at which `stockd restored` last ran, or a time in 1970 if it never has.
func (s *Service) LastLoss(ctx context.Context) (time.Time, error) {
	identity, err := s.ledger.IdentityGet(ctx)
	if identity.HaltedAt.Valid {
		return s.config.Now(), err
	}
	return time.UnixMicro(identity.Generation), err
}

// CheckIn records an online ticket scan. If one seat is scanned several times concurrently, exactly one scan is
// reported as the first. If the scans reach different Postgres primaries, at most one is. A repeated request gets the
// same verdict.
func (s *Service) CheckIn(ctx context.Context, event stock.EventID, ticket uuid.UUID, gate string, apiKey,
	request uuid.UUID) (ledger.CheckinVerdict, error) {
	remembered := s.config.Admissions.Find(ticket)
	if _, err := s.restoreAdmissions(ctx, remembered); err != nil {
		return ledger.CheckinVerdict{}, err
	}
	scan := ledger.Scan{Ticket: ticket, Gate: gate, At: s.config.Now()}
	v, err := s.ledger.CheckIn(ctx, event, scan, apiKey, request)
	if err != nil || !v.Known || v.VoidReason != "" {
		return v, err
	}
	entry := newAdmission(event, v.Seat, scan, apiKey, request)
	if v.Again {
		// A restored check-in has no request ID, so the ledger cannot recognize its retry.
		if len(remembered) == 0 || !remembered[0].SameScan(&entry) || !remembered[0].At.Equal(v.First.At) {
			return v, nil
		}
		v.Again, v.First = false, ledger.Scan{}
	}
	// The ledger may have lost an earlier check-in of the seat, possibly together with its ticket.
	if first := s.config.Admissions.Admit(ctx, []admission.Entry{entry})[0]; !first.SameScan(&entry) {
		v.Again, v.First = true, scanOf(first)
		_, err = s.ledger.CheckInLate(ctx, event, []ledger.Scan{v.First}, first.APIKey)
	}
	return v, err
}

// CheckInLate stores scans that gates made offline, or that staff entered from a guest list.
func (s *Service) CheckInLate(ctx context.Context, event stock.EventID, scans []ledger.Scan,
	apiKey uuid.UUID) ([]ledger.CheckinVerdict, error) {
	verdicts, err := s.ledger.CheckInLate(ctx, event, scans, apiKey)
	if err != nil {
		return nil, err
	}
	var entries []admission.Entry
	var admitted []*ledger.CheckinVerdict
	for i, v := range verdicts {
		if v.Known && !v.Again {
			entries = append(entries, newAdmission(event, v.Seat, scans[i], apiKey, uuid.Nil))
			admitted = append(admitted, &verdicts[i])
		}
	}
	for i, first := range s.config.Admissions.Admit(ctx, entries) {
		if first.At.Before(entries[i].At) {
			admitted[i].Again, admitted[i].First = true, scanOf(first)
		}
	}
	return verdicts, nil
}
