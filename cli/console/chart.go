package console

import (
	"bytes"
	"context"
	"encoding/xml"
	"math"
	"slices"
	"strconv"

	"github.com/go-analyze/charts/chartdraw"

	"warder/cli/internal/failure"
)

// chartRequest describes a chart over time. The page labels the times, because only it knows the browser's time zone and language.
type chartRequest struct {
	Width, Height int
	Ticks         []chartdraw.Tick
	WholeNumbers  bool
	WithoutZero   bool // the scale need not include 0
	Series        []struct {
		Class  string // for the style sheet, which has the colours
		IsBars bool
		IsBand bool // Y is 1 for a bar of the whole height, or 0; the scale must include 0
		X, Y   []float64
	}
}

// shape is an element of an SVG image. The page builds the image from shapes, because it never parses markup.
type shape struct {
	Class string `xml:"class,attr" json:"class"`
	Path  string `xml:"d,attr" json:"path,omitempty"`
	X     string `xml:"x,attr" json:"x,omitempty"`
	Y     string `xml:"y,attr" json:"y,omitempty"`
	Text  string `xml:",chardata" json:"text,omitempty"`
}

func drawChart(_ context.Context, r chartRequest) (any, error) {
	style := func(class string) chartdraw.Style {
		return chartdraw.Style{ClassName: class, StrokeWidth: 1, StrokeColor: chartdraw.ColorBlack, FontSize: 9}
	}
	if len(r.Ticks) < 2 {
		return nil, failure.New("report this as a bug", "a chart needs a first and a last time")
	}
	hidden := chartdraw.Style{Hidden: true}
	chart := chartdraw.Chart{
		Width: min(max(r.Width, 200), 4000), Height: min(max(r.Height, 100), 1000),
		Background:     chartdraw.Style{Padding: chartdraw.Box{Top: 10, Left: 8, Right: 6, Bottom: 4, IsSet: true}},
		XAxis:          chartdraw.XAxis{Style: style("axis"), TickStyle: style("axis"), Ticks: r.Ticks},
		YAxis:          chartdraw.YAxis{Style: style("scale"), TickStyle: style("scale"), GridMajorStyle: hidden, GridMinorStyle: hidden},
		YAxisSecondary: chartdraw.YAxis{Style: hidden},
	}
	var values []float64
	for _, s := range r.Series {
		if len(s.X) == 0 || len(s.X) != len(s.Y) {
			return nil, failure.New("report this as a bug", "a series has %d times and %d values", len(s.X), len(s.Y))
		}
		if !s.IsBand {
			values = append(values, s.Y...)
		}
	}
	if !r.WithoutZero || len(values) == 0 {
		values = append(values, 0)
	}
	lowest, highest := slices.Min(values), slices.Max(values)
	if max(highest, -lowest) > 1e15 {
		return nil, failure.New("report this as a bug", "the values are too large for a chart")
	}
	chart.YAxis.Ticks = roundTicks(lowest, highest, r.WholeNumbers)
	for _, s := range r.Series {
		factors := []float64{1}
		if s.IsBand { // one bar below 0, and one above
			factors = []float64{chart.YAxis.Ticks[0].Value, chart.YAxis.Ticks[len(chart.YAxis.Ticks)-1].Value}
		}
		for _, factor := range factors {
			line := chartdraw.ContinuousSeries{Style: style(s.Class), XValues: s.X}
			for _, y := range s.Y {
				line.YValues = append(line.YValues, y*factor)
			}
			if s.IsBars {
				chart.Series = append(chart.Series, chartdraw.HistogramSeries{Style: line.Style, InnerSeries: line})
			} else {
				chart.Series = append(chart.Series, line)
			}
		}
	}
	for _, tick := range chart.YAxis.Ticks { // the library's own grid lines cannot have a class
		across := []float64{r.Ticks[0].Value, r.Ticks[len(r.Ticks)-1].Value}
		grid := chartdraw.ContinuousSeries{Style: style("grid"), XValues: across, YValues: []float64{tick.Value, tick.Value}}
		chart.Series = slices.Insert(chart.Series, 0, chartdraw.Series(grid))
	}
	var image bytes.Buffer
	if err := chart.Render(chartdraw.SVG, &image); err != nil {
		return nil, err
	}
	var parsed struct {
		Shapes []shape `xml:",any"`
	}
	err := xml.Unmarshal(image.Bytes(), &parsed)
	isBackground := func(s shape) bool { return s.Class == "" }
	return map[string]any{"width": chart.Width, "height": chart.Height, "shapes": slices.DeleteFunc(parsed.Shapes, isBackground)}, err
}

// roundTicks returns about four ticks that cover a range. Their distance is 1, 2 or 5 times a power of ten.
func roundTicks(lowest, highest float64, wholeNumbers bool) (ticks []chartdraw.Tick) {
	distance := (highest - lowest) / 4
	if wholeNumbers || distance < 1e-9*max(1, highest, -lowest) {
		distance = max(distance, 1)
	}
	exponent := math.Floor(math.Log10(distance))
	step := math.Pow(10, exponent)
	for _, factor := range []float64{1, 2, 5, 10} {
		if step*factor >= distance {
			step *= factor
			break
		}
	}
	for n := int(math.Floor(lowest / step)); len(ticks) < 2 || float64(n-1)*step < highest; n++ {
		value := float64(n) * step
		ticks = append(ticks, chartdraw.Tick{Value: value, Label: strconv.FormatFloat(value, 'f', max(0, -int(exponent)), 64)})
	}
	return ticks
}
