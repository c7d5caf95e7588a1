package problem

import (
	"net/http"
	"slices"
)

// Type is a problem type. Its name, status and title are part of the API and never change.
type Type struct {
	Name   string
	Status int
	Title  string
}

// The types of problems, in order of status. openapi.yaml lists them too; a test compares.
var (
	Malformed         = define("malformed", http.StatusBadRequest, "The request cannot be read")
	Invalid           = define("invalid", http.StatusUnprocessableEntity, "The request is not valid")
	KeyMissing        = define("key-missing", http.StatusBadRequest, "The request needs an Idempotency-Key")
	Unauthorized      = define("unauthorized", http.StatusUnauthorized, "Who asks is not known")
	AccountToken      = define("account-token", http.StatusUnauthorized, "The account's token is missing or not accepted")
	CodeRefused       = define("code-refused", http.StatusForbidden, "The sale code is missing or not accepted")
	Forbidden         = define("forbidden", http.StatusForbidden, "This is not allowed")
	AdmissionRequired = define("admission-required", http.StatusForbidden, "A pass of the waiting room is needed")
	NotYours          = define("hold-not-yours", http.StatusForbidden, "The token does not grant access")
	NotFound          = define("not-found", http.StatusNotFound, "There is no such thing")
	MethodNotAllowed  = define("method-not-allowed", http.StatusMethodNotAllowed, "The method is not possible here")
	NotAcceptable     = define("not-acceptable", http.StatusNotAcceptable, "No answer of the wanted type")
	SeatTaken         = define("seat-taken", http.StatusConflict, "A seat is no longer free")
	AllHeld           = define("all-held", http.StatusConflict, "Everything is held at the moment")
	SoldOut           = define("sold-out", http.StatusConflict, "Sold out")
	NotEnough         = define("not-enough", http.StatusConflict, "Too few places are free")
	NotTogether       = define("not-together", http.StatusConflict, "No seats together for a party of this size")
	WouldOrphan       = define("would-orphan", http.StatusConflict, "The choice would leave a single seat")
	LimitReached      = define("limit-reached", http.StatusConflict, "The limit per buyer is reached")
	IllegalTransition = define("illegal-transition", http.StatusConflict, "Not possible in the present state")
	NotOnSale         = define("not-on-sale", http.StatusConflict, "The event is not on sale")
	SlugTaken         = define("slug-taken", http.StatusConflict, "The slug is another event's")
	NameTaken         = define("name-taken", http.StatusConflict, "The name is in use")
	PaymentMismatch   = define("payment-mismatch", http.StatusConflict, "The payment does not fit the order")
	TooManyAttempts   = define("too-many-attempts", http.StatusConflict,
		"The order was tried to be paid as often as it may")
	TicketRefused        = define("ticket-refused", http.StatusConflict, "The ticket stays as it is")
	NameMissing          = define("name-missing", http.StatusConflict, "The ticket needs a name first")
	MailRefused          = define("mail-refused", http.StatusConflict, "Nothing can be mailed")
	KeyInFlight          = define("key-in-flight", http.StatusConflict, "The first request with this key is still running")
	HoldExpired          = define("hold-expired", http.StatusGone, "The hold has expired")
	AccessEnded          = define("access-ended", http.StatusGone, "The link to this has ended")
	StaleVersion         = define("stale-version", http.StatusPreconditionFailed, "It has changed since")
	TooLarge             = define("too-large", http.StatusRequestEntityTooLarge, "The body is too large")
	UnsupportedMediaType = define("unsupported-media-type", http.StatusUnsupportedMediaType,
		"The body is of a type that is not understood")
	WrongNode            = define("wrong-node", http.StatusMisdirectedRequest, "Another node owns it")
	KeyReused            = define("key-reused", http.StatusUnprocessableEntity, "The key was used with another payload")
	PreconditionRequired = define("precondition-required", http.StatusPreconditionRequired, "The request needs If-Match")
	RateLimited          = define("rate-limited", http.StatusTooManyRequests, "Too many requests")
	Internal             = define("internal", http.StatusInternalServerError, "Something went wrong here")
	SegmentMoving        = define("segment-moving", http.StatusServiceUnavailable, "Its owner is changing")
	LedgerUnavailable    = define("ledger-unavailable", http.StatusServiceUnavailable, "The ledger cannot be reached")
	LedgerHalted         = define("ledger-halted", http.StatusServiceUnavailable, "Sales are halted")
	Overloaded           = define("overloaded", http.StatusServiceUnavailable, "Too much at once")
	LimitBusy            = define("limit-busy", http.StatusServiceUnavailable,
		"Other holds of the same buyer are being decided")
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
