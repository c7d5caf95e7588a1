package ledger_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/bound"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// BenchmarkReconcile runs all checks on a ledger of a million movements, in turns with a plain read of all its rows.
// The setup, which takes minutes and is not timed, holds, releases, holds again and sells 100,000 pairs of seats in
// 150,000 batches. Memory is the peak of this process and of Postgres without its shared buffers. BENCH_MOVEMENTS sets
// the size, and BENCH_DIR names a directory that keeps the ledger for the next run.
func BenchmarkReconcile(b *testing.B) {
	movements := 1_000_000
	if text := os.Getenv("BENCH_MOVEMENTS"); text != "" {
		movements, _ = strconv.Atoi(text)
	}
	server := testkit.StartPostgres(b, pgdev.Options{Dir: os.Getenv("BENCH_DIR")})
	dsn := server.DSN("postgres")
	if err := migrated(b.Context(), dsn); err != nil {
		b.Fatal(err)
	}
	if g := reopened(b, dsn); g.queryInt(`SELECT count(*) FROM ledger.seat_movements`) == 0 {
		begin := time.Now()
		fill(newBench(b, dsn), movements/movementsPerPair)
		b.Logf("filled in %s", time.Since(begin).Round(time.Second))
	}
	g := reopened(b, dsn)
	g.exec(`VACUUM ANALYZE`)
	pidFile := filepath.Join(server.Dir(), "data", "postmaster.pid")
	var report *reconcile.Report
	var seconds, cpu, ratios []float64
	var us, postgres uint64
	for b.Loop() {
		for range 3 {
			plain := measureUsage(pidFile, g.readAllRows)
			used := measureUsage(pidFile, func() { report = g.reconcile(reconcile.Options{}) })
			if !report.OK {
				b.Fatalf("it does not reconcile: %+v", brokenStock(report))
			}
			seconds, cpu = append(seconds, report.Took.Seconds()), append(cpu, used.processor.Seconds())
			ratios = append(ratios, used.processor.Seconds()/plain.processor.Seconds())
			us, postgres = max(us, used.us), max(postgres, used.postgres)
		}
	}
	var each []string
	for _, c := range report.Checks {
		each = append(each, fmt.Sprintf("%s %d ms", c.Name, c.Took.Milliseconds()))
	}
	b.Log(strings.Join(each, ", "))
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(bound.Median(seconds), "s/run")
	b.ReportMetric(bound.Median(cpu), "cpu-s/run")
	b.ReportMetric(float64(postgres)/(1<<20), "postgres-MiB")
	bound.AtMost(b, "CPU time of reconcile over a plain read", bound.Median(ratios), 2)
	bound.AtMost(b, "MiB of memory of reconcile", float64(us)/(1<<20), 200)
}

// readAllRows makes Postgres format every row of the ledger as text, as a dump would.
func (b *bench) readAllRows() {
	b.exec(`DO $$
DECLARE name text;
BEGIN
	SET LOCAL enable_seqscan = on;
	SET LOCAL max_parallel_workers_per_gather = 0;
	FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'ledger' LOOP
		EXECUTE format('SELECT sum(octet_length(whole::text)) FROM ledger.%I whole', name);
	END LOOP;
END $$`)
}

