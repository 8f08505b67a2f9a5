package main

import (
	"cmp"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/oracle"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

var (
	mirroredSeeds  = flag.Int("mirrored-seeds", 8, "scripts of TestMirrored")
	mirroredOrigin = flag.String("origin", "", "HOST:PORT of a Cassandra as the origin of TestMirrored; default: a Helenus")
)

var changesSchema = regexp.MustCompile(`^(CREATE|ALTER|DROP|TRUNCATE|USE) `)

// mirroredScript is a script with its connections to a plain node, to the origin and to the node that migrates.
type mirroredScript struct {
	keyspace              string
	steps                 []oracle.Step
	plain, origin, target *oracle.Runner
}

// sameLine takes the decimals 1.0 and 1 for the same. As keys they are, and the order of the writes decides which is shown.
func sameLine(a, b string) bool {
	return strings.ReplaceAll(a, "10E-1", "1E0") == strings.ReplaceAll(b, "10E-1", "1E0")
}

// play sends steps to a node and to the plain one, which must give the same answers. Of two faults in one statement
// either may be named.
func (s *mirroredScript) play(t *testing.T, when string, to *oracle.Runner, steps ...oracle.Step) {
	t.Helper()
	refuses := func(line string) bool { return strings.HasPrefix(line, "error 0x2200") }
	warns := func(line string) bool { return strings.HasPrefix(line, "warning") }
	for _, step := range steps {
		step.Wait = 0
		want, err := s.plain.Send(step)
		got, err2 := to.Send(step)
		if err != nil || err2 != nil {
			t.Fatal(step.Title(), err, err2)
		}
		want, got = slices.DeleteFunc(want, warns), slices.DeleteFunc(got, warns)
		if !slices.EqualFunc(got, want, sameLine) && (!slices.ContainsFunc(got, refuses) || !slices.ContainsFunc(want, refuses)) {
			for len(got) > 0 && len(want) > 0 && sameLine(got[0], want[0]) {
				got, want = got[1:], want[1:]
			}
			t.Errorf("%s, %s: %s\n got %.300s\nwant %.300s", s.keyspace, when, step.Title(), strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

func (s *mirroredScript) compareTables(t *testing.T, when string, at *oracle.Runner) {
	t.Helper()
	for i := range 3 {
		s.play(t, when, at, oracle.Step{Text: fmt.Sprint("SELECT * FROM t", i), Level: 1})
	}
}

// TestMirrored sends random statements through a live migration. Half of the scripts run while the origin decides, and
// the others after the switch.
func TestMirrored(t *testing.T) {
	spareport.NeedAddresses(t)
	var nodes [3]*start.Ring
	for i := range nodes {
		var err error
		if nodes[i], err = start.NewRing(1); err != nil {
			t.Fatal(err)
		}
		defer nodes[i].Stop()
	}
	origin := cmp.Or(*mirroredOrigin, nodes[1].Nodes[0].Address)
	migrate := func(args ...string) {
		t.Helper()
		if _, err := nodes[2].Migrate(0, args...); err != nil {
			t.Fatal(err)
		}
	}
	var scripts []*mirroredScript
	mirror := []string{"mirror", origin, "--accept-inexact", "--ignore-client", "127.0.0.1", "--ignore-conditional"}
	for seed := range uint64(*mirroredSeeds) {
		s := &mirroredScript{keyspace: fmt.Sprint("o_mirrored", seed), origin: oracle.NewRunner(origin)}
		s.plain, s.target = oracle.NewRunner(nodes[0].Nodes[0].Address), oracle.NewRunner(nodes[2].Nodes[0].Address)
		defer func() { s.plain.Close(); s.origin.Close(); s.target.Close() }()
		parsed, err := oracle.ParseScript("mirrored", script(s.keyspace, seed, recipe{size: 300}))
		if err == nil {
			_, err = s.origin.Ask("DROP KEYSPACE IF EXISTS " + s.keyspace)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range parsed.Steps {
			if !changesSchema.MatchString(step.Text) {
				s.steps = append(s.steps, step)
			} else if s.steps == nil {
				s.play(t, "at first", s.origin, step)
			}
		}
		scripts, mirror = append(scripts, s), append(mirror, "--keyspace", s.keyspace)
	}
	early, late := scripts[:len(scripts)/2], scripts[len(scripts)/2:]
	for _, s := range early {
		s.play(t, "before the migration", s.origin, s.steps[:40]...)
	}
	migrate(mirror...)
	for _, s := range scripts {
		s.play(t, "mirror", s.target, oracle.Step{Text: "USE " + s.keyspace, Level: 1})
	}
	for _, s := range early {
		s.play(t, "mirror", s.target, s.steps[40:150]...)
	}
	migrate("copy")
	migrate("verify")
	for _, s := range early {
		s.play(t, "verify", s.target, s.steps[150:]...)
	}
	migrate("switch")
	for _, s := range late {
		s.play(t, "switched", s.target, s.steps...)
	}
	migrate("finish")
	for _, s := range scripts {
		s.compareTables(t, "the target at the end", s.target)
		s.compareTables(t, "the origin at the end", s.origin)
	}
}
