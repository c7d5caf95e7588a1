package events

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/node"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Node lists the methods of the node and its ledger that this package calls.
type Node interface {
	Catalog() *node.Catalog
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
	AuditOf(ctx context.Context, event stock.EventID, after int64, most int) ([]ledger.AuditEntry, error)
	SegmentSales(ctx context.Context, event stock.EventID) ([]ledger.SegmentSales, error)
	PictureGet(ctx context.Context, event stock.EventID, digest string) ([]byte, error)
	CodesInsert(ctx context.Context, event stock.EventID, b ledger.CodeBatch, codes, plains []string) error
	CodesTaken(ctx context.Context, event stock.EventID, plains []string) ([]ledger.TakenCode, error)
	CodeBatches(ctx context.Context, event stock.EventID, name string) ([]ledger.CodeBatch, error)
	CodeList(ctx context.Context, batch uuid.UUID) ([]ledger.ListedCode, error)
	CodeFind(ctx context.Context, event stock.EventID, plain string) (*ledger.Code, error)
	CodesRevoke(ctx context.Context, now time.Time, batch uuid.UUID, plain string) (int64, error)
	CodeAccessSet(ctx context.Context, edition int32, access string, event stock.EventID, plain string) (string, error)
	RoomByName(ctx context.Context, name string) (ledger.Room, error)
	StockOf(ctx context.Context, event stock.EventID, segments []stock.SegmentNo, seats bool) (ledger.Stock, error)
	SetAllocation(ctx context.Context, event stock.EventID, name, access string) error
	NodesWithoutAllocations(ctx context.Context) ([]string, error)
	MoveInsert(ctx context.Context, m ledger.Move, work owner.Move) error
	RunMove(ctx context.Context, id uuid.UUID) error
	FinishMoves(ctx context.Context, event stock.EventID) error
	MoveCancel(ctx context.Context, id uuid.UUID) (int64, error)
	MoveOf(ctx context.Context, event stock.EventID, id uuid.UUID) (ledger.Move, error)
	MovesOf(ctx context.Context, event stock.EventID, most int32) ([]ledger.Move, error)
}

// Orders lists the methods of order.Service that this package calls.
type Orders interface {
	LeastPayment(currency string) (least int64, provider string)
}
