package reconcile

import (
	"context"
	"math"

	"ticketrush/ledger/db"
)

// A walk reads the journal once, partition by partition in commit order. Like a node that takes over a partition, it
// verifies the hash chain and replays the movements; then it compares the result with the seats and the sales. A seat
// never changes its partition, so only one group of partitions is in memory at a time.

// journalChecks are the checks that one scan of the journal (a walk) computes. The scan's duration is attributed to the
// first check.
var journalChecks = []string{"chain", "movements", "seats", "epochs", "sales"}

const (
	// walkShards is the number of journal scans over which the partitions are divided, balanced by batch count.
	walkShards = 4
	// groupBatches limits the batches in a group of partitions. Grouping saves queries for small partitions.
	groupBatches = 2000
	// pageBatches limits the batches whose movements are in memory at once.
	pageBatches = 500
)

// walk is the state of a journal scan over one shard of the partitions.
type walk struct {
	r                                      *reconciler
	chain, movements, seats, epochs, sales *tally
	rows                                   []journalRow
	replay                                 replay
}

// walkJournal returns a function that walks one shard of the partitions.
func walkJournal(shard int) func(context.Context, *reconciler) error {
	return func(ctx context.Context, r *reconciler) error {
		parts, err := r.q.ReconcileParts(ctx, r.event)
		if err != nil {
			return err
		}
		w := walk{
			r: r, chain: r.tallyFor("chain"), movements: r.tallyFor("movements"), seats: r.tallyFor("seats"),
			epochs: r.tallyFor("epochs"), sales: r.tallyFor("sales"),
			replay: newReplay(),
		}
		parts = shardPartitions(parts, shard)
		for len(parts) > 0 {
			n, batches := 1, parts[0].AppliedSeq
			// Partitions of other events may lie between those of one event.
			for n < len(parts) && batches+parts[n].AppliedSeq <= groupBatches &&
				(r.event == 0 || parts[n].Part == parts[n-1].Part+1) {
				batches += parts[n].AppliedSeq
				n++
			}
			if err := w.checkGroup(ctx, parts[:n]); err != nil {
				return err
			}
			parts = parts[n:]
		}
		return nil
	}
}

// shardPartitions returns the contiguous partitions of a shard. All shards have about the same number of batches.
func shardPartitions(parts []db.ReconcilePartsRow, shard int) []db.ReconcilePartsRow {
	var all, before int64
	for _, p := range parts {
		all += p.AppliedSeq + 1
	}
	first, end := len(parts), len(parts)
	for i, p := range parts {
		of := int(before * walkShards / max(all, 1))
		if of == shard && first == len(parts) {
			first = i
		}
		if of > shard {
			end = i
			break
		}
		before += p.AppliedSeq + 1
	}
	return parts[min(first, end):end]
}

// checkGroup checks the journal of the contiguous range of partitions from the first to the last element of parts. A
// partition in that range that is missing from parts is empty.
func (w *walk) checkGroup(ctx context.Context, parts []db.ReconcilePartsRow) error {
	first, last := parts[0].Part, parts[len(parts)-1].Part
	epochs, err := readEpochHistory(ctx, w.r, first, last)
	if err != nil {
		return err
	}
	w.replay.reset()
	c := chain{tally: w.chain, parts: parts}
	c.begin()
	end := journalPosition{last, math.MaxInt64}
	for after := (journalPosition{first, 0}); after.before(end); {
		batches, err := w.r.q.BatchPage(ctx, after.part, after.seq, last, pageBatches)
		if err != nil {
			return err
		}
		to := end
		if len(batches) == pageBatches {
			to = journalPosition{batches[len(batches)-1].Part, batches[len(batches)-1].Seq}
		}
		packed, err := w.r.q.MovementPage(ctx, after.part, after.seq, to.part, to.seq)
		if err != nil {
			return err
		}
		if w.rows, err = readMovements(packed, w.rows[:0]); err != nil {
			return err
		}
		w.checkPage(&c, epochs, batches)
		after = to
	}
	c.finish()
	return w.compare(ctx, first, last)
}

// checkPage checks a page of journal batches: their hash chain, their epochs and their movements. It also reports
// earlier movements that belong to no batch.
func (w *walk) checkPage(c *chain, epochs epochHistory, batches []db.BatchPageRow) {
	rows := w.rows
	for i := range batches {
		b := &batches[i]
		at := journalPosition{b.Part, b.Seq}
		n := 0
		for n < len(rows) && rows[n].before(at) {
			n++
		}
		w.reportOrphans(rows[:n])
		rows, n = rows[n:], 0
		for n < len(rows) && rows[n].journalPosition == at {
			n++
		}
		c.checkBatch(b)
		c.checkMovements(b, rows[:n])
		w.epochs.addRows(1)
		epochs.checkBatch(w.epochs, b)
		for j := range rows[:n] {
			if m := &rows[j]; m.epoch != b.Epoch {
				w.epochs.addBreak(movementRow(m), "it says epoch %d, its batch says %d", m.epoch, b.Epoch)
			}
		}
		w.replayRows(rows[:n])
		rows = rows[n:]
	}
	w.reportOrphans(rows)
}

