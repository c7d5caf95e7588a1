package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"ticketrush/ledger"
)

// differencesTold bounds the differences that one sentence names.
const differencesTold = 40

// differenceDoc is a difference with the person who made it.
type differenceDoc struct {
	ledger.Difference
	By string `json:"by"`
}

func (s *server) patchEvent(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	var body eventChangeBody
	if err := s.decodeLarge(w, r, venueBody{&body, ev.TimeZone}); err != nil {
		return err
	}
	if ev, err = s.current(r.Context(), ev); err != nil {
		return err
	}
	next, change, wrong := s.planChange(ev, &body)
	req, err := request(r, hashed("scope/key", key.ID[:]), "event.change", ev.ID.String(), body)
	var version int32
	if err == nil {
		version, err = ifMatch(r, ev)
	}
	change.Request, change.Actor = hashed("change", req.Scope[:], req.Key[:], req.Fingerprint[:]), key.Person
	switch {
	case wrong != nil && (err != nil || version == ev.Version): // on another version the conflict explains more
		return wrong
	case err != nil:
		return err
	case !ev.CancelledAt.IsZero():
		return endProblem(ledger.ErrEventCancelled, valueOr(body.State, "change"))
	case version+1 == ev.Version && wrong == nil && len(change.Differences) == 0: // this very change was made before
		replayed(w)
		return s.answerChange(w, ev, nil, nil)
	case version != ev.Version:
		return s.changedSince(w, r, ev, version, &change)
	}
	dry, err := dryRun(r)
	if err != nil {
		return err
	}
	if err := s.checkDiscounts(r.Context(), ev, next); err != nil {
		return err
	}
	warnings := s.changeWarnings(ev, next, &body)
	if dry {
		return s.answerChange(w, next, change.Differences, warnings)
	}
	made, err := s.Node.UpdateEvent(r.Context(), next.node(), change)
	if errors.Is(err, ledger.ErrStale) {
		return s.changedSince(w, r, ev, version, &change)
	}
	if err != nil {
		return err
	}
	s.audit(r, key, "event.change", prefixEvent+ev.ID.String(), withReason(changeDetail(change.Differences), body.Reason))
	return s.answerChange(w, (*event)(made), change.Differences, warnings)
}

// decodeLarge reads a JSON body that may have a picture or a list of codes. The caller has checked the API key.
func (s *server) decodeLarge(w http.ResponseWriter, r *http.Request, to any) error {
	const most = 4 << 20
	return s.uploads.parse(w, r, most, []string{"application/json"}, func(body []byte, _ string) error {
		return decodeJSON(body, to)
	})
}

// current is the event as the ledger has it now.
func (s *server) current(ctx context.Context, ev *event) (*event, error) {
	e, err := s.Node.CurrentEvent(ctx, ev.Number)
	return (*event)(e), err
}

func (s *server) answerChange(w http.ResponseWriter, ev *event, changes []ledger.Difference, warnings []string) error {
	doc := s.eventDoc(ev)
	doc.Changes, doc.Warnings = changes, warnings
	w.Header().Set("ETag", ev.version())
	return answer(w, http.StatusOK, doc)
}

// changedSince answers a change that was decided on an earlier version: as a replay if it is among the later changes,
// else with those.
func (s *server) changedSince(w http.ResponseWriter, r *http.Request, ev *event, version int32,
	mine *ledger.EventChange) error {
	changes, err := s.Node.EventChanges(r.Context(), ev.Number, version)
	if err != nil {
		return err
	}
	if ev, err = s.current(r.Context(), ev); err != nil {
		return err
	}
	docs, words := []differenceDoc{}, []string{}
	for _, c := range changes {
		if c.Request == mine.Request {
			replayed(w)
			return s.answerChange(w, ev, c.Differences, nil)
		}
		for _, d := range c.Differences {
			if docs = append(docs, differenceDoc{d, c.Actor}); len(words) < differencesTold {
				words = append(words, fmt.Sprintf("%s changed %s from %.60q to %.60q.", c.Actor, d.Member, d.From, d.To))
			}
		}
	}
	if int(ev.Version-version) > len(changes) {
		words = append(words, "Its date or its stock has changed: see its list of changes.")
	}
	return refuse(kindStaleVersion, strings.Join(append(words, "Read the event again and decide anew."), " ")).
		with("version", ev.Version).with("changes", docs)
}

// changeDetail is what the audit log says of a change.
func changeDetail(differences []ledger.Difference) string {
	var words []string
	for _, d := range differences {
		switch {
		case d.Member == "state":
			words = append(words, d.To)
		case d.To == "":
			words = append(words, "no "+d.Member)
		default:
			words = append(words, fmt.Sprintf("%s %.200s", d.Member, d.To))
		}
	}
	return strings.Join(words, ", ")
}

// sameAsCreated reports whether the event was created by the same request as want, before it was changed.
func (s *server) sameAsCreated(ctx context.Context, ev *event, want *newEvent) (bool, error) {
	if ev.same(want) {
		return true, nil
	}
	changes, err := s.Node.EventChanges(ctx, ev.Number, 0)
	if err != nil || len(changes) == 0 {
		return false, err
	}
	first, sent := ev.members(), want.members()
	for _, c := range slices.Backward(changes) {
		for _, d := range c.Differences {
			first[d.Member] = d.From
		}
	}
	for d, n := range want.limits.all() {
		if name := "limits/" + dimensions[d]; n == nil { // as in limitsBody.allow: the default may have been another
			sent[name] = first[name]
		}
	}
	return len(differences(first, sent)) == 0 && ev.Slug == want.Slug && ev.ChartID == want.ChartID &&
		ev.Room == want.Room && ev.Organiser == want.Organiser && stamp(ev.StartsAt) == stamp(want.StartsAt), nil
}
