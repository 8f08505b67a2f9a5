package cluster

import (
	"context"
	"errors"
	"sync"

	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// peerEvents fetches other nodes' records of truncations, drops and repairs, and asks each node only once. The node creates a new
// peerEvents whenever it copies data for a move or fetches lost rows. The type implements refill.Others. Several goroutines may use it for
// different nodes.
type peerEvents struct {
	*core
	// mu guards the map "heard". The mutex is also held while another node's records are merged into this node's records.
	mu    sync.Mutex
	heard map[schema.UUID]tableevents.Records
}

func (h *peerEvents) ask(ctx context.Context, of *ring.Node) (tableevents.Records, error) {
	h.mu.Lock()
	theirs, ok := h.heard[of.ID]
	if h.mu.Unlock(); ok {
		return theirs, nil
	}
	theirs, err := h.events.Fetch(ctx, h.coord, of)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.events.Learn(theirs); err != nil {
		return nil, err
	}
	if h.heard == nil {
		h.heard = map[schema.UUID]tableevents.Records{}
	}
	h.heard[of.ID] = theirs
	return theirs, nil
}

// Learn implements mover.Learner.
func (h *peerEvents) Learn(ctx context.Context, from *ring.Node, keyspace string, ranges token.Ranges) error {
	theirs, err := h.ask(ctx, from)
	h.mu.Lock()
	defer h.mu.Unlock()
	unconfirmed := theirs.Unconfirmed()
	for i := range unconfirmed { // their confirmation will not reach this node, so the next repair must end the doubt
		unconfirmed[i].At = h.clock.Trusted().UnixMilli()
	}
	for _, t := range tablesOf(h.Schema(), keyspace) {
		err = errors.Join(err, h.events.Inherit(theirs, t.ID, ranges), h.events.NoteMissed(t.ID, 0, append(theirs.Missed(t.ID), unconfirmed...)...))
	}
	return err
}

// HasBackdated implements mover.Learner.
func (h *peerEvents) HasBackdated(from *ring.Node, t *schema.Table, r token.Range) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.events.HasBackdatedOn(h.heard[from.ID], t, r)
}

// NoteUntraced implements mover.Learner.
func (h *peerEvents) NoteUntraced(t *schema.Table) error {
	return h.events.NoteAbout(tableevents.Untraced, t.ID)
}

// Inherit implements refill.Others.
func (h *peerEvents) Inherit(ctx context.Context, from *ring.Node, keyspace string, r token.Range) error {
	if err := h.Learn(ctx, from, keyspace, token.Ranges{r}); err != nil {
		return err
	}
	return h.replica.InheritAsIs(ctx, h.coord, from, keyspace, token.Ranges{r})
}

// Purged implements refill.Others.
func (h *peerEvents) Purged(ctx context.Context, of *ring.Node, t *schema.Table) (refill.Purged, error) {
	theirs, err := h.ask(ctx, of)
	return h.events.PurgedOn(theirs, t), err
}

// Arrivals implements refill.Others.
func (h *peerEvents) Arrivals(ctx context.Context, of *ring.Node, t *schema.Table) (refill.Arrivals, error) {
	theirs, err := h.ask(ctx, of)
	return arrivalsIn(theirs, t), err
}

func arrivalsIn(f tableevents.Records, t *schema.Table) refill.Arrivals {
	a := refill.Arrivals{
		Imported: f.Millis(tableevents.Imported, t.ID), Unkept: f.Millis(tableevents.ImportUnkept, t.ID),
		Backdated: f.Millis(tableevents.Backdated, t.ID), Untraced: f.UntracedUntil(t.ID), Missed: append(f.Missed(t.ID), f.Unconfirmed()...),
	}
	if t.View != nil { // its rows have the timestamps of the base table's rows
		a.Missed = append(a.Missed, f.Missed(t.View.Base)...)
	}
	return a
}
