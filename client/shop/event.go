package shop

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// Event is an event on sale.
type Event struct {
	ID       string  `json:"id"`
	Slug     string  `json:"slug"`
	Name     string  `json:"name"`
	State    string  `json:"state"`
	Version  int     `json:"version"`
	Room     string  `json:"room"` // its waiting room, if any
	Capacity int     `json:"capacity"`
	Unsold   int     `json:"unsold"` // seats and units whose category has no price
	Currency string  `json:"currency"`
	Prices   []Price `json:"prices"`
	TimeZone string  `json:"time_zone"`

	StartsAt     string `json:"starts_at"` // times are RFC 3339, or empty
	EndsAt       string `json:"ends_at"`
	OpensAt      string `json:"opens_at"`
	SalesUntil   string `json:"sales_until"`
	RefundsUntil string `json:"refunds_until"`

	// The box office sells after SalesUntil, so it has its own state and end.
	BoxOfficeState string `json:"box_office_state"`
	BoxOfficeUntil string `json:"box_office_until"`

	Warnings []string `json:"warnings"`
	Limits   struct {
		Tid int `json:"tid"` // tickets per visitor; 0 means no limit
	} `json:"limits"`

	Venue       string       `json:"venue"`
	Description string       `json:"description"`
	Picture     string       `json:"picture"` // URL path
	DoorsAt     string       `json:"doors_at"`
	Categories  []string     `json:"categories"`
	Types       []string     `json:"types"`  // ticket types; the first is the default
	Access      []TypeAccess `json:"access"` // the restricted ticket types; only for API keys
	// Days holds the local dates of the ticket types that are limited to some days.
	Days map[string][]string `json:"days"`
	// Changes lists the fields that ChangeEvent has changed.
	Changes []struct{ Member, From, To string } `json:"changes"`

	Goods bool   `json:"goods"` // it sells the SKUs in Stock, and has no start
	Stock []SKU  `json:"stock"`
	Holds string `json:"holds"` // "public", or "key" if only API keys may hold
	// These fields tell whether externally paid orders get invoices and mail.
	ExternalInvoices bool `json:"external_invoices"`
	ExternalMail     bool `json:"external_mail"`

	etag string
}

// SKU is an article of a sale of goods. Quantity includes held and sold units; amounts are in minor units.
type SKU struct {
	SKU      string `json:"sku"`
	Name     string `json:"name"`
	Quantity int    `json:"quantity"`
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	TaxRates
}

// TypeAccess restricts who can buy a ticket type. Access is "everybody", "code", "key" or "nobody".
type TypeAccess struct {
	Type   string `json:"type"`
	Access string `json:"access"`
}

// Price is the price of one ticket type in one category, in minor units.
type Price struct {
	Category string `json:"category"`
	Type     string `json:"type"`
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	TaxRates
}

// TaxRates holds the tax rates of a price, in percent. It is zero if the price has only a tax amount. In a response,
// the face value and the fee are always net. In a request, leave Tax and FeeTax unset to have them computed; the face
// value and the fee are then gross if TaxIncluded is set.
type TaxRates struct {
	TaxRate     json.Number `json:"tax_rate,omitempty"`
	FeeTaxRate  json.Number `json:"fee_tax_rate,omitempty"` // default: TaxRate
	FeeTax      *int64      `json:"fee_tax,omitempty"`      // the part of the tax that is on the fee
	TaxIncluded bool        `json:"tax_included,omitempty"`
}

// Chart is an imported seat map.
type Chart struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	Seats      int      `json:"seats"`
	Areas      int      `json:"areas"`
	Sections   int      `json:"sections"`
	Segments   int      `json:"segments"`
	Warnings   []string `json:"warnings"`
	Categories []string `json:"categories"` // price categories
}

// SeatMap lists an event's areas, and its seats in order by segment.
type SeatMap struct {
	Segments []struct {
		No      int    `json:"segment"`
		Section string `json:"section"`
		Seats   []struct {
			ID string `json:"id"`
			C  int    `json:"c"` // index of the category
		} `json:"seats"`
	} `json:"segments"`
	Areas []struct {
		Segment int `json:"segment"`
	} `json:"areas"`
}

// Availability holds an event's ticket counts.
type Availability struct {
	Capacity, Free, Held, Sold int
	AreaFree                   map[string]int // by area
	Stale                      bool           // a node was unreachable, so the counts may be outdated
}

// get sends a GET request and decodes the response.
func get[T any](ctx context.Context, c *Client, path string, header map[string]string) (into T, err error) {
	_, _, err = c.Do(ctx, Call{Method: http.MethodGet, Path: path, Header: header, Into: &into})
	return into, err
}

// post sends a JSON body and decodes the response.
func post[T any](ctx context.Context, c *Client, path string, header map[string]string, body any) (into T, err error) {
	_, _, err = c.Do(ctx, Call{Method: http.MethodPost, Path: path, Header: header, Body: body, Into: &into})
	return into, err
}

