package api

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
)

type priceRow struct {
	Category string `json:"category"`
	Type     string `json:"type"`
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
}

type eventDoc struct {
	ID           string     `json:"id"`
	Slug         string     `json:"slug"`
	Name         string     `json:"name"`
	Chart        string     `json:"chart"`
	State        string     `json:"state"`
	Version      int        `json:"version"`
	StartsAt     string     `json:"starts_at"`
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
	Warnings     []string   `json:"warnings,omitempty"` // of a request that was probably not meant like this

	BoxOfficeState string `json:"box_office_state"`
	BoxOfficeUntil string `json:"box_office_until,omitempty"`

	Mail        bool                `json:"mail,omitempty"`
	Description string              `json:"description,omitempty"`
	Picture     string              `json:"picture,omitempty"`
	DoorsAt     string              `json:"doors_at,omitempty"`
	Access      []typeAccess        `json:"access,omitempty"`
	Changes     []ledger.Difference `json:"changes,omitempty"` // of a request that changed the event
}

// announced reports whether the event is there for everybody. A draft without an opening time is there for the API keys
// of its organiser and of the house.
func (ev *event) announced() bool { return ev.State != stateDraft || !ev.OpensAt.IsZero() }

func noEvent(r *http.Request) *problem {
	return refuse(kindNotFound, fmt.Sprintf("There is no event %q.", r.PathValue("ev")))
}

// event finds the event of a path. It looks up an API key for drafts only.
func (s *server) event(r *http.Request) (*event, error) {
	ev, ok := s.eventByName(r.PathValue("ev"))
	if ok && !ev.announced() {
		key, known, err := s.apiKey(r)
		if err != nil {
			return nil, err
		}
		ok = known && key.covers(ev)
	}
	if !ok {
		return nil, noEvent(r)
	}
	return ev, nil
}

func (s *server) eventDoc(ev *event) eventDoc {
	doc := eventDoc{
		ID: prefixEvent + ev.ID.String(), Slug: ev.Slug, Name: ev.Name, Chart: prefixChart + ev.ChartID.String(),
		State:   ev.saleState(s.Now()),
		Version: int(ev.Version), StartsAt: stamp(ev.StartsAt), TimeZone: ev.TimeZone, Venue: ev.Venue, Currency: ev.Currency,
		Room: ev.Room, Types: ev.typeNames(), Categories: ev.Categories,
		Prices: make([]priceRow, 0, len(ev.Tiers)), HoldTTL: int64(ev.HoldTTL / time.Second),
		MaxTTL: int64(ev.MaxTTL / time.Second),
		Limits: limitsOf(ev), Organiser: ev.Organiser, Mail: s.Mail != nil,
		Description: ev.About.Description, Picture: ev.picturePath(), Access: ev.accessDocs(),
	}
	doc.Capacity, doc.Unsold = ev.capacity()
	desk := ev.atBoxOffice()
	doc.BoxOfficeState = desk.saleState(s.Now())
	for text, at := range map[*string]time.Time{
		&doc.EndsAt: ev.EndsAt, &doc.SalesUntil: ev.node().SaleEnds(),
		&doc.RefundsUntil: ev.capRefunds(ev.RefundsUntil), &doc.CancelledAt: ev.CancelledAt,
		&doc.RecognisedAt: ev.RecognisedAt, &doc.DoorsAt: ev.doorsAt(), &doc.BoxOfficeUntil: desk.node().SaleEnds(),
	} {
		if !at.IsZero() {
			*text = stamp(at)
		}
	}
	if !ev.OpensAt.IsZero() {
		in := secondsUntil(ev.OpensAt, s.Now())
		doc.OpensAt, doc.OpensIn = stamp(ev.OpensAt), &in
	}
	for _, t := range ev.Tiers {
		doc.Prices = append(doc.Prices, priceRow{nameAt(ev.Categories, t.Category), nameAt(ev.Types, t.Type), t.Face, t.Fee,
			t.Tax})
	}
	return doc
}

func (s *server) getEvent(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.eventForHolder(r)
	if err != nil {
		return err
	}
	ev, shared, err := s.shown(w, r, ev, ev.cacheControl())
	if err != nil {
		return err
	}
	// The end of sale changes the document, and not the version: changes are still decided on it.
	if shared && !ev.node().SalesOver(s.Now()) && notModified(w, r, ev.version()) {
		return nil
	}
	w.Header().Set("ETag", ev.version())
	return answer(w, http.StatusOK, s.eventDoc(ev))
}

