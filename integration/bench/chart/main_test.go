package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/helenusdb/helenus/integration/start"
)

func TestPageShowsTheResults(t *testing.T) {
	files, err := render(start.Root())
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range files {
		if got, err := os.ReadFile(path); err != nil {
			t.Error(err)
		} else if string(got) != want {
			t.Errorf("%s does not show the results of the benchmark: run make docs", path)
		}
	}
}

// TestRunWithoutCassandraIsRefused covers a machine without Java, on which the benchmark succeeds with Helenus alone.
func TestRunWithoutCassandraIsRefused(t *testing.T) {
	_, err := readRuns(fstest.MapFS{
		"memory.txt": {Data: []byte("write-gocql helenus  80000  600  2900  5000  6.9  183\n")},
		"disk.txt":   {Data: []byte("point, disk reads   2.000\n")},
	})
	for _, want := range []string{`"write-gocql cassandra"`, `"point, disk reads" in column 1`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error about %s, got %v", want, err)
		}
	}
}

func TestFeatureTable(t *testing.T) {
	const heading = "shape  size  us  tenfold  Cassandra  ratio  rate\n"
	disk, err := os.ReadFile("../results/disk.txt")
	if err != nil {
		t.Fatal(err)
	}
	read := func(shapes string) ([]comparison, error) {
		return readFeatures(fstest.MapFS{"shapes.txt": {Data: []byte(heading + shapes)}, "disk.txt": {Data: disk}})
	}
	features, err := read("map-entry-on-disk  8000  6.0  1.10  60.0  0.10  2.0\nmap-entry  8000  5.0  1.10  20.0  0.25  2.0\n")
	if got := featureTable(features); err != nil || !strings.Contains(got, "| map-entry-on-disk | 6 | 0.1 |\n| map-entry | 5 | 0.25 |\n| cold-read |") {
		t.Errorf("the table is\n%s\nwith the error %v", got, err)
	}
	if _, err := read("write  10000  5.0  1.10\n"); err == nil {
		t.Error("a run without Cassandra gives a table")
	}
}

func TestRounded(t *testing.T) {
	for n, want := range map[float64]string{82062: "82,100", 100: "100", 99.99: "100", 6.9: "6.9", 0.0012345: "0.00123"} {
		if got := rounded(n, 3); got != want {
			t.Errorf("%v is printed as %s, want %s", n, got, want)
		}
	}
}
