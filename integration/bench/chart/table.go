package main

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"
)

// table returns all figures as a table in Markdown.
func table(runs []run) string {
	var b strings.Builder
	row := func(label string, c comparison) {
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", label, quantity(c.helenus, c.unit), quantity(c.cassandra, c.unit), rounded(c.ratio(), 2))
	}
	b.WriteString("| One node on two cores | Helenus | Cassandra | Helenus ÷ Cassandra |\n|---|--:|--:|--:|\n")
	for _, r := range runs {
		fmt.Fprintf(&b, "| **%s** | | | |\n", r.title)
		for _, c := range r.charted {
			row(r.cost+" to "+c.label, c)
		}
		for _, c := range r.others {
			row(c.label, c)
		}
	}
	return b.String()
}

func quantity(n float64, unit string) string { return strings.TrimSpace(rounded(n, 3) + " " + unit) }

// rounded prints a positive number with at most so many significant digits.
func rounded(n float64, digits int) string {
	decimals := digits - 1 - int(math.Floor(math.Log10(n)))
	if decimals > 0 {
		return strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(n, 'f', decimals, 64), "0"), ".")
	}
	step := math.Pow10(-decimals)
	return humanize.Comma(int64(math.Round(n/step) * step))
}
