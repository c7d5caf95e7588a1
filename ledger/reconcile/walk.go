package reconcile

import (
	"context"
	"math"

	"ticketrush/ledger/db"
)

// A walk reads the journal once, partition by partition in the order of writing. Like a node that takes a partition
// over, it verifies the chain and replays the movements; then it compares the result with the seats and the sales. A
// seat never changes its partition, so only the seats of some partitions are in memory.

// journalChecks are the checks of a walk. Its time counts for the first one.
var journalChecks = []string{"chain", "movements", "seats", "epochs", "sales"}

const (
	// walkShares is the number of shares into which the partitions are divided, by number of batches.
	walkShares = 4
	// groupBatches is how many batches a group of partitions may have. Groups save queries for small partitions.
	groupBatches = 2000
	// pageBatches limits the batches whose movements are in memory at once.
	pageBatches = 500
)

// walk is the state of a walk over one share's partitions.
type walk struct {
	r                                       *reconciler
	chain, movements, seats, epochs, saleOf *tally
	rows                                    []journalRow
	replay                                  replay
}

// walkJournal returns the walk over a share of the partitions.
func walkJournal(share int) func(context.Context, *reconciler) error {
	return func(ctx context.Context, r *reconciler) error {
		parts, err := r.q.ReconcileParts(ctx, r.event)
		if err != nil {
			return err
		}
		w := walk{
			r: r, chain: r.of("chain"), movements: r.of("movements"), seats: r.of("seats"),
			epochs: r.of("epochs"), saleOf: r.of("sales"),
			replay: newReplay(),
		}
		parts = shareOf(parts, share)
		for len(parts) > 0 {
			n, batches := 1, parts[0].AppliedSeq
			// Partitions of other events may lie between those of one event.
			for n < len(parts) && batches+parts[n].AppliedSeq <= groupBatches &&
				(r.event == 0 || parts[n].Part == parts[n-1].Part+1) {
				batches += parts[n].AppliedSeq
				n++
			}
			if err := w.group(ctx, parts[:n]); err != nil {
				return err
			}
			parts = parts[n:]
		}
		return nil
	}
}

// shareOf returns the adjacent partitions of a share, with about the same number of batches each.
func shareOf(parts []db.ReconcilePartsRow, share int) []db.ReconcilePartsRow {
	var all, before int64
	for _, p := range parts {
		all += p.AppliedSeq + 1
	}
	first, end := len(parts), len(parts)
	for i, p := range parts {
		of := int(before * walkShares / max(all, 1))
		if of == share && first == len(parts) {
			first = i
		}
		if of > share {
			end = i
			break
		}
		before += p.AppliedSeq + 1
	}
	return parts[min(first, end):end]
}

// group walks adjacent partitions. Those between them are empty.
func (w *walk) group(ctx context.Context, parts []db.ReconcilePartsRow) error {
	first, last := parts[0].Part, parts[len(parts)-1].Part
	tenures, err := readTenures(ctx, w.r, first, last)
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
		w.page(&c, tenures, batches)
		after = to
	}
	c.finish()
	return w.compare(ctx, first, last)
}

// page checks some batches and all movements up to the last of them.
func (w *walk) page(c *chain, tenures tenures, batches []db.BatchPageRow) {
	rows := w.rows
	for i := range batches {
		b := &batches[i]
		at := journalPosition{b.Part, b.Seq}
		n := 0
		for n < len(rows) && rows[n].before(at) {
			n++
		}
		w.orphans(rows[:n])
		rows, n = rows[n:], 0
		for n < len(rows) && rows[n].journalPosition == at {
			n++
		}
		c.batch(b)
		c.movements(b, rows[:n])
		w.epochs.rows(1)
		tenures.batch(w.epochs, b)
		for j := range rows[:n] {
			if m := &rows[j]; m.epoch != b.Epoch {
				w.epochs.broken(movementRow(m), "it says epoch %d, its batch says %d", m.epoch, b.Epoch)
			}
		}
		w.take(rows[:n])
		rows = rows[n:]
	}
	w.orphans(rows)
}

// orphans reports movements without a batch.
func (w *walk) orphans(rows []journalRow) {
	for i := range rows {
		w.epochs.broken(movementRow(&rows[i]), "there is no batch %d of partition %d", rows[i].seq, rows[i].part)
	}
	w.take(rows)
}

// take replays movements.
func (w *walk) take(rows []journalRow) {
	for i := range rows {
		if m := &rows[i]; w.r.event == 0 || m.Event == w.r.event {
			w.movements.rows(1)
			w.replay.take(w.movements, m)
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
		w.seats.rows(1)
		w.replay.seat(w.seats, s)
	}); err != nil {
		return err
	}
	if packed, err = w.r.q.SalePage(ctx, first, last, w.r.event); err != nil {
		return err
	}
	if err := readSales(packed, func(s *saleRecord) {
		w.saleOf.rows(1)
		w.replay.sale(w.saleOf, s)
	}); err != nil {
		return err
	}
	w.replay.reportMissing(w.seats, w.saleOf)
	return nil
}

// tenures maps each partition to its epochs, with the sequence number after which each began.
type tenures map[int32][]db.ReconcileTenuresRow

func readTenures(ctx context.Context, r *reconciler, first, last int32) (tenures, error) {
	rows, err := r.q.ReconcileTenures(ctx, first, last)
	t := tenures{}
	for _, e := range rows {
		t[e.Part] = append(t[e.Part], e)
	}
	return t, err
}

// batch checks that a batch has the epoch that owned its partition at that time.
func (t tenures) batch(found *tally, b *db.BatchPageRow) {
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
			found.broken(batchRow(b.Part, b.Seq),
				"it was written under epoch %d, which has the sequence numbers after %d up to %d (-1: the last epoch)", b.Epoch,
				e.StartSeq, end)
		}
		return
	}
	found.broken(batchRow(b.Part, b.Seq), "it was written under epoch %d, which nobody claimed", b.Epoch)
}

// seenBy maps each table to the check that reads all of its rows.
var seenBy = []struct {
	check, table string
	rows         func(all *db.StockRowsRow) int64
}{
	{"movements", "seat_movements", func(all *db.StockRowsRow) int64 { return all.Movements }},
	{"chain", "flush_batches", func(all *db.StockRowsRow) int64 { return all.Batches }},
	{"seats", "seats", func(all *db.StockRowsRow) int64 { return all.Seats }},
	{"sales", "sales", func(all *db.StockRowsRow) int64 { return all.Sales }},
}

// checkSeen verifies that the walks have visited every row, because they cannot find rows whose partition or segment is
// missing.
func checkSeen(all *db.StockRowsRow, found []Check, event, most int32) {
	for _, seen := range seenBy {
		for i := range found {
			c := &found[i]
			// partitions have batches of several events
			if c.Name != seen.check || c.Rows == seen.rows(all) || seen.check == "chain" && event != 0 {
				continue
			}
			t := tally{Check: c, maxBreaks: most}
			t.broken(seen.table, "it has %d rows, of which %d belong to a partition or segment that is there", seen.rows(all),
				c.Rows)
		}
	}
}
