package finance

import (
	"errors"
	"strings"
	"testing"
)

func TestStreamCSVWritesEachPageOnce(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	sheet, pages, failure := &Spreadsheet{Titles: []string{"page"}}, 0, errors.New("no fourth page")
	err := sheet.StreamCSV(&out, "", func() (bool, error) {
		if pages++; pages == 4 {
			return false, failure
		}
		sheet.Add(pages)
		return true, nil
	})
	if !errors.Is(err, failure) || !strings.HasSuffix(out.String(), "page\r\n1\r\n2\r\n3\r\n") {
		t.Errorf("wrote %q, and returned %v", out.String(), err)
	}
}
