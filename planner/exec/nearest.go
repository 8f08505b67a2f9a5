package exec

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// maxNearest is the maximum LIMIT of a ranked search. Source: CassandraRelevantProperties.SAI_VECTOR_SEARCH_MAX_TOP_K.
const maxNearest = 1000

// search validates a ranked search, and evaluates its queries. A ranked search does not support paging. Source: SelectStatement.execute.
// Deviation: Cassandra lowers the consistency level to ONE, and so returns rows whose deletion it has acknowledged.
func (s *selecting) search(warnings *[]string) error {
	switch cl := s.opts.Consistency; {
	case s.limit == noLimit:
		return cql.Invalidf("Top-K queries must have a limit specified and the limit must be less than the query page size")
	case s.limit > maxNearest:
		name := "ANN OF"
		if s.plan.Nearest.ByWords() {
			name = "BM25"
		}
		return cql.Invalidf("Use of %s in an ORDER BY clause requires a LIMIT that is not greater than %d. LIMIT was %d", name, maxNearest, s.limit)
	case cl.IsSerial():
		return cql.Invalidf("Top-K queries can only be run with consistency level ONE/LOCAL_ONE. Consistency level %s was used.", cl)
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
			return err
		}
		s.lists = append(s.lists, rankedList{Ranking: n, asked: asked, depth: depth})
	}
	var err error
	s.shown, err = s.plan.Nearest.Repeated(s.env)
	return err
}

// RRF takes at least fusedDepth rows of each ranking. A row gets 1 / (fusedOffset + its rank) from each ranking that has it. Source: Cormack,
// Clarke and Büttcher, reciprocal rank fusion.
const fusedDepth, fusedOffset = 100, 60

const (
	// fewVectors is the greatest LIMIT at which a vector search gets whole rows, to save the second round trip.
	fewVectors = 20
	// briefTries is how often a search by briefs is made while its best rows change before they are fetched.
	briefTries = 2
	// mostTogether limits the reads that are under way at once.
	mostTogether = 64
	// mostOutdated limits the outdated rows that a search looks past. Source: the default of cached_rows_fail_threshold.
	mostOutdated = 32_000
)

// rankedList is one ranking during an execution.
type rankedList struct {
	*planner.Ranking
	asked *request.Nearest
	// depth is the number of rows that the ranking needs. asked.Limit is higher once the replicas have sent outdated rows.
	depth int
	// best holds the best rows so far, in order. Rows with equal scores stay in the order of the reads.
	best []rankedRow
	// scorer is nil until a text has been scored, because the statistics arrive with the first rows.
	scorer *request.Scorer
}

// score scores the value of the ranked column, or its brief. It returns false for a row that has no place in the ranking.
func (l *rankedList) score(value []byte, brief bool) (float32, bool) {
	switch {
	case !l.ByWords && !brief:
		return l.Similarity(value, l.asked.Query)
	case !l.ByWords && len(value) != 4:
		return 0, false
	case !l.ByWords:
		return types.Float32(value), !math.IsNaN(float64(types.Float32(value)))
	case l.scorer == nil:
		l.scorer = l.asked.Words.Scorer(l.Index.Analysis)
	}
	if !brief {
		value = l.scorer.Brief(value)
	}
	score := l.scorer.Score(value)
	return score, score > 0
}

// rankedRow is a copy of a row that may be among the best.
type rankedRow struct {
	score float64
	token token.Token
	// cells holds the input of the selectors, then the partition key, and then the clustering. A brief gives only the primary key.
	cells sortRow
	// places has an element for each ranking, which is nil unless that ranking has found the row.
	places *[planner.MaxFused]*place
}

// place is what a ranking has found of a row. The timestamp is that of the ranked cell, and is set only for a brief.
type place struct {
	score     float32
	timestamp int64
}

