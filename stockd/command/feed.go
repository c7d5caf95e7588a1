package command

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"text/tabwriter"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/feed"
)

// feedCommand manages the feed and the webhooks that deliver it.
type feedCommand struct {
	Status  feedStatusCommand  `cmd:"" help:"Show the feed's size, and each webhook's lag and last error."`
	Replay  feedReplayCommand  `cmd:"" help:"Send a webhook's entries again, from a cursor or a time."`
	Forget  feedForgetCommand  `cmd:"" help:"Delete the progress of a webhook that is no longer configured."`
	Disable feedDisableCommand `cmd:"" help:"Stop recording the feed and delete it. All cursors expire."`
}

type feedStatusCommand struct {
	ledgerFlags
	JSON bool `help:"Print JSON."`
}

// Run prints the status of the feed and its webhooks.
func (f *feedStatusCommand) Run(ctx context.Context, con console) error {
	return f.with(ctx, func(db *ledger.DB) error {
		status, err := feed.ReadStatus(ctx, db.Queries)
		switch {
		case err != nil:
			return err
		case f.JSON:
			return con.json(status)
		case !status.Enabled:
			fmt.Fprintln(con.out, "the feed is disabled; the setting feed = true enables it")
			return nil
		}
		fmt.Fprintf(con.out, "entries: %d; oldest: %s\n", status.Entries, timeOrDash(status.Oldest))
		if len(status.Webhooks) == 0 {
			return nil
		}
		w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "WEBHOOK\tPENDING\tRETRYING\tMISSED\tLAG\tLAST DELIVERY\tLAST FAILURE\tLAST ERROR")
		for _, h := range status.Webhooks {
			fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%v\t%s\t%s\t%s\n", h.Name, h.Pending, h.Retrying, h.Missed,
				time.Duration(h.Lag)*time.Second, timeOrDash(h.DeliveredAt), timeOrDash(h.FailedAt), orDash(h.LastError))
		}
		return w.Flush()
	})
}

func timeOrDash(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format(time.RFC3339)
}

type feedReplayCommand struct {
	ledgerFlags
	Webhook string `arg:"" help:"The webhook's name."`
	After   string `xor:"from" required:"" placeholder:"CURSOR" help:"Send the entries after this cursor."`
	Since   string `xor:"from" required:"" placeholder:"TIME" help:"Send the retained entries from this time on, such as 2027-07-24T20:00:00Z."`
}

// Run moves a webhook back in the feed. The nodes then send the entries.
func (f *feedReplayCommand) Run(ctx context.Context, con console) error {
	return f.with(ctx, func(db *ledger.DB) error {
		after, err := f.position(ctx, db)
		if err != nil {
			return err
		}
		n, err := db.WebhookReplay(ctx, f.Webhook, after)
		if err != nil {
			return err
		} else if n < 0 {
			return unknownWebhook(f.Webhook)
		}
		fmt.Fprintf(con.out, "entries to send to %s: %d; `stockd feed status` shows the progress\n", f.Webhook, n)
		return db.Audit(ctx, currentUser(), "feed.replay", f.Webhook, nil, netip.Addr{})
	})
}

// position returns the number of the entry after which the replay starts.
func (f *feedReplayCommand) position(ctx context.Context, db *ledger.DB) (int64, error) {
	if f.Since != "" {
		since, err := time.Parse(time.RFC3339, f.Since)
		if err != nil {
			return 0, failure.ByMisuse(fmt.Errorf("--since %q: want a time such as 2027-07-24T20:00:00Z", f.Since))
		}
		return db.FeedBefore(ctx, since)
	}
	after, err := feed.ParseCursor(f.After)
	if err == nil {
		_, err = feed.Read(ctx, db.Queries, feed.Query{After: after, Limit: 1})
	}
	for _, misuse := range []error{feed.ErrMalformed, feed.ErrForeign, feed.ErrExpired, feed.ErrReset} {
		if errors.Is(err, misuse) {
			return 0, failure.ByMisuse(fmt.Errorf("--after: %w; use the cursor of a retained entry, or --since", err))
		}
	}
	return after.Seq, err
}

func unknownWebhook(name string) error {
	return failure.ByMisuse(fmt.Errorf("there is no webhook %q; `stockd feed status` lists them", name))
}

type feedForgetCommand struct {
	ledgerFlags
	Webhook string `arg:"" help:"The webhook's name. Remove it from the nodes' settings first."`
}

// Run deletes a webhook's position and retries.
func (f *feedForgetCommand) Run(ctx context.Context, con console) error {
	return f.with(ctx, func(db *ledger.DB) error {
		if n, err := db.WebhookForget(ctx, f.Webhook); err != nil {
			return err
		} else if n == 0 {
			return unknownWebhook(f.Webhook)
		}
		fmt.Fprintf(con.out, "deleted the progress of %s\n", f.Webhook)
		return db.Audit(ctx, currentUser(), "feed.forget", f.Webhook, nil, netip.Addr{})
	})
}

type feedDisableCommand struct {
	ledgerFlags
	Yes bool `required:"" help:"Confirm that all entries are deleted, including undelivered ones."`
}

// Run disables the feed and deletes it.
func (f *feedDisableCommand) Run(ctx context.Context, con console) error {
	return f.with(ctx, func(db *ledger.DB) error {
		if err := db.FeedDisable(ctx); err != nil {
			return err
		}
		fmt.Fprintln(con.out, "the feed is disabled until a node starts with the setting feed or webhooks")
		return db.Audit(ctx, currentUser(), "feed.disable", "feed", nil, netip.Addr{})
	})
}

type keysWebhook struct {
	Webhook string `arg:"" help:"The webhook's name in the setting webhooks."`
	outFile
}

// Run writes a webhook secrets file with one new secret.
func (k *keysWebhook) Run(con console) error {
	if !feed.IsName(k.Webhook) {
		return failure.ByMisuse(fmt.Errorf("%q is not a webhook's name: use %s", k.Webhook, feed.NameRule))
	}
	return k.write(con, []byte(k.Webhook+"="+feed.NewSecret()+"\n"))
}
