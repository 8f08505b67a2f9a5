package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/integration/oracle"
)

// trial is one combination of statements. Each statement is a step in the notation of the judge's scripts, with its directives.
type trial struct {
	// writes change only the partition $k, which no other trial uses.
	writes []string
	// reads show the outcome. They give the same answers at any later time.
	reads []string
	// flushed says that Helenus is flushed between the writes, so that they meet in a read or a compaction, and not in a memtable.
	flushed bool
}

func (t *trial) length() int { return len(t.writes) + len(t.reads) }

// steps returns the writes and then the reads, for the partition with the given key.
func (t *trial) steps(key int) []string {
	steps := slices.Concat(t.writes, t.reads)
	for i := range steps {
		steps[i] = strings.ReplaceAll(steps[i], "$k", strconv.Itoa(key))
	}
	return steps
}

// script is a list of trials with the statements that make their tables. The index of a trial is its partition key.
type script struct {
	name   string
	schema []string
	trials []trial
}

// trialsPerScript keeps a script, its answers and its tombstones within bounds.
const trialsPerScript = 4000

// split divides trials among scripts.
func split(name string, schema []string, trials []trial) (scripts []*script) {
	for some := range slices.Chunk(trials, trialsPerScript) {
		scripts = append(scripts, &script{name: fmt.Sprintf("%s%d", name, len(scripts)+1), schema: schema, trials: some})
	}
	return scripts
}

func (s *script) keyspace() string { return "o_" + s.name }

// opening returns the steps that come before all trials.
func (s *script) opening() []string {
	create := "CREATE KEYSPACE " + s.keyspace() + " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
	return append([]string{create, "USE " + s.keyspace()}, s.schema...)
}

// session runs one script on one server.
type session struct {
	*script
	address string
	// answers holds the lines of each step of each trial that has run.
	answers [][][]string
}

// play makes the script's tables anew, and runs all its trials. It calls "flush" between the writes of the trials that ask for that.
func (s *script) play(address string, flush func() error) (*session, error) {
	x := &session{script: s, address: address, answers: make([][][]string, len(s.trials))}
	if err := x.open(); err != nil {
		return nil, err
	}
	rounds := 1
	for _, t := range s.trials {
		rounds = max(rounds, len(t.writes)-1)
	}
	for round := 1; round <= rounds; round++ {
		err := x.advance(func(t *trial) int {
			if t.flushed {
				return min(round, len(t.writes)-1)
			}
			return 0
		})
		if err != nil {
			return nil, err
		}
		if err := flush(); err != nil {
			return nil, err
		}
	}
	return x, x.advance((*trial).length)
}

func (x *session) open() error {
	r := oracle.NewRunner(x.address)
	defer r.Close()
	if err := r.Clean(x.name); err != nil {
		return err
	}
	for _, step := range x.opening() {
		if err := must(r, step); err != nil {
			return err
		}
	}
	return nil
}

// readAgain returns a session with the same answers to the writes, and with new answers to the reads.
func (x *session) readAgain(address string) (*session, error) {
	again := &session{script: x.script, address: address}
	for key, t := range x.trials {
		again.answers = append(again.answers, slices.Clone(x.answers[key][:len(t.writes)]))
	}
	return again, again.advance((*trial).length)
}

// connections is the number of trials that run at once.
const connections = 24

// advance runs each trial until as many of its steps are answered as "until" returns for it.
func (x *session) advance(until func(*trial) int) error {
	var group sync.WaitGroup
	errs := make([]error, connections)
	for first := range connections {
		group.Go(func() { errs[first] = x.advanceShare(first, until) })
	}
	group.Wait()
	return cmp.Or(errs...)
}

// advanceShare does the work of one connection, which begins with the trial "first".
func (x *session) advanceShare(first int, until func(*trial) int) error {
	r := oracle.NewRunner(x.address)
	defer r.Close()
	if err := must(r, "USE "+x.keyspace()); err != nil {
		return err
	}
	for key := first; key < len(x.trials); key += connections {
		t := &x.trials[key]
		for _, step := range t.steps(key)[len(x.answers[key]):until(t)] {
			lines, err := send(r, step)
			if err != nil {
				return err
			}
			x.answers[key] = append(x.answers[key], lines)
		}
	}
	return nil
}

func must(r *oracle.Runner, step string) error {
	lines, err := send(r, step)
	if err == nil && strings.HasPrefix(lines[0], "error") {
		return fmt.Errorf("%s: %s", step, lines[0])
	}
	return err
}

// send runs one step, and returns the lines of its answer without warnings.
func send(r *oracle.Runner, step string) ([]string, error) {
	parsed, err := oracle.ParseScript("", step+";")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", step, err)
	}
	lines, err := r.Send(parsed.Steps[0])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", step, err)
	}
	return rankTimes(slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "warning ") })), nil
}

// clockTime matches a timestamp in microseconds that comes from a server's clock. Those that a trial chooses are small.
var clockTime = regexp.MustCompile(`\b\d{16}\b`)

// rankTimes replaces the timestamps from a server's clock by their ranks, which show which are equal and which is later.
func rankTimes(lines []string) []string {
	times := clockTime.FindAllString(strings.Join(lines[1:], "\n"), -1)
	if len(times) == 0 {
		return lines
	}
	slices.Sort(times)
	times = slices.Compact(times)
	for i := range lines {
		lines[i] = clockTime.ReplaceAllStringFunc(lines[i], func(time string) string {
			return fmt.Sprintf("<time %d>", slices.Index(times, time)+1)
		})
	}
	return lines
}
