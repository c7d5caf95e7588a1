// Package shed implements load shedding for a node's API. Under overload, it keeps the latency of admitted requests
// low and rejects the others quickly and cheaply.
//
// Each request has a priority class:
//
//	Browse   public reads: event, map, availability and its stream       shed first
//	Hold     new holds
//	Look     reads of the buyer's own hold, order or tickets
//	Buy      order, payment, extension, release, cancellation; webhooks
//	Operate  administration with an API key: charts, events, admin page  never has its share reduced
//
// A request passes through a [Gate] as follows:
//
//	Enter ── its class's share is used up, or its queue is full ──► rejected
//	  ├── a slot is free ──► served ── Leave ──► the next request gets the slot
//	  └── queued ── gets a slot ──► served
//	            └── waits longer than Class.Patience ──► rejected
//
// Browse has its own pool of slots. It is served from memory, so reads continue when a stalled ledger blocks all other
// slots. The other classes share a second pool, in order of priority. Each class is FIFO; LIFO would reduce latency,
// but is unfair.
//
// The overload signal is the age of the oldest waiting request, as in CoDel (Nichols and Jacobson, RFC 8289). A queue
// that drains once per interval is only absorbing a burst. If the age stays above Config.Target for a whole interval,
// the gate reduces the admitted share of the lowest class by 10%, or by 25% if the age exceeds four times Target. It
// moves on to the next class only when little of the lower one remains. When the queues are short again, it slowly
// restores the shares, highest class first. The shares thus converge on the node's capacity. This is the admission
// level of DAGOR (Zhou et al., "Overload Control for Scaling WeChat Microservices", 2018), with continuous shares
// instead of steps.
//
// Admission is deterministic: a share of 0.25 admits exactly every fourth request. The package uses no clock,
// goroutine or network, and a Gate holds its mutex only briefly.
package shed
