package applications

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// trial is a cluster, the drivers that use it at the same time, and at most one fault. Its seed determines the applications, but not their
// timing.
type trial struct {
	seed    uint64
	nodes   int
	drivers []driver
	fault   fault
	// simulated is the program for a fault that needs simulated machines, and "" otherwise.
	simulated string
	// Each driver runs applications while the fault lasts, and then until this many more have got answers.
	applications int
	// scale divides the sizes of the shelves.
	scale int
}

// run is an application that has ended.
type run struct {
	application
	seen []outcome
	// wrong describes a wrong answer, or is nil.
	wrong error
}

// trialTime ends the interpreters of a trial that hangs.
const trialTime = 15 * time.Minute

// perform returns the runs of each driver. An error means that the trial could not be completed.
func (x *trial) perform(ctx context.Context) (runs [][]run, err error) {
	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	c, err := startCluster(x.nodes, x.simulated)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	random := harness.Rand(x.seed)
	shelves := drawShelves(random, x.scale)
	if err := c.fill(ctx, shelves); err != nil {
		return nil, fmt.Errorf("filling the tables: %w", err)
	}
	var interpreters []interpreter
	for _, d := range x.drivers {
		in, err := d.open(ctx, c.Host(0))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.name, err)
		}
		defer in.close()
		interpreters = append(interpreters, in)
	}

	var over atomic.Bool
	var running sync.WaitGroup
	runs = make([][]run, len(x.drivers))
	failures := make([]error, len(x.drivers))
	for i, d := range x.drivers {
		const keysPerDriver = 1_000_000
		a := &author{random: harness.Rand(random.Uint64()), promises: d.promises(x.nodes, &x.fault), shelves: shelves, key: i * keysPerDriver}
		running.Go(func() {
			var err error
			if runs[i], err = x.drive(interpreters[i], a, &over); err != nil {
				failures[i] = fmt.Errorf("%s: %w", d.name, err)
			}
		})
	}
	if x.fault.strike != nil {
		time.Sleep(time.Duration(random.IntN(2000)) * time.Millisecond)
		err = x.fault.strike(c, random.IntN(x.nodes))
	}
	over.Store(true)
	running.Wait()
	if err = errors.Join(append(failures, err)...); err != nil {
		return nil, err
	}
	return runs, audit(ctx, c.Host(0), runs)
}

// drive runs applications until the fault is over, and enough of them have got answers after it. So a driver that never comes back to the
// cluster fails the trial, when trialTime ends its interpreter.
func (x *trial) drive(in interpreter, a *author, over *atomic.Bool) (runs []run, err error) {
	for left := x.applications; left > 0; {
		counts := over.Load()
		r, err := execute(in, a.draw())
		if err != nil {
			return nil, err
		}
		runs = append(runs, r)
		if sliceutil.All(r.seen, outcome.failed) {
			time.Sleep(100 * time.Millisecond) // a driver without a connection fails at once
		} else if counts {
			left--
		}
	}
	return runs, nil
}

// execute runs and judges an application.
func execute(in interpreter, app application) (r run, err error) {
	r.application = app
	for _, s := range app.steps {
		seen, err := in.execute(s)
		if err != nil {
			return r, err
		}
		r.seen = append(r.seen, seen...)
	}
	r.judgeSeen("", r.seen)
	return r, nil
}

func (r *run) judgeSeen(when string, seen []outcome) {
	if err := r.judge(seen); err != nil {
		r.wrong = fmt.Errorf("%s%s: %w\n%s", r.kind, when, err, r.describe(seen))
	}
}

// audit repeats the last read of each application that writes, through a new session. It finds the writes that were lost or repeated
// later, and judges the applications whose own read has failed.
func audit(ctx context.Context, host string, runs [][]run) error {
	var in interpreter
	if err := persist(ctx, func() (err error) {
		in, err = openGocql(ctx, host)
		return err
	}); err != nil {
		return err
	}
	defer in.close()
	for _, own := range runs {
		for i := range own {
			r := &own[i]
			if !r.audited || r.wrong != nil {
				continue
			}
			var read []outcome
			if err := persist(ctx, func() (err error) {
				if read, err = in.execute(r.lastCall()); err == nil && read[0].failed() {
					err = errors.New(read[0].Error)
				}
				return err
			}); err != nil {
				return fmt.Errorf("reading after the fault: %w", err)
			}
			r.judgeSeen(", read again at the end", slices.Concat(r.seen[:len(r.seen)-1], read))
		}
	}
	return nil
}
