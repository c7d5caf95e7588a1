package events

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

type priceRow struct {
	Category string `json:"category"`
	Type     string `json:"type"`
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	ratesRow
	stock.ListPrice
}

type eventDoc struct {
	ID           string     `json:"id"`
	Slug         string     `json:"slug"`
	Name         string     `json:"name"`
	Chart        string     `json:"chart,omitempty"`
	State        string     `json:"state"`
	Version      int        `json:"version"`
	StartsAt     string     `json:"starts_at,omitempty"`
	EndsAt       string     `json:"ends_at,omitempty"`
	SalesUntil   string     `json:"sales_until,omitempty"`
	TimeZone     string     `json:"time_zone,omitempty"`
	OpensAt      string     `json:"opens_at,omitempty"`
	OpensIn      *int64     `json:"opens_in_s,omitempty"`
	Venue        string     `json:"venue"`
	Currency     string     `json:"currency"`
	Room         string     `json:"room"`
	Types        []string   `json:"types"`
	Categories   []string   `json:"categories"`
	Prices       []priceRow `json:"prices"`
	HoldTTL      int64      `json:"hold_ttl_s"`
	MaxTTL       int64      `json:"max_hold_ttl_s"`
	Limits       limitsDoc  `json:"limits"`
	RefundsUntil string     `json:"refunds_until,omitempty"`
	Organiser    string     `json:"organiser,omitempty"`
	CancelledAt  string     `json:"cancelled_at,omitempty"`
	RecognisedAt string     `json:"recognised_at,omitempty"`
	Capacity     int        `json:"capacity"`
	Unsold       int        `json:"unsold,omitempty"`
	Warnings     []string   `json:"warnings,omitempty"` // about likely mistakes in the request

	Goods            bool       `json:"goods,omitempty"`
	Stock            []stockRow `json:"stock,omitempty"`
	Holds            string     `json:"holds"`
	ExternalInvoices bool       `json:"external_invoices"`
	ExternalMail     bool       `json:"external_mail"`

	admissionDoc

	ZoneNames map[string]string `json:"time_zone_names,omitempty"`

	BoxOfficeState string `json:"box_office_state"`
	BoxOfficeUntil string `json:"box_office_until,omitempty"`

	Mail        bool                `json:"mail,omitempty"`
	Description string              `json:"description,omitempty"`
	Picture     string              `json:"picture,omitempty"`
	DoorsAt     string              `json:"doors_at,omitempty"`
	Access      []rest.TypeAccess   `json:"access,omitempty"`
	Days        daysByType          `json:"days,omitempty"`
	Changes     []ledger.Difference `json:"changes,omitempty"` // set in the response to a change
}

func (s *Server) eventDoc(ev *rest.Event) eventDoc {
	doc := eventDoc{
		ID: rest.PrefixEvent + ev.ID.String(), Slug: ev.Slug, Name: ev.Name,
		State:   ev.SaleState(s.Now()),
		Version: int(ev.Version), StartsAt: ev.FormatStart(), TimeZone: ev.TimeZone, Venue: ev.Venue,
		Currency: ev.Currency,
		Room:     ev.Room, Types: ev.TypeNames(), Categories: ev.Categories,
		Prices: make([]priceRow, 0, len(ev.Tiers)), HoldTTL: int64(ev.HoldTTL / time.Second),
		MaxTTL: int64(ev.MaxTTL / time.Second),
		Limits: limitsOf(ev), Organiser: ev.Organiser,
		Description: ev.About.Description, Picture: picturePath(ev), Access: accessDocs(ev), Days: daysDoc(ev),
		Goods: ev.Settings.Goods, Stock: stockRows(ev), Holds: whoHolds(ev),
		ExternalInvoices: ev.Settings.ExternalInvoices, ExternalMail: ev.Settings.ExternalMail,
	}
	if !doc.Goods {
		doc.Chart, doc.Mail = rest.PrefixChart+ev.ChartID.String(), s.Mail != nil
	}
	if ev.TimeZone != "" {
		doc.ZoneNames = locale.ZoneNames(cmp.Or(ev.StartsAt, s.Now()).In(ev.Location()))
	}
	doc.Capacity, doc.Unsold = totalCapacity(ev)
	doc.admissionDoc = newAdmissionDoc(ev)
	desk := ev.ForBoxOffice()
	doc.BoxOfficeState = desk.SaleState(s.Now())
	for text, at := range map[*string]time.Time{
		&doc.EndsAt: ev.EndsAt, &doc.SalesUntil: ev.NodeEvent().SaleEnds(),
		&doc.RefundsUntil: ev.CapRefunds(ev.RefundsUntil), &doc.CancelledAt: ev.CancelledAt,
		&doc.RecognisedAt: ev.RecognisedAt, &doc.DoorsAt: doorsAt(ev), &doc.BoxOfficeUntil: desk.NodeEvent().SaleEnds(),
	} {
		if !at.IsZero() {
			*text = rest.FormatTime(at)
		}
	}
	if !ev.OpensAt.IsZero() {
		in := rest.SecondsUntil(ev.OpensAt, s.Now())
		doc.OpensAt, doc.OpensIn = rest.FormatTime(ev.OpensAt), &in
	}
	for _, t := range ev.Tiers {
		doc.Prices = append(doc.Prices, priceRow{rest.NameAt(ev.Categories, t.Category), rest.NameAt(ev.Types, t.Type),
			t.Face, t.Fee, t.Tax, newRatesRow(t), t.List})
	}
	return doc
}

