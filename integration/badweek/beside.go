package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
)

// This file has the steps that other operators and cron jobs take at the same time as the step of the plan. They change no row
// of the model. Any of them may fail, because that step may have stopped their node, but the week's checks must hold all the same.

// sideStep is one of those steps.
type sideStep struct {
	name string
	// fits reports whether a careful operator could take the step beside one of a kind. Nil means beside all.
	fits func(*kind) bool
	run  func(*colleague) error
}

var sideSteps = []sideStep{
	{"flush", nil, func(c *colleague) error { return c.node.call("flush", operations.Names{}, nil) }},
	{"compact", nil, func(c *colleague) error { return c.node.call("compact", operations.Names{Keyspace: keyspace}, nil) }},
	{"snapshot", nil, (*colleague).snapshot},
	{"repair", nil, func(c *colleague) error {
		return repairOn(c.node, operations.RepairOptions{Names: operations.Names{Keyspace: keyspace}, PrimaryRange: true})
	}},
	// After a join without data, a cleanup before the repair deletes the only copies, in Cassandra too.
	{"cleanup", func(k *kind) bool { return k.name != "barejoin" }, func(c *colleague) error {
		return c.node.call("cleanup", operations.Names{Keyspace: keyspace}, nil)
	}},
	// The other steps rely on their snapshots, and on the automatic ones.
	{"clearsnapshot", func(k *kind) bool { return k.name == "backup" || k.name == "restore" }, func(c *colleague) error {
		return c.node.call("clearsnapshot", admin.ClearArguments{All: true}, nil)
	}},
	{"index", changesSchema, func(c *colleague) error {
		return c.send("CREATE INDEX IF NOT EXISTS side ON week.locks (v)"+pick(c.rand, []string{"", " USING 'sai'"}), "DROP INDEX IF EXISTS week.side")
	}},
	{"table", changesSchema, func(c *colleague) error {
		return c.send(fmt.Sprintf("CREATE KEYSPACE IF NOT EXISTS side WITH replication = {'class': 'NetworkTopologyStrategy', '%s': 3}", firstDC),
			"CREATE TABLE IF NOT EXISTS side.t (k int PRIMARY KEY)", "INSERT INTO side.t (k) VALUES (1)", "TRUNCATE side.t", "DROP KEYSPACE IF EXISTS side")
	}},
}

// changesSchema reports whether the schema may change beside a step, which it may not while versions are mixed.
func changesSchema(k *kind) bool { return k.needs&current != 0 }

// colleague takes one side step, with a chance and connections of its own.
type colleague struct {
	node    *node // a copy, because the step of the plan changes the original
	rand    *rand.Rand
	session session
}

func (c *colleague) send(statements ...string) error {
	for _, text := range statements {
		if _, err := c.session.query(c.node.address, cql.One, text); err != nil {
			return err
		}
	}
	return nil
}

func (c *colleague) snapshot() error {
	tag := fmt.Sprint("side", c.rand.Uint32())
	if err := c.node.call("snapshot", admin.SnapshotArguments{Tag: tag}, nil); err != nil {
		return err
	}
	return c.node.call("clearsnapshot", admin.ClearArguments{Tag: tag}, nil)
}

// beside starts one or two side steps, if the week has those. The result waits for their end, and removes what they have left.
func (w *week) beside(s step) (finish func()) {
	if !w.crowded || len(w.running()) == 0 || s.kind == &closing {
		return func() {}
	}
	r, ended, schema := rand.New(rand.NewPCG(s.seed, 4)), make(chan struct{}), false
	fitting := slices.DeleteFunc(slices.Clone(sideSteps), func(x sideStep) bool { return x.fits != nil && !x.fits(s.kind) })
	for range 1 + r.IntN(2) {
		side := pick(r, fitting)
		c := &colleague{new(*pick(r, w.running())), rand.New(rand.NewPCG(r.Uint64(), 0)), session{}}
		schema = schema || side.name == "index" || side.name == "table"
		w.colleagues.Go(func() {
			defer c.session.close()
			for _, within := range []time.Duration{50 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second} {
				select {
				case <-ended:
					return
				case <-time.After(time.Duration(c.rand.Int64N(int64(within)))):
					w.note("  beside it, %s on %v: %v", side.name, c.node, side.run(c))
				}
			}
		})
	}
	return func() {
		close(ended)
		if w.colleagues.Wait(); schema {
			w.define("DROP INDEX IF EXISTS week.side", "DROP KEYSPACE IF EXISTS side")
		}
	}
}
