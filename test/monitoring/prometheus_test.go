//go:build deploy

package monitoring

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/test/freeport"
)

var speedup = flag.Int("speedup", 10, "divide all durations of the Prometheus configuration and rules by this")

func TestPromtool(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{
		{"check", "config", "--lint-fatal", root + "/deploy/monitoring/prometheus.yml"},
		{"test", "rules", "testdata/alerts_test.yml"},
	} {
		if out, err := exec.CommandContext(t.Context(), program(t, "promtool"), args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %v: %v\n%s", args, err, out)
		}
	}
}

// program returns the absolute path of a program in bin/.
func program(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(root, "bin", name))
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		t.Fatalf("%v; run make test-monitoring", err)
	}
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startProcess runs a program in a new directory with the given files, until the test ends.
func startProcess(t *testing.T, files map[string]string, name string, args ...string) {
	t.Helper()
	dir := t.TempDir()
	for file, text := range files {
		must(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), program(t, name), args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, []string{"HOME=" + dir}, &log, &log
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test's context has killed it
		if t.Failed() {
			t.Logf("%s logged:\n%s", name, &log)
		}
	})
}

var duration = regexp.MustCompile(`(for: |_interval: |\[|:)(\d+[smh])\b`)

// shorten divides the intervals, ranges and `for` durations in a file by the speedup.
func shorten(text string) string {
	return duration.ReplaceAllStringFunc(text, func(match string) string {
		m := duration.FindStringSubmatch(match)
		d, _ := time.ParseDuration(m[2]) // the pattern admits only valid durations
		return fmt.Sprintf("%s%dms", m[1], d.Milliseconds()/int64(*speedup))
	})
}

// prometheus is a running Prometheus server.
type prometheus struct{ url string }

// startPrometheus runs the shipped configuration and rules, with other targets and shortened durations.
func startPrometheus(t *testing.T, nodes, edges []string) prometheus {
	t.Helper()
	lists := [][]string{nodes, edges}
	config := regexp.MustCompile(`(?m)^ +- targets: .*`).ReplaceAllStringFunc(
		shorten(readFile(t, "deploy/monitoring/prometheus.yml")), func(string) string {
			list := lists[0]
			lists = lists[1:]
			return `      - targets: ["` + strings.Join(list, `", "`) + `"]`
		})
	addr := freeport.Addr()
	rules := shorten(readFile(t, "deploy/monitoring/alerts.yml"))
	files := map[string]string{"prometheus.yml": config, "alerts.yml": rules}
	startProcess(t, files, "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
		"--web.listen-address="+addr)
	p := prometheus{"http://" + addr}
	testkit.Until(t, "Prometheus is ready", func() bool { return status(t, "127.0.0.1", p.url+"/-/ready") == 200 })
	p.awaitValue(t, "sum(up)", float64(len(nodes)+len(edges)))
	return p
}

// get calls the HTTP API, and decodes the data of its response.
func (p prometheus) get(t *testing.T, path string, query url.Values, data any) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/api/v1/"+path+"?"+query.Encode(), nil)
	must(t, err)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	body := struct {
		Error string
		Data  any
	}{Data: data}
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil || body.Error != "" {
		t.Fatalf("%s %v: %v %s", path, query, err, body.Error)
	}
}

type series struct {
	Metric map[string]string
	Values [][2]any // time and value
}

// numbers returns the values of a series, without NaN.
func (s series) numbers() (list []float64) {
	for _, sample := range s.Values {
		if v, err := strconv.ParseFloat(fmt.Sprint(sample[1]), 64); err == nil && !math.IsNaN(v) {
			list = append(list, v)
		}
	}
	return list
}

// query evaluates an expression from a start time until now, and returns the series that have a number.
func (p prometheus) query(t *testing.T, expr string, start time.Time) []series {
	t.Helper()
	var data struct{ Result []series }
	p.get(t, "query_range", url.Values{"query": {expr}, "step": {"0.25"}, "start": {start.Format(time.RFC3339Nano)},
		"end": {time.Now().Format(time.RFC3339Nano)}}, &data)
	return slices.DeleteFunc(data.Result, func(s series) bool { return len(s.numbers()) == 0 })
}

// await polls a condition, which also returns what it found for the failure message.
func await(t *testing.T, what string, check func() (found any, ok bool)) {
	t.Helper()
	var found any
	poller := testkit.Poller{Interval: 200 * time.Millisecond, Details: func() string { return fmt.Sprint(found) }}
	poller.Until(t, what, func() (ok bool) {
		found, ok = check()
		return ok
	})
}

// awaitValue waits until an expression has one series with the given value.
func (p prometheus) awaitValue(t *testing.T, expr string, want float64) {
	t.Helper()
	await(t, fmt.Sprint(expr, " = ", want), func() (any, bool) {
		got := p.query(t, expr, time.Now())
		return got, len(got) == 1 && got[0].numbers()[0] == want
	})
}

// awaitAlert waits until the summaries of an alert's firing instances are exactly the given ones.
func (p prometheus) awaitAlert(t *testing.T, name string, summaries ...string) {
	t.Helper()
	slices.Sort(summaries)
	await(t, fmt.Sprintf("%s fires with %q", name, summaries), func() (any, bool) {
		var data struct {
			Alerts []struct {
				Labels, Annotations map[string]string
				State               string
			}
		}
		p.get(t, "alerts", nil, &data)
		var got []string
		for _, a := range data.Alerts {
			if a.State == "firing" && a.Labels["alertname"] == name {
				got = append(got, a.Annotations["summary"])
			}
		}
		slices.Sort(got)
		return data, slices.Equal(got, summaries)
	})
}

// expectNoAlerts fails if an alert has fired since the start time, or a rule cannot be evaluated.
func (p prometheus) expectNoAlerts(t *testing.T, start time.Time) {
	t.Helper()
	for _, s := range p.query(t, "ALERTS", start) {
		if s.Metric["alertstate"] == "firing" {
			t.Errorf("an alert fired: %v", s.Metric)
		} else {
			t.Logf("pending for %.2f s: %v", float64(len(s.Values))/4, s.Metric)
		}
	}
	var data struct {
		Groups []struct {
			Rules []struct{ Name, Health, LastError string }
		}
	}
	p.get(t, "rules", nil, &data)
	healthy := 0
	for _, g := range data.Groups {
		for _, r := range g.Rules {
			if r.Health == "ok" {
				healthy++
			}
		}
	}
	if want := len(readRules(t)); healthy != want {
		t.Errorf("%d of %d rules are healthy: %+v", healthy, want, data)
	}
}
