package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	"ticketrush/stockd/demo/mailbox"
)

// postOffice is the demo's mailbox at work. It is zero in a demo without mail.
type postOffice struct {
	url      string
	settings map[string]string // of the nodes
	close    func() error
}

// startMailbox serves SMTP and the page of mails from this process.
func (d *Demo) startMailbox(ctx context.Context) error {
	pages, err := new(net.ListenConfig).Listen(ctx, "tcp", local(d.ports.Mailbox))
	if err != nil {
		return fmt.Errorf("the mailbox: %w", err)
	}
	mails, err := new(net.ListenConfig).Listen(ctx, "tcp", local(0))
	if err != nil {
		return errors.Join(fmt.Errorf("the mail server: %w", err), pages.Close())
	}
	var box mailbox.Box
	smtp, web := box.Server(), &http.Server{Handler: box.Handler(), ReadHeaderTimeout: 10 * time.Second}
	d.watching.Go(func() { _ = smtp.Serve(mails) }) // both end with close
	d.watching.Go(func() { _ = web.Serve(pages) })
	d.post = postOffice{
		url: "http://" + pages.Addr().String() + "/",
		settings: map[string]string{
			"mail_server": strconv.Quote(mails.Addr().String()), "mail_tls": `"none"`,
			"mail_from": `"Harbour Arena <tickets@example.org>"`, "mail_shop_url": strconv.Quote(d.URL()),
		},
		close: func() error { return errors.Join(mails.Close(), web.Close()) },
	}
	return nil
}
