package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
	"ticketrush/room/merkle"
	"ticketrush/room/openlog"
)

// ErrNoLog is returned for a path that does not exist in the room's transparency log.
var ErrNoLog = errors.New("the room's log has no such part")

// LogOrigin returns the name (origin) of a room's transparency log, which appears in its checkpoints and also names
// their signing key. The logs of rooms with the same name differ only by key.
func LogOrigin(name string) string { return "ticketrush/room/" + name }

// reasonMax is the maximum length of an entry's reason in bytes. Entries are public and permanent.
const reasonMax = 300

// logWriter turns a room's records into transparency log entries. Entries are stored with the batch they come from, so
// a retry writes the same entries, and the log never shows an unstored change.
type logWriter struct {
	room   string
	log    *openlog.Log
	stored openlog.State // as of the last batch that is stored
}

// loadLog restores the log state from the snapshot, and appends the entries stored after it.
func (h *Host) loadLog(ctx context.Context, r *room.Room) error {
	log, err := openlog.Restore(r.Log())
	if err != nil {
		return err
	}
	for {
		entries, err := h.opt.Store.ReadLog(ctx, log.Size(), log.Size()+logPageSize)
		if err != nil {
			return fmt.Errorf("read the room's log: %w", err)
		}
		for _, entry := range entries {
			if _, _, err := log.Append(entry); err != nil {
				return fmt.Errorf("read the room's log: %w", err)
			}
		}
		if len(entries) < logPageSize {
			break
		}
	}
	h.logWriter = logWriter{room: h.opt.Name, log: log, stored: log.State()}
	return nil
}

// logPageSize is the number of entries that loadLog reads per call.
const logPageSize = 256

// entry is the union of the fields of all log entries. The comments list the kinds that use each field.
type entry struct {
	openlog.Head
	Room       string     `json:"room,omitempty"`       // commit
	Rule       string     `json:"rule,omitempty"`       // commit
	Commitment *draw.Hash `json:"commitment,omitempty"` // commit
	Beacon     any        `json:"beacon,omitempty"`     // commit: the agreed source; draw: its value
	// commit of a room with a lobby, edition of a schedule, schedule
	Opens     *time.Time         `json:"opens,omitempty"`
	Ends      *time.Time         `json:"ends,omitempty"`    // schedule
	LobbyS    int64              `json:"lobby_s,omitempty"` // schedule: seconds before the opening
	EveryS    int64              `json:"every_s,omitempty"` // schedule
	Until     *time.Time         `json:"until,omitempty"`   // ban
	Root      *draw.Hash         `json:"root,omitempty"`    // seal
	Count     *int64             `json:"count,omitempty"`   // seal: number of places; codes: number issued
	Source    string             `json:"source,omitempty"`  // seal
	Round     uint64             `json:"round,omitempty"`   // seal
	Secret    *draw.Secret       `json:"secret,omitempty"`  // draw
	Seed      *draw.Hash         `json:"seed,omitempty"`    // draw
	Frontier  *openlog.Frontiers `json:"frontier,omitempty"`
	Rate      float64            `json:"rate,omitempty"`       // rate, passes per second
	MaxActive int                `json:"max_active,omitempty"` // rate
	// filter: omitted fields use the edges' configuration
	Filter *room.Filter `json:"filter,omitempty"`
	Serial *uint32      `json:"serial,omitempty"` // code_revoked, grant: of the access code
	Rank   uint64       `json:"rank,omitempty,string"`
	Tid    *room.Tid    `json:"tid,omitempty"` // late
	// passthrough and enforce at a single edge: its ID, and the time of the switch
	Edge  uint8      `json:"edge,omitempty"`
	Since *time.Time `json:"since,omitempty"`
}

// write appends the log entries for a batch's records to batch.Log. edition is the room's edition after the batch.
func (b *logWriter) write(batch *room.Batch, set room.Settings, edition uint16) error {
	for i := range batch.Records {
		if beginsEdition(&batch.Records[i]) {
			edition--
		}
	}
	at := time.UnixMilli(batch.At).UTC()
	for i := range batch.Records {
		r := &batch.Records[i]
		if beginsEdition(r) {
			edition++
		}
		if i+1 < len(batch.Records) && supersededBy(r, &batch.Records[i+1]) {
			continue // log only the last of consecutive moves
		}
		e := entry{Head: openlog.Head{N: b.log.Size(), At: at, Edition: edition, Why: truncateReason(r.Reason)}}
		if !e.fromRecord(b.room, r, set) {
			continue
		}
		text, err := json.Marshal(e)
		if err == nil {
			_, _, err = b.log.Append(text)
		}
		if err != nil {
			return fmt.Errorf("write the room's log: %w", err)
		}
		batch.Log = append(batch.Log, text)
	}
	return nil
}

// beginsEdition reports whether a record begins an edition.
func beginsEdition(r *room.Record) bool {
	return r.Kind == room.KindEdition || r.Kind == room.KindOccurrence && r.Base != 0
}

// supersededBy reports whether both records are frontier moves with the same reason. Only the later one is then logged.
func supersededBy(r, next *room.Record) bool {
	return r.Kind == room.KindFrontier && next.Kind == room.KindFrontier && r.Reason == next.Reason
}

// truncateReason limits a reason to reasonMax bytes of valid UTF-8, followed by an ellipsis if it was cut.
func truncateReason(why string) string {
	if len(why) <= reasonMax {
		return strings.ToValidUTF8(why, "")
	}
	return strings.ToValidUTF8(why[:reasonMax], "") + "…"
}

