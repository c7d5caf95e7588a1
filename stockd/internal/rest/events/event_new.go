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
	Categories  []rest.Text       `json:"categories,omitempty"` // of a dry run, in place of Chart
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
	yearsAhead     = 10 // an event that starts later has a warning: the year may be mistyped
)

var (
	currencyText = regexp.MustCompile(`^[A-Z]{3}$`)
)

// belongTo makes the event the organiser's whose key it is.
func (b *EventBody) belongTo(key rest.Key) error {
	if key.Organiser == "" || b.Organiser == key.Organiser {
		return nil
	}
	if b.Organiser != "" {
		return problem.New(problem.Forbidden,
			fmt.Sprintf("The API key %s makes events of %s, and organiser is %q. Leave it out.",
				key.Name, key.Organiser, b.Organiser))
	}
	b.Organiser = key.Organiser
	return nil
}

// newEvent is an event that is to be made.
type newEvent struct {
	rest.Event
	share  int32        // the most places of one segment of an area; 0: the default
	limits limitsBody   // as they were asked for
	hall   *chart.Chart // nil in a dry run without a chart

	byOrganiser bool // the request has an organiser's API key
}

// wanted is the event as the node makes it.
func (want *newEvent) wanted() node.NewEvent {
	return node.NewEvent{
		ID: want.ID, ChartID: want.ChartID, Slug: want.Slug, Name: want.Name, Venue: want.Venue, OpensAt: want.OpensAt,
		StartsAt: want.StartsAt, EndsAt: want.EndsAt, SalesUntil: want.SalesUntil, TimeZone: want.TimeZone,
		Currency: want.Currency, Room: want.Room, HoldTTL: want.HoldTTL, MaxTTL: want.MaxTTL, Limits: want.Limits,
		RefundsUntil: want.RefundsUntil,
		Organiser:    want.Organiser, AreaShare: want.share, Types: want.Types, Tiers: want.Tiers,
		OnSale: want.State == rest.StateOnSale, About: want.About, TypeAccess: want.TypeAccess,
		ByOrganiser: want.byOrganiser,
	}
}

// newEvent checks the body against the chart.
func (s *Server) newEvent(r *http.Request, key rest.Key, b *EventBody) (want newEvent, err error) {
	var f problem.FieldErrors
	b.check(&f)
	s.CheckOrganiser(key, b.Organiser, &f)
	id, ok := rest.ParseID(b.Chart, rest.PrefixChart)
	if !ok && b.Categories == nil {
		f.Add("/chart", "Name a chart by its cht_ id.")
	}
	if len(f) > 0 {
		return want, problem.Validation(f...)
	}
	var hall *chart.Chart
	categories := rest.ComposeAll(b.Categories)
	if b.Categories == nil {
		info, found, err := s.Node.Chart(r.Context(), id)
		if err != nil {
			return want, err
		}
		if !found || !key.CanUseChart(&info) {
			return want, problem.InvalidField("/chart", "There is no such chart.")
		}
		hall, categories = info.Chart, info.Compiled.Categories
	}
	ev := newEvent{hall: hall, byOrganiser: key.Organiser != "", Event: rest.Event{
		ChartID: id, Slug: b.Slug, Name: b.Name.String(), Venue: b.Venue.String(), State: rest.StateDraft,
		StartsAt: *b.StartsAt, SalesUntil: *b.StartsAt, TimeZone: b.TimeZone, Currency: b.Currency, Room: b.Room,
		Organiser: b.Organiser, HoldTTL: seconds(b.HoldTTL, holdTTLDefault),
		Types: rest.ComposeAll(b.Types), Categories: categories,
	}}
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
	ev.Limits = ev.limits.of(ev.Room)
	if len(ev.Types) == 0 {
		ev.Types = []string{"adult"}
	}
	ev.About.Description = b.Description.CheckLength("/description", 0, descriptionMax, &f)
	setDoors(&ev.Event, b.DoorsAt, &f)
	setAccess(&ev.Event, b.Access, &f)
	ev.Tiers = readPrices(&ev.Event, b.Prices, &f)
	if checkPriced(&ev.Event, &f); len(f) > 0 {
		return want, problem.Validation(f...)
	}
	return ev, nil
}

