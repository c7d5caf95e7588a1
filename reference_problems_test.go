package ticketrush

import (
	"cmp"
	"fmt"
	"go/ast"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"ticketrush/internal/doctest"
)

const problemsIntro = `# Problem types
Nodes and edges report errors as problem documents (RFC 9457), with the media type ~application/problem+json~:

~~~json
{"type": "/problems/seat-taken", "title": "…", "status": 409, "detail": "…",
 "conflicts": ["N-1-1"], "alternatives": ["N-1-2"]}
~~~

| field | meaning |
|---|---|
| ~type~ | ~/problems/~ followed by a name from the tables below (except for ~about:blank~). It is stable, so programs should test this field |
| ~status~ | the HTTP status |
| ~title~, ~detail~ | a summary and the specific cause, for humans. The wording may change |
| ~errors~ | for invalid input to a node: a list of ~pointer~ (a JSON pointer, parameter or header) and ~detail~ |
| ~retry_after_ms~, ~next_poll_ms~ | the delay before a retry, from a node and from an edge respectively |
| ~join~ | the URL at which to join the queue |

The schema ~Problem~ in the OpenAPI document (~stockd openapi~) has all fields that nodes send.

## Retrying
| response | action |
|---|---|
| none, 429, 503, or 409 ~key-in-flight~ | retry with the same ~Idempotency-Key~, after ~Retry-After~ seconds or the more precise ~X-Stockd-Retry-After-Ms~ |
| 503 ~ledger-halted~ | do not retry automatically: [sales are halted](../own-shop/api.md#halted-sales) until the operator acts |
| 429 ~queued~ | [join the queue](../waiting-room/integrate.md), and retry with the pass |
| a response with ~next_ask_s~ | the visitor is on the waitlist: send the hold again after that many seconds, with a new key |
| other 4xx | correct the request, and send it with a new key |
`

// apiProblemMeanings describes each problem type of the API.
var apiProblemMeanings = map[string]string{
	"malformed":              "The body, a parameter or a header cannot be parsed.",
	"key-missing":            "The `Idempotency-Key` header is missing or invalid.",
	"unauthorized":           "The API key is missing, unknown, expired or revoked, or a webhook's signature is invalid.",
	"door-link-invalid":      "The door link is missing, unknown, revoked or expired. `reason` has the cause.",
	"door-mismatch":          "The scans were made for another event, or only one side is a rehearsal.",
	"account-token":          "The account token is required but missing, or it is invalid. `reason` has the cause.",
	"admission-required":     "The request has no valid pass for the event's room. `join` has the queue's URL.",
	"code-refused":           "The sale code is missing or not valid for this request. `reason` has the cause.",
	"forbidden":              "The caller lacks the role or permission for this operation.",
	"hold-not-yours":         "The token of the hold, order or ticket is missing or invalid.",
	"not-found":              "The path or resource does not exist, or is not visible to the caller.",
	"method-not-allowed":     "The path does not support the method. The `Allow` header lists those that it does.",
	"not-acceptable":         "No supported media type matches the `Accept` header.",
	"all-held":               "All matching tickets are held, but some may return. `free_estimate_s` estimates when.",
	"illegal-transition":     "The current state does not allow the operation. See `from`, `event` and `allowed`.",
	"key-in-flight":          "A request with the same idempotency key is still in flight.",
	"limit-reached":          "The hold would exceed a purchase limit. See `dimension`, `limit` and `used`.",
	"invoice-issued":         "The order's invoice is issued, so its billing details cannot change.",
	"consent-required":       "The order lacks consent to the seller's current terms. See `reason` and `version`.",
	"mail-refused":           "No mail can be sent. `reason` has the cause.",
	"till-entry-rejected":    "The amount exceeds the takings or the debt, or the entry cannot be reversed.",
	"outcome-conflict":       "The outcome was reported before, or contradicts the payment's state. See `reason`.",
	"reference-taken":        "Another external payment or till entry has this reference.",
	"upgrade-pending":        "The feature needs `stockd migrate --finalize`.",
	"name-missing":           "The ticket needs a holder's name first.",
	"name-taken":             "The name is already in use.",
	"not-enough":             "Too few seats or units are free for an allocation move or a change of capacity.",
	"not-on-sale":            "The event is not on sale. See `state`, `opens_at` and `sales_until`.",
	"not-together":           "Not enough adjacent seats are free. `largest_run` is the largest party that fits.",
	"payment-mismatch":       "The payment does not match the order, or is below the provider's minimum.",
	"seat-taken":             "A requested seat is not free. See `conflicts` and `alternatives`.",
	"slug-taken":             "A different event already has the slug.",
	"sold-out":               "All matching tickets are sold.",
	"ticket-refused":         "The ticket cannot be named, transferred or refunded. `reason` has the cause.",
	"too-many-attempts":      "The order has used all of its payment attempts.",
	"would-orphan":           "The selection would leave a single empty seat. See `suggestions`.",
	"access-ended":           "Access with this token or link has expired.",
	"cursor-expired":         "Entries of the feed after this cursor have been deleted.",
	"feed-reset":             "The ledger was restored or has lost commits since the feed issued this cursor.",
	"feed-disabled":          "No node has enabled the feed.",
	"hold-expired":           "The hold has expired.",
	"stale-version":          "The resource has changed since the version in `If-Match`. See `version` and `changes`.",
	"too-large":              "The body exceeds the operation's size limit.",
	"unsupported-media-type": "The operation does not accept the body's `Content-Type`.",
	"wrong-node":             "Another node owns the partition. Sent only to clients that set `X-Stockd-Direct`.",
	"invalid":                "A field, parameter or header is invalid. See `errors`.",
	"key-reused":             "The idempotency key was already used with a different request.",
	"precondition-required":  "The operation needs an `If-Match` header.",
	"rate-limited":           "The caller has exceeded its rate limit.",
	"internal":               "An unexpected error. `instance` identifies its entry in the node's log.",
	"ledger-halted":          "The ledger has lost commits, and sales are halted.",
	"ledger-unavailable":     "The database is unavailable.",
	"limit-busy":             "Other holds of the same buyer are in flight, and decide whether the limit is reached.",
	"overloaded":             "The request was rejected by load shedding or a concurrency limit.",
	"segment-moving":         "The partition is changing owners, or its owner is unreachable.",
}

