// Command badweek does to real nodes what operators, platforms and machines do, in an order drawn from a seed, beside a load.
// After each step it compares the cluster with a model of what was acknowledged and what was deleted.
//
// Each node uses one core, unless the variable HELENUS_WEEK_CORES gives another number.
//
// A seed fixes the steps and the choices within them, but not the timing. So a replay may need several tries.
//
//	go run ./badweek [-seeds n] [-first seed] [-steps n] [-old program] [-encrypt]
//	go run ./badweek -replay 'ring:7 truncate:3 join:12' [-seeds tries]
//	go run ./badweek -upgrade -old program
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/machine"
)

// usualPace keeps a week cheap, so that many run side by side.
const usualPace = 100 * time.Millisecond

func main() {
	c := campaign{runner: runner{pace: usualPace}, out: os.Stdout}
	count := flag.Int("seeds", 1, "how many weeks to run")
	first := flag.Uint64("first", 1, "the first seed")
	steps := flag.Int("steps", 30, "the steps of a week")
	replay := flag.String("replay", "", "run these steps instead of drawn ones")
	omitted := flag.String("without", "", "kinds of steps to leave out, with commas, to look past a known fault")
	sought := flag.String("until", "", "kinds of steps, with commas: run only the weeks that have them in this order, up to there, the shortest first")
	encrypt := flag.Bool("encrypt", false, "encrypt the files, change, lose and destroy keys, start nodes with wrong keys, and search all files for marked rows")
	upgrade := flag.Bool("upgrade", false, "only upgrade a ring from -old, node by node, under a heavy load")
	flag.StringVar(&c.programs.current, "program", "", "the program under test, built with the tag faults; by default it is built now")
	flag.StringVar(&c.programs.old, "old", "", "the program of an older version; without it no step changes versions")
	flag.StringVar(&c.dir, "dir", "", "where the nodes keep their files; a file system in memory is fastest")
	flag.IntVar(&c.jobs, "jobs", 4*runtime.NumCPU(), "how many weeks run at once; too many slow each other down")
	flag.DurationVar(&c.shrinkFor, "shrink", 10*time.Minute, "how long to look for a shorter sequence of the first failure")
	flag.BoolVar(&c.events, "events", false, "compare the injected faults with the events in the nodes' histories")
	flag.BoolVar(&c.failFast, "failfast", false, "break off all weeks after a failure")
	flag.DurationVar(&patience, "patience", patience, "how long anything may take before it counts as stuck")
	flag.Parse()

	var err error
	if c.programs.current == "" {
		c.programs.current, err = machine.Build()
	}
	for _, name := range []*string{&c.programs.current, &c.programs.old, &c.dir} { // the nodes have another working folder
		if *name != "" && err == nil {
			*name, err = filepath.Abs(*name)
		}
	}
	switch {
	case err != nil:
	case *upgrade:
		err = c.rollingUpgrade()
	case *replay != "":
		var p plan
		if p, err = parse(*replay); err == nil {
			err = c.run(seedsFrom(*first, *count), func(uint64) plan { return p })
		}
	default:
		seeds, planOf := seedsFrom(*first, *count), func(seed uint64) plan {
			p := draw(seed, *steps, c.programs.old != "")
			if *encrypt {
				p = p.withKeySteps(seed)
			}
			p = p.without(strings.Split(*omitted, ","))
			if *sought != "" {
				return p.until(strings.Split(*sought, ","))
			}
			return p
		}
		if *sought != "" {
			seeds = slices.DeleteFunc(seeds, func(seed uint64) bool { return planOf(seed) == nil })
			slices.SortStableFunc(seeds, func(a, b uint64) int { return len(planOf(a)) - len(planOf(b)) })
		}
		err = c.run(seeds, planOf)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "badweek:", err)
		os.Exit(1)
	}
}

// campaign runs many weeks and reports on them.
type campaign struct {
	runner
	jobs      int
	shrinkFor time.Duration
	failFast  bool
	out       io.Writer
}

