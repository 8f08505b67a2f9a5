package refill

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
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
	// graceless is set if the table has gc_grace_seconds = 0. Its owner has accepted that a replica which lacks a tombstone keeps the row.
	graceless bool
	// othersMissed holds the other replicas' records of missed writes, and missed adds this node's records for the current row.
	othersMissed, missed missed.Spans
	// Rows that the node cannot recognize have arrived until these times, in Unix milliseconds. Without a repair after keepUntil, all rows
	// stay. Without a repair after askUntil, only an operator may have rows removed.
	keepUntil, askUntil int64
	// mustAsk is set once the comparison wants to remove a doubtful row.
	mustAsk bool
}

// prune removes the deleted rows of a range. Fetching cannot delete them if the other replicas have already purged the tombstones.
func (w *filling) prune(ctx context.Context, r token.Range, sources []*ring.Node) (finish func() error, err error) {
	p := &pruning{filling: w, replicas: len(w.Placement(w.table).Replicas(r.End)), graceless: w.table.Options.GCGraceSeconds == 0}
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
		Deleting: func(at token.Token, timestamp int64) { p.mustAsk = p.mustAsk || p.doubts(p.testimony(at), timestamp) },
		Updates:  w.ByAge(w.table) || w.table.Counter, // a counter's cell is a sum of many updates
	}
	// Some timestamps do not show whether a row is old or new. If a second replica has lost rows, such a row may be a write that a quorum has
	// acknowledged, and only an operator may have it removed.
	timeless := len(p.witnesses) == p.replicas-1 || !schema.IsSystem(w.table.Keyspace)
	rules := coordinator.Pruning{Spared: spared, Timeless: timeless, Begin: func() error { return p.begin(ctx) }}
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
	if p.askUntil = own.Untraced; p.imports.unknown == own.Unkept && !p.ByAge(p.table) {
		p.keepUntil = own.Unkept
	} else {
		p.askUntil = max(p.askUntil, p.imports.unknown)
	}
	for _, n := range sources {
		theirs, err := p.others.Arrivals(ctx, n, p.table)
		if err != nil {
			return err
		}
		// This node has fetched the rows of a replica that is no witness, but cannot read that replica's record of each row.
		if ring.Has(p.lacking, n.ID) {
			p.othersMissed, p.askUntil = append(p.othersMissed, theirs.Missed...), max(p.askUntil, theirs.Imported, theirs.Backdated, theirs.Untraced)
			continue
		}
		// A witness may have relayed a write from another data center, and is then alone in knowing that it was not confirmed.
		p.othersMissed = append(p.othersMissed, slices.DeleteFunc(theirs.Missed, func(s missed.Span) bool { return s.Copies > 0 })...)
		if _, known := p.purged[n.ID]; !known {
			if p.purged[n.ID], err = p.others.Purged(ctx, n, p.table); err != nil {
				return err
			}
		}
		p.witnesses = append(p.witnesses, n)
	}
	// Whoever restores a node or gives tombstones no grace has accepted that deleted rows may return, but not that rows are lost.
	if p.graceless || !p.NeedsConsent(p.table) {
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

// spread returns the time in Unix milliseconds before which all writes have reached the witnesses by a repair.
func (p *pruning) spread(t testimony) int64 {
	return t.repaired - autorepair.Slack(p.table).Milliseconds()
}

// restsOnAge reports whether rows may count as deleted although no repair has shown them to the witnesses.
func (p *pruning) restsOnAge(t testimony) bool { return p.graceless || t.before/1000 > p.spread(t) }

// reportsFrom returns the time in Unix milliseconds from which the records of missed writes count. They count even if the table waits for
// repairs, because it may have had other settings, and so no record of backdated writes, when a row arrived.
func (p *pruning) reportsFrom(t testimony) int64 {
	if p.restsOnAge(t) {
		return p.spread(t)
	}
	return t.repaired
}

// isMissed reports whether all witnesses were missing writes with a timestamp.
func (p *pruning) isMissed(t testimony, timestamp int64) bool {
	return p.missed.Covers(timestamp, t.silent, p.reportsFrom(t))
}

// doubts reports whether data that the witnesses lack may never have reached them. The node's own tables do not wait for an operator
// because of a write that is merely unconfirmed.
func (p *pruning) doubts(t testimony, timestamp int64) bool {
	// No replica watches a write that two have acknowledged.
	unconfirmed := t.silent > 1 && (p.restsOnAge(t) || timestamp >= row.Timeless) || p.missed.Doubts(timestamp, p.reportsFrom(t))
	return t.lacksRepairAfter(p.askUntil) || p.isMissed(t, timestamp) || unconfirmed && !schema.IsSystem(p.table.Keyspace)
}

// keeps reports whether doubtful data stay.
func (p *pruning) keeps(t testimony, timestamp int64) bool {
	if p.verdict == keepRows {
		return p.doubts(t, timestamp)
	}
	return p.isMissed(t, timestamp) && (p.graceless || !p.NeedsConsent(p.table))
}

// late implements answer.Spared.Late.
func (p *pruning) late(ctx context.Context, in *answer.Partition, r row.Row, static bool) ([]int64, error) {
	t := p.testimony(in.Token)
	if static {
		r.Clustering = nil
	}
	late, err := p.Backdated(ctx, t.before, p.table.ID, in.Key, &r)
	if err != nil {
		return nil, err
	}
	p.missed = slices.Concat(p.othersMissed, p.Arrivals(p.table).Missed) // reports keep coming during a long comparison
	for _, at := range appendTimestamps(nil, &r) {
		if p.keeps(t, at) {
			late = append(late, at)
		}
	}
	imported, err := p.imports.timestamps(p.spread(t)*1000, in.Key, r.Clustering, static)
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
	case p.mustAsk && p.verdict == undecided:
		return errDoubt
	case p.removals == 0:
		if err := p.Pruning(ctx, p.table); err != nil {
			return err
		}
	}
	p.removals++
	return nil
}
