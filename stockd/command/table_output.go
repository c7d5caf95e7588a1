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

// sheetFlags say where a table of the API goes.
type sheetFlags struct {
	Out    string `type:"path" placeholder:"FILE" xor:"form" help:"Write a .csv, .xlsx or .json file."`
	Locale string `placeholder:"de-DE" help:"The setting of the spreadsheet that opens the CSV file."`
	JSON   bool   `xor:"form" help:"Print the API's answer as it is."`
}

// queryOf makes a query of the parameters that are not empty.
func queryOf(parameters map[string]string) string {
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return "?" + query.Encode()
}

// fetch prints or saves the table at a path.
func (f sheetFlags) fetch(ctx context.Context, con console, c caller, path string, query map[string]string) error {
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
	if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodGet, Path: path + queryOf(query), Into: &body}); err != nil {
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
			row[i] = strings.TrimPrefix(row[i], "'") // the mark of a text, for spreadsheets
		}
		fmt.Fprintln(out, strings.Join(row, "\t"))
	}
	return out.Flush()
}
