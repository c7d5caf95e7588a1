package api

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
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

type eventBody struct {
	Slug      string      `json:"slug"`
	Name      text        `json:"name"`
	Chart     string      `json:"chart"`
	Venue     text        `json:"venue,omitempty"`
	StartsAt  *time.Time  `json:"starts_at"`
	OpensAt   *time.Time  `json:"opens_at,omitempty"`
	EndsAt    *time.Time  `json:"ends_at,omitempty"`
	Until     *time.Time  `json:"sales_until,omitempty"`
	TimeZone  string      `json:"time_zone,omitempty"`
	Currency  string      `json:"currency"`
	Room      string      `json:"room,omitempty"`
	Types     []text      `json:"types,omitempty"`
	Prices    []priceBody `json:"prices"`
	HoldTTL   *int64      `json:"hold_ttl_s,omitempty"`
	MaxTTL    *int64      `json:"max_hold_ttl_s,omitempty"`
	Limits    *limitsBody `json:"limits,omitempty"`
	Share     *int32      `json:"area_share,omitempty"`
	Refunds   *time.Time  `json:"refunds_until,omitempty"`
	Organiser string      `json:"organiser,omitempty"`
	Open      bool        `json:"open,omitempty"`

	Description text         `json:"description,omitempty"`
	DoorsAt     time.Time    `json:"doors_at,omitzero"`
	Access      []typeAccess `json:"access,omitempty"`
	Categories  []text       `json:"categories,omitempty"` // of a dry run, in place of Chart
}

// Limits of an event's settings.
const (
	holdTTLDefault = 600
	maxTTLDefault  = 1200
	ttlMin         = 10
	holdTTLMax     = 7200
	maxTTLMax      = 86400
	amountMax      = 1_000_000_000_000
	limitMax       = 1_000_000
	shareMax       = stock.MaxIndex
	typesMax       = 32
	pricesMax      = 2048
	nameMax        = 200 // letters
	yearsAhead     = 10  // an event that starts later has a warning: the year may be mistyped
)

var (
	slugText     = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)
	roomText     = regexp.MustCompile(`^([a-z0-9][a-z0-9-]{0,31})?$`)
	currencyText = regexp.MustCompile(`^[A-Z]{3}$`)
)

// belongTo makes the event the organiser's whose key it is.
func (b *eventBody) belongTo(key Key) error {
	if key.Organiser == "" || b.Organiser == key.Organiser {
		return nil
	}
	if b.Organiser != "" {
		return refuse(kindForbidden, fmt.Sprintf("The API key %s makes events of %s, and organiser is %q. Leave it out.",
			key.Name, key.Organiser, b.Organiser))
	}
	b.Organiser = key.Organiser
	return nil
}

// IsSlug reports whether an event or an organiser may be called so.
func IsSlug(text string) bool { return slugText.MatchString(text) }

// OperatorSeries is the invoice series of events without an organiser. Other series have their organiser's name.
const OperatorSeries = "house"

// checkOrganiser rejects a new organiser that would share the operator's invoice series and its issuer. An organiser
// that already has the name keeps it.
func (s *server) checkOrganiser(by Key, name string, f *faults) {
	if name == OperatorSeries && by.Organiser != name &&
		!slices.ContainsFunc(s.Node.Catalog().Events(), func(e *node.Event) bool { return e.Organiser == name }) {
		f.add("/organiser", "%q is the operator's invoice series. Choose another name, or omit the organiser.", name)
	}
}

// newEvent is an event that is to be made.
type newEvent struct {
	event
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
		OnSale: want.State == stateOnSale, About: want.About, TypeAccess: want.TypeAccess,
		ByOrganiser: want.byOrganiser,
	}
}

