package mutants

// mutant is one change of one file. Old must occur in it exactly once.
type mutant struct {
	name string
	file string // from the root
	old  string
	new  string
	sim  string // the simulator that has to notice; default: ./test/sim/cmd
}

// table lists the mutants of product code: owner, stock, order/steps, placement, witness and room.
var table = []mutant{
	{
		name: "show-rate-stops", file: "room/owner_frontier.go", // places that nobody comes back for slow the line down
		old: "	showMin       = 0.0005", new: "	showMin       = 0.05", sim: "./test/sim/crowd/cmd",
	},
	{
		name: "turns-never-end", file: "room/owner_turns.go",
		old: "	case r.set.StayNever:", new: "	case true:", sim: "./test/sim/crowd/cmd",
	},
	{
		name: "provisional-without-slot-cap", file: "room/owner_direct.go", sim: "./test/sim/crowd/cmd",
		old: "2*(r.state.provisional+1) > r.state.Limits.MaxActive-confirmed", new: "confirmed < 0",
	},
	{
		name: "provisional-without-rate-cap", file: "room/owner_direct.go", sim: "./test/sim/crowd/cmd",
		old: "	r.provisionalTokens.tokens--\n", new: "",
	},
	{
		// the cap ignores confirmed passes, so clients without cookies take the last free slots
		name: "provisional-fills-the-room", file: "room/owner_direct.go", sim: "./test/sim/crowd/cmd",
		old: "confirmed := len(r.state.Inside) - r.state.provisional", new: "confirmed := 0",
	},
	{
		name: "direct-overtakes-the-queue", file: "room/owner_direct.go", sim: "./test/sim/crowd/cmd",
		old: "	if r.waiting(GroupMain)+r.waiting(GroupSlow) > 0 {", new: "	if false {",
	},
	{
		name: "direct-is-not-delayed", file: "room/owner_direct.go", sim: "./test/sim/crowd/cmd",
		old: "Grant: grant, DelayMs: delay}", new: "Grant: grant}",
	},
	{
		name: "direct-moves-the-frontier", file: "room/owner_direct.go", sim: "./test/sim/crowd/cmd",
		old: "	grant := Grant{", new: "	r.coverDirect()\n	grant := Grant{",
	},
	{
		name: "direct-ranks-never-lapse", file: "room/owner_turns.go", sim: "./test/sim/crowd/cmd",
		old: "	lapsed = isDirect(last.rank) &&", new: "	lapsed = false &&",
	},
	{
		name: "activity-does-not-renew", file: "room/owner_refresh.go", sim: "./test/sim/crowd/cmd",
		old: "f.Purpose == PurposeActivity || f.Purpose == PurposeStream)", new: "f.Purpose == PurposeStream)",
	},
	{
		name: "stream-does-not-keep-the-slot", file: "room/owner_refresh.go", sim: "./test/sim/crowd/cmd",
		old: "f.Purpose == PurposeActivity || f.Purpose == PurposeStream)", new: "f.Purpose == PurposeActivity)",
	},
	{
		name: "released-slot-is-freed-early", file: "room/owner_inside.go", sim: "./test/sim/crowd/cmd",
		old: "free := max(at, from) +", new: "free := min(at, from) +",
	},
	{
		name: "released-pass-ends-early", file: "room/owner_refresh.go", sim: "./test/sim/crowd/cmd",
		old: "ReleaseLinger = 10 *", new: "ReleaseLinger = 9 *",
	},
	{
		name: "released-pass-ends-late", file: "room/owner_refresh.go", sim: "./test/sim/crowd/cmd",
		old: "ReleaseLinger = 10 *", new: "ReleaseLinger = 11 *",
	},
	{
		name: "unknown-is-failed", file: "stockd/owner/settle.go", // a commit whose answer is lost counts as not made
		old: "	l.unknown = true\n	l.resendAt = c.now.Mono + min(",
		new: `	f := l.inFlight
	l.inFlight = nil
	for _, ops := range f.works {
		for _, o := range ops {
			o.segment.engine.Settle(o.op, stock.OutcomeFenced, c.now.Wall)
		}
		c.requeueOps(ops)
	}
	return
	l.unknown = true
	l.resendAt = c.now.Mono + min(`,
	},
	{
		name: "memory-ack", file: "stockd/owner/request.go", // yes is said before the commit
		old: "	c.enqueueOp(&operation{request: r, op: effect.Op, tenure: t, segment: s})",
		new: `	c.enqueueOp(&operation{request: r, op: effect.Op, tenure: t, segment: s})
	c.answer(r, stock.Answer{Code: stock.CodeOK, Seq: t.seq + 1})`,
	},
	{
		name: "deadline-at-reply", file: "stockd/owner/session.go", // a lease counts from when its renewal was heard of
		old: "	s.deadline = max(s.deadline, c.leaseDeadline(in.Sent))",
		new: "	s.deadline = max(s.deadline, c.leaseDeadline(c.now.Mono))",
	},
	{
		name: "final-from-memory", file: "stockd/stock/apply.go", // a final no is said without a commit
		old: "	op := s.newOp(cmd, KindNote)",
		new: "	if code != CodeReplay && code != CodeSoldOut {\n		return reject(code)\n	}\n	op := s.newOp(cmd, KindNote)",
	},
	{
		name: "sold-out-from-memory", file: "stockd/stock/apply.go",
		old: "	if answer.Code == CodeSoldOut {\n		return s.recordResult(cmd, CodeSoldOut)\n	}",
		new: "",
	},
	{
		name: "seq-used-twice", file: "stockd/owner/tenure.go", // a new tenure begins one number too early
		old: "epoch: claim.Epoch, seq: claim.Seq, since: now,",
		new: "epoch: claim.Epoch, seq: max(claim.Seq-1, 0), since: now,",
	},
	{
		name: "fenced-keeps-serving", file: "stockd/owner/settle.go", // who is fenced goes on with the memory it has
		old: "		c.drop(t.part, c.now.Mono)\n	}\n	c.requeueOps(ops)",
		new: "		t.seq += 0\n	}\n	c.requeueOps(ops)",
	},
	{
		name: "undo-keeps-seats", file: "stockd/stock/settle.go", // a hold that the ledger refused keeps its seats
		old: "	s.held -= int32(len(h.seats))\n	s.returnToPool(h.seats, Held)\n	s.dropHold(slot)\n	return answer",
		new: "	s.dropHold(slot)\n	return answer",
	},
	{
		name: "refused-grant-is-lost", file: "stockd/stock/transfer.go", // a rejected transfer is not rolled back
		old: "	if (outcome == OutcomeApplied) == (op.Kind == KindGrantIn) {",
		new: "	if outcome == OutcomeApplied && op.Kind == KindGrantIn {",
	},
	{
		name: "given-and-kept", file: "stockd/stock/transfer.go", // what is given away is sold here as well
		old: "		s.capacity -= n\n",
		new: "",
	},
	{
		name: "pin-of-any-attempt", file: "stockd/stock/apply.go", // memory sells and unpins whatever attempt has pinned
		old: "cmd.Kind != KindPin && cmd.Attempt != h.attempt:",
		new: "cmd.Kind != KindPin && cmd.Attempt > h.attempt:",
	},
	{
		name: "leg-kept-without-its-hold", file: "stockd/owner/housekeep.go", // nobody asks what became of a leg's hold
		old: "		c.emit(FollowLegs{Legs: legs})\n",
		new: "",
	},
	{
		name: "wide-memory-ack", file: "stockd/owner/wide.go", // all legs are in, and yes is said before the row has it
		old: "	if w.at == len(w.Legs) {\n		w.state = wideCommits\n	}",
		new: "	if w.at == len(w.Legs) {\n		w.view.Deadline = 1 << 60\n		w.answer.Code, w.answer.Hold, w.state = " +
			"stock.CodeOK, &w.view, wideOver\n	}",
	},
	{
		name: "wide-unknown-is-held", file: "stockd/owner/wide.go", // a commit whose answer is lost counts as made
		old: "		w.problem, w.state = ProblemLedgerAway, wideDrops\n	case outcome == stock.OutcomeApplied:",
		new: "		w.answer.Code, w.answer.Hold, w.state = stock.CodeOK, &w.view, wideOver\n	case outcome == " +
			"stock.OutcomeApplied:",
	},
	{
		// a leg that was loaded does not know which of its seats a document stands for
		name: "leg-forgets-its-documents", file: "stockd/stock/load.go",
		old: "	s.generation = max(s.generation, row.Generation)\n	return nil",
		new: `	if row.Leg {
		h.quotas = nil
		for _, q := range row.Quotas {
			if !isDocument(q) {
				h.quotas = append(h.quotas, q)
			}
		}
	}
	s.generation = max(s.generation, row.Generation)
	return nil`,
	},
	{
		// seats of a leg that come back give back documents of other seats as well
		name: "documents-of-another-leg", file: "stockd/stock/quota.go",
		old: "		if !isDocument(q) || slices.ContainsFunc(seats,",
		new: "		if !isDocument(q) || h.leg || slices.ContainsFunc(seats,",
	},
	{
		// of an order of which a part is refunded all seats are asked back
		name: "part-comes-back-whole", file: "stockd/stock/apply.go",
		old: "	if len(cmd.Ask.Seats) == 0 {\n		return Effect{Op: s.startTransition(cmd, h, Available)}\n	}",
		new: "	if len(cmd.Ask.Seats) >= 0 {\n		return Effect{Op: s.startTransition(cmd, h, Available)}\n	}",
	},
	{
		// seats that come back give back the documents of the others as well
		name: "part-gives-all-documents-back", file: "stockd/stock/apply.go",
		old: "op.Order, op.Attempt, op.Quotas = h.order, h.attempt, s.quotasFor(h, seats)",
		new: "op.Order, op.Attempt, op.Quotas = h.order, h.attempt, s.quotasFor(h, h.seats)",
	},
	{
		name: "grant-is-taken-by-its-giver", file: "stockd/owner/area.go", // capacity that is on its way never arrives
		old: "Kind: stock.KindGrantIn, Event: g.Event, Segment: g.To,",
		new: "Kind: stock.KindGrantIn, Event: g.Event, Segment: g.From,",
	},
	{
		name: "buyer-reaches-everything", file: "stockd/stock/apply.go",
		old: "s.beginSearch(ask.Allocations)", new: "s.beginSearch(AllAllocations)",
	},
	{
		name: "moving-seats-are-offered", file: "stockd/stock/allocation.go",
		old: "s.free[b] & seats &^ l.moving[b]", new: "s.free[b] & seats",
	},
	{
		name: "moving-places-are-offered", file: "stockd/stock/allocation.go",
		old: "n -= s.allot.Quantity", new: "n -= 0",
	},
	{
		name: "held-back-places-are-granted", file: "stockd/stock/transfer.go",
		old: "s.freeUnits(Public) / 2\n\t\t}\n\t\tn = min(n, s.freeUnits(Public))",
		new: "s.freeCount()\n\t\t}\n\t\tn = min(n, s.freeCount())",
	},
	{
		name: "new-owner-forgets-allocations", file: "stockd/stock/load.go",
		old: "s.assign(index, row.Allocation)", new: "s.assign(index, Public)",
	},
	{
		name: "new-owner-forgets-added-places", file: "stockd/stock/load.go",
		old: "max(area.NextUnit, 1), area.Added", new: "max(area.NextUnit, 1), 0",
	},
	{
		name: "move-skips-a-busy-segment", file: "stockd/owner/move.go",
		old: "return 0, ErrMoveBusy", new: "return 0, nil",
	},
	{
		name: "resumed-move-counts-anew", file: "stockd/owner/move.go",
		old: "if m.Quantity > 0 {", new: "if m.Quantity > 0 && !taken {",
	},
	{
		name: "captured-before-it-is-sold", file: "stockd/order/steps/pay.go",
		old: "	answer, err := s.doPerSegment(ctx, stock.KindSell, o, false)\n",
		new: "	answer, err := stock.Answer{Code: stock.CodeOK}, ctx.Err()\n",
	},
	{
		name: "pinned-to-another-attempt", file: "stockd/order/steps/pins.go",
		old: "Order: o.ID, Attempt: o.Attempt}", new: "Order: o.ID, Attempt: o.Attempt + 1}",
	},
	{
		name: "refused-capture-is-tried-for-ever", file: "stockd/order/steps/pay.go",
		old: "	if errors.Is(err, ErrDeclined) {\n		_, err = s.CaptureFail(",
		new: "	if errors.Is(err, ErrNotFound) {\n		_, err = s.CaptureFail(",
	},
	{
		name: "known-orphan-goes-back", file: "stockd/order/steps/reversal.go", // may have paid its order
		old: "	case p != nil:\n", new: "	case p != nil && !b.Posted:\n",
	},
	{
		name: "refund-only-written-down", file: "stockd/order/steps/reversal.go",
		old: "	if err := from.Refund(ctx, b.Ref, key, b.Amount); err != nil {\n		return refundError(err)\n	}\n",
		new: "	_ = key\n",
	},
	{
		name: "stopped-without-a-void", file: "stockd/order/steps/overdue.go", // the buyer can still pay
		old: "	if err := from.Void(ctx, p.ProviderRef); err != nil {", new: "	_ = from\n	if err := ctx.Err(); err != nil {",
	},
	{
		name: "flush-marks-ignored", file: "internal/witness/marks.go",
		old: "	if lost != nil {", new: "	if false {",
	},
	{
		name: "renewal-counter-ignored", file: "internal/witness/marks.go",
		old: " && row.Renewals >= s.Renewals", new: "",
	},
	{
		name: "session-run-ignored", file: "internal/witness/marks.go",
		old: " && row.Run == s.Run", new: "",
	},
	{
		name: "later-renewal-is-a-loss", file: "internal/witness/marks.go",
		old: "row.Renewals >= s.Renewals", new: "row.Renewals == s.Renewals",
	},
	{
		name: "old-generation-halts", file: "internal/witness/marks.go",
		old: " || m.Generation < l.Generation", new: "",
	},
	{
		name: "old-flush-marks-kept", file: "internal/witness/tracker.go", // they move into the new generation
		old: "		clear(t.own.Flushes)\n", new: "",
	},
	{
		name: "peer-marks-ignored", file: "internal/witness/tracker.go",
		old: "case m.Run == t.own.Run:", new: "case true:",
	},
	{
		name: "first-peer-marks-kept", file: "internal/witness/tracker.go",
		old: "case m.Version > t.unverified[i].Version:", new: "case false:",
	},
	{
		name: "unchecked-marks-dropped", file: "internal/witness/tracker.go", // those that arrived during the check
		old: "c.Run == u.Run && c.Version >= u.Version", new: "true",
	},
	{
		name: "silence-never-halts", file: "internal/witness/barrier.go",
		old: "timelineChanged && asynchronous {", new: "false {",
	},
	{
		name: "silence-always-halts", file: "internal/witness/barrier.go",
		old: "timelineChanged && asynchronous {", new: "timelineChanged {",
	},
	{
		name: "restarted-witness-counts", file: "internal/witness/barrier.go", // a new run responds for the one that ended
		old: "			b.ended = append(b.ended, w)\n", new: "",
	},
	{
		name: "held-counts-as-sold", file: "internal/placement/soldout.go",
		old: "!known || stale || c.Sold != c.Capacity", new: "!known || stale || c.Free > 0",
	},
	{
		name: "all-held-is-cached", file: "internal/placement/segments.go",
		old: "if a.Code == stock.CodeSoldOut {", new: "if a.Code == stock.CodeSoldOut || a.Code == stock.CodeAllHeld {",
	},
	{
		name: "sold-out-never-expires", file: "internal/placement/soldout.go",
		old: " && now.Sub(entry.added) < SoldOutTTL", new: "",
	},
}
