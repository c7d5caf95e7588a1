package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/eventflags"
	"ticketrush/stockd/textfile"
)

type eventCreate struct {
	apiFlags
	File   string `arg:"" type:"existingfile" help:"A seat map, as for stockd event import; a table of SKUs; or the event as JSON (schema NewEvent in stockd openapi)."`
	Chart  string `help:"ID of an imported seat map. Overrides the chart in the JSON file."`
	Open   bool   `help:"Put the event on sale immediately."`
	DryRun bool   `help:"Validate and show the result without changing anything."`
	Goods  bool   `help:"Create a sale of goods from a table with the columns sku, quantity, price and optionally name, fee, tax and tax rate."`
	eventflags.SettingFlags

	Sheet eventFlags `embed:"" group:"With a seat map or a table of SKUs"`
}

// Help returns the extended help, which explains amounts and drafts.
func (*eventCreate) Help() string {
	return `To create an event from a spreadsheet of seats (see stockd event import --help for the columns):

  stockd event create hall.xlsx --name "Summer concert" --starts-at "2027-07-24 20:00" \
    --time-zone Europe/Berlin --currency EUR --price Gold=50 --price Gold/child=25

To sell goods from a table of SKUs, without a date or tickets:

  stockd event create sneakers.csv --goods --name "Sneaker drop" --currency EUR --holds key

In JSON, amounts are minor units, or major units in quotes with all decimals: 5000 and "50.00" are both 50.00 EUR.
Without --open the event is a draft: review its prices and times, then put it on sale with stockd event open.`
}

// Run creates the event and prints its times and prices.
func (e *eventCreate) Run(ctx context.Context, con console) error {
	if e.Goods || !reflect.ValueOf(e.Sheet).IsZero() ||
		slices.Contains([]string{".csv", ".tsv", ".xlsx"}, strings.ToLower(filepath.Ext(e.File))) {
		file, err := textfile.ReadBytes(e.File, textfile.BytesMax)
		if err != nil {
			return failure.ByFile(err)
		}
		if e.Goods {
			return e.fromStockList(ctx, con, file)
		}
		return e.fromSheet(ctx, con, file)
	}
	text, err := textfile.Read(e.File)
	if err != nil {
		return failure.ByFile(err)
	}
	body, err := e.body(text)
	if err != nil {
		return failure.ByMisuse(err)
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	send := api.CreateEvent
	if e.DryRun {
		send = api.CheckEvent
	}
	ev, err := send(ctx, body)
	if err != nil {
		return addLineNumbers(err, e.File, text)
	}
	return e.print(con, &ev)
}

func (e *eventCreate) print(con console, ev *shop.Event) error {
	places := fmt.Sprintf("%d %s, ", ev.Capacity, stockNoun(ev, "places"))
	if !e.DryRun {
		fmt.Fprintf(con.out, "%s  ", ev.ID)
	} else if ev.Capacity == 0 { // the dry run has not imported the chart
		places = ""
	}
	fmt.Fprintf(con.out, "%s: %s, %s%s\n", ev.Slug, ev.Name, places, ev.State)
	defer con.printNotes(ev.Warnings, e.DryRun)
	return printEventDetails(ev, con.out)
}

// body merges the command's flags into the JSON object in text. It copies all other values verbatim, because decoding
// numbers as floats could change them.
func (e *eventCreate) body(text []byte) (json.RawMessage, error) {
	members := e.Fields()
	if e.Chart != "" {
		members["chart"] = e.Chart
	}
	if e.Open {
		members["open"] = true
	}
	var out bytes.Buffer
	for name, value := range members {
		member, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&out, ",%q:%s", name, member)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	fail := func(err error) (json.RawMessage, error) {
		line := 1 + bytes.Count(text[:min(int(d.InputOffset()), len(text))], []byte("\n"))
		return nil, fmt.Errorf("%s is not a JSON object: %w, in line %d or after it", e.File, err, line)
	}
	if start, err := d.Token(); err != nil {
		return fail(err)
	} else if start != json.Delim('{') {
		return fail(errors.New("it does not begin with {"))
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return fail(err)
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return fail(err)
		}
		if _, over := members[name.(string)]; over {
			continue
		}
		quoted, err := json.Marshal(name)
		if err != nil {
			return fail(err)
		}
		fmt.Fprintf(&out, ",%s:%s", quoted, value)
	}
	if _, err := d.Token(); err != nil {
		return fail(err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return fail(errors.New("unexpected data after the object"))
	}
	return json.RawMessage("{" + strings.TrimPrefix(out.String(), ",") + "}"), nil
}

// addLineNumbers prefixes each field error in an API problem with its file name and line.
func addLineNumbers(err error, file string, text []byte) error {
	p, ok := errors.AsType[*shop.Problem](err)
	if !ok || len(p.Errors) == 0 {
		return err
	}
	for i := range p.Errors {
		if line := lineOf(text, p.Errors[i].Pointer); line > 0 {
			p.Errors[i].Pointer = fmt.Sprintf("%s:%d: %s", file, line, p.Errors[i].Pointer)
		}
	}
	return p
}

// lineOf returns the line on which the value at a JSON pointer begins, or 0 if there is no such value.
func lineOf(text []byte, pointer string) int {
	d := json.NewDecoder(bytes.NewReader(text))
	for _, part := range strings.Split(pointer, "/")[1:] {
		start, err := d.Token()
		if err != nil || !seekChild(d, start, strings.NewReplacer("~1", "/", "~0", "~").Replace(part)) {
			return 0
		}
	}
	at := int(d.InputOffset())
	at += len(text[at:]) - len(bytes.TrimLeft(text[at:], " \t\r\n:,"))
	return 1 + bytes.Count(text[:at], []byte("\n"))
}

// seekChild advances the decoder to a child of the JSON object or array whose opening token is start. The part
// parameter is the child's field name or array index. It reports whether the child exists.
func seekChild(d *json.Decoder, start json.Token, part string) bool {
	for i := 0; d.More(); i++ {
		name := strconv.Itoa(i)
		if start == json.Delim('{') {
			token, err := d.Token()
			if err != nil {
				return false
			}
			name, _ = token.(string)
		}
		if name == part {
			return true
		}
		var skipped json.RawMessage
		if d.Decode(&skipped) != nil {
			return false
		}
	}
	return false
}