func reopened(t testing.TB, dsn string) *bench {
	t.Helper()
	db, err := ledger.Open(t.Context(), dsn, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return &bench{t: t, db: db, dsn: dsn}
}

// Dimensions of the generated ledger. Each pair of seats is held, released, held, pinned and sold.
const (
	movementsPerPair = 10
	fillSegments     = 400
	fillPart         = 100 // of the first segment
	fillAtOnce       = 100 // partitions in a batch
	pairsPerPart     = 4   // in a batch
)

// fill generates the history of pairs of seats through the same calls as a node.
func fill(b *bench, pairs int) {
	seats := (pairs/(fillSegments*pairsPerPart) + 1) * 2 * pairsPerPart
	b.exec(`INSERT INTO ledger.segments(event, segment, part, section, name, area, score, home, opened, capacity)
		SELECT $1, $2 + i, $2 + i, 'A', 'fill ' || i, false, 0, $2 + i, $4, $4 FROM generate_series(0, $3 - 1) i`, b.event,
		fillPart, fillSegments, seats)
	b.exec(`INSERT INTO ledger.seats(event, seat, segment, label, category)
		SELECT $1, (($2 + g)::bigint << 24) + i, $2 + g, format('%s-%s', g, i), 0 FROM generate_series(0, $3 - 1) g,
			generate_series(0, $4 - 1) i`, b.event, fillPart, fillSegments, seats)
	b.exec(`UPDATE ledger.part SET session = $1, epoch = 1 WHERE part BETWEEN $2 AND $2 + $3 - 1`,
		b.session, fillPart, fillSegments)
	b.exec(`INSERT INTO ledger.part_epochs(part, epoch, session, start_seq) SELECT $2 + i, 1, $1, 0
		FROM generate_series(0, $3 - 1) i`, b.session, fillPart, fillSegments)
	b.exec(`ANALYZE`)
	next := 0
	for done := 0; done < pairs; {
		var round []pair
		for i := range fillAtOnce * pairsPerPart {
			part := (next/pairsPerPart + i/pairsPerPart) % fillSegments
			at := (next+i)/(fillSegments*pairsPerPart)*pairsPerPart + i%pairsPerPart
			first := stock.NewSeatID(stock.SegmentNo(fillPart+part), int32(2*at))
			round = append(round, pair{part: stock.PartitionID(fillPart + part), seats: []stock.SeatID{first, first + 1},
				buyer: uuid.New()})
		}
		next += len(round)
		done += len(round)
		b.history(round)
	}
}

// pair holds two seats and the IDs of their sale.
type pair struct {
	part  stock.PartitionID
	seats []stock.SeatID
	buyer uuid.UUID
	hold  uuid.UUID
	order uuid.UUID
}

func (b *bench) history(round []pair) {
	for _, kind := range []stock.Kind{hold, release, hold, order} {
		b.step(round, kind)
	}
	ids := make([]string, len(round))
	for i, p := range round {
		ids[i] = p.order.String()
	}
	list := "{" + strings.Join(ids, ",") + "}"
	b.exec(`SELECT ledger.payment_begin(id, 3, now() + interval '1 hour', now()) FROM unnest($1::uuid[]) id`, list)
	b.exec(`INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount,
		currency, state)
		SELECT id, id, 1, 'sandbox', 'sbx_' || id, '', id, total, currency, 'created' FROM ledger.orders WHERE id = ANY
			($1::uuid[])`, list)
	b.step(round, pin)
	var facts []ledger.PaymentFact
	var issues []ledger.NewIssue
	for _, p := range round {
		facts = append(facts, ledger.PaymentFact{Provider: "sandbox", ID: p.order.String(), Ref: "sbx_" + p.order.String(),
			Kind: "authorized", Amount: 10600, Currency: "EUR"})
		n := ledger.NewIssue{Order: p.order, Payment: p.order}
		for _, s := range p.seats {
			n.Tickets = append(n.Tickets, ledger.NewTicket{ID: uuid.New(), Seat: s, Code: "c"})
		}
		issues = append(issues, n)
	}
	verdicts, err := b.db.PaymentTake(b.t.Context(), facts, b.now)
	if err != nil || slices.ContainsFunc(verdicts, func(v ledger.FactVerdict) bool { return v.Code != steps.FactPaid }) {
		b.t.Fatalf("decide: %v", err)
	}
	b.step(round, sell)
	if found, err := b.db.Issue(b.t.Context(), issues, b.now); err != nil || slices.Max(found) != ledger.IssuedNow {
		b.t.Fatalf("issue: %v", err)
	}
}

// step flushes one operation of a kind for each pair, in one batch.
func (b *bench) step(round []pair, kind stock.Kind) {
	f := &owner.Batch{ID: uuid.New(), Session: b.session, Now: b.now.UnixMilli()}
	slices.SortStableFunc(round, func(x, y pair) int { return int(x.part) - int(y.part) })
	for i := range round {
		p := &round[i]
		var o stock.Op
		switch kind {
		case hold:
			p.hold, o = b.hold(p.seats...)
			o = keyed(limited(o, p.buyer, 4))
		case release:
			o = limited(b.op(release, p.hold, held, available, p.seats...), p.buyer, 4)
		case order:
			p.order = uuid.New()
			o = keyed(b.openOrderOp(p.hold, p.order, p.seats...))
		case pin:
			o = b.orderOp(pin, p.hold, p.order, held, paying, p.seats...)
		case sell:
			o = b.orderOp(sell, p.hold, p.order, paying, sold, p.seats...)
		}
		o.Segment, o.Area = stock.SegmentNo(p.part), false
		if n := len(f.Works); n == 0 || f.Works[n-1].Part != p.part {
			b.seq[p.part]++
			f.Works = append(f.Works, owner.Work{Part: p.part, Epoch: 1, Seq: b.seq[p.part]})
		}
		last := &f.Works[len(f.Works)-1]
		last.Ops = append(last.Ops, &o)
		for _, m := range o.Moves {
			b.ver[m.Seat] = m.Ver
		}
	}
	results, err := b.lane.Flush(f)
	if err != nil {
		b.t.Fatal(err)
	}
	for _, r := range results {
		if r.Fenced || slices.Max(r.Outcomes) != applied {
			b.t.Fatalf("a flush of kind %d: %+v", kind, r)
		}
	}
}

// resourceUsage holds peak memory in bytes, and CPU time.
type resourceUsage struct {
	us, postgres uint64
	processor    time.Duration // of this process and Postgres
}

// measureUsage calls run and samples memory meanwhile: this process's memory from the OS, and the private memory of the
// Postgres processes.
func measureUsage(pidFile string, run func()) (peak resourceUsage) {
	text, _ := os.ReadFile(pidFile)
	pid, _, _ := strings.Cut(string(text), "\n")
	runtime.GC()
	before := cpuTime(pid) + cpuTime(strconv.Itoa(os.Getpid()))
	var over atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(250 * time.Millisecond)
		defer tick.Stop()
		for ; !over.Load(); <-tick.C {
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			peak.us = max(peak.us, m.Sys-m.HeapReleased)
			peak.postgres = max(peak.postgres, privateMemory(pid))
		}
	}()
	run()
	over.Store(true)
	<-done
	peak.processor = cpuTime(pid) + cpuTime(strconv.Itoa(os.Getpid())) - before
	return peak
}

// cpuTime returns the CPU time of a process and its running and reaped children, or 0 without /proc.
func cpuTime(pid string) (sum time.Duration) {
	paths, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		own := filepath.Base(filepath.Dir(path)) == pid
		if len(fields) < 15 || !own && fields[1] != pid {
			continue
		}
		last := 13
		if own {
			last = 15
		}
		for _, field := range fields[11:last] {
			ticks, _ := strconv.Atoi(field)
			sum += time.Duration(ticks) * time.Second / 100 // USER_HZ
		}
	}
	return sum
}

// privateMemory returns the total private memory of a process's children, or 0 without /proc.
func privateMemory(parent string) (sum uint64) {
	children, _ := os.ReadFile("/proc/" + parent + "/task/" + parent + "/children")
	for child := range strings.FieldsSeq(string(children)) {
		text, _ := os.ReadFile("/proc/" + child + "/status")
		for line := range strings.Lines(string(text)) {
			if name, value, _ := strings.Cut(line, ":"); name == "RssAnon" {
				kB, _ := strconv.Atoi(strings.TrimSuffix(strings.TrimSpace(value), " kB"))
				sum += uint64(kB) << 10
			}
		}
	}
	return sum
}
