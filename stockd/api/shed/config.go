package shed

import (
	"errors"
	"fmt"
	"time"
)

// Class is the priority of a request under overload. Higher classes are served first and shed last.
type Class int8

// The priority classes, from lowest to highest.
const (
	Browse Class = iota
	Hold
	Look
	Buy
	Operate
	classes
)

var classNames = [classes]string{"browse", "hold", "look", "buy", "operate"}

// String returns the class's label in metrics.
func (c Class) String() string { return classNames[c] }

// Classes returns all priority classes, from lowest to highest.
func Classes() []Class { return []Class{Browse, Hold, Look, Buy, Operate} }

// maxWait is the longest time that a request of each class may be queued. It is below our clients' timeouts (one second
// for reads, five for writes), so that they receive the rejection.
var maxWait = [classes]time.Duration{500 * time.Millisecond, 2 * time.Second, 800 * time.Millisecond,
	2500 * time.Millisecond, 5 * time.Second}

// Patience returns the longest time that a request of the class may be queued.
func (c Class) Patience() time.Duration { return maxWait[c] }

// minShares is the minimum fraction of each priority class's requests that is admitted. Some requests are always
// admitted, so that the end of an overload can be detected. Requests of the class Operate keep their full share.
var minShares = [classes]float64{0.02, 0.02, 0.1, 0.1, 1}

// Config configures a Gate. Zero values select the defaults.
type Config struct {
	// Work limits the concurrent requests of all priority classes except Browse. The default, 256, is enough to fill the
	// batches on both of the ledger's flush connections. Latency under load is this limit divided by throughput: 85 ms at
	// 3,000 requests/s.
	Work int
	// Reads limits concurrent Browse requests. The default is 256.
	Reads int
	// Queue limits the waiting requests of each class, which use a few kB each. The default is 1024.
	Queue int
	// Target is the acceptable queueing delay, measured as the age of the oldest waiting request. The default is 20 ms. A
	// lower value sheds load sooner, but mistakes garbage collection pauses for overload. A higher value increases latency
	// under load.
	Target time.Duration
	// Interval is how long the queueing delay must exceed Target before the gate reduces the admitted fraction of a class.
	// It is also the time between adjustments. The default is 100 ms.
	Interval time.Duration
}

func (c Config) withDefaults() (Config, error) {
	var problems []error
	for _, n := range []struct {
		name string
		at   *int
		def  int
	}{{"work slots", &c.Work, 256}, {"read slots", &c.Reads, 256}, {"queue", &c.Queue, 1024}} {
		if *n.at < 0 {
			problems = append(problems, fmt.Errorf("%s: %d is negative", n.name, *n.at))
		}
		if *n.at == 0 {
			*n.at = n.def
		}
	}
	for _, d := range []struct {
		name string
		at   *time.Duration
		def  time.Duration
	}{{"target", &c.Target, 20 * time.Millisecond}, {"interval", &c.Interval, 100 * time.Millisecond}} {
		if *d.at < 0 {
			problems = append(problems, fmt.Errorf("%s: %v is negative", d.name, *d.at))
		}
		if *d.at == 0 {
			*d.at = d.def
		}
	}
	return c, errors.Join(problems...)
}
