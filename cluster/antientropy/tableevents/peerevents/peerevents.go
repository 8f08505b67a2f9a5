// Package peerevents fetches other nodes' records of truncations, drops and repairs, and merges them into this node's records.
package peerevents

import (
	"context"
	"errors"
	"sync"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Options name what a Fetcher needs.
type Options struct {
	Cluster     *ringview.View
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Events      *tableevents.Log
}

// New returns a Fetcher that has asked no node yet.
func New(o Options) *Fetcher {
	return &Fetcher{opts: needs.All(o)}
}

// Fetcher fetches other nodes' records of truncations, drops and repairs, and asks each node only once. The node creates a new
// Fetcher whenever it copies data for a move or fetches lost rows. The type implements refill.Others. Several goroutines may use it for
// different nodes.
type Fetcher struct {
	opts Options
	// mu guards the map "heard". The mutex is also held while another node's records are merged into this node's records.
	mu    sync.Mutex
	heard map[schema.UUID]tableevents.Records
}

// Ask returns another node's records. The first call for a node fetches them, and merges them into this node's records.
func (h *Fetcher) Ask(ctx context.Context, of *ring.Node) (tableevents.Records, error) {
	h.mu.Lock()
	theirs, ok := h.heard[of.ID]
	if h.mu.Unlock(); ok {
		return theirs, nil
	}
	theirs, err := h.opts.Events.Fetch(ctx, h.opts.Coordinator, of)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.opts.Events.Learn(theirs); err != nil {
		return nil, err
	}
	if h.heard == nil {
		h.heard = map[schema.UUID]tableevents.Records{}
	}
	h.heard[of.ID] = theirs
	return theirs, nil
}

// Learn implements mover.Learner.
func (h *Fetcher) Learn(ctx context.Context, from *ring.Node, keyspace string, ranges token.Ranges) error {
	theirs, err := h.Ask(ctx, from)
	h.opts.Events.InheritForgotten(theirs)
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range localdata.TablesOf(h.opts.Cluster.Schema(), keyspace) {
		err = errors.Join(err, h.opts.Events.Inherit(theirs, t.ID, ranges))
		// This node was down while it waited for its turn. It must never repeat that TRUNCATE, because its rows come from after it.
		if missed := h.opts.Events.MissedTruncation(t.ID); missed != nil && h.opts.Cluster.Joining() {
			err = errors.Join(err, h.opts.Events.NoteCaughtUp([]schema.UUID{t.ID}, missed, nil))
		}
	}
	return err
}

// LearnMarks implements mover.Learner.
func (h *Fetcher) LearnMarks(ctx context.Context, from *ring.Node) error {
	theirs, err := h.Ask(ctx, from)
	h.opts.Events.InheritForgotten(theirs) // the source may have crashed during the copy
	return err
}

// Inherit implements refill.Others.
func (h *Fetcher) Inherit(ctx context.Context, from *ring.Node, keyspace string, r token.Range) error {
	if err := h.Learn(ctx, from, keyspace, token.Ranges{r}); err != nil {
		return err
	}
	return h.opts.Replica.InheritAsIs(ctx, h.opts.Coordinator, from, keyspace, token.Ranges{r})
}
