package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// measureCopy lets each shell load a file into a table of its own on one Helenus, and write that table out again.
func measureCopy(ours, theirs shell, rows int, dir string, node *start.Node) error {
	schema := keyspaceK + fmt.Sprintf(tableOfRows+tableOfRows, "ours", "theirs")
	if out, err := ours.command(dir, node.Address, "-e", schema).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	names := []string{"ours", "theirs"}
	for _, step := range [][2]string{{"FROM", "COPY k.%s FROM 'in.csv' WITH INGESTRATE = 100000000"}, {"TO", "COPY k.%s TO '%[1]s.csv'"}} {
		var took [2]time.Duration
		for i, s := range []shell{ours, theirs} {
			cmd, began := s.command(dir, node.Address, "-e", fmt.Sprintf(step[1], names[i])), time.Now()
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("%s: %w: %s", s, err, out[max(0, len(out)-2000):])
			}
			took[i] = time.Since(began)
			fmt.Printf("COPY %-4s %-6s %6.2f s%s\n", step[0], names[i], took[i].Seconds(), resources(cmd.ProcessState))
		}
		fmt.Printf("COPY %s of %d rows is %.1f times as fast\n", step[0], rows, took[1].Seconds()/took[0].Seconds())
	}
	var sorted [2][][]byte
	for i, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name+".csv"))
		if err != nil {
			return err
		}
		sorted[i] = slices.SortedFunc(bytes.Lines(text), bytes.Compare)
	}
	if len(sorted[0]) != rows || !slices.EqualFunc(sorted[0], sorted[1], bytes.Equal) {
		return fmt.Errorf("the exports differ; they have %d and %d rows", len(sorted[0]), len(sorted[1]))
	}
	fmt.Println("Both exports have the same rows.")
	return nil
}

const (
	keyspaceK   = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
	tableOfRows = "CREATE TABLE k.%s (id int PRIMARY KEY, at timestamp, n bigint, name text, price double);"
)

// withRows calls work with a new node, and a folder whose file in.csv has rows for tableOfRows.
func withRows(rows int, work func(dir string, node *start.Node) error) (err error) {
	dir, err := os.MkdirTemp("", "cqlsh")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := writeRows(filepath.Join(dir, "in.csv"), rows); err != nil {
		return err
	}
	node, err := start.In(filepath.Join(dir, "data"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Stop()) }()
	return work(dir, node)
}

func writeRows(path string, rows int) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	w, r := bufio.NewWriter(f), rand.New(rand.NewPCG(1, 2))
	for id := range rows {
		at := time.UnixMilli(1e12 + r.Int64N(1e12)/125*125).UTC().Format("2006-01-02 15:04:05.000-0700") // cqlsh rounds others
		fmt.Fprintf(w, "%d,%s,%d,customer %d,%.2f\n", id, at, r.Int64(), r.IntN(1e9), r.Float64()*1000)
	}
	return errors.Join(w.Flush(), f.Close())
}
