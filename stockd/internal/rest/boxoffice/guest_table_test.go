package boxoffice

import (
	"fmt"
	"strings"
	"testing"
)

func TestGuestTable(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, guests, message string }{
		"role Guest": {"Name,Role,Table\nAnn A,Host,2\nBob B,Guest,1\nCy C,Press,3", "Ann A; Bob B; Cy C", "not read"},
		"companion column": {"First Name,Last Name,Guest\nAnn,A,Bob A\nCy,C,yes\nDi,D,\nEd,E,Guest of Ed E",
			"Ann A; Cy C; Di D; Ed E", `"Guest" does not agree with the first and last name in lines 2, 3`},
		"companion alone": {"First Name,Last Name,Guest Name\nAnn,A,Bob A\n,,Cy C", "rejected", "/line/3"},
		"half and guest":  {"Last Name,Guest\nA,Bob B", "rejected", `column Guest: "Bob B" does not contain "A"`},
		"yes as a name":   {"Who,Guest\nAnn A,yes", "rejected", `"yes" is not a name`},
		"name agrees":     {"First Name,Last Name,Name\nAnn,A,Dr. Ann A", "Dr. Ann A", ""},
		"name is a half":  {"Vorname,Name\nAnn,A", "Ann A", ""},
		"all quoted":      {`"Attendee name","E-mail"` + "\n" + `"Ann A","a@example.org"`, "Ann A a@example.org", ""},
		"contacts": {"Name,E-mail 1 - Label,E-mail 1 - Value\nAnn,Home,a@example.org",
			"Ann a@example.org", "Label"},
		"address by content": {"Name,Reach\nAnn,a@example.org\nBob,", "Ann a@example.org; Bob", `"Reach" was read as`},
		"host's address":     {"Name,Invited by\nAnn,h@example.org", "Ann", `"Invited by" has e-mail addresses`},
		"two addresses":      {"Name,Home,Work\nAnn,a@example.org,b@example.org", "Ann", `"Work" has e-mail addresses`},
		"statuses": {"name,approval_status\nAnn,approved\nBob,declined\nCy,Wait-list\nDi,declined", "Ann",
			`3 lines were left out for their status: "approval_status" is "declined" in lines 3, 5; `},
		"two status columns": {"Name,Order Status,RSVP\nAnn,Paid,Yes\nBob,Refunded,Yes\nCy,Paid,Not Attending", "Ann",
			"2 lines"},
		"languages": {"Name,Statut\nAnn,Confirmé\nB,ANNULEE\nC,storniert\nD,lista de espera\nE,欠席\nF,ملغى\nG,odrzucony",
			"Ann", "6 lines"},
		"absence flag":   {"Name,Cancelled,Refunded\nAnn,no,0.00\nBob,yes,\nCy,,", "Ann; Cy", "1 line was left out"},
		"refund status":  {"Name,Refund status\nAnn,completed", "rejected", "is not a known status"},
		"empty status":   {"Name,Status\nAnn,going\nBob,", "Ann; Bob", "The status is empty in line 3"},
		"unknown status": {"Name,Status\nAnn,yes\nBob,maybe", "rejected", `/line/3 column Status: "maybe" is not a known`},
		"unnamed status": {"Name,Outcome\nAnn,fine\nBob,cancelled", "rejected", `"cancelled" looks like a status`},
		"other status":   {"Name,Marital status\nAnn,single", "Ann", "not read"},
		"question": {"Your name,Can you come to the party at the hall?\nAnn,\"Yes, gladly\"\nBob,No\nCy,\"No, sorry\"",
			"Ann", "2 lines were left out"},
		"reservation":     {"Name,RSVP\nAnn,\"Yes, but only on Sunday\"", "rejected", "is not a known status"},
		"other question":  {"Name,Are you coming by car?,Event status\nAnn,No,Live", "Ann", "not read"},
		"negated heading": {"Name,Not able to attend\nAnn,\nBob,x", "Ann", "1 line was left out"},
		"yes and no":      {"Name,Yes,No\nAnn,x,\nBob,,x", "Ann", `"No" is "x" in line 3`},
		"running number":  {"No,Name\n1,Ann", "Ann", "not read"},
		"partner's reply": {"Name,RSVP,Partner attending\nAnn,yes,no", "Ann", "not read"},
		"two occasions": {"Name,Wedding RSVP,Brunch RSVP\nAnn,Attending,Declined", "rejected",
			`/line/2 column Brunch RSVP: "Declined" contradicts the column "Wedding RSVP"`},
		"role as status": {"Name,Status\nAnn,VIP\nBob,Press", "Ann; Bob", ""},
		"status as note": {"Name,Note\nAnn,cancelled", "Ann", "The note in line 2 looks like a status"},
		"Tito": {"Ticket,Ticket Full Name,Ticket Email,Void Status,Order Email\nGuest,Ann,a@example.org,,z@example.org\n" +
			"Guest,Bob,,voided,z@example.org", "Ann a@example.org", "1 line was left out"},
		"Eventbrite":      {"Attendee first name,Attendee last name,Ticket quantity\nAnn,A,2", "Ann A 2", ""},
		"tickets and +1":  {"Name,Tickets,+1\nAnn,1,1\nBob,2,1\nCy,,yes", "Ann 1; Bob 2; Cy 2", "(+1) in line 2 were not"},
		"total last":      {"Tickets,Name\n2,Soma\n2,Total", "Soma 2", "line 3: was left out: it is a total"},
		"full-width":      {"Name,Tickets\nAnn,２", "Ann 2", ""},
		"tickets as word": {"Name,Tickets\nAnn,two", "rejected", "must be a whole number"},
		"total":           {"Name,Tickets,Status\nAnn,2,ok\nTotal,2,1 of 1", "Ann 2", "line 3: was left out: it is a total"},
	} {
		file := &guestFile{}
		if err := file.fromTable([]byte(c.file)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var guests []string
		for _, g := range file.guests {
			line := strings.TrimSpace(string(g.Name) + " " + g.Email)
			if g.Tickets != nil {
				line += fmt.Sprint(" ", *g.Tickets)
			}
			guests = append(guests, line)
		}
		got, message := strings.Join(guests, "; "), strings.Join(file.warnings, " ")
		if len(file.Errors) > 0 {
			got, message = "rejected", fmt.Sprint(file.Errors)
		}
		if got != c.guests || !strings.Contains(message, c.message) || c.message == "" && message != "" {
			t.Errorf("%s: got %s (%s), want %s (%s)", name, got, message, c.guests, c.message)
		}
	}
}

func TestStatusPhrasesHaveOneMeaning(t *testing.T) {
	t.Parallel()
	for status, phrases := range statusPhrases {
		for phrase := range strings.SplitSeq(phrases, ", ") {
			if got := statusOf(phrase); got != status {
				t.Errorf("%q has the status %d, want %d", phrase, got, status)
			}
		}
	}
}
