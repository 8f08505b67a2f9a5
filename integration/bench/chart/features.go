package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
)

// readFeatures returns the processor time of each shape of work, and of each query on the slow disk. A shape is labelled with its name,
// so that the table can leave none out.
func readFeatures(results fs.FS) (features []comparison, err error) {
	shapes, disk := readOutput(results, "shapes.txt"), readOutput(results, "disk.txt")
	const helenus, cassandra = 1, 3 // the columns of a shape
	for line := range strings.Lines(shapes.text) {
		if name, _, _ := strings.Cut(line, " "); name != "shape" {
			features = append(features, comparison{name, "µs", shapes.number(name, helenus), shapes.number(name, cassandra)})
		}
	}
	for _, query := range []struct{ name, label string }{
		{"point", "cold-read"}, {"slice", "cold-slice"}, {"in", "cold-in-keys"}, {"term", "cold-sai-search"}, {"vector", "cold-vector-search"},
	} {
		heading := query.name + ", us of processor time"
		features = append(features, comparison{query.label, "µs", disk.number(heading, 0), disk.number(heading, 1)})
	}
	return features, errors.Join(shapes.err, disk.err)
}

// featureTable returns the figures as a table in Markdown.
func featureTable(features []comparison) string {
	var b strings.Builder
	b.WriteString("| Feature | CPU time, µs | ÷ Cassandra |\n|---|--:|--:|\n")
	for _, c := range features {
		fmt.Fprintf(&b, "| %s | %s | %s |\n", c.label, rounded(c.helenus, 3), rounded(c.ratio(), 2))
	}
	return b.String()
}
