package problem

import "net/http"

// Entry documents one error response of the edge: its problem document, and when it is sent.
type Entry struct {
	Document
	When string // the condition under which the edge sends the document
}

// Catalog lists every problem that the edge sends to clients, sorted by type. A type can have several entries. The
// edge may replace an entry's Title and Detail with more specific ones.
var Catalog []Entry

// define adds a document to the Catalog and returns it.
func define(when string, d Document) Document {
	Catalog = append(Catalog, Entry{d, when})
	return d
}

// The problem documents (RFC 9457) with which the edge rejects requests. Each is listed in the Catalog.
var (
	AccessCode = define("The access code is wrong, revoked or used up.", Document{
		Type: "/problems/access-code", Status: http.StatusForbidden,
		Title: "This access code does not work",
	})
	AdmissionRequired = define("A protected request other than GET or HEAD has no valid pass.", Document{
		Type: "/problems/admission-required", Status: http.StatusForbidden,
		Title:  "You need to pass the waiting room first",
		Detail: "Join the line, wait for your turn, claim a pass, and send the request again with it.",
	})
	PassInvalid = define("The endpoint needs a valid pass.", Document{
		Type: "/problems/admission-required", Status: http.StatusUnauthorized,
		Title: "Your pass is missing or has expired",
	})
	AdmissionRevoked = define("The site revoked the admission with Wr-Command.", Document{
		Type: "/problems/admission-revoked", Status: http.StatusForbidden,
		Title:  "The site ended your admission",
		Detail: "Contact the organiser and quote your reference: the first eight digits of your place's id.",
	})
	CrossOrigin = define("A POST came from an origin that is not listed in origins.", Document{
		Type: "/problems/cross-origin", Status: http.StatusForbidden,
		Title:  "This must come from the site itself",
		Detail: "To allow another origin, list it in the room's option origins.",
	})
	ForwardAuth = define("A forward-auth request came from an untrusted or misconfigured proxy.", Document{
		Type: "/problems/forward-auth", Status: http.StatusForbidden,
		Title: "This endpoint is for a trusted proxy",
	})
	HandoverBusy = define("Handovers are rate limited.", Document{
		Type: "/problems/handover-busy", Status: http.StatusServiceUnavailable, NextPollMs: 5000,
		Title: "Places cannot be moved right now",
		Detail: "Too many wrong codes were tried, or too many places are being moved. Try again in a moment. Your place " +
			"is safe.",
	})
	HandoverCode = define("The handover code is wrong, used or expired.", Document{
		Type: "/problems/handover-code", Status: http.StatusForbidden,
		Title: "This code does not work",
		Detail: "It is mistyped, used or expired. Get a new one on the device that has the place: it works once, " +
			"within five minutes.",
	})
	HandoverLimit = define("The place has reached the maximum number of handovers.", Document{
		Type: "/problems/handover-limit", Status: http.StatusConflict,
		Title:  "This place cannot be moved again",
		Detail: "It has reached the limit of moves. It still works on the device that has it.",
	})
	Invalid = define("The request body is malformed.", Document{
		Type: "/problems/invalid", Status: http.StatusBadRequest,
		Title: "The request cannot be read",
	})
	TooLarge = define("The request body exceeds the size limit.", Document{
		Type: "/problems/invalid", Status: http.StatusRequestEntityTooLarge,
		Title: "The request cannot be read",
	})
	LongestStay = define("The pass cannot be renewed any further.", Document{
		Type: "/problems/longest-stay", Status: http.StatusConflict,
		Title: "You have used all your extra time",
		Detail: "The pass is valid until it expires. After that, claim again: " +
			"while others wait, your place is at the end of the line.",
	})
	MethodNotAllowed = define("The endpoint does not support the method.", Document{
		Type: "/problems/method-not-allowed", Status: http.StatusMethodNotAllowed,
		Title: "Method not allowed",
	})
	NoDraw = define("No draw has been held, or the place was not in it.", Document{
		Type: "/problems/no-draw", Status: http.StatusNotFound,
		Title: "There is no proof of a draw for this place",
	})
	NoLog = define("The audit log has no such file.", Document{
		Type: "/problems/no-log", Status: http.StatusNotFound,
		Title: "The room's log has no such part",
		Detail: "There are log/checkpoint, log/key, log/draw, and the tiles of https://c2sp.org/tlog-tiles up to the " +
			"checkpoint's size.",
	})
	NoPlace = define("The request has no valid place.", Document{
		Type: "/problems/no-place", Status: http.StatusUnauthorized,
		Title:  "You have no place in this line",
		Detail: "Join first. Places of an earlier edition are no longer valid.",
	})
	UnknownAsset = define("The asset is not part of this version of the waiting page.", Document{
		Type: "/problems/not-found", Status: http.StatusNotFound,
		Title: "No such file in this version of the page",
	})
	UnknownEndpoint = define("The path names no endpoint of the room.", Document{
		Type: "/problems/not-found", Status: http.StatusNotFound,
		Title: "No such endpoint of the waiting room",
	})
	PlaceInside = define("A device in the handover has a valid pass.", Document{
		Type: "/problems/place-inside", Status: http.StatusConflict,
		Title:  "This place is in use",
		Detail: "A place can move only while neither device has a valid pass.",
	})
	PlaceMoved = define("The place was handed over to another device.", Document{
		Type: "/problems/place-moved", Status: http.StatusForbidden,
		Title:  "This place was moved to another device",
		Detail: "Continue there. To move it back, get a code there and use it here.",
	})
	OtherBrowser = define("The place is bound to another browser's key.", Document{
		Type: "/problems/place-of-another-browser", Status: http.StatusForbidden,
		Title: "This place belongs to another browser",
		Detail: "Its key never leaves the browser that joined. Continue there, or join again with {\"anew\": true}, at " +
			"the end of the line.",
	})
	PlaceUnsettled = define("The place offered for handover has not passed the bot filter yet.", Document{
		Type: "/problems/place-unsettled", Status: http.StatusConflict,
		Title:  "This place cannot be moved yet",
		Detail: "It does not count yet. Retry when join or place reports it as settled. It keeps its rank on this device.",
	})
	ProofInvalid = define("The signature does not verify with the key of the place.", Document{
		Type: "/problems/proof-invalid", Status: http.StatusForbidden,
		Title: "The signature is wrong",
	})
	ProofRequired = define("A request for a bound place lacks the signature of a current challenge.", Document{
		Type: "/problems/proof-required", Status: http.StatusUnauthorized,
		Title: "Sign the challenge with the key of your browser",
	})
	CookieRequired = define("The client keeps no cookies, and the share of the room for such clients is used up.",
		Document{
			Type: "/problems/queued", Status: http.StatusTooManyRequests, NextPollMs: 1000,
			Title: "The waiting room needs a cookie",
			Detail: "The share of the room for clients without cookies is used up. Keep cookies, or join and claim a pass. " +
				"A webhook or a monitor needs a bypass.",
		})
	Crawler = define("A search crawler requests a protected page.", Document{
		Type: "/problems/queued", Status: http.StatusServiceUnavailable,
		Title:  "People are waiting in line for this page",
		Detail: "Crawlers get no place. Come back later.",
	})
	Prefetch = define("A browser prefetches a protected page without a pass, with queue when_full.", Document{
		Type: "/problems/queued", Status: http.StatusServiceUnavailable,
		Title: "A prefetch gets no pass",
	})
	Queued = define("An API client requests a protected path without a pass.", Document{
		Type: "/problems/queued", Status: http.StatusTooManyRequests,
		Title: "You are in the waiting room",
		Detail: "This response comes from the waiting room, not the site. Join the queue, and claim a pass when it is " +
			"your turn. A monitor of the site needs a bypass.",
	})
	Ended = define("An API client requests a protected path after the sale.", Document{
		Type: "/problems/room-ended", Status: http.StatusForbidden,
		Title: "The sale has ended",
	})
	QueueClosed = define("A visitor joins or claims after the sale, or before the lobby opens.", Document{
		Type: "/problems/room-ended", Status: http.StatusForbidden,
		Title:  "The line is closed",
		Detail: "The sale has ended, or its lobby is not open yet.",
	})
	NotReady = define("The room's owner is starting or unavailable.", Document{
		Type: "/problems/room-not-ready", Status: http.StatusServiceUnavailable, NextPollMs: 2000,
		Title:  "The waiting room is starting",
		Detail: "Your place is safe. Try again in a moment.",
	})
	Paused = define("An API client requests a protected path while the room is paused.", Document{
		Type: "/problems/room-paused", Status: http.StatusServiceUnavailable,
		Title: "The waiting room is paused; your place is safe",
	})
	TooEarly = define("The request arrived as TLS early data, which can be replayed.", Document{
		Type: "/problems/too-early", Status: http.StatusTooEarly,
		Title: "Send this again after the TLS handshake",
	})
	TooManyJoins = define("The room sheds load because too many visitors join at once.", Document{
		Type: "/problems/too-many-joins", Status: http.StatusServiceUnavailable, NextPollMs: 2000,
		Title:  "Too many people are joining at once",
		Detail: "Try again in a moment.",
	})
	TooManyStreams = define("The edge has reached its limit of frontier streams.", Document{
		Type: "/problems/too-many-streams", Status: http.StatusServiceUnavailable, NextPollMs: 3000,
		Title: "Poll frontier instead",
	})
	WrongHost = define("The host is outside cookie_domain.", Document{
		Type: "/problems/wrong-host", Status: http.StatusMisdirectedRequest,
		Title: "The waiting room does not serve this host",
	})
	Internal = define("The response could not be encoded.", Document{
		Type: "about:blank", Status: http.StatusInternalServerError,
		Title: "Internal error",
	})
)
