package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"ticketrush/room/host"
)

// roomResponseMax limits a response body, in bytes.
const roomResponseMax = 8 << 20

// roomRequest describes one call to a room's owner.
type roomRequest struct {
	method, path  string
	in            any                // JSON request body; may be nil
	buildBody     func() any         // if set, replaces in and is called for each attempt
	out           any                // receives the JSON response; may be nil
	read          func([]byte) error // if set, replaces out and parses the response
	to            io.Writer          // if set, replaces out and receives the response as a stream
	timeout       time.Duration
	headerTimeout time.Duration // per attempt; 0 selects the client's default
	noRetry       bool          // the call is not idempotent
}

// do sends q to the room's owner.
func (r *Room) do(ctx context.Context, q roomRequest) error {
	if q.timeout <= 0 {
		q.timeout = r.client.cfg.Budget
	}
	bounded, cancel := context.WithTimeout(ctx, q.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(bounded, q.method,
		"http://stockd"+RoomsPath+"/"+url.PathEscape(r.name)+q.path, nil)
	if err != nil {
		return err
	}
	k := &call{req: req, part: r.part, hasPart: true, idempotent: !q.noRetry, internal: true,
		headerTimeout: q.headerTimeout, deadline: time.Now().Add(q.timeout)}
	if q.buildBody != nil {
		q.in = q.buildBody()
		k.rebuildBody = func() []byte {
			text, _ := json.Marshal(q.buildBody()) // cannot fail, because the first body of this type was encoded
			return text
		}
	}
	if q.in != nil {
		req.Header.Set("Content-Type", "application/json")
		if k.body, err = json.Marshal(q.in); err != nil {
			return err
		}
	}
	resp, err := r.client.doWithRetries(k)
	if err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return host.ErrNotReady
	}
	defer resp.Body.Close()
	if err := readRoomResponse(resp, q); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fmt.Errorf("room %s: %w", r.name, err)
	}
	return nil
}

// readRoomResponse decodes a successful response as q specifies, and converts any other to an error.
func readRoomResponse(resp *http.Response, q roomRequest) error {
	if q.to != nil && resp.StatusCode == http.StatusOK {
		_, err := io.Copy(q.to, resp.Body)
		return err
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, roomResponseMax))
	if err != nil {
		return host.ErrNotReady // the response is truncated
	}
	if resp.StatusCode >= 300 {
		var p RoomProblem
		if json.Unmarshal(text, &p) == nil && p.Code != "" {
			return p.Err()
		}
		if resp.StatusCode == http.StatusServiceUnavailable {
			return host.ErrNotReady
		}
		return fmt.Errorf("%w: %s: %.200s", ErrRoomRequest, resp.Status, bytes.TrimSpace(text))
	}
	if q.read == nil {
		q.read = func(text []byte) error {
			if q.out == nil {
				return nil
			}
			return json.Unmarshal(text, q.out)
		}
	}
	if err := q.read(text); err != nil {
		return fmt.Errorf("%w: malformed response: %w", ErrRoomRequest, err)
	}
	return nil
}
