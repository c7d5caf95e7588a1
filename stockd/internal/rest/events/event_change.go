package events

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// differencesMax is the maximum number of differences listed in the detail of a StaleVersion problem.
const differencesMax = 40

// differenceDoc is the JSON form of a changed field and the person who changed it.
type differenceDoc struct {
	ledger.Difference
	By string `json:"by"`
}

// ChangeEvent handles PATCH /v1/events/{ev}.
func (s *Server) ChangeEvent(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var body EventChangeBody
	if err := s.decodeLarge(w, r, rest.VenueBody{To: &body, Zone: ev.TimeZone}); err != nil {
		return err
	}
	if ev, err = s.reloadEvent(r.Context(), ev); err != nil {
		return err
	}
	next, change, wrong := s.planChange(ev, &body)
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/key", key.ID[:]), "event.change", ev.ID.String(), body)
	var version int32
	if err == nil {
		version, err = ifMatch(r, ev)
	}
	change.Request, change.Actor = rest.HashID("change", req.Scope[:], req.Key[:], req.Fingerprint[:]), key.Person
	switch {
	case wrong != nil && (err != nil || version == ev.Version): // if the version is stale, report the conflict instead
		return wrong
	case err != nil:
		return err
	case !ev.CancelledAt.IsZero():
		return endProblem(ledger.ErrEventCancelled, rest.ValueOr(body.State, "change"))
	case version+1 == ev.Version && wrong == nil && len(change.Differences) == 0: // a retry of the latest change
		rest.MarkReplayed(w)
		return s.writeChange(w, ev, nil, nil)
	case version != ev.Version:
		return s.replayOrConflict(w, r, ev, version, &change)
	}
	dry, err := rest.IsDryRun(r)
	if err != nil {
		return err
	}
	if err := s.checkDiscounts(r.Context(), ev, next); err != nil {
		return err
	}
	warnings := append(s.changeWarnings(ev, next, &body), s.pictureWarnings(change.Picture)...)
	if dry {
		return s.writeChange(w, next, change.Differences, warnings)
	}
	made, err := s.Node.UpdateEvent(r.Context(), next.NodeEvent(), change)
	if errors.Is(err, ledger.ErrStale) {
		return s.replayOrConflict(w, r, ev, version, &change)
	}
	if err != nil {
		return err
	}
	s.Audit(r, key, "event.change", rest.PrefixEvent+ev.ID.String(),
		rest.WithReason(changeDetail(change.Differences), body.Reason))
	return s.writeChange(w, (*rest.Event)(made), change.Differences, warnings)
}

// decodeLarge decodes a JSON body that may contain an image or a list of codes. The caller must have checked the API
// key.
func (s *Server) decodeLarge(w http.ResponseWriter, r *http.Request, to any) error {
	const limit = 4 << 20
	return s.Uploads.Parse(w, r, limit, []string{"application/json"}, func(body []byte, _ string) error {
		return rest.DecodeJSON(body, to)
	})
}

// reloadEvent reads the event from the ledger, bypassing the catalog.
func (s *Server) reloadEvent(ctx context.Context, ev *rest.Event) (*rest.Event, error) {
	e, err := s.Node.CurrentEvent(ctx, ev.Number)
	return (*rest.Event)(e), err
}

func (s *Server) writeChange(w http.ResponseWriter, ev *rest.Event, changes []ledger.Difference,
	warnings []string) error {
	doc := s.eventDoc(ev)
	doc.Changes, doc.Warnings = changes, warnings
	w.Header().Set("ETag", versionTag(ev))
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// replayOrConflict handles a change request that is based on an outdated version of the event. If the request is a
// retry of a change made since that version, it replays the original response. Otherwise it returns a StaleVersion
// problem that lists the changes since that version.
func (s *Server) replayOrConflict(w http.ResponseWriter, r *http.Request, ev *rest.Event, version int32,
	mine *ledger.EventChange) error {
	changes, err := s.Node.EventChanges(r.Context(), ev.Number, version)
	if err != nil {
		return err
	}
	if ev, err = s.reloadEvent(r.Context(), ev); err != nil {
		return err
	}
	docs, words := []differenceDoc{}, []string{}
	for _, c := range changes {
		if c.Request == mine.Request {
			rest.MarkReplayed(w)
			return s.writeChange(w, ev, c.Differences, nil)
		}
		for _, d := range c.Differences {
			if docs = append(docs, differenceDoc{d, c.Actor}); len(words) < differencesMax {
				words = append(words, fmt.Sprintf("%s changed %s from %.60q to %.60q.", c.Actor, d.Member, d.From, d.To))
			}
		}
	}
	if int(ev.Version-version) > len(changes) {
		words = append(words, "The event's date or stock has changed: see its list of changes.")
	}
	return problem.New(problem.StaleVersion, strings.Join(append(words, "Reload the event and review your change."), " ")).
		With("version", ev.Version).With("changes", docs)
}

// changeDetail summarizes a change for the audit log.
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

// sameAsCreated reports whether a create request matches the event as it was originally created, before any later
// changes.
func (s *Server) sameAsCreated(ctx context.Context, ev *rest.Event, want *newEvent) (bool, error) {
	if sameEvent(ev, want) {
		return true, nil
	}
	changes, err := s.Node.EventChanges(ctx, ev.Number, 0)
	if err != nil || len(changes) == 0 {
		return false, err
	}
	first, sent := auditFields(ev), auditFields(&want.Event)
	for _, c := range slices.Backward(changes) {
		for _, d := range c.Differences {
			first[d.Member] = d.From
		}
	}
	for d, n := range want.limits.all() {
		if name := "limits/" + rest.DimensionNames[d]; n == nil { // see limitsBody.matches: the default may have differed
			sent[name] = first[name]
		}
	}
	return len(differences(first, sent)) == 0 && ev.Slug == want.Slug && ev.ChartID == want.ChartID &&
		ev.Room == want.Room && ev.Organiser == want.Organiser && ev.Settings.Goods == want.Settings.Goods &&
		rest.FormatTime(ev.StartsAt) == rest.FormatTime(want.StartsAt), nil
}
