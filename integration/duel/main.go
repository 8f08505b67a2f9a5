// Command duel writes random CQL scripts for the judge (../oracle), one for each seed: a schema, rows, and some hundred
// statements about them, of which most are valid and many are slightly wrong. The judge records Cassandra's answers and
// compares Helenus's answers with them:
//
//	go run ./duel -seeds 1-50 -dir DIR
//	go run ./cmd/judge -addr 127.0.8.1:9042 -record DIR/*.cql
//	go run ./cmd/judge -causes DIR/*.cql
//
// With -hunt it runs the scripts on a Helenus instead and looks for internal errors. -wrong sets the percentage of
// statements that are broken in one place:
//
//	go run ./duel -hunt -wrong 25 -seeds 1-400
//
// A difference that it finds is reduced by hand and added to one of the judge's scripts.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/helenusdb/helenus/integration/start"
)

func main() {
	seeds := flag.String("seeds", "1-20", "first and last seed")
	dir := flag.String("dir", ".", "folder for the scripts")
	var r recipe
	flag.IntVar(&r.size, "n", 250, "number of statements after the schema")
	flag.IntVar(&r.wrong, "wrong", 0, "percentage of statements that are broken in one place")
	flag.BoolVar(&r.extras, "extras", false, "add user functions, compact tables and masks; the servers need logins and the settings for these")
	hunting := flag.Bool("hunt", false, "run the scripts on a new Helenus and look for internal errors instead of writing them")
	flag.Parse()
	var first, last uint64
	if _, err := fmt.Sscanf(*seeds, "%d-%d", &first, &last); err != nil {
		fail(fmt.Errorf("-seeds %s: %w", *seeds, err))
	}
	if *hunting {
		if err := huntFresh(first, last, r); err != nil {
			fail(err)
		}
		return
	}
	if err := os.MkdirAll(*dir, 0o755); err != nil {
		fail(err)
	}
	for seed := first; seed <= last; seed++ {
		name := fmt.Sprintf("r%d", seed)
		if err := os.WriteFile(filepath.Join(*dir, name+".cql"), []byte(script("o_"+name, seed, r)), 0o644); err != nil {
			fail(err)
		}
	}
}

// huntFresh starts a Helenus (or uses the server at HELENUS_ADDR), looks for internal errors, and prints what it found.
func huntFresh(first, last uint64, r recipe) error {
	node, err := start.Server()
	if err != nil {
		return err
	}
	h, err := hunt(node.Address, first, last, r)
	for _, s := range h.internal {
		fmt.Println(s)
	}
	fmt.Printf("%d statements, %d refused, %d internal errors\n", h.statements, h.errors, len(h.internal))
	if err = errors.Join(err, node.Stop()); err == nil && len(h.internal) > 0 {
		err = errors.New("internal errors")
	}
	return err
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "duel:", err)
	os.Exit(1)
}
