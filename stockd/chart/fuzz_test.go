package chart

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

// mustCompile checks the result of an import. An error must list its problems. An accepted chart must compile
// deterministically, contain each seat once and survive an Encode round trip.
func mustCompile(t *testing.T, c *Chart, err error) {
	if err != nil {
		var chartErr *Error
		if !errors.As(err, &chartErr) || len(chartErr.Problems) == 0 {
			t.Fatalf("an error without problems: %v", err)
		}
		return
	}
	first, err := c.Compile()
	if err != nil {
		t.Fatal(err)
	}
	second, err := c.Compile()
	if err != nil || !reflect.DeepEqual(first, second) {
		t.Fatalf("Compile is not deterministic (error %v)", err)
	}
	seats, capacity := c.Counts()
	labels := map[string]bool{}
	for i, segment := range first.Segments {
		if int(segment.No) != i+1 {
			t.Fatalf("segment %d is at index %d", segment.No, i)
		}
		if segment.Area {
			capacity -= int(segment.Capacity)
			continue
		}
		if int(segment.Capacity) != len(segment.Seats) || segment.Layout.Capacity() != segment.Capacity {
			t.Fatalf("segment %d has %d seats, capacity %d", segment.No, len(segment.Seats), segment.Capacity)
		}
		for j, seat := range segment.Seats {
			if labels[seat.Label] || seat.ID.Segment() != segment.No || int(seat.ID.Index()) != j ||
				segment.Layout.Category(int32(j)) != seat.Category {
				t.Fatalf("seat %+v of segment %d", seat, segment.No)
			}
			labels[seat.Label] = true
		}
	}
	if len(labels) != seats || capacity != 0 {
		t.Fatalf("%d seats are compiled, the chart has %d; capacity is off by %d", len(labels), seats, capacity)
	}
	body, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	again, _, err := Parse(body)
	if err != nil {
		t.Fatalf("Parse rejects the encoding of an accepted chart: %v", err)
	}
	if decoded, err := Decode(body); err != nil || !reflect.DeepEqual(decoded, again) {
		t.Fatalf("Decode and Parse disagree: %v\n%+v\n%+v", err, decoded, again)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(smallChart))
	f.Fuzz(func(t *testing.T, body []byte) {
		c, _, err := Parse(body)
		mustCompile(t, c, err)
	})
}

func FuzzFromCSV(f *testing.F) {
	f.Add([]byte("section,row,seat,category,x,y,flags\nN,1,1,A,1,1,accessible\nN,1,2,A,2,1,companion\nN,1,3,B,9,1,\n"))
	f.Add([]byte("section;row;seat;category;x;y\nN;1;1;A;1;1\n"))
	f.Add([]byte("Block;Reihe;Platz;Kapazität\nN;1;1;\nFloor;;;300\nSumme;;;301\n"))
	f.Add([]byte("section\tcapacity\nFloor\t300\nTotal\t300\n"))
	f.Fuzz(func(t *testing.T, body []byte) {
		c, _, err := fromList(body, Stage{})
		mustCompile(t, c, err)
	})
}

func FuzzFromPretix(f *testing.F) {
	body, err := os.ReadFile(filepath.Join("testdata", "pretix.json"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(body)
	f.Fuzz(func(t *testing.T, body []byte) {
		c, _, err := fromPretix(body, Stage{})
		mustCompile(t, c, err)
	})
}
