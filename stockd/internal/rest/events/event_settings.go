package events

import (
	"strconv"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Values of the setting holds.
const (
	holdsPublic = "public"
	holdsKey    = "key"
)

// setSettings applies the settings of a request that creates or changes an event. A nil setting keeps its value.
func setSettings(ev *rest.Event, holds *string, invoices, mail *bool, f *problem.FieldErrors) {
	s := &ev.Settings
	who := rest.ValueOr(holds, whoHolds(ev))
	if who != holdsPublic && who != holdsKey {
		f.Add("/holds", "Must be public or key.")
	}
	s.KeyHolds = who == holdsKey
	s.ExternalInvoices, s.ExternalMail = rest.ValueOr(invoices, s.ExternalInvoices), rest.ValueOr(mail, s.ExternalMail)
	if s.Goods && s.ExternalMail {
		f.Add("/external_mail", "A sale of goods sends no mail. Omit this field.")
	}
}

// whoHolds returns the value of the event's setting holds.
func whoHolds(ev *rest.Event) string {
	if ev.Settings.KeyHolds {
		return holdsKey
	}
	return holdsPublic
}

// addSettings adds the event's settings to a result of auditFields.
func addSettings(fields map[string]string, ev *rest.Event) {
	fields["holds"] = whoHolds(ev)
	fields["external_invoices"] = strconv.FormatBool(ev.Settings.ExternalInvoices)
	fields["external_mail"] = strconv.FormatBool(ev.Settings.ExternalMail)
}
