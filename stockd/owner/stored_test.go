package owner

import (
	"strings"
	"testing"

	"ticketrush/stockd/stock"
)

// A panic while loading a segment must fail only that segment's partition.
func TestEnginesContainPanics(t *testing.T) {
	t.Parallel()
	parts := []PartEpoch{{Part: 1, Epoch: 3}, {Part: 2, Epoch: 5}}
	stored := []StoredSegment{{SegmentRef: SegmentRef{Event: 1, Segment: 1, Part: 1}},
		{SegmentRef: SegmentRef{Event: 1, Segment: 2, Part: 2}}}
	loaded := Engines(parts, stored, func(s *StoredSegment) (*stock.Segment, error) {
		if s.Part == 1 {
			return nil, nil // Load panics on a nil segment
		}
		return stock.NewArea(s.Event, s.Segment, 10), nil
	}, func(*StoredSegment) []stock.HoldRow { return nil })
	if err := loaded[0].Err; err == nil || !strings.Contains(err.Error(), "panic") || len(loaded[0].Segments) != 0 {
		t.Errorf("failing partition = %+v, want a panic error and no segments", loaded[0])
	}
	if loaded[1].Err != nil || len(loaded[1].Segments) != 1 || loaded[1].Epoch != 5 {
		t.Errorf("other partition = %+v, want one segment at epoch 5", loaded[1])
	}
}
