package command

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"

	"ticketrush/stockd/chart"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/textfile"
)

type eventImport struct {
	apiFlags
	File   string `arg:"" type:"existingfile" help:"The seat map."`
	Format string `enum:"auto,ticketrush,pretix,csv" default:"auto" help:"File format: auto (detect from the content), ticketrush, pretix, or csv (a seat list in CSV or xlsx)."`
	Name   string `help:"Name of the seat map, for formats that do not contain one."`
	Stage  string `placeholder:"PLACE" help:"Position of the stage: top, bottom, left, right, or coordinates such as 350,20."`
	DryRun bool   `help:"Validate and show the result without changing anything."`
}

// Help returns the extended help, which describes the supported file formats.
func (*eventImport) Help() string {
	return `FILE is a pretix seating plan, a chart in the format ticketrush-chart/1, or a seat list. A seat list is a table
(CSV or xlsx) with one seat per row. Its header may be in English, German (Block, Reihe, Platz) or another language:

  section, row, seat  the names that identify the seat
  category            the price category
  x, y                the seat's coordinates; without them, rows are laid out facing the stage
  capacity            the capacity of a standing area; leave row and seat empty
  flags               accessible, companion, restricted_view

For example:

  section;row;seat;category;capacity
  Stalls;1;1;A;
  Stalls;1;2;A;
  Floor;;;Standing;200

Seats closest to the stage rank as best. Warnings report each assumption that the import made.`
}

// Run imports the chart and prints its id.
func (e *eventImport) Run(ctx context.Context, con console) error {
	body, err := textfile.ReadBytes(e.File, textfile.BytesMax)
	if err != nil {
		return failure.ByFile(err)
	}
	if _, ok := chart.ParseStage(e.Stage); !ok {
		return failure.ByMisuse(fmt.Errorf("--stage %q: write top, bottom, left, right, or a point as 350,20", e.Stage))
	}
	query := url.Values{"format": {cmp.Or(strings.TrimPrefix(e.Format, "auto"), chart.Detect(body))}}
	for name, value := range map[string]string{"name": e.Name, "stage": e.Stage} {
		if value != "" {
			query.Set(name, value)
		}
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	send := api.ImportChart
	if e.DryRun {
		send = api.CheckChart
	}
	imported, err := send(ctx, body, query)
	if err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s  %s: %d seats, %d areas, %d sections in %d segments; categories %s\n", imported.ID,
		imported.Name, imported.Seats, imported.Areas, imported.Sections, imported.Segments,
		strings.Join(imported.Categories, ", "))
	con.printNotes(imported.Warnings, e.DryRun)
	return nil
}
