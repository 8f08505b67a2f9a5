package coordinator

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// ErrLacking means that a replica refuses a request because it has lost rows that the request needs. The replica has done nothing, so the
// coordinator asks another replica. Nodes recognize the error by its text.
var ErrLacking = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the replica has lost rows and does not have them back yet; its log says why"}

// IsLacking reports whether err is ErrLacking, from this node or another.
func IsLacking(err error) bool {
	f, ok := errors.AsType[*messaging.Failure](err)
	return ok && *f == *ErrLacking
}

// Pruning says which rows Prune may remove.
type Pruning struct {
	// Spared describes the data that may never have reached the replicas with which Prune compares this node.
	Spared answer.Spared
	// Timeless makes Prune also remove rows whose timestamps do not show their age (see merge.Timeless), and cells that hide an
	// older version on the other replicas.
	Timeless bool
	// Begin is a callback that runs before each removal.
	Begin func() error

	// This set holds the hashes of data that only this node has, but whose age cannot be derived from their timestamps. If Prune finds
	// such data, it makes two passes. The first pass only records the hashes here, and the second pass may remove only the recorded data.
	doubted map[answer.Element]bool
	// This flag is true during the second pass of Prune.
	second bool
}

// Prune compares this node with other replicas, called witnesses, and removes old data that only this node has. The witnesses once had
// these data too. So the data must have been deleted, and their tombstones purged.
//
// The age of some data cannot be derived from their timestamps. Such data may be new writes that have not reached the witnesses yet. If
// Prune finds such data, it returns the function "finish", which the caller must call. That function waits until those writes have timed
// out, and removes the data that the witnesses still lack.
func (c *Coordinator) Prune(ctx context.Context, t *schema.Table, r request.KeyRange, witnesses []*ring.Node, p Pruning) (finish func() error, err error) {
	nodes := append([]*ring.Node{c.self}, witnesses...)
	pass := func() error {
		return c.Repair(ctx, &Repair{Table: t, Range: r, Pull: true, prune: &p, Among: func([]*ring.Node) ([]*ring.Node, error) { return nodes, nil }})
	}
	p.doubted = map[answer.Element]bool{}
	if err := pass(); err != nil || len(p.doubted) == 0 {
		return nil, err
	}
	p.second = true
	due := c.clock.Now().Add(2 * c.timeouts.Load().Write)
	return func() error {
		if err := c.sleep(ctx, max(due.Sub(c.clock.Now()), 0)); err != nil {
			return err
		}
		return pass()
	}, nil
}

// dropSurplus removes the old data that only this node has, in the part of the range that Prune has just compared. The parameter "has"
// holds a set of row hashes for each replica, beginning with this node.
func (r *repair) dropSurplus(has []map[answer.Element]bool, parts []*answer.Answer) error {
	var sides [2]*answer.Answer
	p := r.prune
	if p.second {
		has = slices.Concat([]map[answer.Element]bool{maps.Clone(has[0])}, has[1:])
		maps.DeleteFunc(has[0], func(e answer.Element, _ bool) bool { return !p.doubted[e] })
	}
	for i, side := range [][]map[answer.Element]bool{has[:1], has[1:]} {
		var picked []*answer.Answer
		for _, a := range parts {
			picked = append(picked, a.Pick(func(e answer.Element) bool {
				return slices.ContainsFunc(side, func(m map[answer.Element]bool) bool { return m[e] })
			}))
		}
		var err error
		if sides[i], err = answer.Merge(r.layout, picked, false); err != nil {
			return err
		}
	}
	if !p.second && p.Timeless {
		trial := p.Spared
		trial.Deleting = nil
		doubtful, err := answer.Surplus(r.layout, sides[0], sides[1], trial, true)
		if err != nil {
			return err
		}
		for e := range has[0] {
			if len(doubtful) > 0 && !slices.ContainsFunc(has[1:], func(m map[answer.Element]bool) bool { return m[e] }) {
				p.doubted[e] = true
			}
		}
	}
	ms, err := answer.Surplus(r.layout, sides[0], sides[1], p.Spared, p.second)
	if err != nil || len(ms) == 0 {
		return err
	}
	if err := p.Begin(); err != nil {
		return err
	}
	return r.c.fenced(r.p.Epoch, func() error { return r.c.local.ApplyDecided(stuck.BatchOrRepair, ms) })
}
