package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/integration/oracle"
)

// campaign judges scripts, and adds up what it finds.
type campaign struct {
	cassandra, keep string
	deviations      []*oracle.Deviation

	trials, explained int
	// differences has the first difference of each trial that no deviation explains. Its title is the trial as a script.
	differences []oracle.Difference
	complaints  []string
}

// judge runs a script on both servers, and compares their answers.
func (c *campaign) judge(s *script) error {
	want, err := c.askCassandra(s)
	if err != nil {
		return fmt.Errorf("on Cassandra: %w", err)
	}
	before, after, err := c.askHelenus(s)
	if err != nil {
		return err
	}
	found := len(c.differences)
	for key := range s.trials {
		d, err := c.compare(s, key, want[key], before.answers[key])
		if err == nil && (d == nil || d.Deviation != nil) && !slices.EqualFunc(before.answers[key], after.answers[key], slices.Equal) {
			if d, err = c.compare(s, key, want[key], after.answers[key]); d != nil {
				d.Got = append(d.Got, "(after the restart)")
			}
		}
		switch {
		case err != nil:
			return err
		case d == nil:
		case d.Deviation != nil:
			c.explained++
		default:
			c.differences = append(c.differences, *d)
		}
	}
	c.trials += len(s.trials)
	fmt.Printf("%-24s %5d trials, %4d differ\n", s.name, len(s.trials), len(c.differences)-found)
	return nil
}

// compare returns the first difference of a trial, or nil. Later ones may only follow from the first. A deviation sees all statements of
// the trial as one line.
func (c *campaign) compare(s *script, key int, want, got [][]string) (*oracle.Difference, error) {
	if slices.EqualFunc(want, got, slices.Equal) {
		return nil, nil
	}
	steps := s.trials[key].steps(key)
	line := strings.ReplaceAll(strings.Join(steps, "; "), "\n", " ")
	answers := func(lines [][]string) (list []oracle.Answer) {
		for i := range lines {
			sorted := append([]string{oracle.SortSignatures(lines[i][0])}, lines[i][1:]...)
			list = append(list, oracle.Answer{Title: line, Line: i + 1, Lines: sorted})
		}
		return list
	}
	differences, err := oracle.Compare(s.name, answers(want), answers(got), c.deviations)
	if len(differences) == 0 {
		return nil, err
	}
	d := &differences[0]
	d.Title = "\n" + strings.Join(slices.Concat(s.opening(), steps[:d.Line]), ";\n") + ";"
	return d, err
}

// askCassandra returns Cassandra's answers to each step of each trial.
func (c *campaign) askCassandra(s *script) (answers [][][]string, err error) {
	file := filepath.Join(c.keep, fmt.Sprintf("%s-%.8x.json", s.name, sha256.Sum256(fmt.Append(nil, *s))))
	if c.keep != "" {
		if data, err := os.ReadFile(file); err == nil {
			err = json.Unmarshal(data, &answers)
			return answers, err
		}
	}
	x, err := s.play(c.cassandra, func() error { return nil })
	if err != nil {
		return nil, err
	}
	r := oracle.NewRunner(c.cassandra)
	defer r.Close()
	if err := r.Clean(s.name); err != nil || c.keep == "" {
		return x.answers, err
	}
	data, err := json.Marshal(x.answers)
	if err != nil {
		return nil, err
	}
	return x.answers, errors.Join(os.MkdirAll(c.keep, 0o755), os.WriteFile(file, data, 0o644))
}

// askHelenus runs a script on a new node. It returns the answers before and after a flush, a compaction and a restart.
func (c *campaign) askHelenus(s *script) (before, after *session, err error) {
	dir, err := os.MkdirTemp("", "helenus-pairs-")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir)
	port, err := freePort()
	if err != nil {
		return nil, nil, err
	}
	node, err := oracle.StartSubject(dir, port, "HELENUS_MATERIALIZED_VIEWS_ENABLED=true")
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, c.note(node.Stop())) }()
	if before, err = s.play(node.Address(), func() error { return node.Do("flush", s.keyspace()) }); err != nil {
		return nil, nil, err
	}
	if err := c.note(node.Cycle()); err != nil {
		return nil, nil, err
	}
	after, err = before.readAgain(node.Address())
	return before, after, err
}

// note keeps the complaints of a node's log, and returns err.
func (c *campaign) note(complaints []string, err error) error {
	c.complaints = append(c.complaints, complaints...)
	return err
}

func freePort() (string, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return "", err
	}
	return strconv.Itoa(listener.Addr().(*net.TCPAddr).Port), listener.Close()
}

// report prints what the campaign has found, and returns an error if that is anything.
func (c *campaign) report() error {
	for _, cause := range oracle.Causes(c.differences) {
		fmt.Printf("\n%d times %s\n%s", cause.Count, cause.Name, cause.Example)
	}
	for _, line := range c.complaints[:min(len(c.complaints), 20)] {
		fmt.Println("Helenus has logged:", line)
	}
	fmt.Printf("%d trials, %d differ, %d differ on purpose\n", c.trials, len(c.differences), c.explained)
	if len(c.differences)+len(c.complaints) > 0 {
		return fmt.Errorf("%d unexplained differences, %d errors in the log", len(c.differences), len(c.complaints))
	}
	return nil
}
