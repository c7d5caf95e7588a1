package boxoffice

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"ticketrush/stockd/table"
)

// guestStatus is the attendance status that a cell in a guest list's status column expresses.
type guestStatus int

const (
	statusUnknown guestStatus = iota
	statusYes
	statusNo
	statusComing
	statusUndecided // not confirmed yet; these words also occur in other columns
	statusAbsent    // declined, on the waitlist, refunded or cancelled
)

// statusPhrases lists the known values of status columns in all supported languages, separated by commas.
var statusPhrases = map[guestStatus]string{
	statusYes: "yes, y, true, 1, x, ✓, ✔, ✅, ja, j, wahr, oui, vrai, sí, verdadero, vero, sim, tak, はい, ○, 〇, نعم",
	statusNo: "no, n, false, 0, none, ✗, ❌, nein, falsch, non, faux, falso, não, nee, nie, いいえ, ×, لا, not refunded, " +
		"not cancelled, not canceled",
	statusComing: "attending, will attend, attend, attended, going, coming, approved, accepted, accept, confirmed, " +
		"registered, booked, paid, free, complimentary, comp, complete, completed, active, valid, issued, ok, checked in, " +
		"not checked in, checked out, " +
		"vip, press, presse, guest, gast, staff, crew, sponsor, speaker, artist, member, volunteer, standard, regular, " +
		"required attendee, optional attendee, meeting organizer, " +
		"zugesagt, zusage, bestätigt, angemeldet, angenommen, genehmigt, bezahlt, kommt, nimmt teil, gültig, eingecheckt, " +
		"confirmé, confirmée, accepté, acceptée, approuvé, inscrit, inscrite, présent, présente, payé, validé, participe, " +
		"confirmado, confirmada, aceptado, aceptada, aprobado, aprobada, asiste, asistirá, pagado, inscrito, registrado, " +
		"confermato, confermata, accettato, accettata, approvato, iscritto, pagato, partecipa, " +
		"aceite, aceito, aprovado, aprovada, pago, " +
		"bevestigd, geaccepteerd, goedgekeurd, aangemeld, aanwezig, betaald, komt, " +
		"potwierdzony, potwierdzona, potwierdzone, potwierdzono, zaakceptowany, zaakceptowano, zatwierdzony, obecny, " +
		"opłacony, opłacone, 出席, 参加, 承認, 承認済み, 確定, 確認済み, 支払済み, 支払い済み, مؤكد, مقبول, حاضر, سيحضر, مدفوع",
	statusUndecided: "waiting, pending, pending approval, pending payment, awaiting approval, awaiting payment, unpaid, " +
		"no response, no reply, not responded, " +
		"expired, wartend, wartet, ausstehend, unbezahlt, en attente, pendiente, en espera, in attesa, pendente, " +
		"em espera, in afwachting, wachtend, oczekujący, oczekująca, oczekuje, 保留, 承認待ち, قيد الانتظار",
	statusAbsent: "declined, decline, rejected, denied, regrets, not attending, will not attend, won't attend, " +
		"not going, not coming, can't go, cannot attend, can't attend, unable to attend, sorry can't make it, " +
		"not approved, waitlist, waitlisted, waiting list, on waitlist, on the waitlist, on waiting list, " +
		"on the waiting list, refunded, fully refunded, cancelled, canceled, void, voided, revoked, deleted, withdrawn, " +
		"abgesagt, absage, abgelehnt, abgemeldet, kommt nicht, nimmt nicht teil, warteliste, auf warteliste, " +
		"auf der warteliste, erstattet, rückerstattet, zurückerstattet, storniert, storno, " +
		"refusé, refusée, décliné, déclinée, absent, absente, ne participe pas, ne vient pas, liste d'attente, " +
		"en liste d'attente, sur liste d'attente, remboursé, remboursée, annulé, annulée, " +
		"rechazado, rechazada, declinado, no asiste, no asistirá, ausente, lista de espera, en lista de espera, " +
		"reembolsado, reembolsada, cancelado, cancelada, anulado, anulada, " +
		"rifiutato, rifiutata, declinato, non partecipa, assente, lista d'attesa, lista di attesa, in lista d'attesa, " +
		"rimborsato, rimborsata, annullato, annullata, cancellato, cancellata, " +
		"recusado, recusada, rejeitado, não vai, não participa, não comparece, em lista de espera, na lista de espera, " +
		"afgewezen, geweigerd, afgemeld, afgezegd, afwezig, komt niet, wachtlijst, op wachtlijst, terugbetaald, " +
		"geannuleerd, odrzucony, odrzucona, odrzucone, odrzucono, odmowa, rezygnacja, nieobecny, nieobecna, " +
		"lista oczekujących, lista rezerwowa, zwrócony, zwrócone, zwrócono, zwrot, anulowany, anulowana, anulowane, " +
		"anulowano, 欠席, 不参加, 辞退, 拒否, キャンセル待ち, 返金, 返金済み, 払い戻し済み, キャンセル, キャンセル済み, 取消, " +
		"مرفوض, اعتذر, معتذر, لن يحضر, غائب, قائمة الانتظار, مسترد, تم الاسترداد, ملغى, ملغي, تم الإلغاء",
}