func (s *server) postEvent(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	var body eventBody
	var broken *brokenText
	if err := decodeBody(w, r, venueBody{to: &body}, false); err != nil && !errors.As(err, &broken) {
		return err
	}
	if err := body.belongTo(key); err != nil {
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
	if err != nil && broken == nil {
		return err
	}
	if err := s.mayCreate(&want, &body, broken); err != nil {
		return err
	}
	room, err := s.roomAccess(r.Context(), want.Room)
	if err != nil {
		return err
	}
	if dry {
		return s.tryEvent(w, r, &want, &body, room)
	}
	req, err := request(r, hashed("scope/key", key.ID[:]), "event.create", "", body)
	if err != nil {
		return err
	}
	// The key gives the id, so that a repetition finds the event that the first try made.
	want.ID = versioned(hashed("event", req.Scope[:], req.Key[:]))
	made, err := s.Node.CreateEvent(r.Context(), want.wanted())
	if errors.Is(err, ledger.ErrExists) {
		return s.eventAgain(w, r, &want, s.warnings(r.Context(), &want.event, &body))
	}
	if errors.Is(err, ledger.ErrForeignRoom) {
		return errForeignRoom(want.Room, want.Organiser)
	}
	if err != nil {
		return err
	}
	ev := (*event)(made)
	s.audit(r, key, "event.create", prefixEvent+ev.ID.String(), ev.Slug)
	s.auditRoomClaim(r, key, room, ev)
	w.Header().Set("ETag", ev.version())
	w.Header().Set("Location", "/v1/events/"+prefixEvent+ev.ID.String())
	doc := s.eventDoc(ev)
	doc.Warnings = append(s.warnings(r.Context(), &want.event, &body), s.roomWarnings(&want, room)...)
	return answer(w, http.StatusCreated, doc)
}

// mayCreate refuses an event that contradicts itself, or has texts that cannot be stored, unless it is there already:
// then this is a repetition.
func (s *server) mayCreate(want *newEvent, body *eventBody, broken *brokenText) error {
	f := append(faceless(body.Prices), s.contradictions(&want.event)...)
	if broken == nil && len(f) == 0 {
		return nil
	}
	if ev, ok := s.eventByName(want.Slug); ok && ev.same(want) {
		return nil
	}
	if broken != nil {
		return broken
	}
	return invalid(f...)
}

// eventAgain answers when the slug or the id is there already. The same event again is a replay; another one is
// somebody else's slug, or a key that was used before.
func (s *server) eventAgain(w http.ResponseWriter, r *http.Request, want *newEvent, warnings []string) error {
	ev, mine := s.eventByName(prefixEvent + want.ID.String())
	if !mine {
		var ok bool
		if ev, ok = s.eventByName(want.Slug); !ok {
			return errNotYetKnown
		}
	}
	switch same, err := s.sameAsCreated(r.Context(), ev, want); {
	case err != nil:
		return err
	case same:
		w.Header().Set("ETag", ev.version())
		replayed(w)
		doc := s.eventDoc(ev)
		doc.Warnings = append(warnings, ev.kept(&want.event)...)
		return answer(w, http.StatusOK, doc)
	case mine:
		return refuse(kindKeyReused, "Use a fresh key for another event.")
	default:
		return refuse(kindSlugTaken, fmt.Sprintf("The slug %q is another event's.", want.Slug))
	}
}

// same reports whether the event is what the request o asks for, its state and later times aside.
func (ev *event) same(o *newEvent) bool {
	at := func(t time.Time) int64 { return t.UnixMicro() } // as the ledger keeps it
	tiers := func(list []node.Tier) []node.Tier { return slices.SortedFunc(slices.Values(list), compareTiers) }
	return ev.Slug == o.Slug && sameText(ev.Name, o.Name) && sameText(ev.Venue, o.Venue) && ev.ChartID == o.ChartID &&
		ev.Currency == o.Currency && ev.Room == o.Room &&
		at(ev.StartsAt) == at(o.StartsAt) && at(ev.OpensAt) == at(o.OpensAt) && ev.Organiser == o.Organiser &&
		ev.HoldTTL == o.HoldTTL && ev.MaxTTL == o.MaxTTL &&
		o.limits.allow(ev) && slices.Equal(ev.TypeAccess, o.TypeAccess) &&
		slices.EqualFunc(ev.Types, o.Types, sameText) && slices.Equal(tiers(ev.Tiers), tiers(o.Tiers))
}

// ifMatch reads the version that a change was decided on. It may be newer than what this node has read of the catalog.
func ifMatch(r *http.Request, ev *event) (int32, error) {
	text := r.Header.Get("If-Match")
	if text == "" {
		return 0, refuse(kindPrecondition, "Send If-Match with the ETag of the event that the change was decided on.")
	}
	if text == "*" {
		return ev.Version, nil
	}
	if len(text) < 3 || text[0] != '"' || text[len(text)-1] != '"' {
		return 0, refuse(kindMalformed, "If-Match has to be an ETag in quotes, for example "+ev.version()+".")
	}
	version, err := strconv.ParseInt(text[1:len(text)-1], 10, 32)
	if err != nil {
		return 0, refuse(kindStaleVersion, "No version of the event has this ETag.").with("version", ev.Version)
	}
	return int32(version), nil
}
