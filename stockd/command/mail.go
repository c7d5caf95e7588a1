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
	Templates mailTemplatesCommand `cmd:"" help:"Copy the built-in mail templates and texts to a new directory."`
	Preview   mailPreviewCommand   `cmd:"" help:"Validate mail templates and render a sample of each mail in each language."`
	Status    mailStatusCommand    `cmd:"" help:"Count sent, pending and failed mails by reason."`
	Retry     mailRetryCommand     `cmd:"" help:"Queue all failed mails again."`
}

type mailTestCommand struct {
	To       string `arg:"" help:"The recipient's address."`
	Config   string `type:"path" env:"STOCKD_CONFIG" placeholder:"FILE" help:"The configuration with the mail_ settings."`
	Kind     string `enum:"tickets,postponed,cancelled" default:"tickets" help:"The kind of mail: one of ${enum}."`
	Language string `default:"en" help:"Language code, such as de. Unsupported languages fall back to English."`
}

// Run sends a sample mail directly to the SMTP server. It does not use the ledger.
func (m *mailTestCommand) Run(ctx context.Context, con console) error {
	c, err := config.Read(m.Config, os.Environ())
	if err != nil {
		return failure.ByMisuse(err)
	}
	sender, err := c.MailSender(os.Environ())
	if err != nil {
		return err
	} else if sender == nil {
		return failure.ByMisuse(errors.New("mail is disabled; pass a configuration that sets mail_server with --config " +
			"(docs/storefront/mail.md)"))
	}
	letter := mail.Sample(m.Kind, locale.Match(m.Language))
	letter.To = m.To
	if err := sender.Send(ctx, letter); errors.Is(err, mail.ErrAddress) {
		return failure.ByMisuse(fmt.Errorf("%q: %w; use an address such as you@example.org", m.To, err))
	} else if err != nil {
		return fmt.Errorf("%s did not accept the mail: %w; %s", sender.Server.Addr, err, mail.Remedy(err))
	}
	fmt.Fprintf(con.out, "%s has accepted a sample mail, without attachments, for %s\n", sender.Server.Addr, m.To)
	return nil
}

type mailTemplatesCommand struct {
	Dir string `arg:"" type:"path" help:"The output directory. It must be new or empty."`
}

// Run copies the built-in templates. It fails if the directory is not empty.
func (m *mailTemplatesCommand) Run(con console) error {
	if entries, _ := os.ReadDir(m.Dir); len(entries) > 0 {
		return failure.ByMisuse(fmt.Errorf("%s is not empty; choose a new directory", m.Dir))
	}
	if err := os.CopyFS(m.Dir, mail.BuiltIn); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "keep the files that you change, delete the others, and set mail_templates = %q\n", m.Dir)
	return nil
}

type mailPreviewCommand struct {
	Dir string `arg:"" optional:"" type:"path" help:"Directory with your templates. Default: the built-in templates."`
	Out string `required:"" type:"path" placeholder:"DIR" help:"Output directory for the samples."`
}

// Run renders each mail to KIND.LANG.html and KIND.LANG.txt.
func (m *mailPreviewCommand) Run(con console) error {
	if m.Out == m.Dir {
		return failure.ByMisuse(errors.New("--out must differ from the template directory"))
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

type mailStatusCommand struct{ ledgerFlags }

// Run prints email counts, grouped by delivery state and failure reason. It shows only the largest groups.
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

type mailRetryCommand struct{ ledgerFlags }

// Run requeues all failed mails, which are then retried for another four days.
func (m *mailRetryCommand) Run(ctx context.Context, con console) error {
	return m.with(ctx, func(db *ledger.DB) error {
		n, err := db.MailsRetry(ctx)
		if err == nil {
			fmt.Fprintln(con.out, "failed mails that are queued again:", n)
		}
		return err
	})
}