// newEvent checks the body against the chart.
func (s *server) newEvent(r *http.Request, key Key, b *eventBody) (want newEvent, err error) {
	var f faults
	b.check(&f)
	s.checkOrganiser(key, b.Organiser, &f)
	id, ok := parseID(b.Chart, prefixChart)
	if !ok && b.Categories == nil {
		f.add("/chart", "Name a chart by its cht_ id.")
	}
	if len(f) > 0 {
		return want, invalid(f...)
	}
	var hall *chart.Chart
	categories := composed(b.Categories)
	if b.Categories == nil {
		info, found, err := s.Node.Chart(r.Context(), id)
		if err != nil {
			return want, err
		}
		if !found || !key.uses(&info) {
			return want, invalid(fault{"/chart", "There is no such chart."})
		}
		hall, categories = info.Chart, info.Compiled.Categories
	}
	ev := newEvent{hall: hall, byOrganiser: key.Organiser != "", event: event{
		ChartID: id, Slug: b.Slug, Name: b.Name.String(), Venue: b.Venue.String(), State: stateDraft,
		StartsAt: *b.StartsAt, SalesUntil: *b.StartsAt, TimeZone: b.TimeZone, Currency: b.Currency, Room: b.Room,
		Organiser: b.Organiser, HoldTTL: seconds(b.HoldTTL, holdTTLDefault),
		Types: composed(b.Types), Categories: categories,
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
		ev.State = stateOnSale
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
	ev.About.Description = b.Description.within("/description", 0, descriptionMax, &f)
	ev.setDoors(b.DoorsAt, &f)
	ev.setAccess(b.Access, &f)
	ev.Tiers = ev.readPrices(b.Prices, &f)
	if ev.checkPriced(&f); len(f) > 0 {
		return want, invalid(f...)
	}
	return ev, nil
}

func (b *eventBody) check(f *faults) {
	b.checkTexts(f)
	if !IsSlug(b.Slug) {
		f.add("/slug", "Lower case letters, digits and dashes, at most 63.")
	}
	if !roomText.MatchString(b.Room) {
		f.add("/room", "Lower case letters, digits and dashes, at most 32; empty for no room.")
	}
	if b.Organiser != "" && !IsSlug(b.Organiser) {
		f.add("/organiser", "Lower case letters, digits and dashes, at most 63.")
	}
	if !currencyText.MatchString(b.Currency) {
		f.add("/currency", "Three capital letters (ISO 4217).")
	}
	if b.StartsAt == nil {
		f.add("/starts_at", "Say when it starts.")
	}
	if !zoneKnown(b.TimeZone) {
		f.add("/time_zone", noZone, b.TimeZone)
	}
	if len(b.Prices) == 0 || len(b.Prices) > pricesMax {
		f.add("/prices", "1 to %d prices.", pricesMax)
	}
	between(f, "/hold_ttl_s", b.HoldTTL, ttlMin, holdTTLMax)
	between(f, "/max_hold_ttl_s", b.MaxTTL, ttlMin, maxTTLMax)
	if b.Share != nil && (*b.Share < 1 || *b.Share > shareMax) {
		f.add("/area_share", "1 to %d places.", shareMax)
	}
	if b.Limits != nil {
		b.Limits.check(f)
	}
}

func (b *eventBody) checkTexts(f *faults) {
	b.Name.within("/name", 1, nameMax, f)
	b.Venue.within("/venue", 0, nameMax, f)
	if len(b.Types) > typesMax {
		f.add("/types", "At most %d.", typesMax)
	}
	names := composed(b.Types)
	for i, t := range b.Types {
		t.within("/types/"+strconv.Itoa(i), 1, nameMax, f)
		if slices.Index(names, names[i]) != i {
			f.add("/types/"+strconv.Itoa(i), "The type is there twice.")
		}
	}
}

func between(f *faults, pointer string, n *int64, least, most int64) {
	if n != nil && (*n < least || *n > most) {
		f.add(pointer, "%d to %d seconds.", least, most)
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
func (s *server) contradictions(ev *event) (f faults) {
	ev.checkTimes(&f)
	if ev.Limits[stock.DimensionTid] > 0 && ev.Room == "" {
		f.add("/limits/tid", "Without a room nothing tells visitors apart, so this limit has no effect. Name a "+
			"room, or limit per account or document.")
	}
	if _, err := money.Exponent(ev.Currency); err != nil {
		f.add("/currency", "%q is not a currency of ISO 4217 that people pay in.", ev.Currency)
		return f
	}
	s.checkLeast(ev, "/prices", &f)
	return f
}

// checkLeast finds prices that no provider takes.
func (s *server) checkLeast(ev *event, pointer string, f *faults) {
	least, provider := s.Orders.LeastPayment(ev.Currency)
	for _, t := range ev.Tiers {
		if total := t.Face + t.Fee + t.Tax; total > 0 && total < least {
			f.add(pointer, "A ticket of category %q, type %q, costs %s %s, and %s takes no less than %s %s. "+
				"Raise the price, or set it to 0.",
				nameAt(ev.Categories, t.Category), nameAt(ev.Types, t.Type),
				money.Format(total, ev.Currency), ev.Currency, provider,
				money.Format(least, ev.Currency), ev.Currency)
		}
	}
}

// warnOfCents finds prices that were written as a number of euros.
func (b *eventBody) warnOfCents(ev *event, warn func(string, ...any)) {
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
func (s *server) warnings(ctx context.Context, ev *event, b *eventBody) (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	ev.warnOfTimes(s.Now(), warn)
	b.warnOfOffsets(ev, warn)
	b.warnOfCents(ev, warn)
	ev.warnOfHidden(warn)
	ev.warnOfRefundWindow(s.Now(), s.RefundWindow, warn)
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
		if !ev.sells(int16(i)) {
			warn("Category %q has no price: its places are not sold.", name)
		}
	}
	return list
}
