package api

import (
	"context"
	"encoding/json"
	"net/netip"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// Node is the subset of node.Node and its ledger that the handlers use.
type Node interface {
	Terms

	ID() string
	Ready() []string

	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	DoInArea(ctx context.Context, event stock.EventID, home stock.SegmentNo,
		command func(stock.SegmentNo) stock.Command) (stock.Answer, error)
	HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl,
		maxTTL time.Duration) (stock.Answer, error)
	ExtendWide(ctx context.Context, view stock.HoldView, req stock.Request, ttl time.Duration) (stock.Answer, error)
	EndWide(ctx context.Context, view stock.HoldView, req stock.Request) (stock.Answer, error)
	Owner(part stock.PartitionID) (owner node.Owner, known bool)
	Find(ctx context.Context, hold uuid.UUID) (stock.HoldView, bool, error)
	Replayed(ctx context.Context, scope, key uuid.UUID) (ledger.Replay, error)

	Allocations
	Catalog() *node.Catalog
	BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo
	CountsIn(event stock.EventID,
		allocations uint64) (counts map[stock.SegmentNo]stock.Counts, asOf time.Time, stale bool)
	SeatStates(ctx context.Context, event stock.EventID, segment stock.SegmentNo,
		allocations uint64) ([]stock.State, error)
	Subscribe(event stock.EventID, last string) (<-chan node.Delta, func())
	EventNode(event stock.EventID) (owner node.Owner, self bool)
	Awaited(event stock.EventID) uint64
	Turn(ctx context.Context, event stock.EventID, word returns.Message) (turn returns.Turn, known bool)
	TellTurn(event stock.EventID, word returns.Message)

	CreateChart(ctx context.Context, o chart.Options, body []byte,
		organiser string) (info node.ChartInfo, created bool, err error)
	Chart(ctx context.Context, id uuid.UUID) (node.ChartInfo, bool, error)
	CreateEvent(ctx context.Context, in node.NewEvent) (*node.Event, error)
	CurrentEvent(ctx context.Context, id stock.EventID) (*node.Event, error)
	UpdateEvent(ctx context.Context, next *node.Event, change ledger.EventChange) (*node.Event, error)
	EventChanges(ctx context.Context, event stock.EventID, after int32) ([]ledger.EventChange, error)
	CancelEvent(ctx context.Context, id stock.EventID, reason, actor string) (e *node.Event, again bool, err error)
	PostponeEvent(ctx context.Context, id stock.EventID, to node.EventTimes) (e *node.Event, again bool, err error)
	MassRefund(ctx context.Context, id stock.EventID) (ledger.MassRefund, error)
	RoomKnown(ctx context.Context, room string) (bool, error)

	APIKeyFind(ctx context.Context, key string) (ledger.APIKey, error)
	APIKeyInsert(ctx context.Context, k ledger.APIKey, key string) error
	APIKeyList(ctx context.Context) ([]ledger.APIKey, error)
	APIKeyRevoke(ctx context.Context, now time.Time, name string) (int64, error)
	Audit(ctx context.Context, actor, action, subject string, detail json.RawMessage, from netip.Addr) error
	AuditOf(ctx context.Context, event stock.EventID, after int64, limit int) ([]ledger.AuditEntry, error)
	SegmentSales(ctx context.Context, event stock.EventID) ([]ledger.SegmentSales, error)
	TariffSales(ctx context.Context, event stock.EventID) ([]ledger.TariffSales, error)
	DeskLedger
	OutboxRetry(ctx context.Context, now time.Time, id int64) (int64, error)
}

// SearchLedger finds orders for support.
type SearchLedger interface {
	SearchID(ctx context.Context, id uuid.UUID) ([]uuid.UUID, error)
	SearchNumber(ctx context.Context, number []byte) ([]uuid.UUID, error)
	SearchInvoice(ctx context.Context, series string, number int64) ([]uuid.UUID, error)
	SearchPayment(ctx context.Context, ref string, events []int32, limit int32) ([]uuid.UUID, error)
	SearchSeats(ctx context.Context, events []int32, seats []int64, limit int32) ([]uuid.UUID, error)
	OrdersFound(ctx context.Context, ids []uuid.UUID, events []int32, limit int32) ([]ledger.FoundOrder, error)
}

