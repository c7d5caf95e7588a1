package problem

import (
	"net/http"
	"slices"
)

// Type is a problem type. Its name and status are part of the API and never change. The title is a human-readable
// summary.
type Type struct {
	Name   string
	Status int
	Title  string
}

// Problem types, roughly in order of status. A test checks that openapi.yaml lists the same types.
var (
	Malformed         = define("malformed", http.StatusBadRequest, "The request is malformed")
	Invalid           = define("invalid", http.StatusUnprocessableEntity, "The request is not valid")
	KeyMissing        = define("key-missing", http.StatusBadRequest, "The request needs an Idempotency-Key")
	Unauthorized      = define("unauthorized", http.StatusUnauthorized, "Authentication failed")
	AccountToken      = define("account-token", http.StatusUnauthorized, "The account token is missing or invalid")
	DoorLinkInvalid   = define("door-link-invalid", http.StatusUnauthorized, "The door link is missing or invalid")
	CodeRefused       = define("code-refused", http.StatusForbidden, "The sale code is missing or invalid")
	Forbidden         = define("forbidden", http.StatusForbidden, "Permission denied")
	AdmissionRequired = define("admission-required", http.StatusForbidden, "A waiting room pass is required")
	NotYours          = define("hold-not-yours", http.StatusForbidden, "The token does not grant access")
	NotFound          = define("not-found", http.StatusNotFound, "Not found")
	MethodNotAllowed  = define("method-not-allowed", http.StatusMethodNotAllowed, "Method not allowed")
	NotAcceptable     = define("not-acceptable", http.StatusNotAcceptable, "The requested media type is not available")
	SeatTaken         = define("seat-taken", http.StatusConflict, "A seat is no longer free")
	AllHeld           = define("all-held", http.StatusConflict, "All remaining tickets are held")
	SoldOut           = define("sold-out", http.StatusConflict, "Sold out")
	NotEnough         = define("not-enough", http.StatusConflict, "Not enough stock is free")
	NotTogether       = define("not-together", http.StatusConflict, "No seats together for a party of this size")
	WouldOrphan       = define("would-orphan", http.StatusConflict, "The choice would leave a single seat")
	LimitReached      = define("limit-reached", http.StatusConflict, "The purchase limit is reached")
	IllegalTransition = define("illegal-transition", http.StatusConflict, "Not allowed in the current state")
	NotOnSale         = define("not-on-sale", http.StatusConflict, "The event is not on sale")
	SlugTaken         = define("slug-taken", http.StatusConflict, "The slug is in use")
	NameTaken         = define("name-taken", http.StatusConflict, "The name is in use")
	PaymentMismatch   = define("payment-mismatch", http.StatusConflict, "The payment does not match the order")
	TooManyAttempts   = define("too-many-attempts", http.StatusConflict,
		"Too many payment attempts")
	TicketRefused        = define("ticket-refused", http.StatusConflict, "The ticket cannot be changed")
	NameMissing          = define("name-missing", http.StatusConflict, "The ticket needs a name first")
	MailRefused          = define("mail-refused", http.StatusConflict, "The mail cannot be sent")
	InvoiceIssued        = define("invoice-issued", http.StatusConflict, "The invoice is already issued")
	ConsentRequired      = define("consent-required", http.StatusConflict, "The buyer must accept the terms")
	ReferenceTaken       = define("reference-taken", http.StatusConflict, "The payment reference is in use")
	OutcomeConflict      = define("outcome-conflict", http.StatusConflict, "The payment cannot have this outcome")
	TillEntryRejected    = define("till-entry-rejected", http.StatusConflict, "The till entry cannot be recorded")
	UpgradePending       = define("upgrade-pending", http.StatusConflict, "The upgrade is not finalized")
	DoorMismatch         = define("door-mismatch", http.StatusConflict, "The scans belong to another door link")
	FeedDisabled         = define("feed-disabled", http.StatusConflict, "The feed is disabled")
	KeyInFlight          = define("key-in-flight", http.StatusConflict, "The first request with this key is still running")
	HoldExpired          = define("hold-expired", http.StatusGone, "The hold has expired")
	AccessEnded          = define("access-ended", http.StatusGone, "Access has expired")
	CursorExpired        = define("cursor-expired", http.StatusGone, "The cursor has expired")
	FeedReset            = define("feed-reset", http.StatusGone, "The feed was reset")
	StaleVersion         = define("stale-version", http.StatusPreconditionFailed, "The resource has changed")
	TooLarge             = define("too-large", http.StatusRequestEntityTooLarge, "The request body is too large")
	UnsupportedMediaType = define("unsupported-media-type", http.StatusUnsupportedMediaType,
		"Unsupported media type")
	WrongNode            = define("wrong-node", http.StatusMisdirectedRequest, "Another node owns the resource")
	KeyReused            = define("key-reused", http.StatusUnprocessableEntity, "The key was used with another payload")
	PreconditionRequired = define("precondition-required", http.StatusPreconditionRequired, "The request needs If-Match")
	RateLimited          = define("rate-limited", http.StatusTooManyRequests, "Too many requests")
	Internal             = define("internal", http.StatusInternalServerError, "Internal server error")
	SegmentMoving        = define("segment-moving", http.StatusServiceUnavailable, "The segment is moving to another node")
	LedgerUnavailable    = define("ledger-unavailable", http.StatusServiceUnavailable, "The ledger is unavailable")
	LedgerHalted         = define("ledger-halted", http.StatusServiceUnavailable, "Sales are halted")
	Overloaded           = define("overloaded", http.StatusServiceUnavailable, "The server is overloaded")
	LimitBusy            = define("limit-busy", http.StatusServiceUnavailable,
		"Other holds of the same buyer are in flight")
)

// defined holds every problem type. Only define appends to it, during initialization.
var defined []Type

func define(name string, status int, title string) Type {
	t := Type{Name: name, Status: status, Title: title}
	defined = append(defined, t)
	return t
}

// Types returns all problem types, in the order of their declaration.
func Types() []Type { return slices.Clone(defined) }
