package node

import (
	"bytes"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/internal/testkit"
	"ticketrush/stockd/stock"
)

// fakePeer serves h as another node's internal listener. It returns a connection pool and the peer's address.
func fakePeer(t *testing.T, h http.Handler) (*peerConns, client.Node) {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	p := newPeers("key", &transit.Dialer{Within: waitTimeout, Speaks: func(string) bool { return false }})
	p.upgradeTimeout = waitTimeout
	s := newPeerConns(p)
	t.Cleanup(s.close)
	return s, client.Node{ID: "other", Internal: strings.TrimPrefix(server.URL, "http://")}
}

// upgradeHandler accepts the protocol upgrade and passes each connection, with its sequence number, to serve.
func upgradeHandler(serve func(nth int, peer peerEnd)) http.Handler {
	var mu sync.Mutex
	count := 0
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			panic(err)
		}
		defer conn.Close()
		mu.Lock()
		count++
		nth := count
		mu.Unlock()
		fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", streamProtocol)
		serve(nth, peerEnd{gob.NewDecoder(buffered), gob.NewEncoder(conn)})
	})
}

// peerEnd is the remote end of a peerConn.
type peerEnd struct {
	commands  *gob.Decoder
	responses *gob.Encoder
}

// respond sends a response with the given Seq to command no.
func (f peerEnd) respond(no uint64, seq int64) {
	if err := f.responses.Encode(frame[commandAnswer]{no, commandAnswer{Answer: stock.Answer{Seq: seq}}}); err != nil {
		panic(err)
	}
}

func (f peerEnd) read() (c frame[commandDoc], ok bool) {
	err := f.commands.Decode(&c)
	return c, err == nil
}

func TestPeerConnMatchesOutOfOrderResponses(t *testing.T) {
	t.Parallel()
	const many = 50
	s, other := fakePeer(t, upgradeHandler(func(_ int, peer peerEnd) {
		var all []frame[commandDoc]
		for range many {
			c, _ := peer.read()
			all = append(all, c)
		}
		for i := range all {
			c := all[len(all)-1-i]
			peer.respond(c.No, int64(c.Doc.Part))
		}
		peer.read()
	}))
	var wg sync.WaitGroup
	for i := range many {
		wg.Go(func() {
			a, err := s.roundTrip(t.Context(), other, commandDoc{Part: stock.PartitionID(i)}, waitTimeout)
			if err != nil || a.Answer.Seq != int64(i) {
				t.Errorf("command %d: %+v, %v", i, a, err)
			}
		})
	}
	wg.Wait()
}

func TestRejectedUpgradeFailsTheCommand(t *testing.T) {
	t.Parallel()
	s, other := fakePeer(t, http.NotFoundHandler())
	_, err := s.roundTrip(t.Context(), other, commandDoc{}, waitTimeout)
	if err == nil || !strings.Contains(err.Error(), "404 Not Found") {
		t.Errorf("got %v, want an error with the status", err)
	}
}

func TestUnknownProtocolIsRejected(t *testing.T) {
	t.Parallel()
	r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
	r.Header.Set("Upgrade", "stockd-commands")
	if new(Node).serveCommandStream(w, r); w.Code != http.StatusUpgradeRequired {
		t.Errorf("status %d", w.Code)
	}
}

// testdata/wire holds each command document as JSON and as gob, with every field set. A field that gob drops, or whose
// Go name has changed, shows up as a difference.
func TestGobAndJSONCarrySameFields(t *testing.T) {
	t.Parallel()
	checkGobMatchesJSON[commandDoc](t, "testdata/wire/command")
	checkGobMatchesJSON[commandAnswer](t, "testdata/wire/answer")
}

