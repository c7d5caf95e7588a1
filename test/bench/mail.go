package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/stockd/demo"
)

// A rush of the mail benchmark has mailRounds trials with mailBuyers concurrent buyers.
const (
	mailRounds = 5
	mailBuyers = 256
	// mailRatioMin is the required rate of purchases with mail, relative to the rate without it.
	mailRatioMin = 0.75
	// mailStallMax is how long the benchmark waits for the next mail.
	mailStallMax = time.Minute
)

// Mails sells n orders at a node that mails the tickets, in turns with a node that sends no mail. It writes the ratio
// of their rates, and how long the mails take during and after the rush. The mail server imposes no rate limit.
func Mails(ctx context.Context, o Options, n int, out io.Writer) (err error) {
	if n < mailRounds || 2*(n+warmUpPurchases) > seatCount {
		return fmt.Errorf("%d mails: want %d to %d", n, mailRounds, seatCount/2-warmUpPurchases)
	}
	with, err := startCluster(ctx, o, o.Stockd, "with mail", 1, 21100, func(d *demo.Options) {
		d.Mail, d.Ports.Mailbox = true, 21150
		d.NodeSettings = func(int) map[string]string { return map[string]string{"mail_per_second": "1000.0"} }
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, with.Stop()) }()
	without, err := startCluster(ctx, o, o.Stockd, "without mail", 1, 21200)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, without.Stop()) }()
	if err := refill(ctx, []system{with, without}); err != nil {
		return err
	}
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: mailBuyers}}
	defer client.CloseIdleConnections()
	begin, runs := time.Now(), map[*cluster][]trial{}
	for range mailRounds {
		for _, c := range []*cluster{without, with} {
			r, err := runPurchases(ctx, client, c, n/mailRounds, mailBuyers)
			if err != nil {
				return err
			}
			runs[c] = append(runs[c], r)
		}
	}
	fmt.Fprintf(out, "\nticket mails\npurchases/s with mail over those without: %s\n",
		ratio(runs[with], runs[without], rateOf))
	if n/mailRounds >= boundPurchasesMin {
		bound.AtLeast(o.Bounds, "whole purchases, rate with mail over without",
			medianRatio(runs[with], runs[without], rateOf), mailRatioMin)
	}
	return awaitMails(ctx, with, n/mailRounds*mailRounds, begin, out)
}

// awaitMails reports the mails sent since the rush began, and then waits for the rest.
func awaitMails(ctx context.Context, c *cluster, want int, begin time.Time, out io.Writer) error {
	const count = "SELECT count(*) FROM ledger.mails WHERE state = 'sent'"
	var during int
	if err := queryRow(ctx, c.DSN(), count, &during); err != nil {
		return err
	}
	fmt.Fprintf(out, "during the rush of %v: %d of %d sent\n", time.Since(begin).Round(time.Second), during, want)
	end, cpu := time.Now(), processorTime(c.pids())
	for sent, progressAt := during, end; sent < want; {
		before := sent
		if !sleepUntil(ctx, time.Now().Add(time.Second)) {
			return ctx.Err()
		}
		if err := queryRow(ctx, c.DSN(), count, &sent); err != nil {
			return err
		}
		if sent > before {
			progressAt = time.Now()
		} else if time.Since(progressAt) > mailStallMax {
			return fmt.Errorf("only %d of %d mails were sent", sent, want)
		}
	}
	fmt.Fprintf(out, "the others: %v after the rush, with %.1f ms of CPU each\n", time.Since(end).Round(time.Second),
		(processorTime(c.pids())-cpu).Seconds()*1000/float64(max(want-during, 1)))
	return nil
}
