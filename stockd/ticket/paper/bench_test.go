package paper_test

import (
	"fmt"
	"testing"
	"time"

	"ticketrush/internal/bound"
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

// BenchmarkTwentyTickets renders the PDF for an order of twenty tickets. It takes turns with encoding their
// barcodes alone.
func BenchmarkTwentyTickets(b *testing.B) {
	doc := twentyTickets()
	var ratios []float64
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
		ratios = append(ratios, time.Since(drawn).Seconds()/drawn.Sub(start).Seconds())
		b.ReportMetric(float64(len(document)), "bytes")
	}
	bound.AtMost(b, "time for a PDF of twenty tickets over their codes", bound.Median(ratios), 5.5)
}