func (b *EventBody) check(f *problem.FieldErrors) {
	b.checkTexts(f)
	if !rest.IsSlug(b.Slug) {
		f.Add("/slug", "Lower case letters, digits and dashes, at most 63.")
	}
	if !rest.RoomNamePattern.MatchString(b.Room) {
		f.Add("/room", "Lower case letters, digits and dashes, at most 32; empty for no room.")
	}
	if b.Organiser != "" && !rest.IsSlug(b.Organiser) {
		f.Add("/organiser", "Lower case letters, digits and dashes, at most 63.")
	}
	if !currencyText.MatchString(b.Currency) {
		f.Add("/currency", "Three capital letters (ISO 4217).")
	}
	if b.StartsAt == nil {
		f.Add("/starts_at", "Say when it starts.")
	}
	if !rest.IsTimeZone(b.TimeZone) {
		f.Add("/time_zone", noZone, b.TimeZone)
	}
	if len(b.Prices) == 0 || len(b.Prices) > pricesMax {
		f.Add("/prices", "1 to %d prices.", pricesMax)
	}
	between(f, "/hold_ttl_s", b.HoldTTL, TtlMin, holdTTLMax)
	between(f, "/max_hold_ttl_s", b.MaxTTL, TtlMin, maxTTLMax)
	if b.Share != nil && (*b.Share < 1 || *b.Share > shareMax) {
		f.Add("/area_share", "1 to %d places.", shareMax)
	}
	if b.Limits != nil {
		b.Limits.check(f)
	}
}

func (b *EventBody) checkTexts(f *problem.FieldErrors) {
	b.Name.CheckLength("/name", 1, rest.NameMax, f)
	b.Venue.CheckLength("/venue", 0, rest.NameMax, f)
	if len(b.Types) > typesMax {
		f.Add("/types", "At most %d.", typesMax)
	}
	names := rest.ComposeAll(b.Types)
	for i, t := range b.Types {
		t.CheckLength("/types/"+strconv.Itoa(i), 1, rest.NameMax, f)
		if slices.Index(names, names[i]) != i {
			f.Add("/types/"+strconv.Itoa(i), "The type is there twice.")
		}
	}
}

func between(f *problem.FieldErrors, pointer string, n *int64, least, most int64) {
	if n != nil && (*n < least || *n > most) {
		f.Add(pointer, "%d to %d seconds.", least, most)
	}
}

func seconds(n *int64, otherwise int64) time.Duration {
	if n == nil {
		n = &otherwise
	}
	return time.Duration(*n) * time.Second
}

// contradictions are what no new event may have. Events of earlier versions may have them, so they do not count when
// the same event is sent again.
func (s *Server) contradictions(ev *rest.Event) (f problem.FieldErrors) {
	checkTimes(ev, &f)
	if ev.Limits[stock.DimensionTid] > 0 && ev.Room == "" {
		f.Add("/limits/tid", "Without a room nothing tells visitors apart, so this limit has no effect. Name a "+
			"room, or limit per account or document.")
	}
	if _, err := money.Exponent(ev.Currency); err != nil {
		f.Add("/currency", "%q is not a currency of ISO 4217 that people pay in.", ev.Currency)
		return f
	}
	s.checkLeast(ev, "/prices", &f)
	return f
}

// checkLeast finds prices that no provider takes.
func (s *Server) checkLeast(ev *rest.Event, pointer string, f *problem.FieldErrors) {
	least, provider := s.Orders.LeastPayment(ev.Currency)
	for _, t := range ev.Tiers {
		if total := t.Face + t.Fee + t.Tax; total > 0 && total < least {
			f.Add(pointer, "A ticket of category %q, type %q, costs %s %s, and %s takes no less than %s %s. "+
				"Raise the price, or set it to 0.",
				rest.NameAt(ev.Categories, t.Category), rest.NameAt(ev.Types, t.Type),
				money.Format(total, ev.Currency), ev.Currency, provider,
				money.Format(least, ev.Currency), ev.Currency)
		}
	}
}

// warnOfCents finds prices that were written as a number of euros.
func (b *EventBody) warnOfCents(ev *rest.Event, warn func(string, ...any)) {
	var dearest int64
	for i, t := range ev.Tiers {
		if strings.HasPrefix(string(b.Prices[i].Face), `"`) {
			return // with its decimals it is certain
		}
		dearest = max(dearest, t.Face)
	}
	one, err := money.Parse("1", ev.Currency)
	if err != nil || one == 1 || dearest == 0 || dearest >= 2*one {
		return
	}
	meant := money.Format(dearest*one, ev.Currency)
	warn("No ticket costs more than %s %s. If you mean %s %s, write %d, or %q in quotes.",
		money.Format(dearest, ev.Currency), ev.Currency, meant, ev.Currency, dearest*one, meant)
}

const noAccountKeys = "limits.account needs account tokens, and the nodes have no keys to check them with " +
	"(account_keys_file): nobody but API keys can buy."

// warnings say what is possible, and probably not meant.
func (s *Server) warnings(ctx context.Context, ev *rest.Event, b *EventBody) (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	warnOfTimes(ev, s.Now(), warn)
	b.warnOfOffsets(ev, warn)
	b.warnOfCents(ev, warn)
	warnOfHidden(ev, warn)
	warnOfRefundWindow(ev, s.Now(), s.RefundWindow, warn)
	if ev.Room != "" {
		if known, err := s.Node.RoomKnown(ctx, ev.Room); err == nil && !known {
			warn("No edge has served the room %q yet. Check its name, or start its edge: without a pass of this "+
				"room nobody can buy.", ev.Room)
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
			warn("Category %q has no price: its places are not sold.", name)
		}
	}
	return list
}
