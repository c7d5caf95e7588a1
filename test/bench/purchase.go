package bench

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

const (
	shopName  = "plain Go + Postgres shop"
	seatCount = sections * rowsPerSection * seatsPerRow
	// warmUpPurchases open each system's connections and prepare its statements.
	warmUpPurchases = 300
	// statisticsDelay is the time within which an idle Postgres backend reports its transactions.
	statisticsDelay = 11 * time.Second
)

// seller is a system that sells tickets.
type seller interface {
	system
	storefront() storefront
	DSN() string
}

// Purchases compares whole purchases, from the hold to the tickets, with those of a plain Go and Postgres shop. It
// writes a table for each number of buyers.
func Purchases(ctx context.Context, o Options, out io.Writer) (err error) {
	if needed := 2 * (o.Rounds*o.Purchases + warmUpPurchases) * len(o.Connections); o.Rounds < 1 || o.Purchases < 1 ||
		needed > seatCount {
		return fmt.Errorf("%d trials of %d purchases need %d seats; want 1 to %d", o.Rounds, o.Purchases, needed, seatCount)
	}
	var all []seller
	defer func() {
		for _, s := range all {
			err = errors.Join(err, s.Stop())
		}
	}()
	starts := []func() (seller, error){
		func() (seller, error) { return startCluster(ctx, o, o.Stockd, oneName, 1, 21100) },
		func() (seller, error) { return startCluster(ctx, o, o.Stockd, threeName, 3, 21200) },
		func() (seller, error) { return startExternalSeller(ctx, o, 21500) },
		func() (seller, error) {
			return startPeer(ctx, shopName, Peer{Design: "shop", Listen: "127.0.0.1:21303", Connections: shopPoolSize}, "")
		},
	}
	if o.Before != "" {
		starts = append(starts, func() (seller, error) { return startCluster(ctx, o, o.Before, beforeOneName, 1, 21400) })
	}
	for _, start := range starts {
		s, err := start()
		if err != nil {
			return err
		}
		all = append(all, s)
		if err := s.refill(ctx); err != nil {
			return err
		}
	}
	sleepUntil(ctx, time.Now().Add(eventLoadDelay))
	for _, buyers := range o.Connections {
		if err := compareSellers(ctx, o, out, all, buyers); err != nil {
			return err
		}
	}
	return nil
}

// compareSellers runs one trial per system in each round, rotating the order, and writes the table of results.
// Transactions and WAL are counted from the first trial to the end, so they include all background work.
func compareSellers(ctx context.Context, o Options, out io.Writer, all []seller, buyers int) error {
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: buyers}}
	defer client.CloseIdleConnections()
	for _, s := range all {
		if _, err := buy(ctx, client, s.storefront(), warmUpPurchases, buyers); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
	}
	before, err := readUsage(ctx, all)
	if err != nil {
		return err
	}
	runs := trials{}
	for round := range o.Rounds {
		for i := range all {
			s := all[(i+round)%len(all)]
			r, err := runPurchases(ctx, client, s, o.Purchases, buyers)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name(), err)
			}
			runs[s.name()] = append(runs[s.name()], r)
		}
	}
	after, err := readUsage(ctx, all)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "\nwhole purchases, %d buyers\n%-26s %11s %9s %8s %8s %17s %12s %7s %7s\n", buyers, "",
		"purchases/s", "(spread)", "p50", "p99", "over plain shop", "transactions", "WAL kB", "CPU ms")
	n, each := float64(o.Rounds*o.Purchases), map[string]usage{}
	for i, s := range all {
		mine := runs[s.name()]
		each[s.name()] = usage{(after[i].transactions - before[i].transactions) / n, (after[i].wal - before[i].wal) / n}
		fmt.Fprintf(out, "%-26s %11.0f %9s %8s %8s %17s %12.1f %7.1f %7.2f\n", s.name(), median(mine, rateOf),
			fmt.Sprintf("%.0f-%.0f", slices.MinFunc(mine, byRate).rate, slices.MaxFunc(mine, byRate).rate),
			formatLatency(median(mine, func(r trial) time.Duration { return r.p50 })),
			formatLatency(median(mine, func(r trial) time.Duration { return r.p99 })), ratio(mine, runs[shopName], rateOf),
			each[s.name()].transactions, each[s.name()].wal/1000, median(mine, cpuOf))
	}
	checkPurchases(o.Bounds, o.Purchases, buyers, runs, each[oneName])
	return nil
}

// runPurchases runs one trial of n purchases.
func runPurchases(ctx context.Context, client *http.Client, s seller, n, buyers int) (trial, error) {
	cpu, begin := processorTime(s.pids()), time.Now()
	durations, err := buy(ctx, client, s.storefront(), n, buyers)
	if err == nil && s.storefront().external {
		err = awaitIssued(ctx, s.DSN())
	}
	return trial{rate: float64(n) / time.Since(begin).Seconds(), p50: durations[n/2], p99: durations[n*99/100],
		cpu: (processorTime(s.pids()) - cpu).Seconds() * 1000 / float64(n)}, err
}

// usage is work of a Postgres server: committed transactions, including reads, and bytes of WAL.
type usage struct{ transactions, wal float64 }

// readUsage waits for the statistics to be reported, and returns the usage of each system's server.
func readUsage(ctx context.Context, all []seller) ([]usage, error) {
	sleepUntil(ctx, time.Now().Add(statisticsDelay))
	totals := make([]usage, len(all))
	for i, s := range all {
		if err := queryRow(ctx, s.DSN(), `SELECT xact_commit, pg_current_wal_lsn() - '0/0' FROM pg_stat_database
			WHERE datname = current_database()`, &totals[i].transactions, &totals[i].wal); err != nil {
			return nil, err
		}
	}
	return totals, nil
}

// queryRow runs a query on a new connection, and scans its only row.
func queryRow(ctx context.Context, dsn, query string, into ...any) error {
	db, err := sql.Open("postgres", dsn)
	if err != nil {
		return err
	}
	return errors.Join(db.QueryRowContext(ctx, query).Scan(into...), db.Close())
}
