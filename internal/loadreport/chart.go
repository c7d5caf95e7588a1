package loadreport

import (
	"fmt"
	"math"
	"strings"
)

// Chart dimensions, in SVG viewBox units, and the numbers of grid lines, ticks and points.
const (
	chartWidth, chartHeight         = 640.0, 220.0
	chartLeft, chartRight           = 56.0, 12.0
	chartTop, chartBottom           = 12.0, 28.0
	gridLines, timeMarks, pointsMax = 4, 6, 400
)

// Series is one line of a chart.
type Series struct {
	Name   string
	Class  string    // the colour: a, b, c or d
	Values []float64 // one per second; NaN if there is none
	Peak   bool      // a long series is condensed to its maxima instead of its means
	Lines  []string  // polyline coordinates of each run of values, set by NewChart
}

// tick is a labelled position on an axis.
type tick struct {
	At   float64
	Text string
}

// Chart holds the template data of a line chart.
type Chart struct {
	Title, Unit, Alt           string
	Width, Height, Left, Right float64
	Bottom, LabelX, LabelY     float64
	Series                     []Series
	Grid, Time                 []tick
}

// NewChart lays out a chart for the template "chart".
func NewChart(title, unit string, lines ...Series) Chart {
	c := Chart{
		Title: title, Unit: unit, Width: chartWidth, Height: chartHeight, Left: chartLeft, Right: chartWidth - chartRight,
		Bottom: chartHeight - chartBottom, LabelX: chartLeft - 6, LabelY: chartHeight - 8,
	}
	highest, seconds := 0.0, 1
	var names []string
	for _, l := range lines {
		seconds = max(seconds, len(l.Values)-1)
		top := 0.0
		for _, v := range l.Values {
			if v > top { // false for NaN
				top = v
			}
		}
		highest = max(highest, top)
		names = append(names, fmt.Sprintf("%s up to %s", l.Name, FormatInt(int(top))))
	}
	c.Alt = fmt.Sprintf("%s in %s over %d seconds: %s.", title, unit, seconds, strings.Join(names, ", "))
	step := niceStep(highest / gridLines)
	ceiling := step * math.Max(1, math.Ceil(highest/step))
	x := func(second float64) float64 {
		return chartLeft + second/float64(seconds)*(chartWidth-chartLeft-chartRight)
	}
	y := func(v float64) float64 { return c.Bottom - v/ceiling*(c.Bottom-chartTop) }
	for v := 0.0; v <= ceiling+step/2; v += step {
		c.Grid = append(c.Grid, tick{y(v), FormatInt(int(v))})
	}
	every := max(1, niceStep(float64(seconds)/timeMarks))
	for t := 0.0; t <= float64(seconds); t += every {
		c.Time = append(c.Time, tick{x(t), fmt.Sprintf("%.0f s", t)})
	}
	for _, l := range lines {
		l.Lines = l.polylines(x, y)
		c.Series = append(c.Series, l)
	}
	return c
}

// polylines returns the coordinates of one SVG polyline per run of values. It condenses adjacent values to stay within
// pointsMax points.
func (s Series) polylines(x, y func(float64) float64) (lines []string) {
	bucket := max(1, (len(s.Values)+pointsMax-1)/pointsMax)
	var run []string
	endRun := func() {
		if len(run) == 1 {
			run = append(run, run[0]) // drawn as a dot
		}
		if len(run) > 0 {
			lines = append(lines, strings.Join(run, " "))
		}
		run = nil
	}
	for i := 0; i < len(s.Values); i += bucket {
		if v := s.condense(s.Values[i:min(i+bucket, len(s.Values))]); math.IsNaN(v) {
			endRun()
		} else {
			run = append(run, fmt.Sprintf("%.1f,%.1f", x(float64(i)), y(v)))
		}
	}
	endRun()
	return lines
}

// condense returns the mean or the maximum of the values that are not NaN, and NaN if there are none.
func (s Series) condense(values []float64) float64 {
	var sum, peak, n float64
	for _, v := range values {
		if !math.IsNaN(v) {
			sum, peak, n = sum+v, max(peak, v), n+1
		}
	}
	if s.Peak && n > 0 {
		return peak
	}
	return sum / n
}

// niceStep rounds v up to the next value in the sequence 1, 2, 5, 10, 20, 50, ...
func niceStep(v float64) float64 {
	if v <= 1 {
		return 1
	}
	magnitude := math.Pow(10, math.Floor(math.Log10(v)))
	for _, m := range []float64{1, 2, 5} {
		if m*magnitude >= v {
			return m * magnitude
		}
	}
	return 10 * magnitude
}
