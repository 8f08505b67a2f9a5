package sai

import (
	"bytes"
	"math"
	"slices"
	"sort"

	"github.com/zeebo/xxh3"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Leaders holds the best rows of a ranked search so far, with the best row first. The searches of several partitions may share it.
type Leaders struct {
	table *schema.Table
	asked *request.Nearest
	judge judge
	// Besides the wanted rows, the list has up to "spare" rows that tie with the last one. That number is 0 if scores are exact.
	wanted, spare int
	list          []*Leader
	ties          int
	buf           []byte
}

// Leader is one of the best rows. Its cell is set only if the read asks for briefs.
type Leader struct {
	hit
	print uint32
	Cell  row.Cell
}

// judge scores the values of the ranked column.
type judge interface {
	// score returns false for a value that has no place in the ranking.
	score(value []byte) (float32, bool)
	// brief returns the brief of the value that was scored last, which the caller passes again.
	brief(value []byte) []byte
}

// CanRank reports whether a replica can pick the best rows of a read. Otherwise the coordinator needs all rows.
func CanRank(r *request.Read) bool {
	n := r.Nearest
	def := r.Table.AttachedOn(n.Column, schema.TargetSimple)
	if n.Words != nil {
		return def.Ranks()
	}
	return def != nil && def.Attached.Similarity != "" && n.Column.Kind == schema.Regular && n.Limit > 0 && len(n.Query) == 4*n.Column.Type.Dim
}

// NewLeaders returns the empty result of a read for which CanRank is true. The statistics of its words must have been reported.
func NewLeaders(r *request.Read) *Leaders {
	n := r.Nearest
	l, def := &Leaders{table: r.Table, asked: n, wanted: n.Limit}, r.Table.AttachedOn(n.Column, schema.TargetSimple)
	if n.Words != nil {
		l.judge = &textJudge{Scorer: n.Words.Scorer(def.Analysis)}
	} else {
		name := def.Attached.Similarity
		l.spare, l.judge = tieRows, &vectorJudge{metric: vector.Metric(name), exact: types.Similarity(name), asked: n.Query, query: vector.AppendFloats(nil, n.Query)}
	}
	return l
}

// textJudge scores texts.
type textJudge struct {
	*request.Scorer
	// known holds the briefs that an index has given for long texts, by the hash of the text. Hashing is far cheaper than
	// analyzing, and it proves that no write has replaced the indexed text.
	known map[uint64][]byte
	last  []byte
}

func hashOfText(text []byte) uint64 { return xxh3.Hash(text) }

func (j *textJudge) score(text []byte) (float32, bool) {
	if j.last = nil; j.known != nil {
		j.last = j.known[hashOfText(text)]
	}
	if j.last == nil {
		j.last = j.Brief(text)
	}
	score := j.Score(j.last)
	return score, score > 0
}

func (j *textJudge) brief([]byte) []byte { return bytes.Clone(j.last) }

// vectorJudge scores vectors as their index does. A brief has the similarity by Cassandra's slower arithmetic.
type vectorJudge struct {
	metric         vector.Metric
	exact          func(a, b []byte) float32
	asked          []byte
	query, current []float32
}

func (j *vectorJudge) score(v []byte) (float32, bool) {
	if len(v) != len(j.asked) {
		return 0, false
	}
	j.current = vector.AppendFloats(j.current[:0], v)
	score := j.metric.Score(j.query, j.current)
	return score, !math.IsNaN(float64(score))
}

func (j *vectorJudge) brief(v []byte) []byte { return types.AppendFloat32(nil, j.exact(v, j.asked)) }

// Offer scores a live row, and keeps a copy of its position if it is among the best.
func (l *Leaders) Offer(e index.Entry, r *row.Row) {
	c := r.Cell(l.asked.Column.ID)
	if c == nil || c.IsTombstone() {
		return
	}
	score, ok := l.judge.score(c.Value)
	if !ok {
		return
	}
	at := sort.Search(len(l.list), func(i int) bool { return compareHits(l.table, l.list[i].hit, hit{e, score}) > 0 })
	if at == l.wanted+l.spare {
		return
	}
	x := &Leader{hit: hit{detach(e), score}, print: printOf(l.table, e.Key, r.Clustering, &l.buf)}
	if slices.ContainsFunc(l.list, func(y *Leader) bool { return y.print == x.print && sameRow(l.table, y.Entry, e) }) {
		return
	}
	if l.asked.Brief {
		x.Cell = *c
		x.Cell.Value = l.judge.brief(c.Value)
	}
	l.list = slices.Insert(l.list[:min(len(l.list), l.wanted+l.spare-1)], at, x)
}

// beats reports whether the best rows so far rule out a hit with the given score. That is so if the search already has enough rows, and
// each of them scores higher by more than tieMargin.
func (l *Leaders) beats(score float32) bool {
	if len(l.list) < l.wanted {
		return false
	}
	last := l.list[l.wanted-1].score
	return score < last-tieMargin*float32(math.Abs(float64(last)))
}

// areSafeFrom reports whether the search can stop at a hit, because the hit cannot displace any of the best rows so far. A vector search
// also stops once more than tieRows tied hits have been read.
func (l *Leaders) areSafeFrom(h hit) bool {
	switch {
	case len(l.list) < l.wanted || h.score > l.list[l.wanted-1].score:
		return false
	case l.spare == 0:
		return compareHits(l.table, h, l.list[l.wanted-1].hit) >= 0
	}
	l.ties++
	return l.beats(h.score) || l.ties > l.spare
}

// Best returns the best rows in token order. For vectors, it includes the rows that tie with the last requested one.
func (l *Leaders) Best() []*Leader {
	list := slices.DeleteFunc(slices.Clone(l.list), func(x *Leader) bool { return l.beats(x.score) })
	slices.SortFunc(list, func(a, b *Leader) int { return index.Compare(l.table, a.Entry, b.Entry) })
	return list
}