// reportOrphans reports movements without a batch, and replays them.
func (w *walk) reportOrphans(rows []journalRow) {
	for i := range rows {
		w.epochs.addBreak(movementRow(&rows[i]), "there is no batch %d of partition %d", rows[i].seq, rows[i].part)
	}
	w.replayRows(rows)
}

// replayRows replays the movements that belong to the checked event, or all if there is no filter.
func (w *walk) replayRows(rows []journalRow) {
	for i := range rows {
		if m := &rows[i]; w.r.event == 0 || m.Event == w.r.event {
			w.movements.addRows(1)
			w.replay.apply(w.movements, m)
		}
	}
}

// compare compares the replayed state with the seats and sales of the partitions.
func (w *walk) compare(ctx context.Context, first, last int32) error {
	packed, err := w.r.q.SeatPage(ctx, first, last, w.r.event)
	if err != nil {
		return err
	}
	if err := readSeats(packed, func(s *seatRecord) {
		w.seats.addRows(1)
		w.replay.compareSeat(w.seats, s)
	}); err != nil {
		return err
	}
	if packed, err = w.r.q.SalePage(ctx, first, last, w.r.event); err != nil {
		return err
	}
	if err := readSales(packed, func(s *saleRecord) {
		w.sales.addRows(1)
		w.replay.compareSale(w.sales, s)
	}); err != nil {
		return err
	}
	areas, err := w.r.q.AreasOfParts(ctx, first, last)
	if err != nil {
		return err
	}
	w.replay.reportMissing(w.seats, w.sales, areas)
	return nil
}

// epochHistory lists the ownership periods (epochs) of each partition, to detect batches written by a stale owner. Each
// epoch has the batch sequence number after which it began.
type epochHistory map[int32][]db.ReconcileTenuresRow

func readEpochHistory(ctx context.Context, r *reconciler, first, last int32) (epochHistory, error) {
	rows, err := r.q.ReconcileTenures(ctx, first, last)
	t := epochHistory{}
	for _, e := range rows {
		t[e.Part] = append(t[e.Part], e)
	}
	return t, err
}

// checkBatch checks that a batch has the epoch that owned its partition at that time.
func (t epochHistory) checkBatch(found *tally, b *db.BatchPageRow) {
	of := t[b.Part]
	for i, e := range of {
		if e.Epoch != b.Epoch {
			continue
		}
		end := int64(-1)
		if i+1 < len(of) {
			end = of[i+1].StartSeq
		}
		if b.Seq <= e.StartSeq || end >= 0 && b.Seq > end {
			found.addBreak(batchRow(b.Part, b.Seq),
				"it was written under epoch %d, which has the sequence numbers after %d up to %d (-1: the last epoch)", b.Epoch,
				e.StartSeq, end)
		}
		return
	}
	found.addBreak(batchRow(b.Part, b.Seq), "it was written under epoch %d, which nobody claimed", b.Epoch)
}

// scannedTables lists the tables that the walks scan, with the check that counts their rows.
var scannedTables = []struct {
	check, table string
	rows         func(all *db.StockRowsRow) int64
}{
	{"movements", "seat_movements", func(all *db.StockRowsRow) int64 { return all.Movements }},
	{"chain", "flush_batches", func(all *db.StockRowsRow) int64 { return all.Batches }},
	{"seats", "seats", func(all *db.StockRowsRow) int64 { return all.Seats }},
	{"sales", "sales", func(all *db.StockRowsRow) int64 { return all.Sales }},
}

// checkCoverage reports a discrepancy if the journal scans visited a different number of rows than a table has. The
// scans miss rows whose partition or segment does not exist.
func checkCoverage(all *db.StockRowsRow, found []Check, event, limit int32) {
	for _, seen := range scannedTables {
		for i := range found {
			c := &found[i]
			// A partition has batches of several events, so their count cannot be compared for one event.
			if c.Name != seen.check || c.Rows == seen.rows(all) || seen.check == "chain" && event != 0 {
				continue
			}
			t := tally{Check: c, maxBreaks: limit}
			t.addBreak(seen.table, "it has %d rows, of which %d belong to a partition or segment that is there", seen.rows(all),
				c.Rows)
		}
	}
}