func checkGobMatchesJSON[T commandDoc | commandAnswer](t *testing.T, path string) {
	t.Helper()
	full, n := frame[T]{No: 7}, 0
	fill(reflect.ValueOf(&full.Doc).Elem(), &n)
	if got := slices.Collect(readFrames[T](gobEncode(t, full, frame[T]{No: 8}))); len(got) != 2 ||
		!reflect.DeepEqual(*got[0], full) || !reflect.DeepEqual(*got[1], frame[T]{No: 8}) {
		t.Errorf("%s: a full and an empty frame decode as %+v", path, got)
	}
	if *updateWire {
		if err := os.WriteFile(path+".gob", gobEncode(t, full).Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	hop, hopErr := os.ReadFile(path + ".gob")
	request, err := os.ReadFile(path + ".json")
	var want T
	if err := errors.Join(hopErr, err, json.Unmarshal(request, &want)); err != nil {
		t.Fatal(err)
	}
	if got := slices.Collect(readFrames[T](bytes.NewReader(hop))); len(got) != 1 ||
		!reflect.DeepEqual(*got[0], frame[T]{7, want}) {
		t.Errorf("%s: the previous version's frame decodes as %+v, want %+v", path, got, want)
	}
}

func gobEncode[T any](t *testing.T, values ...T) *bytes.Buffer {
	t.Helper()
	var b bytes.Buffer
	encoder := gob.NewEncoder(&b)
	for _, v := range values {
		if err := encoder.Encode(v); err != nil {
			t.Fatal(err)
		}
	}
	return &b
}

func TestSizeLimitAppliesPerFrame(t *testing.T) {
	t.Parallel()
	of := func(size int) frame[commandDoc] {
		return frame[commandDoc]{Doc: commandDoc{Command: stock.Command{Allot: &stock.Allot{Seats: make([]byte, size)}}}}
	}
	half := of(frameSizeMax / 2)
	got := slices.Collect(readFrames[commandDoc](gobEncode(t, half, half, half, of(2*frameSizeMax), half)))
	if len(got) != 3 {
		t.Errorf("%d values were read, want the three before the large one", len(got))
	}
}

func TestBrokenPeerConnIsReplaced(t *testing.T) {
	t.Parallel()
	s, other := fakePeer(t, upgradeHandler(func(nth int, peer peerEnd) {
		for {
			c, ok := peer.read()
			if !ok || nth == 1 {
				return // close the connection with a command in flight
			}
			peer.respond(c.No, 7)
		}
	}))
	if _, err := s.roundTrip(t.Context(), other, commandDoc{}, waitTimeout); !errors.Is(err, errConnClosed) {
		t.Errorf("got %v, want errConnClosed", err)
	}
	testkit.Until(t, "a new connection", func() bool {
		a, err := s.roundTrip(t.Context(), other, commandDoc{}, waitTimeout)
		return err == nil && a.Answer.Seq == 7
	})
}

// A command that is abandoned before its response retires its connection, because the peer may be frozen. Other
// commands in flight on it still get their responses.
func TestUnresponsivePeerConnIsRetired(t *testing.T) {
	t.Parallel()
	both, answered := make(chan struct{}), make(chan struct{})
	s, other := fakePeer(t, upgradeHandler(func(nth int, peer peerEnd) {
		first, _ := peer.read()
		if nth == 2 {
			peer.respond(first.No, 2)
			close(answered)
			peer.read()
			return
		}
		second, _ := peer.read()
		close(both)
		<-answered
		for _, c := range []frame[commandDoc]{first, second} {
			if c.Doc.Part == 1 {
				peer.respond(c.No, 1)
			}
		}
		if _, ok := peer.read(); ok {
			t.Error("the retired connection was reused")
		}
	}))
	slowResult := make(chan error, 1)
	go func() {
		a, err := s.roundTrip(t.Context(), other, commandDoc{Part: 1}, waitTimeout)
		if err == nil && a.Answer.Seq != 1 {
			err = fmt.Errorf("got %+v, want Seq 1", a)
		}
		slowResult <- err
	}()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-both; cancel() }()
	if _, err := s.roundTrip(ctx, other, commandDoc{Part: 2}, waitTimeout); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
	if a, err := s.roundTrip(t.Context(), other, commandDoc{Part: 3}, waitTimeout); err != nil || a.Answer.Seq != 2 {
		t.Errorf("%+v, %v", a, err)
	}
	if err := <-slowResult; err != nil {
		t.Error(err)
	}
}
