package client

import (
	"errors"
	"net/http"

	"ticketrush/room"
	"ticketrush/room/host"
)

// Errors that apply to a room as a whole.
var (
	// ErrNoRoom means that the room has not been created.
	ErrNoRoom = errors.New("there is no waiting room of this name")
	// ErrRoomSettings means that the settings are invalid. The wrapping error has the reason.
	ErrRoomSettings = errors.New("invalid waiting room settings")
	// ErrRoomKeys means that the nodes lack the room_keys_file setting.
	ErrRoomKeys = errors.New("stockd has no room_keys_file, which waiting rooms require")
	// ErrRoomRequest means that stockd rejected the request as invalid, for example because it runs another version.
	ErrRoomRequest = errors.New("stockd rejected the waiting room request as invalid")
)

// RoomProblem is the wire form of an error from a room's owner.
type RoomProblem struct {
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

// roomProblems maps errors to their wire codes. The codes are stable across versions.
var roomProblems = []struct {
	code   string
	status int
	err    error
}{
	{"edge-twice", http.StatusConflict, room.ErrEdgeTwice},
	{"edges-full", http.StatusConflict, room.ErrEdgesFull},
	{"not-inside", http.StatusConflict, room.ErrNotInside},
	{"old-pass", http.StatusConflict, room.ErrOldPass},
	{"banned", http.StatusConflict, room.ErrBanned},
	{"stay", http.StatusConflict, room.ErrStay},
	{"code-used", http.StatusConflict, room.ErrCodeUsed},
	{"code-revoked", http.StatusConflict, room.ErrCodeRevoked},
	{"code-unknown", http.StatusConflict, room.ErrCodeUnknown},
	{"handed-over", http.StatusConflict, room.ErrHandedOver},
	{"no-offer", http.StatusConflict, room.ErrNoOffer},
	{"tries", http.StatusConflict, room.ErrTries},
	{"inside", http.StatusConflict, room.ErrInside},
	{"handover-max", http.StatusConflict, room.ErrHandoverMax},
	{"offers-full", http.StatusConflict, room.ErrOffersFull},
	{"closed", http.StatusConflict, room.ErrClosed},
	{"no-draw", http.StatusNotFound, host.ErrNoDraw},
	{"no-log", http.StatusNotFound, host.ErrNoLog},
	{"report", http.StatusUnprocessableEntity, room.ErrReport},
	{"settings", http.StatusUnprocessableEntity, ErrRoomSettings},
	{"request", http.StatusBadRequest, ErrRoomRequest},
	{"no-room", http.StatusNotFound, ErrNoRoom},
	{"no-keys", http.StatusServiceUnavailable, ErrRoomKeys},
	{"not-ready", http.StatusServiceUnavailable, host.ErrNotReady},
}

// RoomProblem codes for an operator's change that the owner rejected with a *host.InvalidChange.
const (
	codeChange = "change"
	codeAction = "action" // InvalidChange.Unknown is set
)

// ProblemOf encodes an error from a room's owner. An error without a code becomes host.ErrNotReady.
func ProblemOf(err error) (status int, p RoomProblem) {
	var change *host.InvalidChange
	if errors.As(err, &change) {
		code := codeChange
		if change.Unknown {
			code = codeAction
		}
		return http.StatusUnprocessableEntity, RoomProblem{code, change.Text}
	}
	for _, known := range roomProblems {
		if errors.Is(err, known.err) {
			return known.status, RoomProblem{known.code, err.Error()}
		}
	}
	return http.StatusServiceUnavailable, RoomProblem{"not-ready", host.ErrNotReady.Error()}
}

// remoteError has the owner's error message, and unwraps to the corresponding sentinel.
type remoteError struct {
	text string
	is   error
}

func (e *remoteError) Error() string { return e.text }
func (e *remoteError) Unwrap() error { return e.is }

// Err reverses ProblemOf, preserving the results of errors.Is and errors.As. An unknown code becomes ErrRoomRequest.
func (p RoomProblem) Err() error {
	if p.Code == codeChange || p.Code == codeAction {
		return &host.InvalidChange{Text: p.Detail, Unknown: p.Code == codeAction}
	}
	for _, known := range roomProblems {
		if p.Code == known.code {
			if p.Detail == "" || p.Detail == known.err.Error() {
				return known.err
			}
			return &remoteError{p.Detail, known.err}
		}
	}
	return &remoteError{ErrRoomRequest.Error() + ": " + p.Code + " " + p.Detail, ErrRoomRequest}
}
