package main

import (
	"fmt"
	"html"
	"strings"
)

// The measures of the chart, in pixels.
const (
	width, margin        = 760, 20
	barsLeft, longestBar = 210, 470
	rowHeight, barHeight = 28, 20
)

const (
	title                        = "The cost of a request, as a share of Cassandra's"
	helenusColor, cassandraColor = "#0b62c4", "#d5dae0"
)

// chart returns a picture in SVG, with one bar for each charted figure. The picture has its own background, so that it can be read on a
// dark page too.
func chart(runs []run) string {
	largestRatio := 1.0
	for _, r := range runs {
		for _, c := range r.charted {
			largestRatio = max(largestRatio, c.ratio())
		}
	}
	cassandraBar := longestBar / largestRatio

	// Both functions draw in the row whose baseline is y.
	var b strings.Builder
	y := margin + 14
	text := func(x float64, weight, words string) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%d" font-weight="%s">%s</text>`+"\n", x, y, weight, html.EscapeString(words))
	}
	bar := func(x, length float64, color string) {
		fmt.Fprintf(&b, `<rect x="%.0f" y="%d" width="%.0f" height="%d" fill="%s"/>`+"\n", x, y-barHeight*3/4, length, barHeight, color)
	}

	text(margin, "bold", title+" (shorter is better)")
	y += rowHeight
	text(margin, "normal", "One node on two cores")
	for i, key := range []struct{ color, name string }{{helenusColor, "Helenus"}, {cassandraColor, "Cassandra = 100 %"}} {
		x := float64(barsLeft + i*110)
		bar(x, barHeight, key.color)
		text(x+barHeight+6, "normal", key.name)
	}
	for _, r := range runs {
		y += rowHeight * 3 / 2
		text(margin, "bold", r.title+": "+strings.ToLower(r.cost))
		for _, c := range r.charted {
			y += rowHeight
			text(margin, "normal", c.label)
			bar(barsLeft, cassandraBar, cassandraColor)
			bar(barsLeft, cassandraBar*c.ratio(), helenusColor)
			text(barsLeft+longestBar+10, "normal", fmt.Sprintf("%.0f %%", 100*c.ratio()))
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" font-family="sans-serif" font-size="14" fill="#1f2328">
<title>%s</title>
<rect width="100%%" height="100%%" fill="#fff"/>
%s</svg>
`, width, y+margin, title, b.String())
}
