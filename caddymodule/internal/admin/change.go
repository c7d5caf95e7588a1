package admin

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
	"ticketrush/room/host"
)

// roomChange is the body of a POST request.
type roomChange struct {
	host.Change
	Count uint32 `json:"count"` // codes: number to issue
	Uses  uint8  `json:"uses"`  // codes: uses per code; default 1
	Code  string `json:"code"`  // revoke_code
}

// changeTimeout limits how long a change may take.
const changeTimeout = 10 * time.Second

// applyChange sends c to the room's owner, and waits until it is durable and visible at this edge.
func applyChange(ctx context.Context, k *line.Room, c host.Change) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	owner := k.Owner()
	if owner == nil {
		return Errorf(http.StatusServiceUnavailable, "the room is not ready at this edge yet")
	}
	if err := owner.Change(ctx, c); err != nil {
		return ownerError(err)
	}
	line.LastingLog().Info("room changed through the admin API",
		zap.String("room", k.Name), zap.String("action", c.Action),
		zap.String("reason", c.Reason))
	k.Refresh(ctx)
	return nil
}

// ownerError converts an error from the room's owner to an admin API error.
func ownerError(err error) error {
	var invalid *host.InvalidChange
	switch {
	case errors.As(err, &invalid) && invalid.Unknown:
		return Errorf(http.StatusNotFound, "%v", err)
	case errors.As(err, &invalid):
		return Errorf(http.StatusBadRequest, "%v", err)
	}
	return Errorf(http.StatusServiceUnavailable,
		"the change may not have been stored: %v; check the room before you retry", err)
}

// modeChangeTimeout is how long the "passthrough" and "enforce" actions wait for an owner that has stopped responding
// to syncs.
const modeChangeTimeout = time.Second

// changeMode applies the "passthrough" or "enforce" action. If the owner is unreachable, "passthrough" applies to this
// edge only. "enforce" always ends such a local passthrough.
func changeMode(ctx context.Context, k *line.Room, c host.Change) error {
	if err := host.CheckReason(c.Reason); err != nil {
		return ownerError(err)
	}
	passthrough, wasLocal := c.Action == "passthrough", k.LocalPassthrough()
	if !passthrough {
		k.SwitchLocal(false, c.Reason)
	}
	if !k.Health().OwnerReachable {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, modeChangeTimeout)
		defer cancel()
	}
	err := applyChange(ctx, k, c)
	switch {
	case err == nil && passthrough:
		k.SwitchLocal(false, c.Reason) // the room-wide passthrough replaces the local one
		return nil
	case err == nil, errors.Is(ctx.Err(), context.Canceled), !k.Started():
		return err
	case passthrough:
		k.SwitchLocal(true, c.Reason)
	case !wasLocal || k.Passthrough():
		return err
	}
	line.LastingLog().Warn("the room's owner is unreachable, so the change applies to this edge alone",
		zap.String("room", k.Name), zap.String("action", c.Action), zap.String("reason", c.Reason))
	return nil
}

// codesJSON is the response of POST /codes, which issues access codes.
type codesJSON struct {
	Edition uint16   `json:"edition"`
	First   uint32   `json:"first"` // serial number of Codes[0]
	Uses    uint8    `json:"uses"`
	Codes   []string `json:"codes"`
}

// issueCodes responds with new access codes, which are valid only in the room's current edition.
func issueCodes(w http.ResponseWriter, r *http.Request, k *line.Room, c roomChange) error {
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	owner := k.Owner()
	edition, ready := k.Edition()
	if !ready {
		return Errorf(http.StatusServiceUnavailable, "the room is not ready at this edge yet")
	}
	c.Reason = cmp.Or(c.Reason, "admin API")
	c.Uses = max(c.Uses, 1)
	first, err := owner.IssueCodes(ctx, c.Count, c.Reason)
	if err != nil {
		return ownerError(err)
	}
	out := codesJSON{Edition: edition, First: first, Uses: c.Uses, Codes: make([]string, c.Count)}
	codes := k.Keys().AccessCodes(k.Name, edition)
	for i := range out.Codes {
		out.Codes[i] = codes.Write(first+uint32(i), c.Uses)
	}
	respond.JSON(w, http.StatusOK, out)
	return nil
}

// resolveCode sets c.Serial to the serial number of the access code c.Code.
func resolveCode(k *line.Room, c *roomChange) (err error) {
	edition, _ := k.Edition()
	if c.Serial, _, err = k.Keys().AccessCodes(k.Name, edition).Read(c.Code); err != nil {
		return Errorf(http.StatusBadRequest, "code: %v", err)
	}
	return nil
}
