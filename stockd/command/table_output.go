package command

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
)

// tableFlags holds the output flags shared by commands that fetch a table from the API.
type tableFlags struct {
	Out    string `type:"path" placeholder:"FILE" xor:"form" help:"Write a .csv, .xlsx or .json file."`
	Locale string `placeholder:"de-DE" help:"Format the CSV file for a spreadsheet program with this locale."`
	JSON   bool   `xor:"form" help:"Print the API's JSON response."`
}

// encodeQuery returns "?" followed by the non-empty parameters, URL-encoded.
func encodeQuery(parameters map[string]string) string {
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return "?" + query.Encode()
}

// fetch requests the table at path and prints it, or saves it to --out.
func (f tableFlags) fetch(ctx context.Context, con console, c apiFlags, path string, query map[string]string) error {
	switch format := strings.ToLower(filepath.Ext(f.Out)); {
	case format == ".csv", format == ".xlsx", format == ".json":
		query["format"], query["locale"] = format[1:], f.Locale
	case f.Out != "":
		return failure.ByMisuse(fmt.Errorf("--out %s: end the name with .csv, .xlsx or .json", f.Out))
	case !f.JSON:
		query["format"] = "csv"
	}
	api, err := c.client()
	if err != nil {
		return err
	}
	var body []byte
	if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodGet, Path: path + encodeQuery(query),
		Into: &body}); err != nil {
		return err
	}
	if f.Out != "" {
		return os.WriteFile(f.Out, body, 0o600)
	}
	if f.JSON {
		_, err := fmt.Fprintf(con.out, "%s\n", body)
		return err
	}
	rows, err := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(body, []byte("\ufeff")))).ReadAll()
	if err != nil {
		return err
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		for i := range row {
			row[i] = strings.TrimPrefix(row[i], "'") // the API escapes cells that spreadsheets would interpret
		}
		fmt.Fprintln(out, strings.Join(row, "\t"))
	}
	return out.Flush()
}