// DeskLedger provides the box office's database queries: sales reports, tills, guest lists and order search.
type DeskLedger interface {
	SearchLedger

	AllocationSales(ctx context.Context, event stock.EventID) ([]ledger.AllocationSales, error)
	QuarterSales(ctx context.Context, event stock.EventID) ([]ledger.QuarterSales, error)
	BusinessDayAt(ctx context.Context, now time.Time) (time.Time, error)
	BusinessDaySpan(ctx context.Context, day time.Time) (ledger.DaySpan, error)
	TillEntries(ctx context.Context, begins, ends time.Time) ([]ledger.TillEntry, error)
	Guests(ctx context.Context, event stock.EventID) ([]ledger.Guest, error)
	GuestListClaim(ctx context.Context, list uuid.UUID) (release func(), err error)
	FreePlaces(ctx context.Context, allocation int16, event stock.EventID) ([]ledger.FreePlaces, error)
}

// DeskOrders provides the order operations of the box office.
type DeskOrders interface {
	PayAtDesk(ctx context.Context, o *ledger.Order, key uuid.UUID, how ledger.Taking,
		dry bool) (p ledger.Payment, again bool, err error)
	Invite(ctx context.Context, list *ledger.GuestList, open []order.OpenRequest, person string) error
	Withdraw(ctx context.Context, id uuid.UUID, request stock.Request) error
	IssueGuest(ctx context.Context, g *ledger.Guest, named bool) error
}

// Terms is the part of the ledger that stores sale codes, event images and the pricing terms under which each hold was
// created.
type Terms interface {
	PictureGet(ctx context.Context, event stock.EventID, digest string) ([]byte, error)
	HoldTerms(ctx context.Context, hold uuid.UUID) (stock.Terms, error)

	CodesInsert(ctx context.Context, event stock.EventID, b ledger.CodeBatch, codes, plains []string) error
	CodesTaken(ctx context.Context, event stock.EventID, plains []string) ([]ledger.TakenCode, error)
	CodeBatches(ctx context.Context, event stock.EventID, name string) ([]ledger.CodeBatch, error)
	CodeList(ctx context.Context, batch uuid.UUID) ([]ledger.ListedCode, error)
	CodeFind(ctx context.Context, event stock.EventID, plain string) (*ledger.Code, error)
	CodesRevoke(ctx context.Context, now time.Time, batch uuid.UUID, plain string) (int64, error)
	CodeAccessSet(ctx context.Context, edition int32, access string, event stock.EventID, plain string) (string, error)
	RoomByName(ctx context.Context, name string) (ledger.Room, error)
}

// Allocations is the part of Node that manages allocations, the named shares of an event's inventory with their own
// access rules. It reads their stock and moves stock between them.
type Allocations interface {
	StockOf(ctx context.Context, event stock.EventID, segments []stock.SegmentNo, seats bool) (ledger.Stock, error)
	SetAllocation(ctx context.Context, event stock.EventID, name, access string) error
	NodesWithoutAllocations(ctx context.Context) ([]string, error)
	MoveInsert(ctx context.Context, m ledger.Move, work owner.Move) error
	RunMove(ctx context.Context, id uuid.UUID) error
	FinishMoves(ctx context.Context, event stock.EventID) error
	MoveCancel(ctx context.Context, id uuid.UUID) (int64, error)
	MoveOf(ctx context.Context, event stock.EventID, id uuid.UUID) (ledger.Move, error)
	MovesOf(ctx context.Context, event stock.EventID, limit int32) ([]ledger.Move, error)
}

