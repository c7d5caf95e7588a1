package node

import (
	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/catalog"
)

type (
	// Catalog is an immutable snapshot of all events at one catalog version.
	Catalog = catalog.Catalog
	// Event is an immutable description of one performance, with its prices, segments and chart.
	Event = catalog.Event
	// Segment is a shard of an event's inventory.
	Segment = catalog.Segment
	// Tier is the price of one category and ticket type, in minor units.
	Tier = catalog.Tier
	// FormerTerms are an event's earlier prices and refund deadline. They still apply to holds made under them.
	FormerTerms = catalog.FormerTerms
	// NewEvent holds the parameters of Node.CreateEvent.
	NewEvent = catalog.NewEvent
	// ChartInfo describes a stored chart.
	ChartInfo = catalog.ChartInfo
	// Allocation is a named part of an event's stock with its own access rule.
	Allocation = ledger.Allocation
)

// Access rules of an allocation. An API key may buy from any allocation that the request names, unless the allocation's
// rule is AccessNobody.
const (
	AccessEverybody = catalog.AccessEverybody
	AccessCode      = catalog.AccessCode
	AccessKey       = catalog.AccessKey
	AccessNobody    = catalog.AccessNobody
)

// AreaShareDefault is the default of NewEvent.AreaShare, the maximum number of general admission units per segment. It
// equals the maximum number of seats per segment.
const AreaShareDefault = catalog.AreaShareDefault

var (
	// ErrBadChart wraps the validation errors of a chart. The message may be shown to the client.
	ErrBadChart = catalog.ErrBadChart
	// ErrBadEvent wraps the validation errors of an event.
	ErrBadEvent = catalog.ErrBadEvent
)

// NewCatalog returns a catalog of the given events, which must be sorted by number.
func NewCatalog(version int64, events ...*Event) *Catalog { return catalog.New(version, events...) }

// ReadChart validates a chart file. It returns the chart that Node.CreateChart would store, and its encoding.
func ReadChart(o chart.Options, body []byte) (ChartInfo, []byte, error) {
	return catalog.ReadChart(o, body)
}
