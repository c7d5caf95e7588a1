package events

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger/money"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// EventBody is the body of a request that creates an event.
type EventBody struct {
	Slug      string      `json:"slug"`
	Name      rest.Text   `json:"name"`
	Chart     string      `json:"chart"`
	Venue     rest.Text   `json:"venue,omitempty"`
	StartsAt  *time.Time  `json:"starts_at"`
	OpensAt   *time.Time  `json:"opens_at,omitempty"`
	EndsAt    *time.Time  `json:"ends_at,omitempty"`
	Until     *time.Time  `json:"sales_until,omitempty"`
	TimeZone  string      `json:"time_zone,omitempty"`
	Currency  string      `json:"currency"`
	Room      string      `json:"room,omitempty"`
	Types     []rest.Text `json:"types,omitempty"`
	Prices    []priceBody `json:"prices"`
	HoldTTL   *int64      `json:"hold_ttl_s,omitempty"`
	MaxTTL    *int64      `json:"max_hold_ttl_s,omitempty"`
	Limits    *limitsBody `json:"limits,omitempty"`
	Share     *int32      `json:"area_share,omitempty"`
	Refunds   *time.Time  `json:"refunds_until,omitempty"`
	Organiser string      `json:"organiser,omitempty"`
	Open      bool        `json:"open,omitempty"`

	Description rest.Text         `json:"description,omitempty"`
	DoorsAt     time.Time         `json:"doors_at,omitzero"`
	Access      []rest.TypeAccess `json:"access,omitempty"`
	Days        daysByType        `json:"days,omitempty"`
	Categories  []rest.Text       `json:"categories,omitempty"` // replaces Chart in a dry run

	Stock            []stockBody `json:"stock,omitempty"` // makes it a sale of goods
	Holds            *string     `json:"holds,omitempty"`
	ExternalInvoices *bool       `json:"external_invoices,omitempty"`
	ExternalMail     *bool       `json:"external_mail,omitempty"`
}

// Limits of an event's settings.
const (
	holdTTLDefault = 600
	maxTTLDefault  = 1200
	TtlMin         = 10
	holdTTLMax     = 7200
	maxTTLMax      = 86400
	limitMax       = 1_000_000
	shareMax       = stock.MaxIndex
	typesMax       = 32
	pricesMax      = 2048
	yearsAhead     = 10 // a later start causes a warning, because the year may be mistyped
)

var (
	currencyPattern = regexp.MustCompile(`^[A-Z]{3}$`)
)

// setOrganiser assigns the event to the API key's organiser, if the key has one. It rejects a body that names a
// different organiser.
func (b *EventBody) setOrganiser(key rest.Key) error {
	if key.Organiser == "" || b.Organiser == key.Organiser {
		return nil
	}
	if b.Organiser != "" {
		return problem.New(problem.Forbidden,
			fmt.Sprintf("The API key %s can only create events of %s, but organiser is %q. Omit it.",
				key.Name, key.Organiser, b.Organiser))
	}
	b.Organiser = key.Organiser
	return nil
}

// newEvent is a validated request to create an event.
type newEvent struct {
	rest.Event
	share  int32        // maximum units per segment of an area; 0 means the default
	limits limitsBody   // as requested, without defaults
	chart  *chart.Chart // nil in a dry run without a chart

	chartFile   []byte // the generated chart of a sale of goods
	byOrganiser bool   // the request has an organiser's API key
}

// nodeRequest returns the argument for Node.CreateEvent.
func (want *newEvent) nodeRequest() node.NewEvent {
	return node.NewEvent{
		ID: want.ID, ChartID: want.ChartID, Slug: want.Slug, Name: want.Name, Venue: want.Venue, OpensAt: want.OpensAt,
		StartsAt: want.StartsAt, EndsAt: want.EndsAt, SalesUntil: want.SalesUntil, TimeZone: want.TimeZone,
		Currency: want.Currency, Room: want.Room, HoldTTL: want.HoldTTL, MaxTTL: want.MaxTTL, Limits: want.Limits,
		RefundsUntil: want.RefundsUntil,
		Organiser:    want.Organiser, AreaShare: want.share, Types: want.Types, Tiers: want.Tiers,
		OnSale: want.State == rest.StateOnSale, About: want.About, TypeAccess: want.TypeAccess,
		ByOrganiser: want.byOrganiser, Settings: want.Settings, TypeDays: want.TypeDays,
	}
}

