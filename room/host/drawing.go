package host

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
)

// drawState holds the participants of the lobby's draw, and the draw's progress. Host.mu guards it; a worker goroutine
// takes ownership of the participant list while it sorts and hashes (seals) it.
type drawState struct {
	edition uint16
	list    draw.List
	sealed  *draw.Sealed
	drawn   *draw.Drawn
	log     *draw.LogHead // log state when the draw was stored, or when this host started
	busy    bool          // a worker is sealing or drawing
	waits   string        // why the draw is delayed; "" if it is not
}

// newSecret generates a random draw secret.
func newSecret() (draw.Secret, error) { return draw.NewSecret(rand.Reader) }

// loadDraw restores the draw's state when the host starts. It loads the participants, and recomputes their Merkle tree
// and ranks if the room had already reached those stages.
func (h *Host) loadDraw(ctx context.Context, r *room.Room) error {
	d, lottery := &h.draw, r.Lottery()
	d.edition = r.Edition()
	err := h.opt.Store.LoadLobby(ctx, d.edition, func(tids room.Tids) error { return d.add(tids) })
	if err != nil {
		return fmt.Errorf("read the lobby's list: %w", err)
	}
	if lottery.Sealed == nil {
		return nil
	}
	d.sealed = draw.Seal(&d.list)
	if d.sealed.Root() != lottery.Sealed.Root {
		return fmt.Errorf("the lobby's list of %d has the root %v, the one that was sealed has %v", d.sealed.N(),
			d.sealed.Root(), lottery.Sealed.Root)
	}
	if lottery.Drawn == nil {
		return nil
	}
	if d.drawn, err = d.sealed.Draw(h.opt.Name, d.edition, lottery.Drawn.Secret, lottery.Drawn.Beacon); err != nil {
		return fmt.Errorf("recompute the draw: %w", err)
	}
	r.Member = d.member
	return nil
}

func (d *drawState) add(tids room.Tids) error {
	for i := range tids {
		if err := d.list.Append(tids[i]); err != nil {
			return err
		}
	}
	return nil
}

func (d *drawState) member(tid room.Tid) bool { return d.drawn.Has(tid) }

// addLobbyBatch adds the visitors who joined the lobby in a stored batch to the draw's participants. The caller must
// hold h.mu.
func (h *Host) addLobbyBatch(edition uint16, b *room.Batch) {
	d := &h.draw
	if edition != d.edition {
		h.draw = drawState{edition: edition}
		h.room.Member = nil
	}
	if d.sealed == nil && !d.busy {
		if err := d.add(b.Lobby); err != nil {
			h.log.Error("cannot add visitors to the lobby list", "error", err)
		}
	}
}

// stepDraw starts the next stage of the draw if it is due: committing to a secret, sealing the list, or drawing. The
// caller must hold h.mu.
func (h *Host) stepDraw(ctx context.Context, now time.Time) {
	d := &h.draw
	if !h.room.Committed() {
		if secret, err := newSecret(); err == nil {
			h.room.Commit(secret)
		}
	}
	if d.busy || d.edition != h.room.Edition() {
		return
	}
	if h.room.BeginSeal(now) {
		d.busy = true
		edition, list := d.edition, d.list
		d.list = draw.List{}
		h.goWorker(func() { h.seal(edition, &list) })
		return
	}
	if seal, ok := h.room.WantsDraw(); ok && d.sealed != nil {
		d.busy = true
		edition := d.edition
		h.goWorker(func() { h.drawLots(ctx, edition, seal) })
	}
}

// roundMargin is the time allowed for storing and publishing the sealed list's root before drand publishes the round
// that the draw will use.
const roundMargin = time.Second

