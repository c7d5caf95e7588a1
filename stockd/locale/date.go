package locale

import (
	"strconv"
	"strings"
	"time"
)

// calendar holds a language's date formats. The date and clock fields are time.Format layouts, with placeholders for
// the parts that package time cannot localise. The days and months fields hold space-separated names; the week starts
// with Sunday.
type calendar struct{ date, clock, full, days, months string }

var calendars = map[Language]calendar{
	"en": {"2 {month} 2006", "15:04", "{day}, {date} at {time}",
		"Sunday Monday Tuesday Wednesday Thursday Friday Saturday",
		"January February March April May June July August September October November December"},
	"de": {"2. {month} 2006", "15:04", "{day}, {date} um {time}",
		"Sonntag Montag Dienstag Mittwoch Donnerstag Freitag Samstag",
		"Januar Februar März April Mai Juni Juli August September Oktober November Dezember"},
	"fr": {"2 {month} 2006", "15:04", "{day} {date} à {time}",
		"dimanche lundi mardi mercredi jeudi vendredi samedi",
		"janvier février mars avril mai juin juillet août septembre octobre novembre décembre"},
	"es": {"2 de {month} de 2006", "{hour}:04", "{day}, {date}, {time}",
		"domingo lunes martes miércoles jueves viernes sábado",
		"enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre"},
	"it": {"2 {month} 2006", "15:04", "{day} {date} alle ore {time}",
		"domenica lunedì martedì mercoledì giovedì venerdì sabato",
		"gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre"},
	"pt": {"2 de {month} de 2006", "15:04", "{day}, {date} às {time}",
		"domingo segunda-feira terça-feira quarta-feira quinta-feira sexta-feira sábado",
		"janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro"},
	"nl": {"2 {month} 2006", "15:04", "{day} {date} om {time}",
		"zondag maandag dinsdag woensdag donderdag vrijdag zaterdag",
		"januari februari maart april mei juni juli augustus september oktober november december"},
	"pl": {"2 {month} 2006", "15:04", "{day}, {date} {time}",
		"niedziela poniedziałek wtorek środa czwartek piątek sobota",
		"stycznia lutego marca kwietnia maja czerwca lipca sierpnia września października listopada grudnia"},
	"ja": {"2006年{month}月2日", "{hour}:04", "{date}{day} {time}",
		"日曜日 月曜日 火曜日 水曜日 木曜日 金曜日 土曜日",
		"1 2 3 4 5 6 7 8 9 10 11 12"},
	"ar": {"2 {month} 2006", "3:04 PM", "{day}، {date} في {time}",
		"الأحد الاثنين الثلاثاء الأربعاء الخميس الجمعة السبت",
		"يناير فبراير مارس أبريل مايو يونيو يوليو أغسطس سبتمبر أكتوبر نوفمبر ديسمبر"},
}

// Date formats the date of t in its time zone: "18 February 2027".
func (l Language) Date(t time.Time) string {
	c := calendars[l.OrEnglish()]
	return strings.Replace(t.Format(c.date), "{month}", strings.Fields(c.months)[t.Month()-1], 1)
}

// Day formats the weekday and date of t in its time zone: "Thursday, 18 February 2027".
func (l Language) Day(t time.Time) string {
	c := calendars[l.OrEnglish()]
	layout := c.full[:strings.LastIndexByte(strings.TrimSuffix(c.full, "{time}"), '}')+1]
	return strings.NewReplacer("{day}", strings.Fields(c.days)[t.Weekday()], "{date}", l.Date(t)).Replace(layout)
}

// Time formats the time of day of t in its time zone: "20:00".
func (l Language) Time(t time.Time) string {
	// Only Arabic has a 12-hour clock.
	parts := strings.NewReplacer("{hour}", strconv.Itoa(t.Hour()), "AM", "ص", "PM", "م")
	return parts.Replace(t.Format(calendars[l.OrEnglish()].clock))
}

// DateTime formats the date, time and time zone of t: "Thursday, 18 February 2027 at 20:00 CET".
func (l Language) DateTime(t time.Time) string {
	c := calendars[l.OrEnglish()]
	parts := strings.NewReplacer("{day}", strings.Fields(c.days)[t.Weekday()], "{date}", l.Date(t), "{time}", l.Time(t))
	return parts.Replace(c.full) + " " + ZoneName(t)
}

// When formats an event's start time in its own time zone. It appends the end if the event lasts more than a day.
func (l Language) When(begin, end time.Time) string {
	if end.Sub(begin) <= 24*time.Hour {
		return l.DateTime(begin)
	}
	return l.DateTime(begin) + " – " + l.DateTime(end.In(begin.Location()))
}

// ZoneName returns the time zone's IANA abbreviation, such as CET, or an offset such as UTC-03:00 if it has none.
func ZoneName(t time.Time) string {
	if name, _ := t.Zone(); name != "" && !strings.ContainsAny(name[:1], "+-") {
		return name
	}
	return t.Format("UTC-07:00")
}

// ZoneNames maps the offsets from UTC that t's time zone has in the seasons around t, such as "+01:00", to their
// names. With it, a browser can name the zone as ZoneName does.
func ZoneNames(t time.Time) map[string]string {
	names := map[string]string{}
	for months := -12; months <= 3; months += 3 {
		at := t.AddDate(0, months, 0)
		names[at.Format("-07:00")] = ZoneName(at)
	}
	return names
}