type problemType struct {
	name, meaning string
	status        int
}

// TestReferenceProblems generates the page of problem types. It reads both catalogs from the source, because no
// package can import both of the internal packages.
func TestReferenceProblems(t *testing.T) {
	var api, edge []problemType
	for _, s := range sources(t) {
		for n := range ast.Preorder(s.file) {
			call, ok := n.(*ast.CallExpr)
			if !ok || s.isTest || fmt.Sprint(call.Fun) != "define" {
				continue
			}
			e := &evaluator{}
			switch s.dir {
			case "stockd/internal/rest/problem": // define(name, status, title)
				name := e.string(call.Args[0])
				api = append(api, problemType{name, apiProblemMeanings[name], e.httpStatus(call.Args[1])})
			case "caddymodule/internal/problem": // define(when, Document{...})
				doc := e.fields(call.Args[1])
				name := strings.TrimPrefix(e.string(doc["Type"]), "/problems/")
				edge = append(edge, problemType{name, e.string(call.Args[0]), e.httpStatus(doc["Status"])})
			}
			if e.err != nil {
				t.Errorf("%s: %v", s.set.Position(call.Pos()), e.err)
			}
		}
	}
	if len(api) != len(apiProblemMeanings) || len(edge) == 0 {
		t.Errorf("found %d API types and %d edge types; apiProblemMeanings has %d", len(api), len(edge),
			len(apiProblemMeanings))
	}
	var page doctest.Page
	page.Printf("%s", strings.ReplaceAll(problemsIntro, "~", "`"))
	page.Printf("\n## API\nNodes send these types, and the `stockd` directive passes them on.\n")
	writeProblems(t, &page, api)
	page.Printf("\n## Edge\nThe waiting room sends these types. Some have several causes.\n")
	writeProblems(t, &page, edge)
	page.Check(t, "docs/reference/problems.md")
}

func writeProblems(t *testing.T, page *doctest.Page, types []problemType) {
	t.Helper()
	slices.SortStableFunc(types, func(a, b problemType) int { return cmp.Compare(a.name, b.name) })
	page.Table("type", "status", "meaning")
	for _, p := range types {
		page.Row(doctest.Code(p.name), strconv.Itoa(p.status), doctest.Require(t, "problem type "+p.name, p.meaning))
	}
}

// httpStatus evaluates an error status constant of net/http, such as http.StatusNotFound.
func (e *evaluator) httpStatus(x ast.Expr) int {
	if selector, ok := x.(*ast.SelectorExpr); ok {
		for status := 400; status < 600; status++ {
			if selector.Sel.Name == "Status"+strings.ReplaceAll(http.StatusText(status), " ", "") {
				return status
			}
		}
	}
	e.fail(x)
	return 0
}
