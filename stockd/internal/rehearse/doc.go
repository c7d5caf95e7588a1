// Package rehearse implements `stockd rehearse`, which sends simulated visitors through a waiting room to the pages of
// a site. It uses only the room's public endpoints, so it needs no nodes and no database.
//
//	scheduler ─► visitor.step on a free connection ─► edge ─► site
//	    ▲             │            │
//	    └── due time ─┘            ▼
//	                           recorder ─► progress, Report (text, HTML, JSON)
//
// A visitor is a small struct in a heap, ordered by due time. Only steps in flight have a goroutine and a connection,
// so a large crowd needs little memory. Package waitpage supplies the behaviour of the waiting page.
//
// Latency is measured from the time at which a request was due. A stalled site therefore cannot improve its figures by
// delaying the generator's next requests (coordinated omission).
package rehearse