// Orders is the subset of order.Service that the handlers use.
type Orders interface {
	DeskOrders

	Open(ctx context.Context, r order.OpenRequest) (ledger.Order, stock.Answer, error)
	Get(ctx context.Context, id uuid.UUID) (ledger.Order, error)
	Known(ctx context.Context, orders, tickets []uuid.UUID) ([]ledger.OrderSummary, []ledger.TicketSummary, error)
	Cancel(ctx context.Context, id uuid.UUID, request stock.Request) (ledger.Order, error)
	Leave(ctx context.Context, id uuid.UUID, request stock.Request) (ledger.Order, error)
	Offer(ctx context.Context, o *ledger.Order) (*ledger.Late, error)
	AnswerOffer(ctx context.Context, id uuid.UUID, yes bool) (again bool, err error)
	Refund(ctx context.Context, wish *ledger.RefundRequest) (again bool, err error)
	Refunds(ctx context.Context, order uuid.UUID) ([]ledger.Refund, error)
	Invoices(ctx context.Context, order uuid.UUID) ([]ledger.Invoice, error)

	AttemptsLeft(o *ledger.Order) int32
	LeastPayment(currency string) (least int64, provider string)
	StartPayment(ctx context.Context, id, key uuid.UUID, provider,
		returnURL string) (p ledger.Payment, again bool, err error)
	CheckWebhook(provider string, body []byte, header map[string][]string) error
	Webhook(ctx context.Context, provider string, body []byte, header map[string][]string) error

	Tickets(ctx context.Context, order uuid.UUID) ([]ledger.Ticket, error)
	Ticket(ctx context.Context, id uuid.UUID) (ledger.Ticket, error)
	TicketRules(ctx context.Context, event stock.EventID) (ledger.TicketRules, error)
	SetTicketRules(ctx context.Context, event stock.EventID, r ledger.TicketRules) error
	TicketChanges(ctx context.Context, order uuid.UUID) (map[stock.SeatID]ledger.LineChanges, error)
	NameTicket(ctx context.Context, w order.NameRequest) (t ledger.Ticket, again bool, err error)
	OfferTicket(ctx context.Context, ticket, request uuid.UUID, expires time.Time) (o order.Offer, again bool, err error)
	OfferCode(offer uuid.UUID, hash []byte) string
	ShowOffer(ctx context.Context, code string) (ledger.TicketOffer, error)
	CancelOffer(ctx context.Context, ticket, offer uuid.UUID) (again bool, err error)
	AcceptOffer(ctx context.Context, code, account string, request uuid.UUID) (t ledger.Ticket, again bool, err error)

	TicketKeys() order.TicketKeys
	TicketsForGate(ctx context.Context, event stock.EventID) ([]ledger.GateTicket, error)
	TicketsRevoked(ctx context.Context, event stock.EventID, after time.Time, afterID uuid.UUID,
		count int32) ([]ledger.RevokedTicket, error)
	CheckIn(ctx context.Context, event stock.EventID, ticket uuid.UUID, gate string, apiKey,
		request uuid.UUID) (ledger.CheckinVerdict, error)
	CheckInLate(ctx context.Context, event stock.EventID, scans []ledger.Scan,
		apiKey uuid.UUID) ([]ledger.CheckinVerdict, error)
}

// A buyer's token cannot be revoked, so only the buyer and the API key that opened the order receive it. Every other
// API key receives bound tokens, which are valid only while that key is valid. Links, cookies and open ticket offers
// that are obtained with a bound token are bound to the same key. A completed ticket transfer is not bound, because its
// recipient has no other way to access the ticket.

// AccessLedger stores which organiser owns each waiting room, and which API key created each order, guest list and
// ticket offer.
type AccessLedger interface {
	RoomsAccess(ctx context.Context) ([]ledger.RoomAccess, error)
	RoomAccess(ctx context.Context, room string) (ledger.RoomAccess, error)
	ChangeRoomAccess(ctx context.Context, room string, organiser *string, openTo, withdrawFrom []string) error

	APIKeyByID(ctx context.Context, id uuid.UUID) (ledger.APIKey, error)
	KeyOrigin(ctx context.Context, id uuid.UUID) (uuid.UUID, error)
	KeyOriginInsert(ctx context.Context, id, apiKey uuid.UUID) error
}
