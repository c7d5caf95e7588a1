package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"testing"

	"ticketrush/room"
	"ticketrush/room/host"
)

// Each error keeps its identity and its message on the wire.
func TestRoomErrorsRoundTrip(t *testing.T) {
	t.Parallel()
	codes := map[string]bool{}
	for _, known := range roomProblems {
		for _, err := range []error{known.err, fmt.Errorf("%w: class 2", known.err)} {
			status, p := ProblemOf(err)
			text, jerr := json.Marshal(p)
			if jerr != nil {
				t.Fatal(jerr)
			}
			var decoded RoomProblem
			if jerr := json.Unmarshal(text, &decoded); jerr != nil {
				t.Fatal(jerr)
			}
			got := decoded.Err()
			if status != known.status || !errors.Is(got, known.err) || got.Error() != err.Error() {
				t.Errorf("%v (%d) was decoded as %v (%d)", err, known.status, got, status)
			}
			for _, other := range roomProblems {
				if other.code != known.code && errors.Is(got, other.err) {
					t.Errorf("%v also matches %v after decoding", err, other.err)
				}
			}
		}
		if codes[known.code] {
			t.Errorf("the code %s is used for two errors", known.code)
		}
		codes[known.code] = true
	}
	for _, unknown := range []bool{false, true} {
		_, p := ProblemOf(fmt.Errorf("change: %w", &host.InvalidChange{Text: "give a reason", Unknown: unknown}))
		var change *host.InvalidChange
		if !errors.As(p.Err(), &change) || change.Text != "give a reason" || change.Unknown != unknown {
			t.Errorf("InvalidChange was decoded as %v", p.Err())
		}
	}
	if status, p := ProblemOf(errors.New("anything else")); status != http.StatusServiceUnavailable ||
		!errors.Is(p.Err(), host.ErrNotReady) {
		t.Errorf("unknown error: got %d %+v, want 503 and ErrNotReady", status, p)
	}
	if err := (RoomProblem{Code: "of-a-later-version", Detail: "hm"}).Err(); !errors.Is(err, ErrRoomRequest) {
		t.Errorf("unknown code: got %v, want ErrRoomRequest", err)
	}
}

// Any response yields either a result or one of the documented errors.
func FuzzRoomAnswer(f *testing.F) {
	f.Add(200, []byte(`{"granted":true,"session":{"rank":7}}`))
	f.Add(200, []byte(`{"granted":7}`))
	f.Add(409, []byte(`{"code":"banned","detail":"x"}`))
	f.Add(422, []byte(`{"code":"","detail":"x"}`))
	f.Add(503, []byte(`not JSON`))
	f.Add(502, []byte(`<html>`))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		var claimed host.Claimed
		resp := &http.Response{StatusCode: status, Status: fmt.Sprint(status), Body: io.NopCloser(bytes.NewReader(body))}
		err := readRoomResponse(resp, roomRequest{out: &claimed})
		if err == nil && status >= 300 {
			t.Fatalf("status %d returned no error", status)
		}
		var change *host.InvalidChange
		known := err == nil || errors.As(err, &change)
		for _, p := range roomProblems {
			known = known || errors.Is(err, p.err)
		}
		if !known {
			t.Fatalf("undocumented error: %v", err)
		}
		if err != nil && claimed.Granted && json.Valid(body) && status >= 300 {
			t.Fatal("an error response granted the claim")
		}
	})
}

// A sync response survives encoding, with and without a document.
func TestSyncResponseRoundTrips(t *testing.T) {
	t.Parallel()
	for _, document := range [][]byte{nil, []byte("{\"a\":1}"), []byte("two\nlines\n")} {
		want := &room.Answer{Fence: 3, Now: 4, ID: 5, Edition: 6, Phase: room.PhaseOpen, Tag: "x", Document: document,
			Voids: []room.Void{{N: 7, Tid: room.Tid{8}}}}
		text, err := EncodeSynced(want)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeSynced(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v was decoded as %+v, %v", want, got, err)
		}
	}
	for _, text := range []string{"", "\n{}", "{\"fence\":-1}\n", "null", "{}",
		`{"fence":1,"id":1,"phase":"open","now":-1}`, `{"fence":1,"id":1,"phase":"dancing"}`,
		`{"fence":1,"id":1,"phase":"open","frontier":["x",0]}`,
		`{"fence":1,"id":1,"phase":"open","frontier":[18446744073709551615,0]}`,
		`{"fence":1,"id":1,"phase":"open","lobby":{"draw":{}}}`} {
		if a, err := DecodeSynced([]byte(text)); err == nil {
			t.Errorf("DecodeSynced(%q) = %+v, want an error", text, a)
		}
	}
}

// Any sync response is either rejected with a documented error, or is valid and survives re-encoding.
func FuzzSynced(f *testing.F) {
	whole, err := EncodeSynced(&room.Answer{Fence: 3, Now: 4, ID: 5, Edition: 6, Phase: room.PhaseOpen, Tag: "x",
		Document: []byte("{}\n"), Voids: []room.Void{{N: 7, Tid: room.Tid{8}}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	f.Add([]byte(`{"fence":1,"id":1,"phase":"lobby","lobby":{"opens_at":5,"draw":{"sealed":{"count":3},"drawn":{}}}}`))
	f.Add([]byte("{}\n"))
	f.Add([]byte(`{"fence":1,"id":1,"phase":"open","now":253402300800000}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		a, err := DecodeSynced(text)
		resp := &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(text))}
		decode := func(text []byte) error { _, err := DecodeSynced(text); return err }
		readErr := readRoomResponse(resp, roomRequest{read: decode})
		if err != nil {
			if !errors.Is(readErr, ErrRoomRequest) {
				t.Fatalf("decoding error %v was returned as %v, want ErrRoomRequest", err, readErr)
			}
			return
		}
		if err := a.Validate(); err != nil || readErr != nil {
			t.Fatalf("DecodeSynced(%q) = %+v; Validate: %v; readRoomResponse: %v", text, a, err, readErr)
		}
		again, err := EncodeSynced(a)
		if err != nil {
			t.Fatal(err)
		}
		b, err := DecodeSynced(again)
		if err != nil {
			t.Fatal(err)
		}
		if third, err := EncodeSynced(b); err != nil || !bytes.Equal(third, again) {
			t.Fatalf("%q was re-encoded as %q, %v", again, third, err)
		}
	})
}

// Rooms are spread over the partitions, and the mapping is stable across versions.
func TestPartitionOfRoom(t *testing.T) {
	t.Parallel()
	if part := PartitionOfRoom("spring"); part != 2446 {
		t.Errorf("PartitionOfRoom = %d, want 2446, as stored in existing ledgers", part)
	}
	seen := map[uint16]bool{}
	for i := range 1000 {
		seen[uint16(PartitionOfRoom(fmt.Sprint("room-", i)))] = true
	}
	if len(seen) < 800 {
		t.Errorf("1,000 rooms use %d partitions, want at least 800", len(seen))
	}
}