var statusByPhrase = func() map[string]guestStatus {
	byPhrase := map[string]guestStatus{}
	for status, phrases := range statusPhrases {
		for phrase := range strings.SplitSeq(phrases, ", ") {
			byPhrase[phraseKey(phrase)] = status
		}
	}
	return byPhrase
}()

// statusBytesMax is the longest cell that is compared with statusPhrases. It exceeds the length of every phrase.
const statusBytesMax = 100

var zeroAmount = regexp.MustCompile(`^0[.,]0+$`)

func statusOf(cell string) guestStatus {
	switch {
	case cell == "" || len(cell) > statusBytesMax:
		return statusUnknown
	case zeroAmount.MatchString(cell):
		return statusNo
	case unicode.IsDigit(rune(cell[len(cell)-1])) && len(cell) > 1: // otherwise "-1" would match "1"
		return statusUnknown
	}
	return statusByPhrase[phraseKey(cell)]
}

// replyStatus is like statusOf, but also accepts a sentence such as "Yes, I'll be there". A qualified reply such as
// "Yes, but…" is unknown.
func replyStatus(cell string) guestStatus {
	if i := strings.IndexAny(cell, ",!"); i > 1 && len(cell) <= statusBytesMax &&
		!slices.Contains(phraseWords(cell), "but") {
		if status := statusOf(cell[:i]); status == statusYes || status == statusNo {
			return status
		}
	}
	return statusOf(cell)
}