// rank finds the best rows of a ranked search, and sends them to the client. The rankings look at many more rows than the client gets. So
// the replicas send only briefs, and the selected columns of the best rows are fetched afterwards.
func (s *selecting) rank(ctx context.Context, x Reader, cl cql.Consistency) error {
	slices.SortFunc(s.read.Keys, func(a, b []byte) int { // ties go by token
		return cmp.Or(s.env.Partitioner.Token(a).Compare(s.env.Partitioner.Token(b)), bytes.Compare(a, b))
	})
	s.beginRows()
	columns := s.plan.Nearest.Columns
	onlyKeys, mark := columns != nil && len(columns) == 0, s.kept.Mark()
	for try := 0; ; try++ {
		reads, of := s.searches(try < briefTries && s.wantsBriefs(onlyKeys))
		err := s.readTogether(ctx, x, cl, reads, func(i int, it row.Iterator, r *row.Row) error { return s.offer(of[i], it, r) })
		if err != nil {
			return err
		}
		if again, err := s.deepen(); err != nil {
			return err
		} else if again {
			s.kept.Rewind(mark)
			continue
		}
		best, whole := s.fuse(), true
		if !onlyKeys && slices.ContainsFunc(s.lists, func(l rankedList) bool { return l.asked.Brief }) {
			if whole, err = s.complete(ctx, x, cl, best); err != nil {
				return err
			}
		}
		if whole {
			return s.emitRanked(best)
		}
		s.kept.Rewind(mark)
	}
}

// deepen asks for more rows in each ranking whose outdated rows may have displaced some of the best ones. It reports whether the search must
// be made again.
func (s *selecting) deepen() (again bool, err error) {
	for _, l := range s.lists {
		switch outdated := l.asked.Outdated; {
		case l.asked.Limit-outdated >= l.depth:
		case outdated > mostOutdated:
			return false, &cql.Error{Code: cql.CodeOverloaded, Message: fmt.Sprintf(
				"The replicas of %s.%s disagree on more than %d of the best rows. Repair the table", s.table.Keyspace, s.table.Name, mostOutdated)}
		default:
			l.asked.Limit, again = l.depth+2*outdated, true
		}
	}
	return again, nil
}

// wantsBriefs reports whether briefs are possible and cheaper than whole rows.
func (s *selecting) wantsBriefs(onlyKeys bool) bool {
	if s.ownFilters != nil || slices.ContainsFunc(s.lists, func(l rankedList) bool { return l.asked.Column.Kind != schema.Regular }) {
		return false
	}
	return onlyKeys || s.lists[0].ByWords || s.lists[0].asked.Limit > fewVectors
}

// searches empties the rankings, and returns their reads with the position of each read's ranking.
func (s *selecting) searches(brief bool) (reads []*request.Read, of []int) {
	for i := range s.lists {
		l := &s.lists[i]
		if l.best, l.asked.Brief, l.asked.Outdated = nil, brief, 0; l.ByWords && len(l.asked.Words.List) == 0 {
			continue
		}
		rd := new(s.read)
		rd.Nearest, rd.Scratch = l.asked, nil // it keeps its columns, because the reader may refuse to make briefs
		reads, of = append(reads, rd), append(of, i)
	}
	return reads, of
}

// readTogether passes each row of the reads to a callback, with the position of its read. Many reads begin before any is awaited, so that
// they share a round trip.
func (s *selecting) readTogether(ctx context.Context, x Reader, cl cql.Consistency, reads []*request.Read, each func(int, row.Iterator, *row.Row) error) error {
	var open []row.Iterator
	defer func() {
		for _, it := range open {
			it.Close()
		}
	}()
	for i := range reads {
		for i+len(open) < len(reads) && len(open) < mostTogether {
			it, err := x.Read(ctx, reads[i+len(open)], cl)
			if err != nil {
				return err
			}
			open = append(open, s.filtered(it))
		}
		it := open[0]
		for it.NextPartition() {
			for r := it.NextRow(); r != nil; r = it.NextRow() {
				if err := each(i, it, r); err != nil {
					return err
				}
			}
		}
		if err := it.Err(); err != nil {
			return err
		}
		it.Close()
		open = open[1:]
	}
	return nil
}

