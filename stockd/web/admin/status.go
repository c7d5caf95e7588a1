package admin

import "time"

// Status is the response of GET /admin/status, which requires an API key with the ops scope. Any list may be empty; the
// page then omits that part. Stock is counted in seats or area units, money in minor units, and durations in
// milliseconds.
type Status struct {
	// Now and Node are the time and ID of the responding node.
	Now  time.Time `json:"now"`
	Node string    `json:"node"`
	// Version is the program's version, for example "v0.3.0 (3080811)".
	Version string  `json:"version,omitempty"`
	Rooms   []Room  `json:"rooms"`
	Nodes   []Node  `json:"nodes"`
	Events  []Event `json:"events"`
	Alarms  []Alarm `json:"alarms"`
	// Halt is set while sales are halted because the ledger has lost commits. The first alarm then reports it too.
	Halt *Halt `json:"halt,omitempty"`
	// Calls lists the first outbox calls (to payment providers or the inventory) that exhausted their retries. CallsDead
	// is the total number of such calls. POST /admin/outbox/retry requeues them.
	Calls     []Call   `json:"calls"`
	CallsDead int64    `json:"calls_dead"`
	History   []Sample `json:"history"`
	// HistoryEveryMs is the interval between the latest samples; older samples are further apart.
	HistoryEveryMs int64 `json:"history_every_ms,omitempty"`
}

// Halt describes when and why sales were halted, and how to resume them.
type Halt struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
	Remedy string    `json:"remedy"`
}

// Room is the status of a waiting room, as reported by its owner.
type Room struct {
	Name string `json:"name"`
	// State is announced, lobby, drawing, open, paused or ended.
	State string `json:"state"`
	// Owner is the node that owns the room.
	Owner string `json:"owner,omitempty"`
	// Waiting is the number of queue positions that have not yet been reached for admission. Inside is the number of valid
	// passes, which is at most MaxActive.
	Waiting   int64 `json:"waiting"`
	Inside    int64 `json:"inside"`
	MaxActive int64 `json:"max_active"`
	// Rate is the target admission rate and Admitted is the recent actual rate, both in passes per second. The Why field
	// names the factor that determines the target rate.
	Rate     float64 `json:"rate"`
	Admitted float64 `json:"admitted"`
	Why      string  `json:"why,omitempty"`
	// Passthrough is set while an operator lets every visitor bypass the queue.
	Passthrough bool `json:"passthrough,omitempty"`
}

// Node is the status of a cluster member. A node that has dropped out of gossip stays listed, with Alive false, until
// its partitions have new owners.
type Node struct {
	ID    string `json:"id"`
	Addr  string `json:"addr"`
	Alive bool   `json:"alive"`
	// Partitions is the number of partitions that the node owns, and PartitionsAll the cluster's total.
	Partitions    int `json:"partitions"`
	PartitionsAll int `json:"partitions_all"`
	// FlushP50Ms and FlushP99Ms are commit latency percentiles over the last ten seconds. BatchMean is the mean number of
	// operations per flush.
	FlushP50Ms float64 `json:"flush_p50_ms"`
	FlushP99Ms float64 `json:"flush_p99_ms"`
	BatchMean  float64 `json:"batch_mean"`
	// Queue is the number of operations waiting for a flush. At QueueMax the node starts shedding load.
	Queue    int `json:"queue"`
	QueueMax int `json:"queue_max"`
	// OpsPerSecond is the recent rate of committed operations.
	OpsPerSecond float64 `json:"ops_per_second"`
	// Refusals counts the requests that the node has rejected since it started, by problem type.
	Refusals map[string]int64 `json:"refusals,omitempty"`
	// Declined counts the failed payments that providers have reported to the node since it started.
	Declined int64 `json:"declined"`
}

// Event is the sales status of an event. Version is the ETag, including quotes, that PATCH /v1/events/{id} requires in
// If-Match.
type Event struct {
	ID   string `json:"id"` // evt_…
	Slug string `json:"slug"`
	Name string `json:"name"`
	// State is draft, on_sale, paused or closed.
	State    string     `json:"state"`
	Version  string     `json:"version"`
	StartsAt *time.Time `json:"starts_at,omitempty"`
	Currency string     `json:"currency"`
	// Gross is the revenue in minor units.
	Gross    int64     `json:"gross"`
	Sections []Section `json:"sections"`
	// Stale is set if some counts are out of date, for example during a partition handover.
	Stale bool `json:"stale"`
	// Over is true for past events. They report no gross revenue and are excluded from the history.
	Over bool `json:"over"`
}

// Section holds the stock counts of a section or area. Capacity = Free + Held + Paying + Sold. Stock without a price
// is not counted, and a section that has no other stock is omitted.
type Section struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Area     bool   `json:"area"`
	Capacity int    `json:"capacity"`
	Free     int    `json:"free"`
	Held     int    `json:"held"`
	Paying   int    `json:"paying"`
	Sold     int    `json:"sold"`
}

// Alarm is a condition that needs the operator's attention. Level is "warning" or "critical".
type Alarm struct {
	Level string    `json:"level"`
	Text  string    `json:"text"`
	Since time.Time `json:"since"`
	// Do is the suggested remedy, in one sentence.
	Do string `json:"do,omitempty"`
}

// Sample holds cluster-wide figures at one point in time. Status.History lists samples oldest first; the page needs at
// most a few hundred.
type Sample struct {
	At         time.Time `json:"at"`
	Free       int64     `json:"free"`
	Held       int64     `json:"held"`
	Paying     int64     `json:"paying"`
	Sold       int64     `json:"sold"`
	Waiting    int64     `json:"waiting"`
	Inside     int64     `json:"inside"`
	FlushP50Ms float64   `json:"flush_p50_ms"`
	FlushP99Ms float64   `json:"flush_p99_ms"`
}

// Call is an outbox entry: work that must follow a commit and has not yet succeeded.
type Call struct {
	ID    int64  `json:"id"`
	Topic string `json:"topic"` // void, refund, orphan, unsell …
	// About identifies the order, or the payment and its amount.
	About    string     `json:"about"`
	Attempts int        `json:"attempts"`
	Due      time.Time  `json:"due"`               // time of the next attempt
	DeadAt   *time.Time `json:"dead_at,omitempty"` // when retries were exhausted
	Error    string     `json:"error,omitempty"`   // error of the last attempt
}
