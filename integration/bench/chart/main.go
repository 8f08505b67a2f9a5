// Command chart draws the chart and writes two tables of docs/performance.md. It takes every figure from the benchmark's output in
// integration/bench/results. make docs runs it, and make bench-overview and make bench-shapes first measure their results anew.
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/integration/start"
)

// Each table stands between these two lines of the page.
const (
	tableStart = "<!-- make docs writes this table from integration/bench/results. -->\n"
	tableEnd   = "<!-- End of the written table. -->\n"
)

func main() {
	log.SetFlags(0)
	files, err := render(start.Root())
	if err != nil {
		log.Fatal("chart: ", err)
	}
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			log.Fatal("chart: ", err)
		}
	}
}

// render returns the texts that the page and its chart should have, by their paths in the repository at root.
func render(root string) (map[string]string, error) {
	results := os.DirFS(filepath.Join(root, "integration", "bench", "results"))
	runs, err := readRuns(results)
	if err != nil {
		return nil, err
	}
	features, err := readFeatures(results)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(root, "docs", "performance.md")
	page, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	written, rest := "", string(page)
	for _, text := range []string{table(runs), featureTable(features)} {
		above, old, _ := strings.Cut(rest, tableStart)
		_, below, found := strings.Cut(old, tableEnd)
		if !found {
			return nil, fmt.Errorf("%s needs the lines %q and %q for each table", path, tableStart, tableEnd)
		}
		written, rest = written+above+tableStart+"\n"+text+"\n"+tableEnd, below
	}
	return map[string]string{
		path: written + rest,
		filepath.Join(root, "docs", "performance.svg"): chart(runs),
	}, nil
}
