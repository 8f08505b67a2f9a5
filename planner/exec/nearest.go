package exec

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// maxNearest is the maximum LIMIT of a ranked search. Source: CassandraRelevantProperties.SAI_VECTOR_SEARCH_MAX_TOP_K.
const maxNearest = 1000

// search validates a ranked search, evaluates its queries, and returns the consistency level to use. A ranked search does not support
// paging, and reads from a single replica. Source: SelectStatement.execute.
func (s *selecting) search(warnings *[]string) (cql.Consistency, error) {
	cl := s.opts.Consistency
	switch {
	case s.limit == noLimit:
		return cl, cql.Invalidf("Top-K queries must have a limit specified and the limit must be less than the query page size")
	case s.limit > maxNearest:
		name := "ANN OF"
		if s.plan.Nearest.ByWords() {
			name = "BM25"
		}
		return cl, cql.Invalidf("Use of %s in an ORDER BY clause requires a LIMIT that is not greater than %d. LIMIT was %d", name, maxNearest, s.limit)
	case cl.IsSerial():
		return cl, cql.Invalidf("Top-K queries can only be run with consistency level ONE/LOCAL_ONE. Consistency level %s was used.", cl)
	}
	if cl != cql.One && cl != cql.LocalOne && cl != cql.NodeLocal {
		low := cql.One
		if cl == cql.LocalQuorum {
			low = cql.LocalOne
		}
		*warnings = append(*warnings, fmt.Sprintf("Top-K queries can only be run with consistency level ONE / LOCAL_ONE / NODE_LOCAL. "+
			"Consistency level %s was requested. Downgrading the consistency level to %s.", cl, low))
		cl = low
	}
	if n := s.opts.PageSize; n > 0 && n < s.limit {
		*warnings = append(*warnings, fmt.Sprintf("Top-K queries do not support paging and the page size is set to %d, which is less than LIMIT %d. "+
			"The page size has been set to %[2]d to match the LIMIT.", n, s.limit))
	}
	s.pageSize = noLimit
	depth := s.limit
	if len(s.plan.Nearest.Lists) > 1 {
		depth = max(depth, fusedDepth)
	}
	for _, n := range s.plan.Nearest.Lists {
		asked, err := n.Request(s.env, depth)
		if err != nil {
			return cl, err
		}
		s.lists = append(s.lists, rankedList{Ranking: n, asked: asked})
	}
	return cl, nil
}

// RRF takes at least fusedDepth rows of each ranking. A row gets 1 / (fusedOffset + its rank) from each ranking that has it. Source: Cormack,
// Clarke and Büttcher, reciprocal rank fusion.
const fusedDepth, fusedOffset = 100, 60

// rankedList is one ranking during an execution.
type rankedList struct {
	*planner.Ranking
	asked *request.Nearest
	found row.Iterator
	// scorer is nil until a text has been scored, because the statistics arrive with the first rows.
	scorer *request.Scorer
}

// score returns false for a row that has no place in the ranking.
func (l *rankedList) score(values [][]byte) (float32, bool) {
	if !l.ByWords {
		return l.Similarity(values[l.Input], l.asked.Query)
	}
	if l.scorer == nil {
		l.scorer = l.asked.Words.Scorer(l.Index.Analysis)
	}
	score := l.scorer.Score(values[l.Input])
	return score, score > 0
}

// rankedRow is a copy of a row that may be among the best.
type rankedRow struct {
	score float64
	token token.Token
	// cells holds the input of the selectors, then the partition key, and then the clustering.
	cells sortRow
}

// rank reads the rows of a ranked search, and sends the best ones to the client.
func (s *selecting) rank(ctx context.Context, x Reader, cl cql.Consistency) error {
	// All searches begin before any is awaited, so that they take one round trip together.
	for i := range s.lists {
		rd := &s.read
		if i > 0 {
			rd = new(s.read)
			rd.Scratch = nil
		}
		rd.Nearest = s.lists[i].asked
		it, err := x.Read(ctx, rd, cl)
		if err != nil {
			return err
		}
		defer it.Close()
		s.lists[i].found = s.filtered(it)
	}
	s.beginRows()
	lists := make([][]rankedRow, len(s.lists))
	for i := range lists {
		var err error
		if lists[i], err = s.bestOf(&s.lists[i]); err != nil {
			return err
		}
	}
	if len(lists) > 1 {
		return s.emitRanked(s.fuse(lists))
	}
	return s.emitRanked(lists[0])
}

// bestOf returns the best rows of a ranking, in order. Rows with equal scores stay in the order of the read.
func (s *selecting) bestOf(l *rankedList) (best []rankedRow, _ error) {
	for it, limit := l.found, l.asked.Limit; it.NextPartition(); {
		key, static := it.Key(), it.Static()
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if err := s.fetch(key, static, r); err != nil {
				return nil, err
			}
			score, ok := l.score(s.in.Values)
			at := sort.Search(len(best), func(i int) bool { return best[i].score < float64(score) })
			if !ok || at == limit {
				continue
			}
			if len(best) == limit {
				_, all := best[limit-1].cells.bytes()
				s.kept.Rewind(s.kept.Mark() - all)
				best = best[:limit-1]
			}
			s.cells = append(append(append(s.cells[:0], s.in.Values[:s.plan.Nearest.Selected]...), key), r.Clustering...)
			size, all := sortRow(s.cells).bytes()
			if err := s.kept.Take(all); err != nil {
				return nil, err
			}
			best = slices.Insert(best, at, rankedRow{float64(score), it.Token(), copyCells(s.cells, size)})
			clear(s.cells)
		}
	}
	return best, l.found.Err()
}

// fuse returns the best rows by their ranks in several lists. Ties go by token and clustering.
func (s *selecting) fuse(lists [][]rankedRow) (fused []rankedRow) {
	for _, list := range lists {
		for i := range list {
			list[i].score = 1 / float64(fusedOffset+i+1)
		}
	}
	all, key := slices.Concat(lists...), s.plan.Nearest.Selected
	byKey := func(a, b rankedRow) int {
		return cmp.Or(a.token.Compare(b.token), bytes.Compare(a.cells[key], b.cells[key]), row.CompareClustering(s.table, a.cells[key+1:], b.cells[key+1:]))
	}
	// A row's shares are added in the order of their size, so that the same ranks always give the same sum.
	slices.SortFunc(all, func(a, b rankedRow) int { return cmp.Or(byKey(a, b), cmp.Compare(a.score, b.score)) })
	for _, r := range all {
		if last := len(fused) - 1; last >= 0 && byKey(fused[last], r) == 0 {
			fused[last].score += r.score
		} else {
			fused = append(fused, r)
		}
	}
	slices.SortStableFunc(fused, func(a, b rankedRow) int { return cmp.Compare(b.score, a.score) })
	return fused[:min(len(fused), s.limit)]
}

func (s *selecting) emitRanked(rows []rankedRow) error {
	in := planner.Input{Scores: make([]float32, len(s.lists))}
	for _, r := range rows {
		in.Values, in.Scores[0] = r.cells, float32(r.score)
		for i := range s.lists {
			if l := &s.lists[i]; l.Shown && len(s.lists) > 1 {
				in.Scores[i], _ = l.score(r.cells)
			}
		}
		if err := s.emit(&in); err != nil {
			return err
		}
	}
	return nil
}