// fromRecord fills e from a record, and reports whether the record belongs in the public log.
func (e *entry) fromRecord(name string, r *room.Record, set room.Settings) bool {
	switch r.Kind {
	case room.KindCommit:
		e.Kind, e.Room, e.Rule, e.Commitment = openlog.KindCommit, name, draw.Rule, r.Draw.Commitment
		if set.Beacon != "" {
			e.Beacon = set.Beacon
		}
		if !set.OpensAt.IsZero() && set.Every == 0 {
			opens := set.OpensAt.UTC()
			e.Opens = &opens
		}
	case room.KindSeal:
		seal := *r.Draw.Sealed
		e.Kind, e.Root, e.Count, e.Source, e.Round = openlog.KindSeal, &seal.Root, &seal.Count,
			sourceOf(seal.Beacon), seal.Round
	case room.KindDraw:
		drawn := *r.Draw.Drawn
		e.Kind, e.Secret, e.Seed, e.Beacon = openlog.KindDraw, &drawn.Secret, &drawn.Seed, drawn.Beacon
	case room.KindFrontier:
		e.Kind, e.Frontier = openlog.KindFrontier, &openlog.Frontiers{Main: r.Frontier[room.GroupMain],
			Slow: r.Frontier[room.GroupSlow]}
		e.Why = cmp.Or(e.Why, "rate")
	case room.KindLimits:
		if r.Filter != nil {
			e.Kind, e.Filter = openlog.KindFilter, r.Filter
			break
		}
		e.Kind, e.Rate, e.MaxActive = openlog.KindRate, r.Limits.Rate, r.Limits.MaxActive
	case room.KindTimes:
		e.Kind, e.Opens, e.Ends = openlog.KindSchedule, optionalTime(r.Times.Opens), optionalTime(r.Times.Ends)
		e.LobbyS, e.EveryS = r.Times.Lobby/1000, r.Times.Every/1000
	case room.KindBan:
		// The entry omits the tid. The public can count the bans, and a banned visitor can find their own.
		e.Kind, e.Until, e.Why = openlog.KindBan, optionalTime(r.Until), "the site"
	case room.KindPause, room.KindResume, room.KindEnd, room.KindPassthrough, room.KindEnforce:
		e.Kind = openlog.Kind(r.Kind)
	case room.KindMark:
		if r.Switch == nil {
			return false
		}
		e.Kind, e.Edge, e.Since, e.Why = openlog.KindEnforce, r.ID, optionalTime(r.Switch.At), truncateReason(r.Switch.Reason)
		if r.Switch.Passthrough {
			e.Kind = openlog.KindPassthrough
		}
	case room.KindEdition:
		e.Kind = openlog.KindEdition
	case room.KindOccurrence:
		opens := time.UnixMilli(r.Opens).UTC()
		e.Kind, e.Why, e.Opens = openlog.KindEdition, "the schedule", &opens
		return r.Base != 0
	case room.KindCodes:
		n := int64(r.Count)
		e.Kind, e.Count = openlog.KindCodes, &n
	case room.KindCodeRevoked:
		e.Kind, e.Serial = openlog.KindCodeRevoked, &r.Serial
	case room.KindRedeem:
		e.Kind, e.Serial, e.Rank, e.Why = openlog.KindGrant, &r.Serial, r.Rank, "an access code"
	case room.KindLate:
		e.Kind, e.Tid, e.Rank, e.Why = openlog.KindLate, r.Tid, r.Rank, "not in the sealed list"
	default:
		return false
	}
	return true
}

// optionalTime converts Unix milliseconds to a time, or to nil for 0.
func optionalTime(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	at := time.UnixMilli(ms).UTC()
	return &at
}

// markLogStored marks all written entries as stored. If they include the draw, it saves that log state for the
// published draw's header. The caller must hold h.mu.
func (h *Host) markLogStored() {
	b := &h.logWriter
	b.stored = b.log.State()
	if h.draw.log == nil && h.room.Drawn() != nil {
		h.draw.log = &draw.LogHead{Size: b.stored.Size, Root: b.stored.Root()}
	}
}

// storedLog adapts a Store to openlog.Entries.
type storedLog struct{ store Store }

// logReadTimeout is the timeout for reading log entries from the Store.
const logReadTimeout = 5 * time.Second

func (s storedLog) ReadEntries(from, to int64) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), logReadTimeout)
	defer cancel()
	return s.store.ReadLog(ctx, from, to)
}

// writeLogEntries adds the transparency log entries to a batch. The caller must have exclusive access to r.
func (h *Host) writeLogEntries(r *room.Room, batch *room.Batch, set room.Settings) error {
	if err := h.logWriter.write(batch, set, r.Edition()); err != nil {
		return err
	}
	r.Logged(h.logWriter.log.State())
	return nil
}

func (h *Host) Log(_ context.Context, path string) ([]byte, error) {
	var stored openlog.State
	if _, err := h.applyToRoom(func(*room.Room) error { stored = h.logWriter.stored.Clone(); return nil }); err != nil {
		return nil, err
	}
	if path == "checkpoint" {
		return h.checkpoint(&stored)
	}
	text, err := h.tiles.Serve(path, stored.Size)
	switch {
	case errors.Is(err, openlog.ErrNoTile):
		return nil, fmt.Errorf("%w: %q", ErrNoLog, path)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrNotReady, err)
	}
	return text, nil
}

func (h *Host) checkpoint(stored *merkle.Edge) ([]byte, error) {
	origin := LogOrigin(h.opt.Name)
	signer, err := openlog.NewSigner(origin, h.opt.LogKey)
	if err != nil {
		return nil, err
	}
	return openlog.Checkpoint{Origin: origin, Size: stored.Size, Root: stored.Root()}.Sign(signer)
}

// sourceOf converts a Settings.Beacon value to a draw.Beacon source.
func sourceOf(beacon string) string {
	if room.IsRelay(beacon) {
		return draw.QuicknetSource
	}
	return beacon
}
