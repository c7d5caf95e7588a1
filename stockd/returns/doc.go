// Package returns implements the waitlist for returned tickets. It offers them in waiting-room order, so that retrying
// faster gives no advantage.
//
// A visitor whose hold finds no tickets joins the event's Waitlist. From then on, every hold for the same tickets
// consults the waitlist first:
//
//	API ── Asks ─► Waitlist   may the hold be tried, and where?   if not: all-held, with a position and a retry time
//	API ── hold ─► owner      an ordinary hold
//	API ── Got, Refused or Left ─► Waitlist                       the result
//
// The node that aggregates an event's counts runs its waitlist and reports each segment's free stock to it.
//
// Properties:
//
//   - The waitlist only delays holds and never takes stock itself. If it is lost or unreachable, holds proceed,
//     and at worst a ticket is sold out of order.
//   - A hold may try only segments that also have enough stock for the visitors ahead of it. Those are all earlier
//     visitors who made a request within Present and were not already rejected by the current stock. No visitor
//     loses a suitable ticket to a later one.
//   - Seats that are too far apart for a party are not reserved for it, and it may not try their segment. Single
//     seats thus stay on sale, and rapid polling cannot catch a return before the waitlist sees it.
//   - The first visitor may always try, regardless of the counts, so wrong counts never stop a sale. An absent
//     visitor delays others for at most Present. So do all visitors who never retry, taken together: stock that has
//     been free for that long is no longer reserved for them.
//   - A visitor who lets such a hold end unpaid moves to the end of the waitlist.
//   - AskersMax bounds memory use.
//
// The package is pure: it uses neither a clock nor the network. A Waitlist is not safe for concurrent use.
package returns
