package shop

import (
	"context"
	"encoding/json"
	"net/http"
	"time"
)

// Standing is a visitor's status in a waiting room.
type Standing struct {
	Tid        string `json:"tid"`
	Rank       string `json:"rank"`
	State      string `json:"state"`
	Position   int64  `json:"position"`
	WaitS      int64  `json:"wait_s"`
	NextPollMs int64  `json:"next_poll_ms"`
	Pass       string `json:"pass"` // set on admission, and also stored as a cookie
	ExpiresInS int64  `json:"expires_in_s"`
	// Settled reports whether the place has passed the bot filter and counts in the queue. If not, the Settle field lists
	// the requirements.
	Settled bool    `json:"settled"`
	Settle  *Settle `json:"settle"`
}

// Settle lists the ways in which a visitor can pass a room's bot filter: waiting, a proof of work, or signing in.
type Settle struct {
	WaitS  int64           `json:"wait_s"`
	Work   json.RawMessage `json:"work"`
	SignIn string          `json:"sign_in"`
	// DelayS is the part of WaitS that a proof of work does not shorten, because the address is rate limited.
	DelayS int64 `json:"delay_s"`
	// MissesDraw reports that the lobby closes before the wait of WaitS seconds is over. The lobby closes in LobbyS
	// seconds. A proof of work still gets the visitor into the draw if DelayS < LobbyS.
	MissesDraw bool  `json:"misses_draw"`
	LobbyS     int64 `json:"lobby_s"`
}

// Next returns the delay before the next poll, which is at least 100 ms.
func (s *Standing) Next() time.Duration {
	return max(time.Duration(s.NextPollMs)*time.Millisecond, 100*time.Millisecond)
}

// Called reports whether the visitor may claim a pass now.
func (s *Standing) Called() bool { return s.State == "eligible" || s.State == "admitted" }

// postRoom posts to one of a room's endpoints. Status 201 means that a pass was issued.
func (c *Client) postRoom(ctx context.Context, room, endpoint string, body any) (s Standing, status int, err error) {
	status, header, err := c.Do(ctx, Call{Method: http.MethodPost, Path: roomPath(room, endpoint), Body: body, Into: &s})
	if s.NextPollMs == 0 && err == nil {
		s.NextPollMs = retryAfter(header).Milliseconds()
	}
	return s, status, err
}

func roomPath(room, endpoint string) string { return "/.wr/v1/" + room + "/" + endpoint }

// Open requests a page once, as a browser navigation, and returns the status. Use it to simulate a visitor's first
// request.
func (c *Client) Open(ctx context.Context, path string) (status int, err error) {
	page := map[string]string{"Accept": "text/html", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"}
	status, _, err = c.once(ctx, Call{Method: http.MethodGet, Path: path, Header: page}, nil, "")
	return status, err
}

// Join takes a place in the queue, or returns the visitor's existing place.
func (c *Client) Join(ctx context.Context, room string) (Standing, error) {
	s, _, err := c.postRoom(ctx, room, "join", struct{}{})
	return s, err
}

// Redeem joins with an access code, which skips the queue.
func (c *Client) Redeem(ctx context.Context, room, code string) (Standing, error) {
	s, _, err := c.postRoom(ctx, room, "join", map[string]string{"code": code})
	return s, err
}

// Prove joins with the solution of a proof of work, so that the visitor's place passes the bot filter.
func (c *Client) Prove(ctx context.Context, room, solution string) (Standing, error) {
	s, _, err := c.postRoom(ctx, room, "join", map[string]string{"work": solution})
	return s, err
}

// Place returns the visitor's current status.
func (c *Client) Place(ctx context.Context, room string) (Standing, error) {
	return get[Standing](ctx, c, roomPath(room, "place"), nil)
}

// Claim requests a pass and reports whether the visitor was admitted. If not, the caller must retry after s.Next().
func (c *Client) Claim(ctx context.Context, room string) (s Standing, inside bool, err error) {
	if semaphore := c.options.Claims; semaphore != nil {
		select {
		case semaphore <- struct{}{}:
			defer func() { <-semaphore }()
		case <-ctx.Done():
			return s, false, ctx.Err()
		}
	}
	s, status, err := c.postRoom(ctx, room, "claim", struct{}{})
	return s, status == http.StatusCreated, err
}

// Renew extends the visitor's pass.
func (c *Client) Renew(ctx context.Context, room string) (Standing, error) {
	s, _, err := c.postRoom(ctx, room, "renew", struct{}{})
	return s, err
}

// Leave gives up the pass and frees its slot.
func (c *Client) Leave(ctx context.Context, room string) error {
	_, _, err := c.postRoom(ctx, room, "leave", struct{}{})
	return err
}

// Frontier is a subset of a room's public status document, which reports the queue's progress to waiting pages.
type Frontier struct {
	Rate      float64 `json:"rate"`
	Inside    int     `json:"inside"`
	MaxActive int     `json:"max_active"`
	Waiting   int     `json:"waiting"`
	Joined    int     `json:"joined"`
	Granted   int     `json:"granted"`
	State     string  `json:"state"`
	Draw      struct {
		Sealed struct {
			Count int `json:"count"` // places in the draw
		} `json:"sealed"`
	} `json:"draw"`
}

// Frontier returns the room's public document, which waiting pages poll.
func (c *Client) Frontier(ctx context.Context, room string) (Frontier, error) {
	return get[Frontier](ctx, c, roomPath(room, "frontier"), nil)
}