// seal sorts and hashes the lobby's list, and records the result. It takes ownership of the list, and runs in a worker
// goroutine.
func (h *Host) seal(edition uint16, list *draw.List) {
	sealed := draw.Seal(list)
	h.mu.Lock()
	defer h.mu.Unlock()
	defer h.wakeLoop()
	if h.draw.edition != edition {
		return // a new edition has started
	}
	if h.draw.busy = false; h.room.Edition() != edition {
		return
	}
	h.draw.sealed = sealed
	select {
	case <-h.entered: // discard a value entered for the previous draw, which a relay supplied first
	default:
	}
	seal := room.Seal{Root: sealed.Root(), Count: sealed.N(), Beacon: h.opt.Settings.Beacon}
	if room.IsRelay(seal.Beacon) {
		seal.Round = draw.Quicknet().RoundAfter(h.now().Add(roundMargin))
	}
	if err := h.room.Seal(seal); err != nil {
		h.log.Error("seal the lobby's list", "error", err)
		return
	}
	h.log.Info("the lobby's list is sealed", "places", seal.Count, "root", seal.Root,
		"round", seal.Round)
}

// drawLots waits for the beacon, makes the draw and records it. It runs in a worker goroutine.
func (h *Host) drawLots(ctx context.Context, edition uint16, seal room.Seal) {
	h.mu.Lock()
	lottery, sealed := h.room.Lottery(), h.draw.sealed
	h.mu.Unlock()
	beacon, err := h.awaitBeacon(ctx, edition, seal)
	var drawn *draw.Drawn
	if err == nil {
		drawn, err = sealed.Draw(h.opt.Name, edition, *lottery.Secret, beacon)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	defer h.wakeLoop()
	if h.draw.edition != edition {
		return
	}
	if h.draw.busy, h.draw.waits = false, ""; h.room.Edition() != edition {
		return
	}
	if err == nil {
		err = h.room.Draw(room.Drawn{Seed: drawn.Seed(), Secret: *lottery.Secret, Beacon: beacon},
			drawn.Histogram(room.LotsMax))
	}
	if err != nil {
		if ctx.Err() == nil {
			h.log.Error("the draw failed; retrying", "error", err)
		}
		return
	}
	h.draw.drawn = drawn
	h.room.Member = h.draw.member
	h.log.Info("the draw is done", "places", seal.Count, "mode", string(beacon.Mode()))
}

const (
	// beaconRetryDelay is the delay between attempts to get the beacon.
	beaconRetryDelay = time.Second
	// relayTimeout is the timeout of one request to a drand relay.
	relayTimeout = 3 * time.Second
	// beaconLogInterval is the minimum interval between warnings about a delayed draw.
	beaconLogInterval = time.Minute
)

// awaitBeacon returns the draw's beacon: none, a value that the operator entered, or a drand round. It retries until it
// has the value or the edition ends, because the seal has fixed the source and there can be no fallback. It rereads the
// settings before each attempt, so that the operator can change relays.
func (h *Host) awaitBeacon(ctx context.Context, edition uint16, seal room.Seal) (draw.Beacon, error) {
	var told time.Time
	for try := 0; ; try++ {
		h.mu.Lock()
		source, over := h.beaconSource(seal), h.draw.edition != edition || h.room.Edition() != edition
		h.mu.Unlock()
		if source == "" || over {
			return draw.Beacon{}, nil
		}
		select {
		case b := <-h.entered:
			return b, nil
		default:
		}
		b, err := h.tryBeacon(ctx, source, seal.Round, try)
		if err == nil {
			return b, nil
		}
		h.mu.Lock()
		h.draw.waits = err.Error()
		h.mu.Unlock()
		if try == 0 || time.Since(told) >= beaconLogInterval {
			h.log.Warn("the draw waits for its beacon; admissions are stopped until then", "round", seal.Round,
				"attempts", try+1, "error", err)
			told = time.Now()
		}
		select {
		case b := <-h.entered:
			return b, nil
		case <-time.After(beaconRetryDelay):
		case <-ctx.Done():
			return draw.Beacon{}, ctx.Err()
		}
	}
}

// beaconSource returns the source of randomness that was fixed when the list was sealed. drand relays are
// interchangeable, so the currently configured relays replace those stored in the seal.
func (h *Host) beaconSource(seal room.Seal) string {
	if now := h.opt.Settings.Beacon; room.IsRelay(seal.Beacon) && room.IsRelay(now) {
		return now
	}
	return seal.Beacon
}

// tryBeacon makes one attempt to fetch the beacon. Successive attempts rotate through the relays.
func (h *Host) tryBeacon(ctx context.Context, source string, round uint64, try int) (draw.Beacon, error) {
	if !room.IsRelay(source) {
		return draw.Beacon{}, fmt.Errorf("an operator has to enter the value of %q with the action \"beacon\"", source)
	}
	if out := draw.Quicknet().TimeOf(round); h.now().Before(out) {
		return draw.Beacon{}, fmt.Errorf("round %d of drand comes out at %s", round, out.Format(time.TimeOnly))
	}
	relays := room.Relays(source)
	b, err := fetchBeacon(ctx, relays[try%len(relays)], round)
	if err != nil {
		err = fmt.Errorf("round %d of drand: %w; configure other relays, or enter a relay's response with the action "+
			"\"beacon\"", round, err)
	}
	return b, err
}

// Waits returns the reason why the draw is delayed, or "" if it is not.
func (h *Host) Waits() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.draw.waits
}

