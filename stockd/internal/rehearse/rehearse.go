package rehearse

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
)

// rehearsal holds the state that all visitors share.
type rehearsal struct {
	*plan
	recorder  *recorder
	limiter   limiter
	solvers   chan struct{} // a semaphore that leaves half of the cores to the requests
	queues    []atomic.Bool // by URL: whether the last visitor without a pass got the waiting page
	rooms     sync.Map      // *room by base URL
	firstRoom atomic.Pointer[room]
	lastPage  atomic.Pointer[parsedPage]
}

// Run runs a rehearsal, shows its progress and summary on out, and writes the reports, even if ctx is cancelled. It
// returns an error with an exit code if the rehearsal cannot start, is interrupted or has failed requests.
func Run(ctx context.Context, o Options, out io.Writer) error {
	p, err := newPlan(o)
	if err != nil {
		return err
	}
	htmlPath, jsonPath, err := reportPaths(o.Report)
	if err != nil {
		return err
	}
	r := &rehearsal{
		plan: p, recorder: newRecorder(o.URLs), queues: make([]atomic.Bool, len(p.pages)),
		limiter: limiter{interval: time.Second / time.Duration(o.MaxRate)},
		solvers: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
	if err := r.probe(ctx); err != nil {
		return err
	}
	report := r.run(ctx, out)
	report.writeText(out)
	if err := errors.Join(writeFile(htmlPath, report.writeHTML), writeFile(jsonPath, report.writeJSON)); err != nil {
		return failure.ByAbsence(fmt.Errorf("write the report: %w", err))
	}
	fmt.Fprintf(out, "\nThe report is in %s and %s.\n", htmlPath, jsonPath)
	if report.End == endInterrupted || len(report.Errors) > 0 {
		return failure.Told(failure.Failed)
	}
	return nil
}

// probe requests the URLs until it finds one that a waiting room protects, so that a mistake costs a few requests
// instead of a crowd. It sends prefetches, for which the room issues neither a place nor a pass.
func (r *rehearsal) probe(ctx context.Context) error {
	c := r.newClient()
	defer c.transport.CloseIdleConnections()
	header := navigationHeader.Clone()
	header.Set("Sec-Purpose", "prefetch")
	var responses []string
	for i, page := range r.pages {
		res, _, err := c.follow(ctx, new(cookies), request{url: page, header: header, keep: true})
		_, unnamed := errors.AsType[unnamedOriginError](err)
		switch {
		case ctx.Err() != nil:
			return errors.New("interrupted before the first visitor")
		case unnamed:
			return failure.ByMisuse(fmt.Errorf("%s: %s; name the final URL instead", r.URLs[i], describe(err)))
		case err != nil:
			return failure.ByAbsence(fmt.Errorf("%s: %s; check the URL, and --ca for a private certificate",
				r.URLs[i], describe(err)))
		case isWaitingPage(res):
			r.queues[i].Store(true)
			return nil
		case res.Status == http.StatusServiceUnavailable && shop.Is(problemOf(res), "queued"): // queue when_full
			return nil
		}
		responses = append(responses, fmt.Sprintf("%s (status %d)", r.URLs[i], res.Status))
	}
	if r.AllowUnprotected {
		return nil
	}
	return failure.ByMisuse(fmt.Errorf("no waiting room protects %s, so the whole crowd would reach the site: name a "+
		"protected URL, or add --allow-unprotected", strings.Join(responses, ", ")))
}

// run sends the crowd and returns the results.
func (r *rehearsal) run(ctx context.Context, out io.Writer) *Report {
	s := newScheduler(r)
	r.recorder = newRecorder(r.URLs) // starts the clock, and omits the probe
	cpuBefore := cpuTime()
	limited, stop := context.WithTimeout(ctx, r.Duration)
	var background sync.WaitGroup
	var starved time.Duration
	background.Go(func() { r.showProgress(limited, out) })
	background.Go(func() { starved = measureStarvation(limited) })
	s.run(limited)
	stop()
	background.Wait()
	end := endCompleted
	if s.remaining > 0 {
		if end = endDuration; ctx.Err() != nil {
			end = endInterrupted
		}
	}
	return r.newReport(end, s.stalled, cpuTime()-cpuBefore, starved)
}

// measureStarvation returns how long a sleeping goroutine had to wait for a core, until ctx was done. Unlike the CPU
// time, it reveals other programs that compete for the machine.
func measureStarvation(ctx context.Context) (starved time.Duration) {
	const nap, tolerance = 5 * time.Millisecond, 2 * time.Millisecond
	for {
		began := time.Now()
		if shop.Sleep(ctx, nap) != nil {
			return starved
		}
		starved += max(time.Since(began)-nap-tolerance, 0)
	}
}

// cpuTime returns the CPU time that this process has used.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// reportPaths returns the paths of both reports, after checking that they can be written.
func reportPaths(flag string) (htmlPath, jsonPath string, err error) {
	if htmlPath = flag; flag == "" {
		htmlPath = "rehearsal-" + time.Now().Format("20060102-150405") + ".html"
	}
	if jsonPath = strings.TrimSuffix(htmlPath, filepath.Ext(htmlPath)) + ".json"; jsonPath == htmlPath {
		return "", "", failure.ByMisuse(fmt.Errorf("--report %s: name the HTML file, such as report.html", flag))
	}
	for _, path := range []string{htmlPath, jsonPath} {
		if err := checkWritable(path); err != nil {
			return "", "", failure.ByAbsence(fmt.Errorf("the report cannot be written: %w; choose another --report", err))
		}
	}
	return htmlPath, jsonPath, nil
}

// checkWritable returns an error unless path is a new file that can be created.
func checkWritable(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), os.Remove(path))
}

func writeFile(path string, write func(io.Writer) error) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}
