package migration

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// rowsAtOnce is the number of rows after which a comparison saves its position.
const rowsAtOnce = 1000

// verify compares all rows of this node's primary ranges in both clusters. A row that still differs after it was reconciled is remembered
// (see openKeys), and is compared again later.
func (r *run) verify(ctx context.Context, state *metadata.State) {
	sh := r.shareOf(state)
	r.progress.begin(0, 0)
	ready := func() error {
		_, err := r.askAll(ctx, question{Ask: askReady})
		return err
	}
	// All nodes are asked twice whether they are ready. Once a node has answered the first time, it tracks the rows that its new writes
	// may leave different. Once it has answered the second time, none of its earlier writes is still on its way.
	if !persist(ctx, &r.working, func() error { return cmp.Or(ready(), r.checkOrigin(ctx, r.record()), r.measureClocks(ctx)) }) ||
		!r.awaitCensus(ctx, state) || backoff.Sleep(ctx, inFlightTime) != nil || !persist(ctx, &r.working, ready) {
		return
	}
	for piece := range sh.pieces() {
		rd := sh.read(piece)
		if !r.workOn(ctx, rd, func() error {
			from := *rd
			from.Now = r.now()
			return r.compare(ctx, &from, func(at *request.Position, rows int64) {
				rd.After = cmp.Or(at, rd.After)
				r.working.set(nil)
				r.progress.advance(sh.done(piece, rd.After), rows)
			})
		}) {
			return
		}
	}
	r.verified.Store(state.Migration.Pass)
}

// This method compares the rows that a read selects in both clusters. A difference may be caused merely by a write in progress, so a
// differing row is read again before it is reconciled.
//
// The callback "reached" is set only during a comparison of all rows. The callback then receives progress reports, and the read from the
// origin is throttled.
func (r *run) compare(ctx context.Context, rd *request.Read, reached func(at *request.Position, rows int64)) error {
	j, err := r.judgeOf(ctx, rd.Table)
	if err != nil {
		return err
	}
	pace, isPass := r.pacer(ctx), reached != nil
	if !isPass {
		pace, reached = func(int, time.Duration) {}, func(*request.Position, int64) {}
	}
	here, err := r.scanHere(ctx, *rd)
	if err != nil {
		return err
	}
	defer here.Close()
	there, err := r.origin.Scan(ctx, rd, cql.All, pace)
	if err != nil {
		return err
	}
	defer there.Close()
	var reconciliations errgroup.Group
	reconciliations.SetLimit(reconcilers / 2)
	var rows int64
	var signs metadata.Flaws
	record := r.record()
	err = eachPair(rd.Table, here, there, func(at *cursor, ours, theirs *row.Row) error {
		if more := signsIn(record, at.at, ours, theirs); more&^signs != 0 {
			if err := r.noteFlaws(ctx, rd.Table, more); err != nil {
				return err
			}
			signs |= more
		}
		if !j.equal(at.at, ours, theirs) {
			k := &openKey{scope: at.at.clone()}
			reconciliations.Go(func() error {
				if found, err := r.reconcileKey(ctx, k); found != 0 {
					r.reopen(k.scope, reason{suspect: isPass})
				} else if err != nil {
					r.reopen(k.scope, reason{inFlight: inFlightTime})
				}
				return nil
			})
		}
		if rows++; rows >= rowsAtOnce && !at.at.static {
			reached(at.position(), rows)
			rows = 0
		}
		return nil
	})
	if err = cmp.Or(reconciliations.Wait(), err); err == nil {
		reached(nil, rows)
	}
	return err
}
