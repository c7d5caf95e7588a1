package api

import (
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"ticketrush/stockd/chart"
	"ticketrush/stockd/node"
)

type chartDoc struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	Digest     string   `json:"digest"`
	Seats      int      `json:"seats"`
	Areas      int      `json:"areas"`
	Sections   int      `json:"sections"`
	Segments   int      `json:"segments"`
	Categories []string `json:"categories"`
	Warnings   []string `json:"warnings"`

	Chart *chart.Chart `json:"chart,omitempty"` // with preview
}

func (s *server) postChart(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	dry, err := dryOrKeyed(r)
	if err != nil {
		return err
	}
	made, created := node.ChartInfo{}, false
	err = s.uploads.parse(w, r, chartBodyMax, tableTypes, func(body []byte, contentType string) error {
		options, err := chartOptions(r.URL.Query(), contentType)
		switch {
		case err != nil:
		case dry:
			made, _, err = node.ReadChart(options, body)
		default:
			made, created, err = s.Node.CreateChart(r.Context(), options, body, key.Organiser)
		}
		return err
	})
	if err != nil {
		return err
	}
	id := prefixChart + made.ID.String()
	doc := chartDoc{
		ID: id, Name: made.Chart.Name, Digest: hex.EncodeToString(made.Digest[:]), Areas: len(made.Chart.Areas),
		Sections: len(made.Chart.Sections), Segments: len(made.Compiled.Segments),
		Categories: append([]string{}, made.Compiled.Categories...), Warnings: []string{},
	}
	doc.Seats, _ = made.Chart.Counts()
	for _, w := range made.Warnings {
		doc.Warnings = append(doc.Warnings, w.String())
	}
	if r.URL.Query().Get("preview") == "true" {
		doc.Chart = made.Chart
	}
	if dry {
		return answer(w, http.StatusOK, doc)
	}
	if !created {
		replayed(w)
		return answer(w, http.StatusOK, doc)
	}
	s.audit(r, key, "chart.import", id, doc.Name)
	w.Header().Set("Location", "/v1/charts")
	return answer(w, http.StatusCreated, doc)
}

// workbookType is the media type of xlsx.
const workbookType = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"

// chartOptions reads what the request says about a chart beside its body.
func chartOptions(query url.Values, contentType string) (chart.Options, error) {
	var f faults
	stage, ok := chart.ParseStage(query.Get("stage"))
	if !ok {
		f.add("stage", "top, bottom, left, right, or a point of the map as 350,20.")
	}
	want := chart.Options{Format: query.Get("format"), Name: query.Get("name"), Stage: stage}
	if contentType != "application/json" {
		want.Format = chart.FormatList
	}
	switch want.Format {
	case "auto":
		want.Format = ""
	case "", chart.FormatOwn, chart.FormatPretix, chart.FormatList:
	default:
		f.add("format", "auto, ticketrush, pretix or csv.")
	}
	if utf8.RuneCountInString(want.Name) > nameMax || !utf8.ValidString(want.Name) ||
		strings.ContainsFunc(want.Name, unicode.IsControl) {
		f.add("name", "At most %d letters in UTF-8, without control characters.", nameMax)
	}
	if len(f) > 0 {
		return want, invalid(f...)
	}
	return want, nil
}
