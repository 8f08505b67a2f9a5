package refill

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Purged describes which tombstones one replica may have purged at a token. It may have purged those from before the time "before", in Unix
// seconds. The token's last repair began at the time "repaired", in Unix milliseconds. A nil function means that no cutoff is known.
type Purged func(token.Token) (before, repaired int64)

// Arrivals describes the rows of a table that a replica has got although the other replicas may never have had them. Its times are in Unix
// milliseconds, and 0 means never.
type Arrivals struct {
	// Imported is the time of the last import, and Unkept that of the last import which needed no snapshot.
	Imported, Unkept int64
	// Backdated is the time of the last write whose timestamp does not show when it has arrived.
	Backdated int64
	// Untraced is the time until which such rows have arrived whose record the replica lacks.
	Untraced int64
	Missed   missed.Spans
}

// pruning decides which rows of one range are deleted rows that survive because this node has lost their tombstones.
type pruning struct {
	*filling
	// witnesses are the other replicas that have lost nothing, and replicas is the number of all replicas.
	witnesses []*ring.Node
	replicas  int
	// byAge is set if the table purges tombstones without a repair.
	byAge bool
	// missed holds the missed writes of the other replicas that have lost rows.
	missed missed.Spans
	// Rows that the node cannot recognize have arrived until these times, in Unix milliseconds. Without a repair after keepUntil, all rows
	// stay. Without a repair after askUntil, only an operator may have rows removed.
	keepUntil, askUntil int64
	// mustAsk is set once the comparison has met a row to which askUntil applies.
	mustAsk bool
}

// prune removes the deleted rows of a range. Fetching cannot delete them if the other replicas have already purged the tombstones.
func (w *filling) prune(ctx context.Context, r token.Range, sources []*ring.Node) (finish func() error, err error) {
	p := &pruning{filling: w, replicas: len(w.Placement(w.table).Replicas(r.End)), byAge: w.ByTime || w.table.Options.GCGraceSeconds == 0}
	if err := p.gather(ctx, sources); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(p.witnesses, func(n *ring.Node) bool { return w.purged[n.ID] != nil }) {
		return nil, nil
	}
	spared := answer.Spared{
		From: func(at token.Token) int64 { return p.testimony(at).before },
		Late: func(in *answer.Partition, x *row.Row, static bool) ([]int64, error) {
			return p.late(ctx, in, *x, static)
		},
		Updates: p.byAge || w.table.Counter, // a counter's cell is a sum of many updates
	}
	// Some timestamps do not show whether a row is old or new. Such a row may be removed only if no other replica has lost rows. A new row
	// that a quorum has acknowledged is then certain to be on another replica too, so that row is not removed.
	rules := coordinator.Pruning{Spared: spared, Timeless: len(p.witnesses) == p.replicas-1, Begin: func() error { return p.begin(ctx) }}
	return w.Coordinator.Prune(ctx, w.table, request.Between(r), p.witnesses, rules)
}

// gather collects the records of this node and of the other replicas.
func (p *pruning) gather(ctx context.Context, sources []*ring.Node) (err error) {
	own := p.Arrivals(p.table)
	if p.imports == nil {
		if p.imports, err = openImports(ctx, p.Engine.Snapshots(), p.table, own.Imported); err != nil {
			return err
		}
	}
	if p.askUntil = own.Untraced; p.imports.unknown == own.Unkept {
		p.keepUntil = own.Unkept
	} else {
		p.askUntil = max(p.askUntil, p.imports.unknown)
	}
	for _, n := range sources {
		// This node has fetched the rows of a replica that is no witness, but cannot read that replica's record of each row.
		if ring.Has(p.lacking, n.ID) {
			theirs, err := p.others.Arrivals(ctx, n, p.table)
			if err != nil {
				return err
			}
			p.missed, p.askUntil = append(p.missed, theirs.Missed...), max(p.askUntil, theirs.Imported, theirs.Backdated, theirs.Untraced)
			continue
		}
		if _, known := p.purged[n.ID]; !known {
			if p.purged[n.ID], err = p.others.Purged(ctx, n, p.table); err != nil {
				return err
			}
		}
		p.witnesses = append(p.witnesses, n)
	}
	// Whoever restores a node or lets tombstones go without a repair has accepted that deleted rows may return, but not that rows are lost.
	if p.byAge || !p.NeedsConsent(p.table) {
		p.keepUntil, p.askUntil = max(p.keepUntil, p.askUntil), 0
	}
	return nil
}

// testimony is what the witnesses know about a token.
type testimony struct {
	// before is the timestamp below which a row that they lack counts as deleted, or 0 if none does.
	before int64
	// repaired is the time of the last repair, in Unix milliseconds.
	repaired int64
	// silent counts the replicas that cannot testify, including this node.
	silent int
}

func (p *pruning) testimony(at token.Token) testimony {
	t := testimony{silent: p.replicas}
	for _, n := range p.witnesses {
		if p.purged[n.ID] == nil {
			continue
		}
		if before, repaired := p.purged[n.ID](at); before > 0 {
			t = testimony{max(t.before, before*1e6), max(t.repaired, repaired), t.silent - 1}
		}
	}
	// If the lost tombstones are too young to be purged, the fetch has brought them back. But a source that has lost rows too may have sent
	// deleted rows of any age.
	fetched := t.before/1e6 <= p.gap.Since && len(p.lacking) == 0
	if fetched || t.lacksRepairAfter(p.keepUntil) {
		t.before = 0
	}
	return t
}

func (t testimony) lacksRepairAfter(millis int64) bool { return millis > 0 && t.repaired <= millis }

// late implements answer.Spared.Late.
func (p *pruning) late(ctx context.Context, in *answer.Partition, r row.Row, static bool) ([]int64, error) {
	t := p.testimony(in.Token)
	p.mustAsk = p.mustAsk || t.lacksRepairAfter(p.askUntil)
	if static {
		r.Clustering = nil
	}
	late, err := p.Backdated(ctx, t.before, p.table.ID, in.Key, &r)
	if err != nil {
		return nil, err
	}
	spread := t.repaired - autorepair.Slack(p.table).Milliseconds()
	if p.byAge {
		spans := slices.Concat(p.missed, p.Arrivals(p.table).Missed) // reports keep coming during a long comparison
		late = append(late, slices.DeleteFunc(appendTimestamps(nil, &r), func(at int64) bool { return !spans.Covers(at, t.silent, spread) })...)
	}
	imported, err := p.imports.timestamps(spread*1000, in.Key, r.Clustering, static)
	return slices.Sorted(slices.Values(append(late, imported...))), err
}

// appendTimestamps appends the timestamps of the marker and the cells of a row, which may be nil.
func appendTimestamps(to []int64, r *row.Row) []int64 {
	if r == nil {
		return to
	}
	for i := range r.Cells {
		to = append(to, r.Cells[i].Timestamp)
	}
	return append(to, r.Liveness.Timestamp)
}

// begin implements coordinator.Pruning.Begin.
func (p *pruning) begin(ctx context.Context) error {
	switch {
	case p.Arrivals(p.table).Imported != p.imports.last:
		return errNewImport
	case p.mustAsk && !p.settled:
		return errDoubt
	case p.removals == 0:
		if err := p.Pruning(ctx, p.table); err != nil {
			return err
		}
	}
	p.removals++
	return nil
}
