package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// compareAhead is a margin for clock skew: data that expire within this time are left out of the comparison. A node whose clock is
	// ahead may already have turned such data into tombstones.
	compareAhead = time.Minute
	readAhead    = 64 << 10 // bytes for each SSTable
)

// This method checks that each node holds the expected live rows in its token ranges. The expected rows are the merge of the source
// SSTables of all replicas. The roles are not compared, because a restore merges them with the cluster's own roles.
func (r *restorer) compare(ctx context.Context, tables []*schema.Table) error {
	var differences []error
	var all row.Tally
	for _, t := range tables {
		if t.Keyspace == authKeyspace {
			continue
		}
		total, differ, err := r.compareTable(ctx, t)
		if err != nil {
			return fmt.Errorf("comparison of %s.%s: %w\nRepeat it with --compare-only", t.Keyspace, t.Name, err)
		}
		if differences = append(differences, differ...); len(differ) == 0 {
			r.Report.printf("%s.%s: %d partitions with %d rows, equal on each replica", t.Keyspace, t.Name, total.Partitions, total.Rows)
		}
		all.Add(total)
	}
	if len(differences) > 0 {
		return fmt.Errorf("the cluster differs from the folders:\n%w\nIf no client has written to these tables, truncate them and migrate again", errors.Join(differences...))
	}
	r.Report.printf("All %d rows are equal in the folders and in the cluster", all.Rows)
	return nil
}

func (r *restorer) compareTable(ctx context.Context, t *schema.Table) (total row.Tally, differences []error, err error) {
	if r.current.Table(t.Keyspace, t.Name) == nil {
		return total, []error{fmt.Errorf("%s.%s does not exist", t.Keyspace, t.Name)}, nil
	}
	shares, err := r.cluster.spansOf(t.Keyspace)
	if err != nil {
		return total, nil, err
	}
	now := time.Now().Add(compareAhead).Unix()
	var latest int64
	if r.cluster.keepsLateExpiry() {
		latest = row.NoLocal
	}
	states := make([]operations.RestoreState, len(shares))
	asked := make(chan error, 1)
	go func() {
		asked <- r.cluster.each(func(i int, n *node) error {
			return n.Call(ctx, admin.RestoreVerb.Name, operations.RestoreStep{RestoreTarget: r.target(t, n), Step: operations.RestoreTally, Now: now, Latest: latest}, &states[i])
		})
	}()
	want := make([]row.Tally, len(shares))
	total, err = r.tally(ctx, t, now, max(latest, row.LastExpiry), shares, want)
	if err = errors.Join(err, <-asked); err != nil {
		return total, nil, err
	}
	for i, s := range states {
		if got := (row.Tally{Partitions: s.Partitions, Rows: s.Rows, Sum: s.Sum}); got != want[i] {
			differences = append(differences, fmt.Errorf("%s.%s on node %s: %d rows with checksum %016x, expected %d with %016x",
				t.Keyspace, t.Name, r.cluster.nodes[i].address, got.Rows, got.Sum, want[i].Rows, want[i].Sum))
		}
	}
	return total, differences, nil
}

// This method merges the SSTables of table t, and returns the row count of the whole table. It also counts parts of the table: the rows in
// the token ranges shares[i] are added to of[i]. The slices "shares" and "of" must have equal length.
func (r *restorer) tally(ctx context.Context, t *schema.Table, now, latest int64, shares []spans, of []row.Tally) (total row.Tally, err error) {
	var sources []row.Source
	for i := range r.manifest.SSTables {
		x := &r.manifest.SSTables[i]
		if x.TableID != t.ID {
			continue
		}
		owned, err := parseSpans(r.partitioner, r.manifest.Spans[x.Host][t.Keyspace])
		if err != nil {
			return total, err
		}
		reader, err := x.open(vfs.OS{}, x.dir, t)
		if err != nil {
			return total, err
		}
		defer reader.Close()
		projection, err := reader.Project(t)
		if err != nil {
			return total, err
		}
		sources = append(sources, within{projection.StreamAhead(sstable.All(), readAhead), owned})
	}
	if len(sources) == 0 {
		return total, nil
	}
	layout := row.NewLayout(t)
	it, told := merge.Rows(ctx, layout, merge.Sources(layout, sources)), time.Now()
	err = row.EachTally(it, t, now, latest, func(p row.Tally) {
		total.Add(p)
		for i, share := range shares {
			if share.contain(it.Token(), it.Token()) {
				of[i].Add(p)
			}
		}
		if time.Since(told) >= reportEvery {
			told = time.Now()
			r.Report.printf("%s.%s: %d rows compared", t.Keyspace, t.Name, total.Rows)
		}
	})
	return total, err
}

// The type "within" is a row.Source that returns only the partitions in the given token ranges.
type within struct {
	row.Source
	spans spans
}

// Next implements row.Source.
func (w within) Next() *row.Partition {
	for {
		if p := w.Source.Next(); p == nil || w.spans.contain(p.Token, p.Token) {
			return p
		}
	}
}