// beaconMax is the maximum number of bytes read from a relay's response.
const beaconMax = 4 << 10

// relays is the HTTP client for drand relays. It does not follow redirects, so a relay cannot direct requests to other
// hosts.
var relays = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// fetchBeacon fetches and verifies a round from a drand relay.
func fetchBeacon(ctx context.Context, relay string, round uint64) (draw.Beacon, error) {
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet,
		strings.TrimSuffix(relay, "/")+draw.Quicknet().Path(round), nil)
	if err != nil {
		return draw.Beacon{}, err
	}
	res, err := relays.Do(req)
	if err != nil {
		return draw.Beacon{}, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, beaconMax))
	if err != nil {
		return draw.Beacon{}, err
	}
	if res.StatusCode != http.StatusOK {
		return draw.Beacon{}, fmt.Errorf("%s returned %s", relay, res.Status)
	}
	b, err := draw.ParseDrand(body, round)
	if err != nil {
		return draw.Beacon{}, fmt.Errorf("%s: %w", relay, err)
	}
	return b, nil
}

// enterBeacon accepts a beacon from the operator: a relay's JSON response for drand, or otherwise the published value.
// The caller must hold h.mu.
func (h *Host) enterBeacon(value string) error {
	source, lottery := h.opt.Settings.Beacon, h.room.Lottery()
	if lottery.Sealed != nil {
		source = h.beaconSource(*lottery.Sealed)
	}
	switch {
	case source == "":
		return invalid("this room's draw uses no beacon")
	case lottery.Sealed == nil:
		return invalid("the list is not sealed yet: a value that is known before proves nothing")
	case lottery.Drawn != nil:
		return invalid("the draw is done")
	case value == "":
		return invalid(`give "beacon", the value of %s`, source)
	}
	b := draw.Beacon{Source: source, Value: value}
	if room.IsRelay(source) {
		var err error
		if b, err = draw.ParseDrand([]byte(value), lottery.Sealed.Round); err != nil {
			return invalid("%v", err)
		}
	}
	select {
	case h.entered <- b:
		return nil
	default:
		return invalid("a value was entered already")
	}
}

// published returns the stored draw and a log state that includes it, or ErrNoDraw.
func (h *Host) published() (drawn *draw.Drawn, log *draw.LogHead, err error) {
	_, err = h.applyToRoom(func(rm *room.Room) error {
		if drawn = h.draw.drawn; rm.Drawn() == nil || drawn == nil {
			return ErrNoDraw
		}
		log = h.draw.log
		return nil
	})
	return drawn, log, err
}

func (h *Host) Receipt(_ context.Context, tid room.Tid) (*draw.Receipt, error) {
	drawn, _, err := h.published()
	if err != nil {
		return nil, err
	}
	receipt, ok := drawn.Receipt(tid)
	if !ok {
		return nil, ErrNoDraw
	}
	return receipt, nil
}

func (h *Host) Drawn(_ context.Context, w io.Writer) error {
	drawn, log, err := h.published()
	if err != nil {
		return err
	}
	return drawn.WriteFile(w, log)
}
