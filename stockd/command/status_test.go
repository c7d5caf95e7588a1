package command

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/room"
)

// TestNodeServesAndReportsRooms checks that a room registered by an edge appears in the status and the metrics, and
// that its state survives a restart.
func TestNodeServesAndReportsRooms(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	addr, file := n.addr, n.file
	internal, err := os.ReadFile(file("internal"))
	if err != nil {
		t.Fatal(err)
	}
	if code, _, problem := stockd(t, "apikey", "create", "--config", n.config, "--person", "a test", "--organiser", "arts",
		"--out", file("arts"), "arts"); code != 0 {
		t.Fatal(problem)
	}
	var admitted int64
	for _, first := range []bool{true, false} {
		n.start()
		c, err := client.New(client.Config{Seeds: []string{addr[1]}, InternalKey: strings.TrimSpace(string(internal))})
		if err != nil {
			t.Fatal(err)
		}
		if at := admitVisitor(t, c.Room("spring"), first); !first && at != admitted {
			t.Errorf("admission time after a restart is %d, want %d", at, admitted)
		} else {
			admitted = at
		}
		code, out, problem := stockd(t, "status", "--url", "http://"+addr[0], "--api-key-file", file("api"))
		for _, want := range []string{"n1", "ROOM", "spring", "open", "of 7", "3/s"} {
			if code != 0 || !strings.Contains(out, want) {
				t.Errorf("status: exit code %d, want output %q:\n%s%s", code, want, out, problem)
			}
		}
		const none = "there is no event of this organiser yet\n"
		if _, out, problem = stockd(t, "status", "--url", "http://"+addr[0], "--api-key-file", file("arts")); out != none {
			t.Errorf("status for an organiser without events: %s%s", out, problem)
		}
		metrics := httpGet(t, "http://"+addr[0]+"/metrics")
		for _, want := range []string{`ticketrush_room_owned{room="spring"} 1`, `ticketrush_room_edges{room="spring"} 1`,
			`ticketrush_room_max_active{room="spring"} 7`, `ticketrush_room_syncs_total{result="ok",room="spring"}`,
			"ticketrush_room_strain "} {
			if !strings.Contains(metrics, want) {
				t.Errorf("the metrics lack %s", want)
			}
		}
		c.Close()
		n.shutdown()
	}
}

// admitVisitor registers the room, has a visitor join and claim admission, and returns the admission time. The visitor
// may already be admitted.
func admitVisitor(t *testing.T, r *client.Room, first bool) int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		entered, err := r.Enter(ctx, room.Settings{Rate: 3, MaxActive: 7})
		if err == nil && entered.Created == first {
			break
		}
		if ctx.Err() != nil {
			t.Fatalf("Enter = %+v, %v", entered, err)
		}
	}
	now := time.Now()
	e := room.NewEdge("a", uint64(now.UnixNano()), now)
	tid, rank := room.Tid{1}, uint64(0)
	for ctx.Err() == nil {
		sent := time.Now()
		report := e.Report(sent)
		answer, err := r.Sync(ctx, &report)
		if err != nil {
			continue
		}
		e.Took(sent, time.Now(), &report, answer)
		if rank == 0 {
			if rank, err = e.Join(time.Now(), tid, room.ClassArrival); err != nil {
				t.Fatal(err)
			}
		}
		if claimed, err := r.Claim(ctx, room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(time.Second)}); err == nil &&
			claimed.Granted {
			return claimed.Session.Admitted
		}
	}
	t.Fatal("the visitor was not admitted")
	return 0
}

func httpGet(t *testing.T, url string) string {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
