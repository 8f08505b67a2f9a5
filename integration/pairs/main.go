// Command pairs compares Helenus with a running Cassandra on combinations of statements. Each statement alone may be right, and still
// act otherwise beside another one.
//
//	go run ./pairs -cassandra 127.0.8.1:9042 -triples 20000
//
// It runs all ordered pairs of the kinds of write (writes.go) and drawn triples, in each manner (manners.go) and on each shape of table
// (shapes.go). It also runs all pairs of selectors, of functions and of restrictions (reads.go). A trial is one such combination, on a
// partition of its own. After each script of trials, Helenus is flushed, compacted and restarted, its rows are compared again, and its
// log is read.
//
// For each cause of differences, the command prints the shortest trial as a script for the judge (../oracle). With -keep, Cassandra's
// answers are kept in a folder, and a later run asks only Helenus.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/helenusdb/helenus/integration/oracle"
	"github.com/helenusdb/helenus/integration/start"
)

func main() {
	var c campaign
	flag.StringVar(&c.cassandra, "cassandra", "127.0.8.1:9042", "host:port of a Cassandra with materialized views enabled")
	flag.StringVar(&c.keep, "keep", "", "folder in which Cassandra's answers are kept for later runs")
	triples := flag.Int("triples", 20000, "number of drawn triples")
	seed := flag.Uint64("seed", 1, "seed of all that is drawn")
	only := flag.String("only", "*", "run only the scripts whose names match this pattern, such as 'pairs_view*'")
	flag.Parse()
	scripts := slices.DeleteFunc(allScripts(*seed, *triples), func(s *script) bool {
		matches, _ := path.Match(*only, s.name)
		return !matches
	})
	if err := c.run(scripts); err != nil {
		fmt.Fprintln(os.Stderr, "pairs:", err)
		os.Exit(1)
	}
}

// allScripts returns the scripts of a campaign. Each has its own random numbers, so that a change of one leaves the others as they are.
func allScripts(seed uint64, triples int) []*script {
	random := func() *rand.Rand { return rand.New(rand.NewPCG(seed, 0)) }
	scripts := readScripts(random())
	for _, s := range shapes {
		scripts = append(scripts, split("pairs_"+s.name, s.schema, s.pairs(random()))...)
	}
	weight := 0
	for _, s := range shapes {
		weight += len(s.kinds())
	}
	for _, s := range shapes {
		share := (triples*len(s.kinds()) + weight - 1) / weight
		scripts = append(scripts, split("triples_"+s.name, s.schema, s.triples(random(), share))...)
	}
	return scripts
}

func (c *campaign) run(scripts []*script) (err error) {
	if len(scripts) == 0 {
		return errors.New("no script is chosen")
	}
	c.deviations, err = oracle.LoadDeviationsUnder(filepath.Join(start.Root(), "integration", "oracle", "deviations.md"), "## Pairs")
	if err != nil {
		return err
	}
	for _, s := range scripts {
		if err := c.judge(s); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return c.report()
}
