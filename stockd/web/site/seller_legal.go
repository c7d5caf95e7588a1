package site

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// legalView is the data for legal.html.
type legalView struct {
	view
	Page       legalPage
	Version    sellerDoc // the version of the text, which may be older than About.Seller
	Paragraphs [][]span
}

// serveLegalPage serves a legal page of an event's seller, in the version of the query or else the current one.
func (s *shop) serveLegalPage(w http.ResponseWriter, r *http.Request, e *event) {
	if name := r.URL.Query().Get("event"); !s.hasSellerOf(e, name) {
		s.redirectToLegalText(w, r, name)
		return
	}
	version, err := strconv.Atoi(r.URL.Query().Get("version"))
	if !r.URL.Query().Has("version") {
		version, err = e.Seller.Version, nil
	}
	if err != nil || version < 1 {
		s.serveError(w, r, errNotFound)
		return
	}
	name := r.PathValue("page")
	key := pageKey{template: fmt.Sprint("legal ", name, " ", version), event: e, language: pickLanguage(w, r)}
	rendered, ok := s.rendered.Get(key)
	if !ok {
		v, err := s.loadLegalPage(r.Context(), s.newView(e, key.language), name, version)
		if errors.Is(err, errExternalPage) {
			http.Redirect(w, r, v.Page.source.URL, http.StatusFound)
			return
		} else if err != nil {
			s.serveError(w, r, err)
			return
		}
		page := newFile("legal.html", must(render("legal.html", key.language, v)))
		rendered = func() *file { return page }
		s.rendered.Add(key, rendered)
	}
	rendered().serve(w, r, "no-cache")
}

// hasSellerOf reports whether the shop can render e's legal pages for a request that names the given event, or none.
func (s *shop) hasSellerOf(e *event, name string) bool {
	return s.cfg.API != "" && (name == "" || name == e.Slug || name == e.ID || !s.cfg.AllEvents && name == s.cfg.Event)
}

// redirectToLegalText sends the visitor to the API's plain text. Mails link to the shop for every event, also for those
// that it does not serve.
func (s *shop) redirectToLegalText(w http.ResponseWriter, r *http.Request, name string) {
	if !eventName.MatchString(name) {
		s.serveError(w, r, errNotFound)
		return
	}
	path := "/v1/events/" + name + "/seller/pages/" + url.PathEscape(r.PathValue("page"))
	if version := r.URL.Query().Get("version"); version != "" {
		path += "?version=" + url.QueryEscape(version)
	}
	http.Redirect(w, r, path, http.StatusFound)
}

var errExternalPage = errors.New("the page is on the seller's site")

func (s *shop) loadLegalPage(ctx context.Context, v view, name string, version int) (l legalView, err error) {
	ctx, cancel := withEventTimeout(ctx)
	defer cancel()
	l = legalView{view: v, Version: v.About.Seller}
	if version != l.Version.Version { // only the current version's pages are few enough to need no limit
		if !s.lookups.allow() {
			return l, errTooManyLookups
		}
		if l.Version, err = s.fetchSellerVersion(ctx, v.Event, version); err != nil {
			return l, err
		}
	}
	for _, p := range l.Version.legalPages() {
		if p.Name == name {
			l.Page = p
		}
	}
	if l.Page.source.URL != "" {
		return l, errExternalPage
	} else if l.Page.source.Path == "" {
		return l, errNotFound
	}
	res, err := s.api.do(ctx, apiRequest{path: l.Page.source.Path})
	if err == nil && res.status != http.StatusOK {
		err = fmt.Errorf("the API responded with status %d", res.status)
	}
	for paragraph := range strings.SplitSeq(string(res.body), "\n\n") {
		l.Paragraphs = append(l.Paragraphs, splitLinks(paragraph))
	}
	return l, err
}