// failure is a week that failed, with its plan up to the step that did.
type failure struct {
	seed uint64
	plan plan
	result
}

func (f *failure) String() string {
	return fmt.Sprintf("FAIL seed %d, step %d (%v): %v\n  logs: %s\n  replay: -replay '%v'", f.seed, f.steps, f.plan[len(f.plan)-1], f.fault, f.dir, f.plan)
}

func seedsFrom(first uint64, count int) (seeds []uint64) {
	for i := range count {
		seeds = append(seeds, first+uint64(i))
	}
	return seeds
}

func (c *campaign) run(seeds []uint64, planOf func(seed uint64) plan) error {
	var (
		mu       sync.Mutex
		failures []*failure
		passed   int
		sum      tally
		audit    = map[string]int{}
		group    errgroup.Group
	)
	ctx, enough := context.WithCancel(context.Background())
	defer enough()
	begun := time.Now()
	group.SetLimit(c.jobs)
	for _, seed := range seeds {
		group.Go(func() error {
			if ctx.Err() != nil {
				return nil
			}
			p := planOf(seed)
			res := c.runner.run(ctx, p)
			if res.fault == nil && res.steps < len(p) {
				return nil
			}
			if res.fault != nil && c.failFast {
				enough()
			}
			mu.Lock()
			defer mu.Unlock()
			for what, n := range res.audit {
				audit[what] += n
			}
			sum = tally{sum.acked + res.tally.acked, sum.cut + res.tally.cut, sum.failed + res.tally.failed, sum.turnedAway + res.tally.turnedAway}
			if res.fault != nil {
				failures = append(failures, &failure{seed, p[:cmp.Or(res.steps, 1)], res})
				fmt.Fprintln(c.out, failures[len(failures)-1])
			} else {
				passed++
				fmt.Fprintf(c.out, "ok   seed %d\n", seed)
			}
			return nil
		})
	}
	_ = group.Wait()
	fmt.Fprintf(c.out, "%d of %d weeks passed in %.0f s; %v\n", passed, passed+len(failures), time.Since(begun).Seconds(), sum)
	for _, what := range slices.Sorted(maps.Keys(audit)) {
		fmt.Fprintf(c.out, "%7d %s\n", audit[what], what)
	}
	if len(failures) == 0 {
		return nil
	}
	if c.shrinkFor > 0 {
		fmt.Fprintf(c.out, "the shortest sequence found for seed %d: -replay '%v'\n", failures[0].seed, c.shorten(failures[0]))
	}
	return fmt.Errorf("%d weeks failed", len(failures))
}

func (t tally) String() string {
	return fmt.Sprintf("%d operations were answered, %d failed (%d refused by a sick node), %d met a closed connection", t.acked, t.failed, t.turnedAway, t.cut)
}

// shorten returns a plan with fewer steps that fails in the same way.
func (c *campaign) shorten(f *failure) plan {
	return shrink(f.plan, c.jobs, time.Now().Add(c.shrinkFor), func(p plan) int {
		res := c.runner.run(context.Background(), p)
		_ = os.RemoveAll(res.dir)
		if res.fault == nil || res.fault.kind != f.fault.kind {
			return 0
		}
		return res.steps
	})
}

// rollingUpgrade upgrades three nodes one by one, with a repair in each mix of versions.
func (c *campaign) rollingUpgrade() error {
	p, err := parse("oldring:1 flush:1 upgrade:1 repair:1 upgrade:2 repair:2 upgrade:3 repair:3")
	if err != nil {
		return err
	}
	c.pace = 0
	res := c.runner.run(context.Background(), p)
	if res.fault != nil {
		return errors.New((&failure{1, p[:cmp.Or(res.steps, 1)], res}).String())
	}
	fmt.Fprintf(c.out, "the rolling upgrade lost nothing; %v\n", res.tally)
	return nil
}
