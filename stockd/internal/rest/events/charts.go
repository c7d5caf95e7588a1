package events

import (
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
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

	Chart *chart.Chart `json:"chart,omitempty"` // set if preview=true
}

// ImportChart handles POST /v1/charts.
func (s *Server) ImportChart(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	dry, err := dryOrKeyed(r)
	if err != nil {
		return err
	}
	made, created := node.ChartInfo{}, false
	err = s.Uploads.Parse(w, r, rest.ChartBodyMax, rest.TableTypes, func(body []byte, contentType string) error {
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
	id := rest.PrefixChart + made.ID.String()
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
		return rest.WriteJSON(w, http.StatusOK, doc)
	}
	if !created {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, doc)
	}
	s.Audit(r, key, "chart.import", id, doc.Name)
	w.Header().Set("Location", "/v1/charts")
	return rest.WriteJSON(w, http.StatusCreated, doc)
}

// chartOptions parses the import options from the query and the content type.
func chartOptions(query url.Values, contentType string) (chart.Options, error) {
	var f problem.FieldErrors
	stage, ok := chart.ParseStage(query.Get("stage"))
	if !ok {
		f.Add("stage", "Must be top, bottom, left, right, or a map point such as 350,20.")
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
		f.Add("format", "Must be auto, ticketrush, pretix or csv.")
	}
	if utf8.RuneCountInString(want.Name) > rest.NameMax || !utf8.ValidString(want.Name) ||
		strings.ContainsFunc(want.Name, unicode.IsControl) {
		f.Add("name", "Must have at most %d characters in UTF-8, and no control characters.", rest.NameMax)
	}
	if len(f) > 0 {
		return want, problem.Validation(f...)
	}
	return want, nil
}
