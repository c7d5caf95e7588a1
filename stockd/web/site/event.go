package site

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"ticketrush/stockd/locale"
)

// eventTimeout limits the API requests that load an event or a list, during which one visitor waits.
const eventTimeout = 2 * time.Second

var errNotFound = errors.New("not found")

// event holds the event's fields that are rendered on the server.
type event struct {
	ID          string    `json:"id"`
	Slug        string    `json:"slug"`
	Room        string    `json:"room"`
	Name        string    `json:"name"`
	Venue       string    `json:"venue"`
	Description string    `json:"description"`
	Picture     string    `json:"picture"`
	StartsAt    time.Time `json:"starts_at"`
	EndsAt      time.Time `json:"ends_at"`
	OpensAt     time.Time `json:"opens_at"`
	TimeZone    string    `json:"time_zone"`
	Types       []string  `json:"types"`
	Currency    string    `json:"currency"`
	Prices      []price   `json:"prices"`
	Mail        bool      `json:"mail"`
	Goods       bool      `json:"goods"`
	Areas       []area    `json:"areas"`
	NoSeats     bool      `json:"general_admission"`
	State       string    `json:"state"`
	CancelledAt string    `json:"cancelled_at"`

	// Document is the API's raw response to a request without a sale code or API key.
	Document json.RawMessage `json:"-"`
	// SoldOut is true if the sale is open, and no ticket is available, held or reserved for a sale code.
	SoldOut bool `json:"-"`
	// Upcoming is set only in lists. It is a field, so that the opening of the sale invalidates their rendered pages.
	Upcoming bool `json:"-"`
	// Seller is the business that sells the tickets.
	Seller sellerDoc `json:"-"`
	// Others lists the shop's next other events. It is set only for the home event.
	Others []event `json:"-"`
}

type price struct {
	Category, Type string
	Face, Fee, Tax int64
}

// Over reports whether the sale has ended.
func (e event) Over() bool { return e.State == "closed" || e.CancelledAt != "" }

// isUpcoming reports whether the sale has yet to open.
func (e event) isUpcoming() bool { return e.State == "draft" || e.OpensAt.After(time.Now()) }

// When formats the event's date in the venue's time zone. It returns "" if the event has not been loaded.
func (e event) When(l locale.Language) string {
	if e.StartsAt.IsZero() {
		return ""
	}
	return l.When(e.Local(e.StartsAt), e.EndsAt)
}

// Local returns t in the venue's time zone, or in UTC if that is unknown.
func (e event) Local(t time.Time) time.Time {
	zone, err := time.LoadLocation(e.TimeZone)
	if err != nil {
		return t.UTC()
	}
	return t.In(zone)
}

// LowestPrice formats the lowest price with fee and tax, after "from" if there are others. It returns "" if all
// prices need a sale code.
func (e event) LowestPrice(l locale.Language) string {
	var totals []int64
	for _, p := range e.Prices {
		totals = append(totals, p.Face+p.Fee+p.Tax)
	}
	if totals == nil {
		return ""
	}
	lowest := l.Money(slices.Min(totals), e.Currency)
	if slices.Min(totals) == slices.Max(totals) {
		return lowest
	}
	return texts().Text(l, "landing.from", "price", lowest)
}

// fetchEvent loads an event by its slug or ID. The query is empty, or "?preview=…". It returns errNotFound if the
// event does not exist or is not public.
func (s *shop) fetchEvent(ctx context.Context, name, query string) (e event, err error) {
	ctx, cancel := withEventTimeout(ctx)
	defer cancel()
	if err := s.getJSON(ctx, "/v1/events/"+name+query, &e.Document); err != nil {
		return e, err
	}
	if err := json.Unmarshal(e.Document, &e); err != nil {
		return e, err
	}
	e.Seller = s.fetchSeller(ctx, name, query)
	e.SoldOut = s.isSoldOut(ctx, name, e)
	return e, nil
}

// isSoldOut requests the event's availability. If that fails, the event is not shown as sold out.
func (s *shop) isSoldOut(ctx context.Context, name string, e event) bool {
	if e.State != "on_sale" || e.isUpcoming() || e.Over() {
		return false
	}
	var stock struct {
		Stale    bool
		Totals   struct{ Free, Held int }
		WithCode int `json:"with_code"`
	}
	err := s.getJSON(ctx, "/v1/events/"+name+"/availability", &stock)
	return err == nil && !stock.Stale && stock.Totals.Free+stock.Totals.Held+stock.WithCode == 0
}

// withEventTimeout returns a context for loading shared data, which continues if the visitor leaves.
func withEventTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), eventTimeout)
}

// getJSON decodes a public resource of the API. It returns errNotFound for status 404.
func (s *shop) getJSON(ctx context.Context, path string, into any) error {
	switch res, err := s.api.do(ctx, apiRequest{path: path}); {
	case err != nil:
		return err
	case res.status == http.StatusNotFound:
		return errNotFound
	case res.status != http.StatusOK:
		return fmt.Errorf("the API responded with status %d", res.status)
	default:
		return json.Unmarshal(res.body, into)
	}
}
