package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
	"ticketrush/room/host"
	"ticketrush/stockd/stock"
)

// Room is a host.Owner that forwards calls to the node that owns a waiting room. A call may reach the owner twice; see
// Change for the two actions that are not idempotent. A Room is safe for concurrent use.
type Room struct {
	client *Client
	name   string
	part   stock.PartitionID
	claims chan struct{} // semaphore
}

var _ host.Owner = (*Room)(nil)

// Room returns a handle for the named room, without sending a request. Reuse it, because it limits concurrent claims.
func (c *Client) Room(name string) *Room {
	return &Room{client: c, name: name, part: PartitionOfRoom(name), claims: make(chan struct{}, claimsMax)}
}

const (
	// syncTimeout is the timeout of a sync. It is longer than a failover to another node takes. A timeout loses nothing,
	// because the next sync resends the data.
	syncTimeout = 5 * time.Second
	// syncHeaderTimeout limits one attempt of a sync.
	syncHeaderTimeout = 2 * time.Second
	// claimsMax limits a Room's claims in flight, each of which uses a connection. Further claims wait here, and are not
	// granted if their deadline passes.
	claimsMax = 128
	// claimGrace is how long after a claim's deadline its response may arrive.
	claimGrace = time.Second
)

// post sends an idempotent call to the owner.
func (r *Room) post(ctx context.Context, path string, in, out any) error {
	return r.do(ctx, roomRequest{method: http.MethodPost, path: path, in: in, out: out})
}

// Enter creates the room with the given settings if it does not exist. An existing room is not changed; the result
// holds its settings and how they differ from the requested ones.
func (r *Room) Enter(ctx context.Context, set room.Settings) (entered RoomEntered, err error) {
	err = r.do(ctx, roomRequest{method: http.MethodPut, in: RoomEnter{set}, out: &entered})
	return entered, err
}

// Describe returns the room's state, or ErrNoRoom if no edge has created it.
func (r *Room) Describe(ctx context.Context) (state RoomState, err error) {
	err = r.do(ctx, roomRequest{method: http.MethodGet, out: &state})
	return state, err
}

// Sync implements host.Owner.
func (r *Room) Sync(ctx context.Context, report *room.Report) (*room.Answer, error) {
	var a *room.Answer
	err := r.do(ctx, roomRequest{
		method: http.MethodPost, path: "/sync", in: report, timeout: syncTimeout, headerTimeout: syncHeaderTimeout,
		read: func(text []byte) (err error) { a, err = DecodeSynced(text); return err },
	})
	return a, err
}

// Claim implements host.Owner.
func (r *Room) Claim(ctx context.Context, claim room.Claim) (claimed host.Claimed, err error) {
	timer := time.NewTimer(time.Until(claim.Until))
	defer timer.Stop()
	select {
	case r.claims <- struct{}{}:
		defer func() { <-r.claims }()
	case <-timer.C:
		return claimed, nil
	case <-ctx.Done():
		return claimed, context.Cause(ctx)
	}
	within := min(time.Until(claim.Until), RoomWaitMax) + claimGrace
	err = r.do(ctx, roomRequest{
		method: http.MethodPost, path: "/claim", out: &claimed, timeout: within, headerTimeout: within,
		buildBody: func() any {
			return RoomClaim{claim.Tid, claim.Rank, claim.Handed, max(0, time.Until(claim.Until).Milliseconds())}
		},
	})
	return claimed, err
}

// Renew implements host.Owner.
func (r *Room) Renew(ctx context.Context, tid room.Tid, renewal uint16,
	life time.Duration) (s room.Session, err error) {
	in := RoomRenew{Tid: tid, Renewal: renewal, LifeMs: life.Milliseconds()}
	err = r.post(ctx, "/renew", in, &s)
	return s, err
}

// MoreTime implements host.Owner.
func (r *Room) MoreTime(ctx context.Context, tid room.Tid, renewal uint16) (s room.Session, err error) {
	in := RoomRenew{Tid: tid, Renewal: renewal, MoreTime: true}
	err = r.post(ctx, "/renew", in, &s)
	return s, err
}

// Leave implements host.Owner.
func (r *Room) Leave(ctx context.Context, tid room.Tid) error {
	return r.post(ctx, "/leave", RoomLeave{Tid: tid}, nil)
}

// GiveUp implements host.Owner.
func (r *Room) GiveUp(ctx context.Context, tid room.Tid) error {
	return r.post(ctx, "/leave", RoomLeave{Tid: tid, GivesUp: true}, nil)
}

// Ban implements host.Owner.
func (r *Room) Ban(ctx context.Context, tid room.Tid, until time.Time) error {
	return r.post(ctx, "/ban", RoomBan{tid, until.UnixMilli()}, nil)
}

// Redeem implements host.Owner.
func (r *Room) Redeem(ctx context.Context, tid room.Tid, serial uint32, uses int) (uint64, error) {
	var out RoomRedeemed
	err := r.post(ctx, "/redeem", RoomRedeem{tid, serial, uses}, &out)
	return out.Rank, err
}

// Offer implements host.Owner.
func (r *Room) Offer(ctx context.Context, place room.Place, code room.Digest, look bool) (time.Duration, error) {
	var out RoomOffered
	err := r.post(ctx, "/offer", RoomOffer{place, code, look}, &out)
	return time.Duration(out.LeftMs) * time.Millisecond, err
}

// Handover implements host.Owner.
func (r *Room) Handover(ctx context.Context, code, taker room.Digest) (place room.Place, err error) {
	err = r.post(ctx, "/handover", RoomHandover{code, taker}, &place)
	return place, err
}

// IssueCodes implements host.Owner. Each call allocates new serial numbers, so some may be skipped after
// host.ErrNotReady or a context error.
func (r *Room) IssueCodes(ctx context.Context, n uint32, reason string) (uint32, error) {
	var out RoomCodes
	err := r.do(ctx, roomRequest{method: http.MethodPost, path: "/codes", in: RoomIssue{n, reason}, out: &out,
		noRetry: true})
	return out.First, err
}

// Receipt implements host.Owner.
func (r *Room) Receipt(ctx context.Context, tid room.Tid) (*draw.Receipt, error) {
	var out draw.Receipt
	if err := r.do(ctx, roomRequest{method: http.MethodGet,
		path: "/receipt?" + url.Values{"tid": {tid.String()}}.Encode(), out: &out}); err != nil {
		return nil, err
	}
	return &out, nil
}

// Log implements host.Owner.
func (r *Room) Log(ctx context.Context, path string) (part []byte, err error) {
	err = r.do(ctx, roomRequest{
		method: http.MethodGet, path: "/log/" + (&url.URL{Path: path}).EscapedPath(),
		read: func(text []byte) error { part = text; return nil },
	})
	return part, err
}

// drawTimeout limits the download of a draw, which has 33 MB per million visitors.
const drawTimeout = 2 * time.Minute

// Drawn implements host.Owner. If the node fails during the download, w has received partial output.
func (r *Room) Drawn(ctx context.Context, w io.Writer) error {
	return r.do(ctx, roomRequest{method: http.MethodGet, path: "/draw", to: w, timeout: drawTimeout,
		headerTimeout: r.client.cfg.WriteWait})
}

// Change implements host.Owner. The actions "frontier" and "edition" are not idempotent: after host.ErrNotReady or a
// context error, check with Describe before retrying.
func (r *Room) Change(ctx context.Context, change host.Change) error {
	once := change.Action == "frontier" || change.Action == "edition"
	return r.do(ctx, roomRequest{method: http.MethodPost, path: "/change", in: change, noRetry: once})
}