// phraseWords returns the words of a text in lower case and without accents.
func phraseWords(phrase string) []string {
	plain := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(phrase))
	return strings.FieldsFunc(plain, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// phraseKey returns the key for comparing phrases. A symbol such as a check mark is its own key.
func phraseKey(phrase string) string {
	return cmp.Or(strings.Join(phraseWords(phrase), ""), strings.TrimSuffix(phrase, "\ufe0f"))
}

// statusRole classifies a guest list column by what its values say about a guest's attendance.
type statusRole int

const (
	roleOther   statusRole = iota
	roleStatus             // "Status", "Approved": yes means that the guest attends
	roleReply              // "RSVP", "Attending": like roleStatus, but a list may have one for each of several occasions
	roleAbsence            // "Cancelled", "Refund status": yes means that the guest is absent
)

// These patterns recognize guest list columns that state attendance, such as "RSVP", by their headings. They match a
// heading in lower case, without accents and with its words separated by single spaces.
var (
	questionHeading = regexp.MustCompile(`^(will|can|are|do) you (be |able to |going to |plan to |planning to )*` +
		`(attend|attending|come|coming|join us|joining us|make it|there)\b|^(kommst du|kommen sie)( zu.*)?$|` +
		`^(nimmst du|nehmen sie) .*teil$`)
	detailHeading = regexp.MustCompile(`\b(by|with|alone|as|for the first)\b`) // "Are you coming by car?"
	replyHeading  = regexp.MustCompile(`\b(rsvp|attending|attend|teilnahme|zusage)\b`)
	statusHeading = regexp.MustCompile(`status\b|\b(rsvp|attending|attendance|attend|statut|estado|stato|teilnahme|` +
		`zusage|asistencia|presenza|presenca|partecipazione|aanwezigheid|obecnosc)\b|ステータス|出欠|状態|الحالة|^حالة|` +
		`^(response|reply|approval|approved|accepted|confirmed|going|coming|antwort|ruckmeldung|zugesagt|reponse|` +
		`presence|respuesta|risposta|resposta|situacao|antwoord|odpowiedz)$`)
	otherHeading = regexp.MustCompile(`\b(date|time|at|by|id|url|link|code|number|many|count|names?|notes?|comments?|` +
		`marital|civil|vip|check|checkin|e?mail|sms|newsletter|marketing|delivery|employment|student|tax|visa)\b|member|` +
		`subscri|mitglied|^event status$|^(plus|partner|spouse|companion|begleitung)\b`)
	absenceHeading = regexp.MustCompile(`refund|cancel|void|storn|erstatt|waitlist|` +
		`^(not|unable|cannot|will not|(can|won) t) `)
)

func roleOf(heading string) statusRole {
	words := strings.Join(phraseWords(heading), " ")
	flag := strings.TrimPrefix(strings.TrimSuffix(strings.TrimSuffix(words, " at"), " on"), "is ")
	switch {
	case statusOf(flag) == statusAbsent:
		return roleAbsence
	case questionHeading.MatchString(words) && !detailHeading.MatchString(words):
		return roleReply
	case !statusHeading.MatchString(words) || otherHeading.MatchString(words):
		return roleOther
	case absenceHeading.MatchString(words):
		return roleAbsence
	case replyHeading.MatchString(words):
		return roleReply
	}
	return roleStatus
}

// guestStatuses filters the lines of a guest list by their status columns.
type guestStatuses struct {
	leftOut  map[string][]int // skipped lines, by column and value
	count    int              // number of skipped lines
	blank    []int            // lines that were admitted without any status
	stated   bool             // at least one line has a positive status
	reported map[string]bool  // columns and values that were already reported as errors
}

// admit reports whether the guest on a table row gets tickets, according to the row's status cells. If a status is
// ambiguous, it records an error, which rejects the whole table.
func (s *guestStatuses) admit(row *table.Row, columns []*otherColumn, cells []table.Cell) bool {
	if s.leftOut == nil {
		s.leftOut, s.reported = map[string][]int{}, map[string]bool{}
	}
	var unknown, suspect, accepted, declined []table.Cell
	stated := false
	for i, c := range cells {
		switch status, role := replyStatus(c.Text), columns[i].role; {
		case c.Text == "" || role == roleAbsence && status == statusNo:
		case role == roleOther:
			if status == statusAbsent {
				suspect = append(suspect, c)
			}
		case role != roleAbsence && (status == statusYes || status == statusComing):
			if stated = true; role == roleReply {
				accepted = append(accepted, c)
			}
		case status == statusUnknown || role == roleAbsence && (status == statusComing || status == statusUndecided):
			unknown = append(unknown, c)
		case role == roleReply:
			declined = append(declined, c)
		default:
			s.leaveOut(row, c)
			return false
		}
	}
	if len(declined) > 0 {
		if len(accepted) == 0 {
			s.leaveOut(row, declined[0])
			return false
		}
		s.reject(row, declined[0], fmt.Sprintf("contradicts the column %.40q: delete the column that is not about this "+
			"event, or correct the line", accepted[0].Heading))
	}
	for _, c := range unknown {
		s.reject(row, c, "is not a known status: write yes or no, or delete the line. If the column does not show who "+
			"attends, rename it")
	}
	for _, c := range suspect {
		s.reject(row, c, "looks like a status: name the column status to leave such lines out, or delete the column")
	}
	if s.stated = s.stated || stated; !stated {
		s.blank = append(s.blank, row.Line())
	}
	return true
}

func (s *guestStatuses) leaveOut(row *table.Row, c table.Cell) {
	why := fmt.Sprintf("%.40q is %.40q", c.Heading, c.Text)
	s.leftOut[why] = append(s.leftOut[why], row.Line())
	s.count++
}

// reject records an error for a cell, once per column and value.
func (s *guestStatuses) reject(row *table.Row, c table.Cell, why string) {
	if cell := fmt.Sprintf("column %.40s: %.80q", c.Heading, c.Text); !s.reported[cell] {
		s.reported[cell] = true
		row.Fail("", "%s %s", cell, why)
	}
}

func (s *guestStatuses) warnings() (warnings []string) {
	reasons := slices.SortedFunc(maps.Keys(s.leftOut), func(a, b string) int { return s.leftOut[a][0] - s.leftOut[b][0] })
	for i, why := range reasons {
		reasons[i] = why + " in " + table.Lines(s.leftOut[why])
	}
	if s.count == 1 {
		warnings = append(warnings, fmt.Sprintf("1 line was left out for its status: %s.", reasons[0]))
	} else if s.count > 1 {
		warnings = append(warnings, fmt.Sprintf("%d lines were left out for their status: %s.", s.count,
			strings.Join(reasons, "; ")))
	}
	if s.stated && len(s.blank) > 0 {
		warnings = append(warnings, fmt.Sprintf("The status is empty in %s; these guests get tickets.", table.Lines(s.blank)))
	}
	return warnings
}
