package rehearse

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestCookiesFollowTheirScope(t *testing.T) {
	t.Parallel()
	now := time.Now()
	var jar cookies
	set := func(lines ...string) {
		from, _ := url.Parse("https://shop.example.com/buy/seats")
		jar.store(from, (&http.Response{Header: http.Header{"Set-Cookie": lines}}).Cookies(), now)
	}
	set("host=old; Path=/", "host=1; Path=/", "wide=2; Domain=.example.com; Path=/", "dir=3", "tls=4; Secure; Path=/",
		"short=5; Max-Age=10; Path=/", "gone=6; Path=/", "gone=; Max-Age=0; Path=/", "foreign=7; Domain=example.org",
		"past=8; Expires=Thu, 01 Jan 1970 00:00:00 GMT")
	for _, c := range []struct {
		url   string
		after time.Duration
		want  string
	}{
		{"https://shop.example.com/buy/cart", 0, "host=1; wide=2; dir=3; tls=4; short=5"},
		{"https://shop.example.com/buyer", time.Minute, "host=1; wide=2; tls=4"},
		{"http://shop.example.com", time.Minute, "host=1; wide=2"},
		{"https://www.example.com/", 0, "wide=2"},
		{"https://example.org/buy/", 0, ""},
	} {
		to, _ := url.Parse(c.url)
		if got := jar.header(to, now.Add(c.after)); got != c.want {
			t.Errorf("%s after %v: got %q, want %q", c.url, c.after, got, c.want)
		}
	}
	if set("__Host-wr_spring-tour_pass=x; Path=/"); jar.passRoom() != "spring-tour" {
		t.Errorf("the pass belongs to room %q", jar.passRoom())
	}
	for i := range 100 {
		set(fmt.Sprintf("big%d=%s", i, strings.Repeat("x", 4000)), fmt.Sprintf("small%d=x", i))
	}
	if len(jar) > cookiesMax || jar.size() > cookieBytesMax {
		t.Errorf("%d cookies of %d bytes", len(jar), jar.size())
	}
}

func TestPercentilesAreRoundedUpByAtMostTwoPercent(t *testing.T) {
	t.Parallel()
	var h histogram
	for ms := range 1000 {
		h.add(time.Duration(ms+1) * time.Millisecond)
	}
	s := h.spread()
	for want, got := range map[float64]float64{500: s.P50, 950: s.P95, 990: s.P99, 1000: s.Max} {
		if got < want || got > want*1.02 {
			t.Errorf("got %v ms, want %v", got, want)
		}
	}
}

func TestLagWarningNamesItsCause(t *testing.T) {
	t.Parallel()
	for want, g := range map[string]Generator{
		"--max-rate":     {RateLimitedS: 9, ConnectionsBusyS: 1},
		"--connections":  {RateLimitedS: 1, ConnectionsBusyS: 9},
		"other programs": {ConnectionsBusyS: 9, CPUShare: 0.15, CPUStarvedS: 5},
		"CPU time":       {ConnectionsBusyS: 9, CPUShare: 0.95},
	} {
		if got := (&Report{Generator: g}).explainLag(); !strings.Contains(got, want) {
			t.Errorf("%+v: got %q, want %s", g, got, want)
		}
	}
}

func TestProgressShowsRatesAndLag(t *testing.T) {
	t.Parallel()
	r := &rehearsal{plan: &plan{Options: Options{Visitors: 5000}}}
	lines := r.progressLines(10*time.Second, 5*time.Second, Totals{Admitted: 50},
		Totals{Arrived: 1200, Waiting: 1100, Admitted: 100, LateSteps: 1})
	got := redraw(lines, true)
	for _, want := range []string{"\x1b[4A", "arrived 1,200 of 5,000", "admitted 100 (10/s)", "behind schedule"} {
		if !strings.Contains(got, want) || strings.Count(got, "\n") != 4 {
			t.Errorf("got %q, want four lines with %q", got, want)
		}
	}
}

func TestReportShowsAFullRoom(t *testing.T) {
	t.Parallel()
	r := &rehearsal{plan: new(plan), recorder: newRecorder(nil)}
	full, free := &RoomStatus{Inside: 150, MaxActive: 150}, &RoomStatus{Inside: 149, MaxActive: 150}
	r.recorder.seconds = []*second{{status: full}, {status: full, waitingChange: 9}, {status: full}, {status: free}}
	report := r.newReport(endCompleted, [stalls]time.Duration{}, 0, 0)
	if got := strings.Join(report.Warnings, "\n"); !strings.Contains(got, "all slots were taken: 2.") {
		t.Errorf("warnings: %q", got)
	}
}
