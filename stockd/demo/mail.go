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

// mailServer is the demo's running mailbox. It is the zero value unless Options.Mail is set.
type mailServer struct {
	url      string
	settings map[string]string // node settings that direct mail to it
	close    func() error
}

// startMailbox starts the SMTP server and the mailbox's web page in this process.
func (d *Demo) startMailbox(ctx context.Context) error {
	pages, err := new(net.ListenConfig).Listen(ctx, "tcp", loopbackAddr(d.ports.Mailbox))
	if err != nil {
		return fmt.Errorf("start the mailbox page: %w", err)
	}
	mails, err := new(net.ListenConfig).Listen(ctx, "tcp", loopbackAddr(0))
	if err != nil {
		return errors.Join(fmt.Errorf("start the mail server: %w", err), pages.Close())
	}
	var box mailbox.Box
	smtp, web := box.Server(), &http.Server{Handler: box.Handler(), ReadHeaderTimeout: 10 * time.Second}
	d.watching.Go(func() { _ = smtp.Serve(mails) }) // mailServer.close stops both servers
	d.watching.Go(func() { _ = web.Serve(pages) })
	d.mail = mailServer{
		url: "http://" + pages.Addr().String() + "/",
		settings: map[string]string{
			"mail_server": strconv.Quote(mails.Addr().String()), "mail_tls": `"none"`,
			"mail_from": `"Harbour Arena <tickets@example.org>"`, "mail_shop_url": strconv.Quote(d.URL()),
		},
		close: func() error { return errors.Join(mails.Close(), web.Close()) },
	}
	return nil
}
