package report

import (
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/table"
)

// Estimates implements system.Source. Tools such as Spark use the estimates to split a full scan.
//
// Source: org.apache.cassandra.db.SizeEstimatesRecorder, which counts SSTables every five minutes. Here memtables count
// too, and partitions are assumed to be spread evenly over the node's ranges.
func (s systemSource) Estimates() (out []system.Estimate) {
	st := s.rep.opts.Cluster.State()
	near := sliceutil.Filter(st.Topology.Nodes(), func(x *ring.Node) bool { return x.DC == s.rep.opts.Self.DC })
	var local []token.Range
	for _, r := range ring.New(near).Ranges() {
		if r.Node.ID == s.rep.opts.Self.ID {
			local = append(local, r.Range)
		}
	}
	for _, t := range s.rep.opts.Engine.Tables() {
		p := st.Placements.Of(t.Keyspace)
		if p == nil || p.Strategy.Kind == ring.Local {
			continue
		}
		e, err := s.rep.estimateOf(t, p)
		if err != nil {
			continue // it was dropped meanwhile
		}
		var primary []token.Range
		for _, r := range st.Topology.Ranges() {
			if p.Replicas(r.End)[0].ID == s.rep.opts.Self.ID {
				primary = append(primary, r.Range)
			}
		}
		out = e.appendRanges(out, "primary", primary, s.rep.opts.Partitioner)
		out = e.appendRanges(out, "local_primary", local, s.rep.opts.Partitioner)
	}
	return out
}

// estimate is the size of a table on one node.
type estimate struct {
	table      *schema.Table
	partitions float64
	mean       int64   // mean partition size in bytes
	share      float64 // the fraction of the ring that the node holds
}

func (rep *Reporter) estimateOf(t *schema.Table, p *ring.Placement) (*estimate, error) {
	stats, err := rep.opts.Engine.TableStats(t.ID)
	if err != nil {
		return nil, err
	}
	e := &estimate{table: t, partitions: float64(stats.EstimatedPartitionCount)}
	for x, share := range p.Shares(rep.opts.Partitioner) {
		if x.ID == rep.opts.Self.ID {
			e.share = share
		}
	}
	bytes, count := 0.0, 0.0
	err = rep.opts.Store.EachLive(t, func(f *table.File) {
		sizes := f.Reader().Statistics().Stats.Partitions()
		bytes, count = bytes+sizes.Mean()*float64(sizes.Count()), count+float64(sizes.Count())
	})
	if count == 0 {
		bytes, count = float64(stats.AllMemtablesLiveDataSize), e.partitions
	}
	if count > 0 {
		e.mean = int64(bytes / count)
	}
	return e, err
}

// appendRanges appends an estimate for each range. A range that wraps around is split in two.
func (e *estimate) appendRanges(out []system.Estimate, kind string, ranges []token.Range, by token.Partitioner) []system.Estimate {
	for _, r := range ranges {
		parts := []token.Range{r}
		if !r.Start.Less(r.End) && r.End != by.Min() {
			parts = []token.Range{{Start: r.Start, End: by.Min()}, {Start: by.Min(), End: r.End}}
		}
		for _, part := range parts {
			x := system.Estimate{Keyspace: e.table.Keyspace, Table: e.table.Name, Kind: kind, Start: by.Format(part.Start), End: by.Format(part.End)}
			if e.share > 0 {
				x.Partitions, x.MeanSize = int64(e.partitions*by.Share(part)/e.share+0.5), e.mean
			}
			out = append(out, x)
		}
	}
	return out
}
