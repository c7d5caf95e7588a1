package paper_test

import (
	"fmt"
	"testing"
	"time"

	"ticketrush/stockd/ticket/paper"
)

// BenchmarkBrandedPDF renders orders with images that are near their size limits.
func BenchmarkBrandedPDF(b *testing.B) {
	for _, n := range []int{2, 50} {
		doc := brandedTickets(b, n)
		b.Run(fmt.Sprint(n, "tickets"), func(b *testing.B) {
			for b.Loop() {
				document, err := doc.PDF(made)
				if err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(float64(len(document)), "bytes")
			}
		})
	}
}

// BenchmarkTwentyTickets renders the PDF for an order of twenty tickets. It fails if that takes more than three times
// as long as encoding the barcodes alone.
func BenchmarkTwentyTickets(b *testing.B) {
	doc := twentyTickets()
	var codes, all time.Duration
	for b.Loop() {
		start := time.Now()
		for range doc.Tickets {
			if _, err := paper.SVG(paper.QR, code); err != nil {
				b.Fatal(err)
			}
		}
		drawn := time.Now()
		document, err := doc.PDF(made)
		if err != nil {
			b.Fatal(err)
		}
		codes, all = codes+drawn.Sub(start), all+time.Since(drawn)
		b.ReportMetric(float64(len(document)), "bytes")
	}
	b.ReportMetric(float64(all)/float64(codes), "x/codes")
	if all > 3*codes {
		b.Errorf("twenty tickets take %v, their codes alone %v", all, codes)
	}
}
