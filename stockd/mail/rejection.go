package mail

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	gomail "github.com/wneessen/go-mail"

	"ticketrush/ledger"
)

var (
	// enhancedCode matches an RFC 3463 status code. go-mail parses it only if the server announces the extension.
	enhancedCode = regexp.MustCompile(`\b[45]\d\d[ -]"?([45]\.\d{1,3}\.\d{1,3})\b`)
	// accountProblem matches SMTP response texts that indicate a problem with the sending account. It is used when the
	// status codes are too generic to tell.
	accountProblem = regexp.MustCompile(`(?i)\b(sender|sending|relay|relaying|daily|authenticat\w+)\b`)
	// namesSender matches SMTP response texts that blame the sender's address, although their status code refers to the
	// recipient.
	namesSender = regexp.MustCompile(`(?i)\bsender\b`)
)

// verdictOf classifies the result of connection.send. Of an SMTP rejection it keeps only the status codes, because the
// text may contain e-mail addresses.
func verdictOf(err error) verdict {
	if err == nil {
		return verdict{state: Sent}
	}
	rejection, ok := errors.AsType[*gomail.SendError](err)
	if !ok || rejection.ErrorCode() == 0 {
		return verdict{state: Queued, reason: "the mail server hung up, or did not answer in time", outage: true}
	}
	r := response{code: rejection.ErrorCode(), toRecipient: rejection.Reason == gomail.ErrSMTPRcptTo,
		text: addressLike.ReplaceAllString(rejection.Error(), "")}
	_, r.text, _ = strings.Cut(r.text, ":") // strip go-mail's prefix
	if found := enhancedCode.FindStringSubmatch(rejection.Error()); found != nil {
		r.status = found[1]
	}
	v, what := verdict{state: Queued, rejected: true}, "message"
	if r.toRecipient {
		what = "recipient"
	}
	switch {
	case rejection.Reason == gomail.ErrSMTPMailFrom, r.code == 530: // 530 requires authentication
		what, v.outage = "sender", true
	case r.aboutAddress():
		if v.address = true; r.code >= 500 {
			v.state = Failed
		}
	case r.aboutSize() || r.aboutRecipient():
		v.state = Failed
	default:
		v.outage = r.aboutAccount()
	}
	v.reason = strings.TrimSpace(fmt.Sprintf("the mail server refused the %s: %d %s", what, r.code, r.status))
	return v
}

// response is a negative SMTP response.
type response struct {
	code        int
	status      string // the enhanced status code, if any
	text        string
	toRecipient bool // the response is to RCPT TO
}

func (r response) hasStatus(list ...string) bool { return slices.Contains(list, r.status) }

func (r response) aboutSize() bool {
	return r.code >= 500 && r.hasStatus("5.2.3", "5.3.4") ||
		r.code == 552 && r.hasStatus("", "5.0.0", "5.3.0", "5.3.1") && !accountProblem.MatchString(r.text)
}

// aboutAddress reports whether the status code, permanent or temporary, clearly blames the recipient's address or
// mailbox. Buyers can cause any number of these responses by entering bad addresses.
func (r response) aboutAddress() bool {
	_, detail, _ := strings.Cut(r.status, ".")
	if r.code == 421 || namesSender.MatchString(r.text) {
		return false
	}
	return slices.Contains([]string{"1.1", "1.2", "1.3", "1.4", "1.6", "1.10"}, detail) ||
		// After DATA, x.2.x can mean the sender's mailbox.
		r.toRecipient && (detail == "2.1" || detail == "2.2") && !accountProblem.MatchString(r.text)
}

// aboutRecipient reports whether a permanent SMTP failure with a generic status code probably concerns the recipient.
func (r response) aboutRecipient() bool {
	if r.code < 500 || !r.toRecipient || accountProblem.MatchString(r.text) {
		return false
	}
	return r.hasStatus("5.1.0", "5.2.0") ||
		r.hasStatus("", "5.0.0") && slices.Contains([]int{501, 550, 551, 553}, r.code)
}

// aboutAccount reports whether the response concerns the sending account, so that other emails would probably fail too.
// Status 5.4.5 is Gmail's daily limit, and 454 is throttling. Amazon SES uses a bare 554 for an unverified sender, for
// its sandbox mode and for missing permissions.
func (r response) aboutAccount() bool {
	return r.code == 421 || r.code == 454 || r.code == 535 || r.hasStatus("5.4.5", "5.1.7", "5.1.8") ||
		r.code == 554 && r.hasStatus("", "5.0.0") ||
		r.code >= 500 && (!r.toRecipient || accountProblem.MatchString(r.text))
}

// streak tracks the consecutive SMTP rejections since the server last accepted an email. It does not count those that
// clearly blame the recipient's address.
type streak struct {
	length   atomic.Int32
	mu       sync.Mutex  // held until a rejection is stored, so that a mail is not requeued before it has failed
	accepted time.Time   // when the server last accepted a mail
	failed   []uuid.UUID // the mails that failed during this streak
}

func (o *Outbox) endStreak() {
	o.streak.mu.Lock()
	defer o.streak.mu.Unlock()
	o.streak.accepted, o.streak.failed = time.Now(), nil
	o.streak.length.Store(0)
	o.rejections.Store(0)
}

// settleRejection records that the SMTP server rejected an email.
//
// After rejectionsMax consecutive rejections, a server problem is more likely than bad addresses. Rejected emails then
// stay queued, and those that failed earlier in the streak are requeued. A requeued email fails permanently if it is
// rejected again after the server has accepted another one. Rejections of invalid addresses count towards the alarm,
// but not towards the streak.
func (o *Outbox) settleRejection(ctx context.Context, m *ledger.Mail, v verdict) {
	s := &o.streak
	s.mu.Lock()
	defer s.mu.Unlock()
	if v.state == Failed && m.Tries > 1 && m.Reason == v.reason && time.Since(s.accepted) < 2*backoff(m.Tries-1) &&
		s.length.Load() < rejectionsMax {
		o.store(ctx, m, v)
		return
	}
	o.rejections.Add(1)
	if v.address {
		o.store(ctx, m, v)
		return
	}
	if s.length.Add(1) < rejectionsMax {
		if v.state == Failed {
			s.failed = append(s.failed, m.ID)
		}
		o.store(ctx, m, v)
		return
	}
	v.state = Queued
	o.store(ctx, m, v)
	if len(s.failed) > 0 {
		err := o.ledger.MailsRequeue(ctx, s.failed)
		if o.warn(ctx, err); err == nil {
			s.failed = nil
		}
	}
}
