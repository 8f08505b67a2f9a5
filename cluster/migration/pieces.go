package migration

import (
	"context"
	"fmt"
	"hash/fnv"
	"math"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/storage/request"
)

// members returns the nodes that take part in the migration, which are all nodes of the ring that are not lost.
func members(s *metadata.State) []*ring.Node {
	return sliceutil.Filter(s.Topology.Nodes(), func(n *ring.Node) bool { return !s.IsLost(n.ID) })
}

// ringHash returns a hash of the ring. It changes whenever a node joins or leaves, and whenever a move of ranges begins or ends.
func ringHash(s *metadata.State) uint64 {
	h := fnv.New64a()
	_, _ = fmt.Fprint(h, s.LastMove, s.AtRest())
	for _, n := range members(s) {
		_, _ = fmt.Fprint(h, n.ID, len(n.Tokens))
	}
	return h.Sum64()
}

// tablesOf returns the tables of the given keyspaces. It leaves out materialized views, because this cluster builds them itself.
func tablesOf(s *schema.Snapshot, keyspaces []string) (out []*schema.Table) {
	for _, name := range keyspaces {
		if k := s.Keyspaces.At(name); k != nil {
			out = append(out, sliceutil.Filter(k.SortedTables(), func(t *schema.Table) bool { return t.View == nil })...)
		}
	}
	return out
}

// This type is one node's share of the copy or the comparison: all migrating tables in the node's primary ranges. One table in one range
// is called a piece. The pieces are ordered by range, and then by table. So the number of finished pieces measures the progress even if
// the tables differ in size.
type share struct {
	by     token.Partitioner
	ranges token.Ranges
	tables []*schema.Table
}

func (s *Service) shareOf(state *metadata.State) share {
	sh := share{by: s.node.Partitioner(), tables: tablesOf(state.Schema, state.Migration.Keyspaces)}
	for _, r := range state.Topology.Ranges() {
		if r.Node.ID == s.port.Self().ID {
			sh.ranges = append(sh.ranges, token.Union(sh.by, r.Range)...)
		}
	}
	return sh
}

func (s share) pieces() int { return len(s.ranges) * len(s.tables) }

func (s share) read(piece int) *request.Read {
	r := s.ranges[piece/len(s.tables)]
	rd := &request.Read{Table: s.tables[piece%len(s.tables)], Range: request.Between(r), BypassCache: true}
	rd.Range.End.Open = r.End == s.by.Max()
	return rd
}

// This method returns the finished fraction of this node's work. "piece" is the index of the current piece (one table in one range), and
// "at" is the position within that piece. A nil position means the beginning of the piece.
func (s share) done(piece int, at *request.Position) float64 {
	done := float64(piece)
	if r := s.ranges[piece/len(s.tables)]; at != nil && s.by.Share(r) > 0 {
		done += min(0.99, s.by.Share(token.Range{Start: r.Start, End: s.by.Token(at.Key)})/s.by.Share(r))
	}
	return done / float64(s.pieces())
}

// progress tracks how far this node has come with the copy or the comparison pass. It is safe for concurrent use.
type progress struct {
	mu    sync.Mutex // guards the rest
	began time.Time
	// These fields are the finished fraction of the work, from 0 to 1. The field "done" is the current fraction, and "first" is the
	// fraction at the moment when this node started or resumed the work.
	first, done float64
	rows        int64
}

func (p *progress) begin(done float64, rows int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began, p.first, p.done, p.rows = time.Now(), done, done, rows
}

func (p *progress) advance(done float64, rows int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done, p.rows = done, p.rows+rows
}

func (p *progress) show(into *operations.MigrationProgress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if into.Done, into.Rows = p.done, p.rows; p.done > p.first {
		into.SecondsLeft = int64(math.Ceil(time.Since(p.began).Seconds() * (1 - p.done) / (p.done - p.first)))
	}
}

// pacer returns a function that a scan of the origin calls after each page. The function sleeps long enough to keep the scan within the
// migration's rate limit.
func (r *run) pacer(ctx context.Context) func(bytes int, rest time.Duration) {
	last := time.Now()
	return func(bytes int, rest time.Duration) {
		// The errors are ignored, because reading the next page fails if ctx has ended. The rest counts toward the wait for the rate.
		limit := throttle.Average(r.record().Rate, last)
		_ = backoff.Sleep(ctx, rest)
		_ = limit.Wait(ctx, int64(bytes))
		last = time.Now()
	}
}
