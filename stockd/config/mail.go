package config

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"ticketrush/client/transit"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/mail"
)

const mailPassword = "STOCKD_MAIL_PASSWORD"

// ehloName matches a domain or an address literal (RFC 5321, 4.1.1.1).
var ehloName = regexp.MustCompile(`^([A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*|\[([0-9.]+|IPv6:[0-9A-Fa-f:.]+)\])$`)

// Mail holds the settings for sending tickets by mail. Use the same values on all nodes.
type Mail struct {
	// MailServer is the address (host:port) of the SMTP server. Setting it enables mail. Default: none.
	MailServer string `toml:"mail_server"`
	// MailTLS selects the encryption of SMTP connections: "starttls", "implicit" or "none". Default: implicit on port 465,
	// otherwise starttls.
	MailTLS string `toml:"mail_tls"`
	// MailCAFile is a PEM file with certificate authorities to trust for the SMTP server, in addition to the system's.
	// Default: none.
	MailCAFile string `toml:"mail_ca_file"`
	// MailUser is the user name for SMTP authentication. Default: no authentication.
	MailUser string `toml:"mail_user"`
	// MailPasswordFile is a file with the SMTP password. Alternatively, put the password in STOCKD_MAIL_PASSWORD. Required
	// with mail_user.
	MailPasswordFile string `toml:"mail_password_file"`
	// MailFrom is the sender's address, such as `Harbour Arena <tickets@example.org>`. Required with mail_server.
	MailFrom string `toml:"mail_from"`
	// MailReplyTo is the address that receives buyers' replies. Default: mail_from.
	MailReplyTo string `toml:"mail_reply_to"`
	// MailShopURL is the shop's public URL without a path, such as `https://tickets.example.org`. Links in mails start
	// with it. Default: shop_url; mail_server requires one of the two.
	MailShopURL string `toml:"mail_shop_url"`
	// MailTemplates is a directory whose files override the built-in templates and texts; see `stockd mail templates`.
	// Default: none.
	MailTemplates string `toml:"mail_templates"`
	// MailPerSecond is this node's rate limit for mails, from 0.01 to 1000. Set it to your mail provider's limit divided
	// by the number of nodes. Default: 10.
	MailPerSecond float64 `toml:"mail_per_second"`
	// MailConnections is the maximum number of concurrent SMTP connections from this node, from 1 to 64. Default: 4.
	MailConnections int `toml:"mail_connections"`
	// MailEHLOName is the name that this node sends in the SMTP EHLO command. Set it if the server requires a fully
	// qualified name. Default: the host name.
	MailEHLOName string `toml:"mail_ehlo_name"`
}

// MailRate returns MailPerSecond, or its default if it is unset.
func (m Mail) MailRate() float64 { return cmp.Or(m.MailPerSecond, 10) }

// checkMail validates the mail settings and returns a sender, or nil if mail is disabled. It reads no files, so the
// sender lacks its password, CA certificates and templates.
func (m Mail) checkMail(environ []string, reject func(setting, format string, args ...any)) *mail.Sender {
	if m.MailServer == "" {
		if m != (Mail{}) {
			reject("mail_server", `it is missing; set it, such as "smtp.example.org:587", or remove the other mail_ settings`)
		}
		return nil
	}
	s := &mail.Sender{Server: m.checkServer(environ, reject),
		Shop: trimShopURL(m.MailShopURL)}
	const noAddress = `%q is not one address; write Arena <tickets@example.org>, and put a name with a comma in quotes`
	var err error
	if s.From, err = mail.ParseAddress(m.MailFrom); err != nil {
		reject("mail_from", noAddress, m.MailFrom)
	}
	if s.ReplyTo, err = mail.ParseAddress(m.MailReplyTo); err != nil && m.MailReplyTo != "" {
		reject("mail_reply_to", noAddress, m.MailReplyTo)
	}
	if !isOrigin(s.Shop) {
		reject("mail_shop_url", notShopURL, m.MailShopURL)
	}
	if within := m.MailRate() >= 0.01 && m.MailRate() <= 1000; !within {
		reject("mail_per_second", "%v is not within 0.01 to 1000", m.MailPerSecond)
	}
	return s
}

func (m Mail) checkServer(environ []string, reject func(setting, format string, args ...any)) mail.Server {
	s := mail.Server{Addr: strings.TrimSpace(m.MailServer), TLS: strings.ToLower(strings.TrimSpace(m.MailTLS)),
		User: strings.TrimSpace(m.MailUser), EHLOName: strings.TrimSpace(m.MailEHLOName), Connections: m.MailConnections}
	if s.Connections < 0 || s.Connections > 64 {
		reject("mail_connections", "%d is not within 1 to 64", s.Connections)
	}
	if s.EHLOName != "" && !ehloName.MatchString(s.EHLOName) {
		reject("mail_ehlo_name", `%q is not a host name; write one such as "node1.example.org", or an address such as `+
			`"[192.0.2.1]"`, m.MailEHLOName)
	}
	if checkAddr(s.Addr) != nil || s.Addr[0] == ':' || strings.ContainsAny(s.Addr, "/@ ") {
		// omits the value: a URL may contain a password
		reject("mail_server", `write only host and port, such as "smtp.example.org:587"`)
	}
	if s.TLS == "" && strings.HasSuffix(s.Addr, ":465") {
		s.TLS = mail.ImplicitTLS
	}
	switch s.TLS = cmp.Or(s.TLS, mail.StartTLS); {
	case s.TLS == mail.NoTLS && s.User != "" && !isLoopback(s.Addr):
		reject("mail_tls", "\"none\" would send the password unencrypted; use starttls or implicit")
	case s.TLS != mail.NoTLS && s.TLS != mail.StartTLS && s.TLS != mail.ImplicitTLS:
		reject("mail_tls", "%q is not one of starttls (port 587), implicit (port 465), none", m.MailTLS)
	}
	switch password := m.MailPasswordFile != "" || inEnv(environ, mailPassword); {
	case s.User != "" && !password:
		reject("mail_password_file", "mail_user needs a password; name a file that has it, or set %s", mailPassword)
	case s.User == "" && password:
		reject("mail_user", "there is a password and no user; set the user, or remove the password")
	}
	return s
}

// MailSender validates the mail settings, reads their files and returns the sender. It returns nil if mail is disabled.
func (m Mail) MailSender(environ []string) (*mail.Sender, error) {
	var wrong settingErrors
	s := m.checkMail(environ, wrong.add)
	if len(wrong) > 0 {
		return nil, failure.ByMisuse(errors.Join(wrong...))
	} else if s == nil {
		return s, nil
	}
	password, err := readSecret("mail_password_file", m.MailPasswordFile, mailPassword, environ)
	if err != nil {
		return nil, err
	}
	s.Server.Password = strings.TrimSpace(string(password))
	if m.MailCAFile != "" {
		trusting, err := transit.HTTP(m.MailCAFile)
		if err != nil {
			return nil, failure.ByFile(fmt.Errorf("mail_ca_file: %w", err))
		}
		s.Server.Roots = trusting.TLSClientConfig.RootCAs
	}
	if s.Templates, err = mail.LoadTemplates(m.MailTemplates); err != nil {
		return nil, failure.ByFile(fmt.Errorf("mail_templates: %w", err))
	}
	return s, nil
}
