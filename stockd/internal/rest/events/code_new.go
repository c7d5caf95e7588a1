package events

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// batchCodesMax is the maximum number of codes in a batch.
const batchCodesMax = 50_000

type codesBody struct {
	Name   string    `json:"name"`
	Count  int32     `json:"count,omitempty"`
	Codes  []string  `json:"codes,omitempty"`
	Terms  codeTerms `json:"terms"`
	Reason rest.Text `json:"reason,omitempty"`
}

// newBatch is a validated batch of sale codes that is not stored yet. The plains field holds the normalized form of
// each code.
type newBatch struct {
	ledger.CodeBatch
	codes, plains []string
}

// CreateCodes handles POST /v1/events/{ev}/codes.
func (s *Server) CreateCodes(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var body codesBody
	if err := s.decodeLarge(w, r, rest.VenueBody{To: &body, Zone: ev.TimeZone}); err != nil {
		return err
	}
	dry, err := rest.IsDryRun(r)
	if err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/key", key.ID[:]), "codes.create", ev.ID.String(), body)
	if err != nil {
		return err
	}
	if !rest.IsSlug(body.Name) {
		return problem.InvalidField("/name", "Name the batch: lower case letters, digits and dashes, at most 63.")
	}
	id := rest.HashID("codes", req.Scope[:], req.Key[:], req.Fingerprint[:])
	switch before, err := s.Node.CodeBatches(r.Context(), ev.Number, body.Name); {
	case err != nil:
		return err
	case len(before) > 0 && before[0].ID == id:
		rest.MarkReplayed(w)
		return s.writeCodes(w, r, ev, &before[0])
	case len(before) > 0:
		return problem.New(problem.NameTaken, fmt.Sprintf("The event has a batch %q. Choose another name.", body.Name))
	}
	batch, err := s.newBatch(r.Context(), ev, &body)
	if err != nil {
		return err
	}
	if batch.Terms.Places > 0 {
		if err := s.requireRoom(r.Context(), ev.Room, key.Organiser); err != nil {
			return err
		}
		batch.Terms.ByOperator = key.Organiser == ""
	}
	if batch.ID = id; !dry {
		if err := s.storeBatch(r.Context(), ev, batch); err != nil {
			return err
		}
		terms, _ := json.Marshal(newCodeTerms(ev, &batch.Terms)) // cannot fail: the terms were decoded from JSON
		s.Audit(r, key, "codes.create", rest.PrefixEvent+ev.ID.String(),
			rest.WithReason(fmt.Sprintf("%s: %d codes, %s", batch.Name, batch.Count, terms), body.Reason))
	}
	doc := newBatchDoc(ev, &batch.CodeBatch)
	doc.Warnings = s.batchWarnings(r.Context(), ev, &body)
	for _, code := range batch.codes {
		doc.Codes = append(doc.Codes, saleCodeDoc{Code: code})
	}
	return rest.WriteJSON(w, http.StatusCreated, doc)
}

// newBatch validates a request for a batch of sale codes against the event and its existing codes, and returns the
// batch to store. Random codes are generated later, by storeBatch.
func (s *Server) newBatch(ctx context.Context, ev *rest.Event, b *codesBody) (*newBatch, error) {
	if !ev.CancelledAt.IsZero() {
		return nil, endProblem(ledger.ErrEventCancelled, "codes")
	}
	var f problem.FieldErrors
	batch := &newBatch{CodeBatch: ledger.CodeBatch{Name: b.Name, Terms: s.readCodeTerms(&b.Terms, ev, &f),
		CreatedAt: s.Now(), Count: b.Count + int32(len(b.Codes))}}
	b.Reason.CheckLength("/reason", 0, rest.ReasonMax, &f)
	switch {
	case (b.Count == 0) == (len(b.Codes) == 0):
		f.Add("/count", "Send either count, for random codes, or your own codes.")
	case batch.Count < 1 || batch.Count > batchCodesMax:
		f.Add("/count", "A batch has 1 to %d codes. Create several batches for more.", batchCodesMax)
	default:
		batch.addOwn(b.Codes, &f)
	}
	if len(f) == 0 && len(b.Codes) > 0 {
		taken, err := s.Node.CodesTaken(ctx, ev.Number, batch.plains)
		if err != nil {
			return nil, err
		}
		for _, c := range taken {
			i := slices.Index(batch.plains, c.Plain)
			f.Add("/codes/"+strconv.Itoa(i), "The batch %q has the code %q already.", c.Name, batch.codes[i])
		}
	}
	if len(f) > 0 {
		return nil, problem.Validation(f...)
	}
	return batch, nil
}

// addOwn validates and adds the codes that the organiser supplied.
func (b *newBatch) addOwn(codes []string, f *problem.FieldErrors) {
	seen := make(map[string]string, len(codes))
	for i, code := range codes {
		plain, ok := rest.NormalizeSaleCode(code)
		if first, twice := seen[plain]; !ok {
			f.Add("/codes/"+strconv.Itoa(i), "%.60q is not a valid code: use %d to %d of the letters A to Z and digits. "+
				"Shorter codes could be guessed.", code, rest.SaleCodeMin, rest.SaleCodeMax)
		} else if twice {
			f.Add("/codes/"+strconv.Itoa(i), "%q is the same code as %q: case, spaces and dashes do not count, O is 0, "+
				"and I and L are 1.", code, first)
		}
		seen[plain] = code
		groups := strings.FieldsFunc(code, func(c rune) bool { return c <= '-' || c > 'z' })
		b.codes, b.plains = append(b.codes, strings.Join(groups, "-")), append(b.plains, plain)
	}
}

func (s *Server) storeBatch(ctx context.Context, ev *rest.Event, b *newBatch) error {
	for len(b.codes) < int(b.Count) {
		code := pass.NewSaleCode()
		b.codes, b.plains = append(b.codes, code), append(b.plains, pass.PlainSaleCode(code))
	}
	err := s.Node.CodesInsert(ctx, ev.Number, b.CodeBatch, b.codes, b.plains)
	if errors.Is(err, ledger.ErrExists) { // the retry reports the conflicting name or code
		return problem.New(problem.KeyInFlight, "Another request created codes concurrently. Retry the request with the "+
			"same key.").WithRetryAfter(problem.Jitter(problem.BusyRetry))
	}
	return err
}

func (s *Server) batchWarnings(ctx context.Context, ev *rest.Event, b *codesBody) (list []string) {
	if len(b.Codes) > 0 {
		list = append(list, "Words and serial numbers can be guessed. Use random codes for anything of value.")
	}
	if len(b.Codes) == 1 && b.Terms.Uses == nil {
		list = append(list, "The code is valid for one ticket. Allow more uses, or 0 for no limit.")
	}
	if b.Terms.Presale && ev.State == rest.StateDraft {
		list = append(list, "The event is a draft, so the codes do not work yet. Once you open sales, they work at once, "+
			"and everybody else waits for the start of sales.")
	}
	if b.Terms.Places > 0 {
		if known, err := s.Node.RoomKnown(ctx, ev.Room); err == nil && !known {
			list = append(list, fmt.Sprintf("No edge has shared the room %q with the nodes yet. Until one does, the codes "+
				"cannot skip the queue.", ev.Room))
		}
	}
	return list
}
