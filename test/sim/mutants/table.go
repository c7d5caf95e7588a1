package mutants

// mutant is a text replacement in one file. old must occur exactly once.
type mutant struct {
	name string
	file string // relative to the module root
	old  string
	new  string
	sim  string // the simulator that must detect it; default ./test/sim/cmd
}

// table lists the mutants of product code: owner, stock, order/steps, placement, witness and room.
var table = []mutant{
	{
		name: "show-rate-stops", file: "room/owner_frontier.go", // abandoned places slow the queue down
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
		name: "unknown-is-failed", file: "stockd/owner/settle.go", // a commit with a lost response counts as failed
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
		name: "memory-ack", file: "stockd/owner/request.go", // success is reported before the commit
		old: "	c.enqueueOp(&operation{request: r, op: effect.Op, tenure: t, segment: s})",
		new: `	c.enqueueOp(&operation{request: r, op: effect.Op, tenure: t, segment: s})
	c.answer(r, stock.Answer{Code: stock.CodeOK, Seq: t.seq + 1})`,
	},
	{
		name: "deadline-at-reply", file: "stockd/owner/session.go", // a lease starts when the renewal's response arrives
		old: "	s.deadline = max(s.deadline, c.leaseDeadline(in.Sent))",
		new: "	s.deadline = max(s.deadline, c.leaseDeadline(c.now.Mono))",
	},
	{
		name: "final-from-memory", file: "stockd/stock/apply.go", // a final rejection is returned without a commit
		old: "	op := s.newOp(cmd, KindNote)",
		new: "	if code != CodeReplay && code != CodeSoldOut {\n		return reject(code)\n	}\n	op := s.newOp(cmd, KindNote)",
	},
	{
		name: "sold-out-from-memory", file: "stockd/stock/apply.go",
		old: "	if answer.Code == CodeSoldOut {\n		return s.recordResult(cmd, CodeSoldOut)\n	}",
		new: "",
	},
	{
		name: "seq-used-twice", file: "stockd/owner/tenure.go", // a new owner reuses the last sequence number
		old: "epoch: claim.Epoch, seq: claim.Seq, since: now,",
		new: "epoch: claim.Epoch, seq: max(claim.Seq-1, 0), since: now,",
	},
	{
		name: "fenced-keeps-serving", file: "stockd/owner/settle.go", // a fenced owner keeps serving from memory
		old: "		c.drop(t.part, c.now.Mono)\n	}\n	c.requeueOps(ops)",
		new: "		t.seq += 0\n	}\n	c.requeueOps(ops)",
	},
	{
		name: "undo-keeps-seats", file: "stockd/stock/settle.go", // a hold that the ledger rejected keeps its seats
		old: "	s.held -= int32(len(h.seats))\n	s.returnToPool(h.seats, Held)\n	s.dropHold(slot)\n	return answer",
		new: "	s.dropHold(slot)\n	return answer",
	},
	{
		name: "refused-grant-is-lost", file: "stockd/stock/transfer.go", // a rejected transfer is not rolled back
		old: "	if (outcome == OutcomeApplied) == (op.Kind == KindGrantIn) {",
		new: "	if outcome == OutcomeApplied && op.Kind == KindGrantIn {",
	},
	{
		name: "given-and-kept", file: "stockd/stock/transfer.go", // transferred capacity stays on sale at the source
		old: "		s.capacity -= n\n",
		new: "",
	},
	{
		name: "pin-of-any-attempt", file: "stockd/stock/apply.go", // sell and unpin ignore the pin's attempt
		old: "cmd.Kind != KindPin && cmd.Attempt != h.attempt:",
		new: "cmd.Kind != KindPin && cmd.Attempt > h.attempt:",
	},
	{
		name: "leg-kept-without-its-hold", file: "stockd/owner/housekeep.go", // the state of a leg's hold is never polled
		old: "		c.emit(FollowLegs{Legs: legs})\n",
		new: "",
	},
	{
		name: "wide-memory-ack", file: "stockd/owner/wide.go", // success is reported before the hold commits
		old: "	if w.at == len(w.Legs) {\n		w.state = wideCommits\n	}",
		new: "	if w.at == len(w.Legs) {\n		w.view.Deadline = 1 << 60\n		w.answer.Code, w.answer.Hold, w.state = " +
			"stock.CodeOK, &w.view, wideOver\n	}",
	},
	{
		name: "wide-unknown-is-held", file: "stockd/owner/wide.go", // a commit with a lost response counts as successful
		old: "		w.problem, w.state = ProblemLedgerAway, wideDrops\n	case outcome == stock.OutcomeApplied:",
		new: "		w.answer.Code, w.answer.Hold, w.state = stock.CodeOK, &w.view, wideOver\n	case outcome == " +
			"stock.OutcomeApplied:",
	},
	{
		// a loaded leg loses the assignment of documents to seats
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
		// refunding seats of a leg also releases the documents of other seats
		name: "documents-of-another-leg", file: "stockd/stock/quota.go",
		old: "		if !isDocument(q) || slices.ContainsFunc(seats,",
		new: "		if !isDocument(q) || h.leg || slices.ContainsFunc(seats,",
	},
	{
		// a partial refund releases all of the order's seats
		name: "part-comes-back-whole", file: "stockd/stock/apply.go",
		old: "	if len(cmd.Ask.Seats) == 0 {\n		return Effect{Op: s.startTransition(cmd, h, Available)}\n	}",
		new: "	if len(cmd.Ask.Seats) >= 0 {\n		return Effect{Op: s.startTransition(cmd, h, Available)}\n	}",
	},
	{
		// refunding seats also releases the documents of other seats
		name: "part-gives-all-documents-back", file: "stockd/stock/apply.go",
		old: "op.Order, op.Attempt, op.Quotas = h.order, h.attempt, s.quotasFor(h, seats)",
		new: "op.Order, op.Attempt, op.Quotas = h.order, h.attempt, s.quotasFor(h, h.seats)",
	},
	{
		name: "grant-is-taken-by-its-giver", file: "stockd/owner/area.go", // transferred capacity never arrives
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
		name: "known-orphan-goes-back", file: "stockd/order/steps/reversal.go", // the payment may have paid its order
		old: "	case p != nil:\n", new: "	case p != nil && !b.Posted:\n",
	},
	{
		name: "refund-only-written-down", file: "stockd/order/steps/reversal.go",
		old: "	if err := from.Refund(ctx, b.Ref, key, b.Amount); err != nil {\n		return refundError(err)\n	}\n",
		new: "	_ = key\n",
	},
	{
		name: "stopped-without-a-void", file: "stockd/order/steps/overdue.go", // an abandoned payment can still succeed
		old: "	if err := from.Void(ctx, p.ProviderRef); err != nil {", new: "	_ = from\n	if err := ctx.Err(); err != nil {",
	},
	{
		name: "external-payment-polled", file: "stockd/order/steps/pay.go",
		old: "	if p.External {\n		return false, nil\n	}\n", new: "",
	},
	{
		name: "pin-reported-as-paid", file: "stockd/order/steps/external.go",
		old: "	if !req.Paid {\n		return nil\n	}\n", new: "",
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
		name: "old-flush-marks-kept", file: "internal/witness/tracker.go", // marks survive into the new generation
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
		name: "unchecked-marks-dropped", file: "internal/witness/tracker.go", // marks that arrive during a check are lost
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
		name: "restarted-witness-counts", file: "internal/witness/barrier.go", // a restarted node counts as its previous run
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
