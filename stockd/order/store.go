package order

import (
	"context"
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// store is the part of the ledger that a Service uses directly.
type store interface {
	orderStore
	externalStore
	ticketStore
	outboxStore
	recoveryStore
}

// orderStore reads and changes orders, payments, refunds and invoices.
type orderStore interface {
	DeskSell(ctx context.Context, sale *ledger.DeskSale, now time.Time) error
	EventAsOrdered(ctx context.Context, orderID uuid.UUID) (db.EventAsOrderedRow, error)
	BillingGet(ctx context.Context, orderID uuid.UUID) ([]byte, error)
	BillingSet(ctx context.Context, orderID uuid.UUID, sealed []byte, replace bool, now time.Time) (bool, error)
	InvoiceLineTaxes(ctx context.Context, orderID uuid.UUID) ([]db.InvoiceLineTaxesRow, error)
	InvoicesDue(ctx context.Context, wait bool, now time.Time) (made int, err error)
	InvoicesMake(ctx context.Context, orderID uuid.UUID, now time.Time) (int32, error)
	InvoicesOfOrder(ctx context.Context, order uuid.UUID) ([]ledger.Invoice, error)
	LateGet(ctx context.Context, order uuid.UUID) (ledger.Late, error)
	LateOpen(ctx context.Context, now time.Time, count int32) ([]uuid.UUID, error)
	LoosePins(ctx context.Context, limit int32) ([]ledger.Order, error)
	MassRefundStep(ctx context.Context, mass uuid.UUID, after uuid.UUID, count int32,
		now time.Time) (uuid.UUID, error)
	MassRefundsOpen(ctx context.Context) ([]uuid.UUID, error)
	OrderGet(ctx context.Context, id uuid.UUID) (ledger.Order, error)
	OrderRead(ctx context.Context, id uuid.UUID, withTickets bool) (ledger.OrderRecord, error)
	OrdersKnown(ctx context.Context, ids []uuid.UUID) ([]ledger.OrderSummary, error)
	OrdersOverdue(ctx context.Context, now time.Time, stuck bool, count int32) ([]uuid.UUID, error)
	OrdersPaid(ctx context.Context, ids []uuid.UUID) (map[uuid.UUID]ledger.PaidOrder, error)
	OrdersSettled(ctx context.Context, ids []uuid.UUID) ([]uuid.UUID, error)
	OrdersToFollow(ctx context.Context, before time.Time, count int32) ([]uuid.UUID, error)
	OrdersToSell(ctx context.Context, count int32) ([]uuid.UUID, error)
	PaymentNamed(ctx context.Context, provider, name, alias string, payment uuid.UUID) (string, error)
	PaymentTakeAndRead(ctx context.Context, facts []ledger.PaymentFact,
		now time.Time) ([]ledger.FactVerdict, map[uuid.UUID]ledger.PaidOrder, error)
	PaymentsWithhold(ctx context.Context, payments []ledger.Payment, until, now time.Time) error
	RecordRefundPayment(ctx context.Context, p ledger.RefundPayment, now time.Time) (again bool, err error)
	RefundDecide(ctx context.Context, w *ledger.RefundRequest, now time.Time) (int32, error)
	RefundReject(ctx context.Context, id uuid.UUID, key uuid.UUID, reason string, now time.Time) error
	RefundsOfOrder(ctx context.Context, orderID uuid.UUID) ([]ledger.Refund, error)
	Retain(ctx context.Context, keep ledger.Retention, limit int32, now time.Time) (ledger.Ended, error)
	WideEnd(ctx context.Context, id, order uuid.UUID, expire bool, r stock.Request,
		now time.Time) (stock.Outcome, error)
	WideOrder(ctx context.Context, hold uuid.UUID, o *stock.NewOrder, r stock.Request,
		now time.Time) (stock.Outcome, error)
}

// externalStore records external payments and a shop's annotations.
type externalStore interface {
	ExternalBegin(ctx context.Context, arg db.ExternalBeginParams) (int32, error)
	ExternalOpen(ctx context.Context, holds []uuid.UUID, requests json.RawMessage, now time.Time) (json.RawMessage, error)
	ExternalReport(ctx context.Context, arg db.ExternalReportParams) (json.RawMessage, error)
	HoldGet(ctx context.Context, id uuid.UUID) (db.HoldGetRow, error)
	HoldTerms(ctx context.Context, hold uuid.UUID) (stock.Terms, error)
	HoldsAnnotate(ctx context.Context, ids []uuid.UUID, refs []string, metadata []string) error
}

// ticketStore issues, changes and checks in tickets.
type ticketStore interface {
	Door(memory *admission.Memory) *admission.Door
	EventForTickets(ctx context.Context, id stock.EventID) (db.EventForTicketsRow, error)
	Issue(ctx context.Context, orders []ledger.NewIssue, now time.Time) ([]int32, error)
	TicketAccept(ctx context.Context, arg ledger.TicketAccept) (int32, error)
	TicketChanges(ctx context.Context, order uuid.UUID) (map[stock.SeatID]ledger.LineChanges, error)
	TicketGet(ctx context.Context, id uuid.UUID) (ledger.Ticket, error)
	TicketName(ctx context.Context, arg ledger.TicketName) (int32, error)
	TicketOfferByCode(ctx context.Context, codeHash []byte) (ledger.TicketOffer, error)
	TicketOfferCancel(ctx context.Context, ticket uuid.UUID, offer uuid.UUID, now time.Time) (int32, error)
	TicketOfferGet(ctx context.Context, id uuid.UUID) (db.TicketOfferGetRow, error)
	TicketOfferInsert(ctx context.Context, ticket uuid.UUID, offer uuid.UUID, codeHash []byte, expiresAt time.Time,
		now time.Time) (int32, error)
	TicketRules(ctx context.Context, event stock.EventID) (ledger.TicketRules, error)
	TicketRulesSet(ctx context.Context, event stock.EventID, r ledger.TicketRules, now time.Time) error
	TicketsForGate(ctx context.Context, event stock.EventID) ([]ledger.GateTicket, error)
	TicketsKnown(ctx context.Context, ids []uuid.UUID) ([]ledger.TicketSummary, error)
	TicketsOfOrder(ctx context.Context, order uuid.UUID) ([]ledger.Ticket, error)
	TicketsRevoked(ctx context.Context, event stock.EventID, after time.Time, afterID uuid.UUID,
		count int32) ([]ledger.RevokedTicket, error)
}

// outboxStore leases outbox jobs and records their outcomes.
type outboxStore interface {
	OutboxCount(ctx context.Context) (db.OutboxCountRow, error)
	OutboxDone(ctx context.Context, now time.Time, id int64, payload json.RawMessage) error
	OutboxFailed(ctx context.Context, reason string, again time.Time, maxAttempts int32, now time.Time, id int64) error
	OutboxPutOff(ctx context.Context, reason string, again time.Time, id int64) error
	OutboxTake(ctx context.Context, lease time.Time, now time.Time, count int32) ([]ledger.OutboxJob, error)
}

// recoveryStore is the part of the ledger used for disaster recovery. It detects that the ledger is halted or has lost
// commits, finds the payments that may be affected, and applies the payment events that were deferred.
type recoveryStore interface {
	ApplyDeferred(ctx context.Context, events []ledger.DeferredEvent,
		now time.Time) (map[int64]ledger.FactVerdict, error)
	DeferredEventList(ctx context.Context, after int64, count int32) ([]ledger.DeferredEvent, error)
	Halted(ctx context.Context) (bool, error)
	IdentityGet(ctx context.Context) (db.IdentityGetRow, error)
	OrphanNeedsCheck(ctx context.Context, provider string, ref string) (bool, error)
	PaymentMayBeLost(ctx context.Context, provider string, ref string) (bool, error)
	SaleAwaitsAdoption(ctx context.Context, orderID uuid.UUID, seats []int64, event uuid.UUID) (bool, error)
}

// workflowStore is the part of the ledger that stepsWorld uses to implement steps.Ledger.
type workflowStore interface {
	CaptureFail(ctx context.Context, id uuid.UUID, payment uuid.UUID, reason string, now time.Time) (bool, error)
	HoldByID(ctx context.Context, id uuid.UUID) (ledger.HoldRow, []ledger.HoldSeat, error)
	LateAccept(ctx context.Context, orderID uuid.UUID, now time.Time) (int32, error)
	LateAdopt(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
		now time.Time) (bool, error)
	LateAllocations(ctx context.Context, orderID uuid.UUID) (int64, error)
	LateCategories(ctx context.Context, orderID uuid.UUID) ([]int16, error)
	LateDecide(ctx context.Context, orderID uuid.UUID, attempt int32, payment uuid.UUID, now time.Time) (int16, error)
	LateGet(ctx context.Context, order uuid.UUID) (ledger.Late, error)
	LateOffer(ctx context.Context, order uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
		until time.Time) (bool, error)
	LateReturn(ctx context.Context, orderID uuid.UUID, attempt int32, reason string, now time.Time) (bool, error)
	OrderAskAt(ctx context.Context, at time.Time, id uuid.UUID) error
	OrderExpire(ctx context.Context, id uuid.UUID, from steps.State, attempt int32, reason string,
		now time.Time) (bool, error)
	OrderMove(ctx context.Context, id uuid.UUID, from, to steps.State, event string, attempt int32, reason string,
		now time.Time) (bool, error)
	OrderStuck(ctx context.Context, id uuid.UUID, attempt int32, reason string, until, now time.Time) (bool, error)
	OrphanRefunded(ctx context.Context, provider string, ref string, amount int64, currency string,
		now time.Time) error
	PaymentBegin(ctx context.Context, order uuid.UUID, maxAttempts int32, until, now time.Time) (int32, error)
	PaymentByRef(ctx context.Context, provider, ref string) (ledger.Payment, error)
	PaymentInsert(ctx context.Context, p ledger.Payment) error
	PaymentState(ctx context.Context, id uuid.UUID, state string, now time.Time) error
	RefundGet(ctx context.Context, id uuid.UUID) (db.RefundGetRow, error)
	RefundSent(ctx context.Context, id uuid.UUID, now time.Time) (bool, error)
	RefundVoided(ctx context.Context, id uuid.UUID, now time.Time) (bool, error)
	SeatsToUnsell(ctx context.Context, order uuid.UUID) ([]stock.SeatRow, error)
	WideEnd(ctx context.Context, id, order uuid.UUID, expire bool, r stock.Request,
		now time.Time) (stock.Outcome, error)
}

// paymentReader reads a payment, its order and the event that the tickets are for. It is used to recover a sale that
// the ledger has lost.
type paymentReader interface {
	EventForTickets(ctx context.Context, id stock.EventID) (db.EventForTicketsRow, error)
	OrderGet(ctx context.Context, id uuid.UUID) (ledger.Order, error)
	PaymentByRef(ctx context.Context, provider, ref string) (ledger.Payment, error)
}
