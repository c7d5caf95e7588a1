package rest

import (
	"net/http"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest/problem"
)

// WriteTable sends doc as JSON. If the "format" query parameter is csv or xlsx, it instead calls the table function and
// sends the resulting spreadsheet as a download with the spreadsheet's name. The "locale" query parameter selects the
// CSV dialect.
func WriteTable(w http.ResponseWriter, r *http.Request, doc any, table func() *finance.Spreadsheet) (err error) {
	format := r.URL.Query().Get("format")
	if format == "" || format == "json" {
		return WriteJSON(w, http.StatusOK, doc)
	}
	var file []byte
	t := table()
	switch format {
	case "csv":
		if file, err = t.CSV(r.URL.Query().Get("locale")); err != nil {
			return problem.New(problem.Malformed, err.Error()+".").WithCause(err)
		}
	case "xlsx":
		if file, err = t.Workbook(); err != nil {
			return err
		}
	default:
		return problem.New(problem.Malformed, "The format must be json, csv or xlsx.")
	}
	_, _ = NewDownload(w, t.Name, format).Write(file) // fails only if the client has disconnected
	return nil
}