// newEvent validates the body against its chart and applies the defaults.
func (s *Server) newEvent(r *http.Request, key rest.Key, b *EventBody) (want newEvent, err error) {
	var f problem.FieldErrors
	b.check(&f)
	s.CheckOrganiser(key, b.Organiser, &f)
	id, ok := rest.ParseID(b.Chart, rest.PrefixChart)
	if !ok && b.Categories == nil && b.Stock == nil {
		f.Add("/chart", "Must be a chart ID, which starts with cht_.")
	}
	if len(f) > 0 {
		return want, problem.Validation(f...)
	}
	var hall *chart.Chart
	categories := rest.ComposeAll(b.Categories)
	if b.Categories == nil && b.Stock == nil {
		info, found, err := s.Node.Chart(r.Context(), id)
		if err != nil {
			return want, err
		}
		if !found || !key.CanUseChart(&info) {
			return want, problem.InvalidField("/chart", "There is no such chart.")
		}
		hall, categories = info.Chart, info.Compiled.Categories
	}
	start := rest.ValueOr(b.StartsAt, time.Time{})
	ev := newEvent{chart: hall, byOrganiser: key.Organiser != "", Event: rest.Event{
		ChartID: id, Slug: b.Slug, Name: b.Name.String(), Venue: b.Venue.String(), State: rest.StateDraft,
		StartsAt: start, SalesUntil: start, TimeZone: b.TimeZone, Currency: b.Currency, Room: b.Room,
		Organiser: b.Organiser, HoldTTL: seconds(b.HoldTTL, holdTTLDefault),
		Types: rest.ComposeAll(b.Types), Categories: categories,
	}}
	if err := b.apply(&ev); err != nil {
		return want, err
	}
	return ev, nil
}

