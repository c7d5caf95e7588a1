package rehearse

import (
	"maps"
	"math"
	"slices"
	"time"
)

// bucketGrowth is the ratio between the upper limits of two adjacent buckets, and so the precision of a percentile.
const bucketGrowth = 1.02

// histogram counts durations in logarithmic buckets. The zero value is empty.
type histogram struct {
	buckets map[int16]uint32
	count   int
	peak    time.Duration
}

func (h *histogram) add(d time.Duration) {
	if h.buckets == nil {
		h.buckets = map[int16]uint32{}
	}
	h.buckets[int16(math.Ceil(math.Log(float64(max(d, 1)))/math.Log(bucketGrowth)))]++
	h.count++
	h.peak = max(h.peak, d)
}

// Spread has the percentiles of a set of durations, in milliseconds. They are rounded up by at most 2%.
type Spread struct {
	Count int     `json:"count"`
	P50   float64 `json:"p50_ms"`
	P95   float64 `json:"p95_ms"`
	P99   float64 `json:"p99_ms"`
	Max   float64 `json:"max_ms"`
}

func (h *histogram) spread() Spread {
	keys := slices.Sorted(maps.Keys(h.buckets))
	percentile := func(percent int) float64 {
		rank := (h.count*percent + 99) / 100
		for _, key := range keys {
			if rank -= int(h.buckets[key]); rank <= 0 {
				return milliseconds(min(time.Duration(math.Pow(bucketGrowth, float64(key))), h.peak))
			}
		}
		return 0
	}
	return Spread{h.count, percentile(50), percentile(95), percentile(99), milliseconds(h.peak)}
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
