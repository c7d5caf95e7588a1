package chart

import (
	"bytes"
	"encoding/json"

	"ticketrush/stockd/textfile"
)

// Values for Options.Format.
const (
	FormatOwn    = "ticketrush"
	FormatPretix = "pretix"
	FormatList   = "csv" // a seat list: CSV or a workbook
)

// supportedFormats is the hint appended to errors about an unknown JSON format.
const supportedFormats = "the supported formats are " + Format + " (JSON), a seating plan of pretix (JSON), and a " +
	"seat list (CSV or xlsx). From another system, export a table with the columns section, row, seat and category"

// Options configures Import.
type Options struct {
	Format string // if empty, Detect determines it
	Name   string // if set, overrides the chart name in the file
	Stage  Stage
}

// Import parses and validates a chart in any supported format.
func Import(body []byte, o Options) (*Chart, []Warning, error) {
	if o.Format == "" {
		o.Format = Detect(body)
	}
	var c *Chart
	var warnings []Warning
	var err error
	switch o.Format {
	case FormatPretix:
		c, warnings, err = fromPretix(body, o.Stage)
	case FormatList:
		c, warnings, err = fromList(body, o.Stage)
	case FormatOwn:
		if c, warnings, err = Parse(body); err == nil && o.Stage != (Stage{}) {
			c.Focal = o.Stage.focalPoint(c.bounds())
		}
	default:
		err = &Error{Problems: []Problem{{"format", "must be ticketrush, pretix or csv"}}}
	}
	if err != nil {
		return nil, nil, err
	}
	if name := canonical(o.Name); name != "" {
		c.Name = name
	}
	return c, warnings, nil
}

// Detect guesses a file's format from its content. Anything that does not look like JSON is treated as a seat list.
func Detect(body []byte) string {
	text, err := textfile.Decode(body)
	if err != nil {
		text = body // the format's parser reports the error
	}
	plan, own := bytes.Contains(text, []byte(`"zones"`)), bytes.Contains(text, []byte(`"`+Format+`"`))
	text = bytes.TrimLeft(text, " \t\r\n")
	switch {
	case bytes.HasPrefix(text, []byte("[")) && json.Valid(text):
		return FormatOwn // Parse rejects it and lists the supported formats
	case plan && !own:
		return FormatPretix
	case own || bytes.HasPrefix(text, []byte("{")):
		return FormatOwn
	default:
		return FormatList
	}
}
