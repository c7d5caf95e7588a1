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

// Door returns the store of entries and exits that CheckIn and CheckInLate use.
func (s *Service) Door() *admission.Door { return s.ledger.Door(s.config.Admissions) }

func (s *Service) checkins(event stock.EventID) ledger.Checkins {
	return ledger.Checkins{Door: s.Door(), Scope: admission.Scope{Event: event, Validity: s.config.Validity(event)}}
}

// CheckIn records an online ticket scan. If one seat is scanned several times concurrently, exactly one scan is
// reported as the first. If the scans reach different Postgres primaries, at most one is. A repeated request is not a
// second entry.
func (s *Service) CheckIn(ctx context.Context, event stock.EventID, ticket uuid.UUID, gate string, apiKey,
	request uuid.UUID) (ledger.CheckinVerdict, error) {
	return s.checkins(event).CheckIn(ctx, ledger.Scan{Ticket: ticket, Gate: gate, At: s.config.Now()}, apiKey, request)
}

// CheckInLate stores scans that gates made offline, or that staff entered from a guest list.
func (s *Service) CheckInLate(ctx context.Context, event stock.EventID, scans []ledger.Scan,
	apiKey uuid.UUID) ([]ledger.CheckinVerdict, error) {
	return s.checkins(event).CheckInLate(ctx, scans, apiKey)
}

// admissionsWorker returns the periodic job that restores the scans which the ledger has lost.
func (s *Service) admissionsWorker() func(context.Context) error {
	return s.Door().Worker(s.config.Now, callTimeout)
}
