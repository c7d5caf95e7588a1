package api

import (
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
)

// How long an order's link opens it, in seconds.
const (
	linkTTLDefault = 7 * 24 * 3600
	linkTTLMin     = 60
	linkTTLMax     = 90 * 24 * 3600
)

type linkDoc struct {
	URL       string `json:"url"`
	ExpiresAt string `json:"expires_at"`
	ExpiresIn int64  `json:"expires_in_s"`
}

// postLink makes the link that opens an order on another device. It is computed, so that the same request gets one as
// good.
func (s *server) postLink(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.order(r, scopeSupport)
	if err != nil {
		return err
	}
	var body offerBody
	if err := decodeBody(w, r, &body, true); err != nil {
		return err
	}
	if _, err := idempotencyKey(r); err != nil {
		return err
	}
	ttl := int64(linkTTLDefault)
	if body.TTL != nil {
		if ttl = *body.TTL; ttl < linkTTLMin || ttl > linkTTLMax {
			var f faults
			f.add("/ttl_s", "%d to %d seconds.", linkTTLMin, linkTTLMax)
			return invalid(f...)
		}
	}
	now := s.Now()
	until := now.Add(time.Duration(ttl) * time.Second)
	if _, ends := s.access(ev, o.ID, orderTokenOf(r, o.ID)); key == nil && until.After(ends) {
		until = ends // a buyer's link opens the order for no longer than the buyer can
	}
	by := s.orderCredential(r, key, o.ID)
	s.auditStaff(r, by, "order.link", prefixOrder+o.ID.String(), "")
	if by, err = s.actingFor(r.Context(), by, o.ID); err != nil {
		return err
	}
	link, until := s.issueLink(by, o.ID, until)
	// Behind the #: browsers do not send that part, so no server and no proxy has it in its log.
	return answer(w, http.StatusCreated, linkDoc{URL: "/o/#" + link,
		ExpiresAt: stamp(until), ExpiresIn: secondsUntil(until, now)})
}

type openLinkBody struct {
	Link *string `json:"link"`
}

// openLink returns the order of a link. It does not read the ledger, so it does not check the key of a bound link.
func (s *server) openLink(link string) (uuid.UUID, error) {
	id, _, err := s.Tokens.OpenLink(link, s.Now())
	if b, ok := s.Tokens.OpenBound(order.PurposeOrder, link); ok {
		if id, err = b.ID, nil; !s.Now().Before(b.Until) {
			err = order.ErrLinkOver
		}
	}
	switch {
	case errors.Is(err, order.ErrLinkOver):
		return id, refuse(kindExpired, "The link has expired. Make a new one on the device where the order is open, or "+
			"ask whoever sold the tickets.").because(err)
	case err != nil:
		return id, refuse(kindNotYours, "This is not a link of an order, or only a part of one. Copy the whole of "+
			"it.").because(err)
	}
	return id, nil
}

// postOpenLink opens an order by its link: the browser gets the order's cookie.
func (s *server) postOpenLink(w http.ResponseWriter, r *http.Request) error {
	var body openLinkBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if _, err := idempotencyKey(r); err != nil {
		return err
	}
	id, err := s.openLink(value(body.Link))
	if err != nil {
		return err
	}
	link := value(body.Link)
	if valid, err := s.opens(r.Context(), order.PurposeOrder, link, id); err != nil {
		return err
	} else if !valid {
		return refuse(kindExpired, "The link was issued to an API key that was revoked or has expired. "+askForLink)
	}
	o, err := s.Orders.Get(r.Context(), id)
	if err != nil {
		return err
	}
	ev, ok := s.eventByNumber(o.Event)
	if !ok {
		return errNotYetKnown
	}
	doc, err := s.orderDoc(r.Context(), ev, &o)
	if err != nil {
		return err
	}
	if own := orderTokenOf(r, id); s.Tokens.Check(order.PurposeOrder, own, id) == nil && s.Now().Before(s.accessEnds(ev)) {
		link = own // the buyer's cookie outlasts a bound link
	}
	var until time.Time
	doc.Token, until = s.access(ev, id, link)
	s.setToken(w, r, doc.ID, doc.Token, until)
	return answer(w, http.StatusOK, doc)
}