// offer keeps a copy of a row if it is among the best of a ranking so far.
func (s *selecting) offer(list int, it row.Iterator, r *row.Row) (err error) {
	l, found := &s.lists[list], new(place)
	var value []byte
	if c := r.Cell(l.asked.Column.ID); l.asked.Brief && c != nil {
		value, found.timestamp, r = c.Value, c.Timestamp, &row.Row{Clustering: r.Clustering}
	}
	if err := s.fetch(it.Key(), it.Static(), r); err != nil {
		return err
	}
	if !l.asked.Brief {
		value = s.in.Values[l.Input]
	}
	score, ok := l.score(value, l.asked.Brief)
	at, limit := sort.Search(len(l.best), func(i int) bool { return l.best[i].score < float64(score) }), l.depth
	if !ok || at == limit {
		return nil
	}
	if len(l.best) == limit {
		_, all := l.best[limit-1].cells.bytes()
		s.kept.Rewind(s.kept.Mark() - all)
		l.best = l.best[:limit-1]
	}
	kept := rankedRow{score: float64(score), token: it.Token(), places: new([planner.MaxFused]*place)}
	found.score, kept.places[list] = score, found
	kept.cells, err = s.copyFetched(it.Key(), r)
	l.best = slices.Insert(l.best, at, kept)
	return err
}

// copyFetched returns rankedRow.cells for the row that was fetched last.
func (s *selecting) copyFetched(key []byte, r *row.Row) (sortRow, error) {
	s.cells = append(append(append(s.cells[:0], s.in.Values[:s.plan.Nearest.Selected]...), key), r.Clustering...)
	defer clear(s.cells)
	size, all := sortRow(s.cells).bytes()
	if err := s.kept.Take(all); err != nil {
		return nil, err
	}
	return copyCells(s.cells, size), nil
}

// compareKeptWith compares a kept row with another one by token and clustering.
func (s *selecting) compareKeptWith(a *rankedRow, tok token.Token, key []byte, clustering [][]byte) int {
	at := s.plan.Nearest.Selected
	if c := cmp.Or(a.token.Compare(tok), bytes.Compare(a.cells[at], key)); c != 0 {
		return c
	}
	return row.CompareClustering(s.table, a.cells[at+1:], clustering)
}

func (s *selecting) compareKept(a, b *rankedRow) int {
	at := s.plan.Nearest.Selected
	return s.compareKeptWith(a, b.token, b.cells[at], b.cells[at+1:])
}

// fuse returns the best rows by their ranks in all lists. Ties go by token and clustering.
func (s *selecting) fuse() (fused []rankedRow) {
	if len(s.lists) == 1 {
		return s.lists[0].best
	}
	var all []rankedRow
	for _, l := range s.lists {
		for i, r := range l.best {
			r.score = 1 / float64(fusedOffset+i+1)
			all = append(all, r)
		}
	}
	// A row's shares are added in the order of their size, so that the same ranks always give the same sum.
	slices.SortFunc(all, func(a, b rankedRow) int { return cmp.Or(s.compareKept(&a, &b), cmp.Compare(a.score, b.score)) })
	for i := range all {
		if len(fused) == 0 || s.compareKept(&fused[len(fused)-1], &all[i]) != 0 {
			fused = append(fused, all[i])
			continue
		}
		last := &fused[len(fused)-1]
		last.score += all[i].score
		for j, found := range all[i].places {
			last.places[j] = cmp.Or(last.places[j], found)
		}
	}
	slices.SortStableFunc(fused, func(a, b rankedRow) int { return cmp.Compare(b.score, a.score) })
	return fused[:min(len(fused), s.limit)]
}

func (s *selecting) emitRanked(rows []rankedRow) error {
	in := planner.Input{Scores: make([]float32, len(s.shown))}
	for _, r := range rows {
		in.Values, in.Fused = r.cells, float32(r.score)
		for i, list := range s.shown {
			if list >= 0 {
				in.Scores[i] = s.lists[list].scoreOf(r.places[list], r.cells)
			}
		}
		if err := s.emit(&in); err != nil {
			return err
		}
	}
	return nil
}

// scoreOf returns the score that the client sees, which is NaN for a row without a vector. "found" is nil if only other rankings have the row.
func (l *rankedList) scoreOf(found *place, values [][]byte) float32 {
	if found != nil {
		return found.score
	}
	if score, ok := l.score(values[l.Input], false); ok || l.ByWords {
		return score
	}
	return float32(math.NaN())
}