// apply sets the optional fields and the prices of a new event.
func (b *EventBody) apply(ev *newEvent) error {
	var f problem.FieldErrors
	ev.MaxTTL = max(seconds(b.MaxTTL, maxTTLDefault), ev.HoldTTL)
	for into, at := range map[*time.Time]*time.Time{
		&ev.OpensAt: b.OpensAt, &ev.EndsAt: b.EndsAt, &ev.SalesUntil: b.Until, &ev.RefundsUntil: b.Refunds,
	} {
		if at != nil {
			*into = *at
		}
	}
	if b.Open {
		ev.State = rest.StateOnSale
	}
	if b.Share != nil {
		ev.share = *b.Share
	}
	if b.Limits != nil {
		ev.limits = *b.Limits
	}
	ev.Limits = ev.limits.resolve(ev.Room)
	if len(ev.Types) == 0 {
		ev.Types = []string{"adult"}
	}
	ev.About.Description = b.Description.CheckLength("/description", 0, descriptionMax, &f)
	setDoors(&ev.Event, b.DoorsAt, &f)
	setAccess(&ev.Event, b.Access, &f)
	setDays(&ev.Event, b.Days, &f)
	ev.Settings.Goods = b.Stock != nil
	setSettings(&ev.Event, b.Holds, b.ExternalInvoices, b.ExternalMail, &f)
	if !ev.Settings.Goods {
		ev.Tiers = readPrices(&ev.Event, b.Prices, &f)
	} else if err := ev.setStock(b.Stock, &f); err != nil {
		return err
	}
	if checkPriced(&ev.Event, &f); len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

func (b *EventBody) check(f *problem.FieldErrors) {
	b.checkTexts(f)
	if !rest.IsSlug(b.Slug) {
		f.Add("/slug", "Use up to 63 lower case letters, digits and dashes.")
	}
	if !rest.RoomNamePattern.MatchString(b.Room) {
		f.Add("/room", "Use up to 32 lower case letters, digits and dashes, or omit it for no room.")
	}
	if b.Organiser != "" && !rest.IsSlug(b.Organiser) {
		f.Add("/organiser", "Use up to 63 lower case letters, digits and dashes.")
	}
	if !currencyPattern.MatchString(b.Currency) {
		f.Add("/currency", "Must be three capital letters (ISO 4217).")
	}
	if b.Stock != nil {
		b.checkGoods(f)
	} else if b.StartsAt == nil {
		f.Add("/starts_at", "The start time is required.")
	}
	if !rest.IsTimeZone(b.TimeZone) {
		f.Add("/time_zone", unknownZone, b.TimeZone)
	}
	if b.Stock == nil && (len(b.Prices) == 0 || len(b.Prices) > pricesMax) {
		f.Add("/prices", "Must have 1 to %d prices.", pricesMax)
	}
	checkSeconds(f, "/hold_ttl_s", b.HoldTTL, TtlMin, holdTTLMax)
	checkSeconds(f, "/max_hold_ttl_s", b.MaxTTL, TtlMin, maxTTLMax)
	if b.Share != nil && (*b.Share < 1 || *b.Share > shareMax) {
		f.Add("/area_share", "Must be 1 to %d units.", shareMax)
	}
	if b.Limits != nil {
		b.Limits.check(f)
	}
}

func (b *EventBody) checkTexts(f *problem.FieldErrors) {
	b.Name.CheckLength("/name", 1, rest.NameMax, f)
	b.Venue.CheckLength("/venue", 0, rest.NameMax, f)
	if len(b.Types) > typesMax {
		f.Add("/types", "At most %d types are allowed.", typesMax)
	}
	names := rest.ComposeAll(b.Types)
	for i, t := range b.Types {
		t.CheckLength("/types/"+strconv.Itoa(i), 1, rest.NameMax, f)
		if slices.Index(names, names[i]) != i {
			f.Add("/types/"+strconv.Itoa(i), "The type is listed twice.")
		}
	}
}

func checkSeconds(f *problem.FieldErrors, pointer string, n *int64, least, limit int64) {
	if n != nil && (*n < least || *n > limit) {
		f.Add(pointer, "Must be %d to %d seconds.", least, limit)
	}
}

func seconds(n *int64, otherwise int64) time.Duration {
	if n == nil {
		n = &otherwise
	}
	return time.Duration(*n) * time.Second
}

// contradictions returns a field error for each event setting that conflicts with another. Callers ignore these errors
// when they handle a retry for an event that already exists, because earlier releases accepted such settings.
func (s *Server) contradictions(ev *rest.Event) (f problem.FieldErrors) {
	checkTimes(ev, &f)
	checkDays(ev, &f)
	if ev.Limits[stock.DimensionTid] > 0 && ev.Room == "" {
		f.Add("/limits/tid", "Visitors cannot be identified without a room, so this limit has no effect. Name a room, or "+
			"limit per account or document.")
	}
	if _, err := money.Exponent(ev.Currency); err != nil {
		f.Add("/currency", "%q is not an ISO 4217 currency that is used for payments.", ev.Currency)
		return f
	}
	s.checkMinimum(ev, "/prices", &f)
	return f
}

// checkMinimum adds an error for each non-zero price below the minimum payment of all providers.
func (s *Server) checkMinimum(ev *rest.Event, pointer string, f *problem.FieldErrors) {
	least, provider := s.Orders.LeastPayment(ev.Currency)
	for _, t := range ev.Tiers {
		if total := t.Face + t.Fee + t.Tax; total > 0 && total < least {
			what := fmt.Sprintf("A ticket of category %q, type %q,", rest.NameAt(ev.Categories, t.Category),
				rest.NameAt(ev.Types, t.Type))
			if ev.Settings.Goods {
				what = fmt.Sprintf("The SKU %q", rest.NameAt(ev.Categories, t.Category))
			}
			f.Add(pointer, "%s costs %s %s, and %s takes no less than %s %s. Raise the price, or set it to 0.", what,
				money.Format(total, ev.Currency), ev.Currency, provider,
				money.Format(least, ev.Currency), ev.Currency)
		}
	}
}

// face returns the face value of price i as it was sent.
func (b *EventBody) face(i int) rest.Amount {
	if b.Stock != nil {
		return b.Stock[i].Face
	}
	return b.Prices[i].Face
}

// warnOfCents warns if the prices are so low that the client probably sent major units (euros) where minor units
// (cents) are expected.
func (b *EventBody) warnOfCents(ev *rest.Event, warn func(string, ...any)) {
	var highest int64
	for i, t := range ev.Tiers {
		if strings.HasPrefix(string(b.face(i)), `"`) {
			return // a quoted amount is unambiguous
		}
		highest = max(highest, t.Face)
	}
	one, err := money.Parse("1", ev.Currency)
	if err != nil || one == 1 || highest == 0 || highest >= 2*one {
		return
	}
	meant := money.Format(highest*one, ev.Currency)
	warn("No ticket costs more than %s %s. If you mean %s %s, write %d, or %q in quotes.",
		money.Format(highest, ev.Currency), ev.Currency, meant, ev.Currency, highest*one, meant)
}

const noAccountKeys = "limits.account needs account tokens, but the nodes have no keys to verify them " +
	"(account_keys_file): only API keys can buy."

// warnings returns warnings about settings of a new event that are valid but probably unintended.
func (s *Server) warnings(ctx context.Context, ev *rest.Event, b *EventBody) (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	warnOfTimes(ev, s.Now(), warn)
	b.warnOfOffsets(ev, warn)
	b.warnOfCents(ev, warn)
	warnOfFractions(ev.Tiers, warn)
	warnOfHidden(ev, warn)
	warnOfRefundWindow(ev, s.Now(), s.RefundWindow, warn)
	if ev.Room != "" {
		if known, err := s.Node.RoomKnown(ctx, ev.Room); err == nil && !known {
			warn("The waiting room %q does not exist yet. Nobody can buy online until the operator starts it. "+
				"Check its name.", ev.Room)
		}
	}
	if ev.Room == "" && ev.Limits[stock.DimensionAccount] > 0 && s.Accounts == nil {
		warn(noAccountKeys)
	}
	if b.MaxTTL != nil && seconds(b.MaxTTL, 0) < ev.HoldTTL {
		warn("max_hold_ttl_s is shorter than hold_ttl_s: holds last %d seconds.", int64(ev.HoldTTL/time.Second))
	}
	for i, name := range ev.Categories {
		if !ev.SellsCategory(int16(i)) {
			warn("Category %q has no price, so it is not for sale.", name)
		}
	}
	return list
}