// EventPath returns the API path of an event, given its slug or ID, for use with Do.
func EventPath(event string) string { return "/v1/events/" + url.PathEscape(event) }

// Event returns an event by its slug or ID.
func (c *Client) Event(ctx context.Context, event string) (e Event, err error) {
	_, header, err := c.Do(ctx, Call{Method: http.MethodGet, Path: EventPath(event), Into: &e})
	e.etag = header.Get("ETag")
	return e, err
}

// ImportChart uploads a seating chart. The query may set its format, name and stage. It requires an API key.
func (c *Client) ImportChart(ctx context.Context, file []byte, query url.Values) (created Chart, err error) {
	_, _, err = c.Do(ctx, chartCall(file, query, &created))
	return created, err
}

// CheckChart is a dry run of ImportChart.
func (c *Client) CheckChart(ctx context.Context, file []byte, query url.Values) (created Chart, err error) {
	_, _, err = c.Check(ctx, chartCall(file, query, &created))
	return created, err
}

func chartCall(file []byte, query url.Values, into *Chart) Call {
	call := Call{Method: http.MethodPost, Path: "/v1/charts?" + query.Encode(), Body: file, Into: into}
	if query.Get("format") == "csv" {
		call.Header = map[string]string{"Content-Type": "text/csv"}
	}
	return call
}

// CheckEvent is a dry run of CreateEvent.
func (c *Client) CheckEvent(ctx context.Context, event any) (created Event, err error) {
	_, _, err = c.Check(ctx, Call{Method: http.MethodPost, Path: "/v1/events", Body: event, Into: &created})
	return created, err
}

// CreateEvent creates an event from a value that encodes as the OpenAPI schema NewEvent. It requires an API key.
func (c *Client) CreateEvent(ctx context.Context, event any) (Event, error) {
	return post[Event](ctx, c, "/v1/events", nil, event)
}

// ChangeEvent changes fields of e. It fails if the event has changed since e was read. It requires an API key.
func (c *Client) ChangeEvent(ctx context.Context, e Event, change any) (Event, error) {
	return c.patchEvent(ctx, &e, "", change)
}

// CheckEventChange is a dry run of ChangeEvent.
func (c *Client) CheckEventChange(ctx context.Context, e Event, change any) (Event, error) {
	return c.patchEvent(ctx, &e, "?dry_run=true", change)
}

func (c *Client) patchEvent(ctx context.Context, e *Event, query string, change any) (next Event, err error) {
	_, header, err := c.Do(ctx, Call{Method: http.MethodPatch, Path: EventPath(e.ID) + query, Body: change, Into: &next,
		Header: map[string]string{"If-Match": e.etag}})
	next.etag = header.Get("ETag")
	return next, err
}

// Events returns the events that are on sale or, with an API key, all of the key's events.
func (c *Client) Events(ctx context.Context) (all []Event, err error) {
	for after := ""; ; {
		page, err := get[struct {
			Events []Event
			Next   string
		}](ctx, c, "/v1/events?after="+url.QueryEscape(after), nil)
		if all, after = append(all, page.Events...), page.Next; err != nil || after == "" {
			return all, err
		}
	}
}

// Map returns an event's seat map.
func (c *Client) Map(ctx context.Context, event string) (SeatMap, error) {
	return get[SeatMap](ctx, c, EventPath(event)+"/map", nil)
}

// Availability returns an event's ticket counts.
func (c *Client) Availability(ctx context.Context, event string) (a Availability, err error) {
	type document struct {
		Stale  bool                                     `json:"stale"`
		Totals struct{ Capacity, Free, Held, Sold int } `json:"totals"`
		Parts  []struct {
			Section string `json:"section"`
			Area    bool   `json:"area"`
			Free    int    `json:"free"`
		} `json:"segments"`
	}
	j, err := get[document](ctx, c, EventPath(event)+"/availability", nil)
	t := j.Totals
	a = Availability{t.Capacity, t.Free, t.Held, t.Sold, map[string]int{}, j.Stale}
	for _, p := range j.Parts {
		if p.Area {
			a.AreaFree[p.Section] += p.Free
		}
	}
	return a, err
}

// FreeSeats returns the indexes of the free seats in each segment, as in the seat map.
func (c *Client) FreeSeats(ctx context.Context, event string) (free map[int][]int, err error) {
	j, err := get[struct {
		Seats map[int][]byte `json:"seats"` // two bits for each seat
	}](ctx, c, EventPath(event)+"/availability?seats=1", nil)
	free = map[int][]int{}
	for segment, states := range j.Seats {
		for i := range 4 * len(states) {
			if states[i/4]>>(i%4*2)&3 == 0 {
				free[segment] = append(free[segment], i)
			}
		}
	}
	return free, err
}
