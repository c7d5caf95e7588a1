package api

import (
	"net/http"

	"ticketrush/ledger/finance"
)

// answerTable answers with a JSON document, or with a table where ?format= is csv or xlsx. A CSV file takes ?locale=.
// The table's name is that of the file.
func answerTable(w http.ResponseWriter, r *http.Request, doc any, table func() *finance.Spreadsheet) (err error) {
	format := r.URL.Query().Get("format")
	if format == "" || format == "json" {
		return answer(w, http.StatusOK, doc)
	}
	var file []byte
	t := table()
	switch format {
	case "csv":
		if file, err = t.CSV(r.URL.Query().Get("locale")); err != nil {
			return refuse(kindMalformed, err.Error()+".").because(err)
		}
	case "xlsx":
		if file, err = t.Workbook(); err != nil {
			return err
		}
	default:
		return refuse(kindMalformed, "The format is json, csv or xlsx.")
	}
	_, _ = (&lateHeader{w: w, kind: t.Name, format: format}).Write(file) // fails when the client has gone
	return nil
}