// GetEvent handles GET /v1/events/{ev}.
func (s *Server) GetEvent(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.EventForHolder(r)
	if err != nil {
		return err
	}
	ev, shared, err := s.visibleEvent(w, r, ev, ev.CacheControl())
	if err != nil {
		return err
	}
	// The end of the sale changes the response but not the version, so never send 304 after it. The ETag is still needed
	// for If-Match.
	if shared && !ev.NodeEvent().SalesOver(s.Now()) && rest.NotModified(w, r, versionTag(ev)) {
		return nil
	}
	w.Header().Set("ETag", versionTag(ev))
	return rest.WriteJSON(w, http.StatusOK, s.eventDoc(ev))
}

// CreateEvent handles POST /v1/events.
func (s *Server) CreateEvent(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var body EventBody
	var badText *rest.InvalidTextError
	if err := rest.DecodeBody(w, r, rest.VenueBody{To: &body}, false); err != nil && !errors.As(err, &badText) {
		return err
	}
	if err := body.setOrganiser(key); err != nil {
		return err
	}
	dry, err := dryOrKeyed(r)
	if err != nil {
		return err
	}
	if err := body.checkCategories(dry); err != nil {
		return err
	}
	want, err := s.newEvent(r, key, &body)
	if err != nil && badText == nil {
		return err
	}
	if err := s.checkCreate(&want, &body, badText); err != nil {
		return err
	}
	room, err := s.RoomAccess(r.Context(), want.Room)
	if err != nil {
		return err
	}
	if dry {
		return s.dryRunEvent(w, r, &want, &body, room)
	}
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/key", key.ID[:]), "event.create", "", body)
	if err != nil {
		return err
	}
	// Derive the ID from the idempotency key, so that a retry finds the event that the first attempt created.
	want.ID = rest.AsUUIDv8(rest.HashID("event", req.Scope[:], req.Key[:]))
	made, err := s.storeEvent(r.Context(), &want)
	if errors.Is(err, ledger.ErrExists) {
		return s.replayEvent(w, r, &want, s.warnings(r.Context(), &want.Event, &body))
	}
	if errors.Is(err, ledger.ErrForeignRoom) {
		return errForeignRoom(want.Room, want.Organiser)
	}
	if err != nil {
		return err
	}
	ev := (*rest.Event)(made)
	s.Audit(r, key, "event.create", rest.PrefixEvent+ev.ID.String(), ev.Slug)
	s.auditRoomClaim(r, key, room, ev)
	w.Header().Set("ETag", versionTag(ev))
	w.Header().Set("Location", "/v1/events/"+rest.PrefixEvent+ev.ID.String())
	doc := s.eventDoc(ev)
	doc.Warnings = append(s.warnings(r.Context(), &want.Event, &body), s.roomWarnings(&want, room)...)
	return rest.WriteJSON(w, http.StatusCreated, doc)
}

