package main

import (
	"fmt"
	"math"
	"strconv"

	"ticketrush/stockd/chart"
)

const (
	stageFront = -22.0 // y coordinate of the stage's front edge
	pitFront   = stageFront + 2
	pitDepth   = 14.0
	floorRows  = 15
	floorDepth = 1.0
	floorSeats = 14 // per block
)

// edge is the border of the floor, a rounded rectangle. The bowl's rows are curves parallel to it. Positions on it are
// in metres, clockwise from the centre of the side behind the stage.
type edge struct{ halfX, halfY, corner float64 } // half-lengths of the straight sides; corner radius

var floorEdge = edge{halfX: 11, halfY: 24, corner: 11}

// pieces returns the edge's straight sides and corners in clockwise order.
func (e edge) pieces() []piece {
	quarter := math.Pi / 2
	return []piece{
		{0, -e.halfY - e.corner, 0, e.halfX, 0},
		{e.halfX, -e.halfY, -quarter, 0, quarter},
		{e.halfX + e.corner, -e.halfY, quarter, 2 * e.halfY, 0},
		{e.halfX, e.halfY, 0, 0, quarter},
		{e.halfX, e.halfY + e.corner, 2 * quarter, 2 * e.halfX, 0},
		{-e.halfX, e.halfY, quarter, 0, quarter},
		{-e.halfX - e.corner, e.halfY, 3 * quarter, 2 * e.halfY, 0},
		{-e.halfX, -e.halfY, 2 * quarter, 0, quarter},
		{-e.halfX, -e.halfY - e.corner, 0, e.halfX, 0},
	}
}

// piece is one part of the floor's outline: a straight side or a rounded corner. A side (turn == 0) starts at (x, y)
// and runs at the angle in the heading field. A corner is an arc around (x, y) that starts at that angle.
type piece struct{ x, y, heading, length, turn float64 }

// size returns the length of the piece's parallel curve at offset from the edge.
func (p piece) size(e edge, offset float64) float64 {
	return p.length + p.turn*(e.corner+offset)
}

// perimeter returns the total length of the edge.
func (e edge) perimeter() float64 {
	sum := 0.0
	for _, p := range e.pieces() {
		sum += p.size(e, 0)
	}
	return sum
}

// length returns the length of the parallel curve at offset between two edge positions.
func (e edge) length(from, to, offset float64) float64 {
	sum, start := 0.0, 0.0
	for _, p := range e.pieces() {
		size := p.size(e, 0)
		if part := min(to, start+size) - max(from, start); part > 0 {
			sum += part / size * p.size(e, offset)
		}
		start += size
	}
	return sum
}

// advance returns the edge position that lies the given metres beyond from, measured on the parallel curve at offset.
func (e edge) advance(from, offset, metres float64) float64 {
	start := 0.0
	for _, p := range e.pieces() {
		size := p.size(e, 0)
		if left := start + size - max(from, start); left > 0 {
			stretched := left / size * p.size(e, offset)
			if metres <= stretched {
				return max(from, start) + metres/p.size(e, offset)*size
			}
			metres -= stretched
		}
		start += size
	}
	return start
}

// pointAt returns the point on the parallel curve at offset that lies the given metres beyond the edge position from.
// The point must be before the position to.
func (e edge) pointAt(from, to, offset, metres float64) (x, y float64) {
	start := 0.0
	for _, p := range e.pieces() {
		size := p.size(e, 0)
		if part := min(to, start+size) - max(from, start); part > 0 {
			stretched := part / size * p.size(e, offset)
			if metres <= stretched || start+size >= to {
				done := (max(from, start)-start)/size + metres/p.size(e, offset)
				return p.at(e, offset, done)
			}
			metres -= stretched
		}
		start += size
	}
	return 0, 0
}

// at returns the point at the fraction share of the piece's length, at offset from the edge.
func (p piece) at(e edge, offset, share float64) (x, y float64) {
	if p.turn > 0 {
		angle := p.heading + share*p.turn
		return p.x + (e.corner+offset)*math.Cos(angle), p.y + (e.corner+offset)*math.Sin(angle)
	}
	sin, cos := math.Sincos(p.heading)
	return p.x + share*p.length*cos + offset*sin, p.y + share*p.length*sin - offset*cos
}

// floor builds the four seated floor sections, two wide and two deep, each with a central aisle.
func (h venue) floor() []chart.Section {
	var sections []chart.Section
	width := (2*floorSeats-1)*pitch + stair
	for i := range 4 {
		s := chart.Section{ID: "F" + strconv.Itoa(i+1), Name: fmt.Sprintf("Floor %d", i+1), Category: "A"}
		left := -width - 0.9
		if i%2 == 1 {
			left = 0.9
		}
		front := pitFront + pitDepth + 2.5 + float64(i/2)*(floorRows*floorDepth+2)
		for j := range floorRows {
			row := chart.Row{Name: strconv.Itoa(j + 1)}
			for b := range 2 {
				var block chart.Block
				for k := range floorSeats {
					n := b*floorSeats + k
					block.Seats = append(block.Seats, h.seat(n+1, left+float64(n)*pitch+float64(b)*stair, front+float64(j)*floorDepth))
				}
				row.Blocks = append(row.Blocks, block)
			}
			if j == floorRows-1 {
				addWheelchairSpaces(&s, &row)
			}
			s.Rows = append(s.Rows, row)
		}
		sections = append(sections, s)
	}
	return sections
}

// pit builds the standing area in front of the stage. Its rear edge is rounded.
func (h venue) pit() chart.Area {
	a := chart.Area{ID: "PIT", Name: "Standing", Category: "B", Capacity: 1500}
	const halfWidth = 17.0
	add := func(x, y float64) {
		x, y = h.toMap(x, y)
		a.Polygon = append(a.Polygon, [2]float64{x, y})
	}
	add(-halfWidth, pitFront)
	add(halfWidth, pitFront)
	for i := range 13 {
		angle := math.Pi * float64(i) / 12
		add(halfWidth*math.Cos(angle), pitFront+pitDepth-3+3*math.Sin(angle))
	}
	return a
}
