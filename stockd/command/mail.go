package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"text/tabwriter"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/mail"
)

type mailCommand struct {
	Test      mailTestCommand      `cmd:"" help:"Send a sample mail with a node's settings."`
	Templates mailTemplatesCommand `cmd:"" help:"Write the built-in templates and texts into a new folder."`
	Preview   mailPreviewCommand   `cmd:"" help:"Check templates, and write a sample of each mail in each language."`
	Status    mailStatusCommand    `cmd:"" help:"Count the mails that were sent, wait or failed, by reason."`
	Retry     mailRetryCommand     `cmd:"" help:"Queue all failed mails again."`
}

type mailTestCommand struct {
	To       string `arg:"" help:"Your address."`
	Config   string `type:"path" env:"STOCKD_CONFIG" placeholder:"FILE" help:"The configuration with the mail_ settings."`
	Kind     string `enum:"tickets,postponed,cancelled" default:"tickets" help:"One of ${enum}."`
	Language string `default:"en" help:"Such as de. Unknown languages get English, as buyers do."`
}

// Run sends it, without the ledger.
func (m *mailTestCommand) Run(ctx context.Context, con console) error {
	c, err := config.Read(m.Config, os.Environ())
	if err != nil {
		return failure.ByMisuse(err)
	}
	sender, err := c.MailSender(os.Environ())
	if err != nil {
		return err
	} else if sender == nil {
		return failure.ByMisuse(errors.New("mail is off; name a configuration with mail_server by --config (docs/storefront/mail.md)"))
	}
	letter := mail.Sample(m.Kind, locale.Match(m.Language))
	letter.To = m.To
	if err := sender.Send(ctx, letter); errors.Is(err, mail.ErrAddress) {
		return failure.ByMisuse(fmt.Errorf("%q: %w; write one such as you@example.org", m.To, err))
	} else if err != nil {
		return fmt.Errorf("%s did not take the mail: %w; %s", sender.Server.Addr, err, mail.Remedy(err))
	}
	fmt.Fprintf(con.out, "%s has accepted a sample mail, without attachments, for %s\n", sender.Server.Addr, m.To)
	return nil
}

type mailTemplatesCommand struct {
	Dir string `arg:"" type:"path" help:"The folder."`
}

// Run overwrites nothing.
func (m *mailTemplatesCommand) Run(con console) error {
	if entries, _ := os.ReadDir(m.Dir); len(entries) > 0 {
		return failure.ByMisuse(fmt.Errorf("%s has files already; name a new folder", m.Dir))
	}
	if err := os.CopyFS(m.Dir, mail.BuiltIn); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "keep the files that you change, delete the others, and set mail_templates = %q\n", m.Dir)
	return nil
}

type mailPreviewCommand struct {
	Dir string `arg:"" optional:"" type:"path" help:"Your folder of templates. Default: the built-in ones."`
	Out string `required:"" type:"path" placeholder:"DIR" help:"The folder for the samples."`
}

// Run writes KIND.LANG.html and KIND.LANG.txt.
func (m *mailPreviewCommand) Run(con console) error {
	if m.Out == m.Dir {
		return failure.ByMisuse(errors.New("--out is the folder of templates; name another one"))
	}
	templates, err := mail.LoadTemplates(m.Dir)
	if err != nil {
		return failure.ByFile(err)
	}
	if err := os.MkdirAll(m.Out, fs.ModePerm); err != nil {
		return err
	}
	for _, kind := range mail.Kinds {
		for _, l := range locale.All {
			c, err := templates.Render(mail.Sample(kind, l), "Sample sender", "https://tickets.example.org")
			path := filepath.Join(m.Out, kind+"."+string(l))
			if err := errors.Join(err, os.WriteFile(path+".html", []byte(c.HTML), 0o600),
				os.WriteFile(path+".txt", []byte("Subject: "+c.Subject+"\n\n"+c.Text), 0o600)); err != nil {
				return err
			}
		}
	}
	fmt.Fprintf(con.out, "the templates work; open %s in a browser\n", filepath.Join(m.Out, "tickets.en.html"))
	return nil
}

type mailStatusCommand struct{ ledgerAt }

// Run prints the most frequent cases.
func (m *mailStatusCommand) Run(ctx context.Context, con console) error {
	return m.with(ctx, func(db *ledger.DB) error {
		counts, err := db.MailCounts(ctx)
		if err != nil {
			return err
		}
		table := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "mails\tstate\tfor example\treason")
		for _, c := range counts {
			fmt.Fprintf(table, "%d\t%s\tord_%s\t%s\n", c.Mails, c.State, c.Example, c.Reason)
		}
		return table.Flush()
	})
}

type mailRetryCommand struct{ ledgerAt }

// Run gives each another four days.
func (m *mailRetryCommand) Run(ctx context.Context, con console) error {
	return m.with(ctx, func(db *ledger.DB) error {
		n, err := db.MailsRetry(ctx)
		if err == nil {
			fmt.Fprintln(con.out, "failed mails that are queued again:", n)
		}
		return err
	})
}