// checkCreate rejects an event with conflicting settings or strings that cannot be stored. It accepts them if the same
// event already exists, because then the request is a retry.
func (s *Server) checkCreate(want *newEvent, body *EventBody, badText *rest.InvalidTextError) error {
	f := append(checkFaceValues(body.Prices), s.contradictions(&want.Event)...)
	for i := range f {
		if want.Settings.Goods && f[i].Pointer == "/prices" {
			f[i].Pointer = "/stock"
		}
	}
	if badText == nil && len(f) == 0 {
		return nil
	}
	if ev, ok := s.EventByName(want.Slug); ok && sameEvent(ev, want) {
		return nil
	}
	if badText != nil {
		return badText
	}
	return problem.Validation(f...)
}

// replayEvent handles a create request whose slug or ID exists. If the stored event matches, it replays the response.
// Otherwise it returns a KeyReused or SlugTaken problem.
func (s *Server) replayEvent(w http.ResponseWriter, r *http.Request, want *newEvent, warnings []string) error {
	ev, mine := s.EventByName(rest.PrefixEvent + want.ID.String())
	if !mine {
		var ok bool
		if ev, ok = s.EventByName(want.Slug); !ok {
			return rest.ErrCatalogStale
		}
	}
	switch same, err := s.sameAsCreated(r.Context(), ev, want); {
	case err != nil:
		return err
	case same:
		w.Header().Set("ETag", versionTag(ev))
		rest.MarkReplayed(w)
		doc := s.eventDoc(ev)
		doc.Warnings = append(warnings, keptTimeWarnings(ev, &want.Event)...)
		return rest.WriteJSON(w, http.StatusOK, doc)
	case mine:
		return problem.New(problem.KeyReused, "Use a new key for a different event.")
	default:
		return problem.New(problem.SlugTaken, fmt.Sprintf("The slug %q belongs to another event.", want.Slug))
	}
}

// sameEvent reports whether a stored event matches the create request o. It ignores the event's state, and compares no
// times other than the start and the opening of the sale.
func sameEvent(ev *rest.Event, o *newEvent) bool {
	at := func(t time.Time) int64 { return t.UnixMicro() } // the ledger's precision
	tiers := func(list []node.Tier) []node.Tier { return slices.SortedFunc(slices.Values(list), compareTiers) }
	return ev.Slug == o.Slug && rest.SameText(ev.Name, o.Name) && rest.SameText(ev.Venue, o.Venue) &&
		ev.ChartID == o.ChartID && ev.Settings == o.Settings &&
		ev.Currency == o.Currency && ev.Room == o.Room &&
		at(ev.StartsAt) == at(o.StartsAt) && at(ev.OpensAt) == at(o.OpensAt) && ev.Organiser == o.Organiser &&
		ev.HoldTTL == o.HoldTTL && ev.MaxTTL == o.MaxTTL &&
		o.limits.matches(ev) && slices.Equal(ev.TypeAccess, o.TypeAccess) && slices.Equal(ev.TypeDays, o.TypeDays) &&
		slices.EqualFunc(ev.Types, o.Types, rest.SameText) && slices.Equal(tiers(ev.Tiers), tiers(o.Tiers))
}

// ifMatch parses the If-Match header and returns the event version on which the client based its change, for optimistic
// locking. That version may be newer than ev, because this node's cached catalog can lag.
func ifMatch(r *http.Request, ev *rest.Event) (int32, error) {
	text := r.Header.Get("If-Match")
	if text == "" {
		return 0, problem.New(problem.PreconditionRequired,
			"Send If-Match with the ETag of the event that the change is based on.")
	}
	if text == "*" {
		return ev.Version, nil
	}
	if len(text) < 3 || text[0] != '"' || text[len(text)-1] != '"' {
		return 0, problem.New(problem.Malformed, "If-Match must be an ETag in quotes, for example "+versionTag(ev)+".")
	}
	version, err := strconv.ParseInt(text[1:len(text)-1], 10, 32)
	if err != nil {
		return 0, problem.New(problem.StaleVersion, "No version of the event has this ETag.").With("version", ev.Version)
	}
	return int32(version), nil
}

// totalCapacity returns the event's capacity that is for sale, and the capacity that is not for sale because its
// category has no price.
func totalCapacity(ev *rest.Event) (sold, unsold int) {
	for _, s := range ev.Segments {
		sold, unsold = sold+int(s.Capacity-s.Unsold), unsold+int(s.Unsold)
	}
	return sold, unsold
}

// versionTag returns the event's ETag, which is its quoted version.
func versionTag(ev *rest.Event) string { return `"` + strconv.Itoa(int(ev.Version)) + `"` }
