package planner

import (
	"cmp"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
)

// Nearest is the ORDER BY clause of a ranked search, which returns the best rows first. Each replica sends its best rows, and the coordinator
// sorts them. Source: org.apache.cassandra.index.sai.plan.StorageAttachedIndexSearcher, VectorTopKProcessor.
type Nearest struct {
	// Lists has one ranking, or the several that RRF fuses.
	Lists []*Ranking
	// Selected is the number of entries of SelectPlan.Fetch that the selection needs. The others serve only the rankings.
	Selected int
	// Columns is SelectPlan.Columns without the columns that only the rankings need.
	Columns []schema.ColumnID

	repeats []repeat
	// zero holds the thresholds of "BM25(column, text) > 0".
	zero []Term
}

// Ranking orders rows by the similarity of a vector, or by the words of a text.
type Ranking struct {
	column *schema.Column
	query  Term
	// Index is the column's storage-attached index, and Input the position of the column in SelectPlan.Fetch.
	Index *schema.Index
	Input int

	cosine     bool
	similarity func(a, b []byte) float32

	// ByWords is set for BM25. "all" says that a text needs all words.
	ByWords, all bool
}

// MaxFused limits the rankings of RRF, each of which is a search of its own.
const MaxFused = 4

// nearest prepares an entry of ORDER BY that ranks. Source: Ordering.Ann.
func (s *scope) nearest(o *ast.Order) (*Nearest, error) {
	orders, near := o.Fused, new(Nearest)
	if orders == nil {
		orders = []ast.Order{*o}
	} else if len(orders) < 2 || len(orders) > MaxFused {
		return nil, cql.Invalidf("RRF takes from 2 to %d rankings", MaxFused)
	}
	for _, o := range orders {
		c, err := s.column(o.Column)
		if err != nil {
			return nil, err
		}
		n := &Ranking{column: c, Index: s.table.AttachedOn(c, schema.TargetSimple), ByWords: o.BM25 != nil, all: !o.Call}
		if n.ByWords && !n.Index.Ranks() {
			return nil, cql.Invalidf("BM25 ordering requires a regular text column that has an index with index_analyzer, and %s is none", c.Name)
		}
		if n.query, err = s.columnTerm(cmp.Or(o.ANN, o.BM25), c); err != nil {
			return nil, err
		}
		if x := n.Index; x != nil && !n.ByWords {
			n.cosine, n.similarity = x.Attached.Similarity == "cosine", types.Similarity(x.Attached.Similarity)
		}
		near.Lists = append(near.Lists, n)
	}
	return near, nil
}

// lists returns n.Lists. n may be nil.
func (n *Nearest) lists() []*Ranking {
	if n == nil {
		return nil
	}
	return n.Lists
}

// ranks reports whether the rows are ranked by a column. n may be nil.
func (n *Nearest) ranks(c *schema.Column) bool {
	return slices.ContainsFunc(n.lists(), func(x *Ranking) bool { return x.column == c })
}

// ByWords reports whether one of the rankings is BM25. n may be nil.
func (n *Nearest) ByWords() bool {
	return slices.ContainsFunc(n.lists(), func(x *Ranking) bool { return x.ByWords })
}

func (n *Nearest) errUnindexed() error {
	if n.ByWords() {
		return cql.Invalidf("BM25 ordering requires all restricted column(s) to be indexed")
	}
	return cql.Invalidf("ANN ordering by vector requires all restricted column(s) to be indexed")
}

// checkIndex returns an error if there is no suitable index for the search.
func (n *Ranking) checkIndex(t *schema.Table) error {
	switch {
	case n.similarity != nil || n.ByWords:
		return nil
	case slices.ContainsFunc(t.Indexes, func(x *schema.Index) bool { return x.Column == n.column }):
		return needsFiltering()
	}
	return cql.Invalidf("ANN ordering by vector requires the column to be indexed")
}

// check rejects clauses that cannot be combined with a ranked search. Source: SelectStatement, StatementRestrictions.
func (n *Nearest) check(p *SelectPlan, st *ast.Select, dialect cql.Dialect) error {
	switch w := p.Where; {
	case w.partitionFilters() && !w.searchesPartitionKey() || slices.ContainsFunc(w.besideNearest(), w.lacksIndex):
		return n.errUnindexed()
	case w.KeyIN() && dialect != cql.Dialect6:
		return cql.Invalidf("Select on indexed columns and with IN clause for the PRIMARY KEY are not supported")
	case !st.AllowFiltering && slices.ContainsFunc(w.besideNearest(), w.isFilter):
		return needsFiltering()
	case p.Distinct:
		return cql.Invalidf("SELECT DISTINCT with WHERE clause only supports restriction by partition key and/or static columns.")
	case p.Group != nil:
		return cql.Invalidf("Top-K queries can not be run with aggregation")
	case st.PerPartitionLimit != nil:
		return cql.Invalidf("Top-K queries do not support per-partition limits")
	}
	return nil
}

// besideNearest returns the restrictions that a vector search must test on its rows. These are all restrictions except the ones that
// select partitions or clustering ranges.
func (r *Restrictions) besideNearest() []*restriction {
	list := slices.Clone(r.other)
	if r.KeyRange || r.clusteringFilters() {
		list = append(list, r.clustering...)
	}
	return slices.DeleteFunc(list, func(x *restriction) bool { return x == nil })
}

// searchesPartitionKey reports whether every restriction on the partition key can use a storage-attached index. Cassandra refuses such
// restrictions in a vector search, but Helenus supports them.
func (r *Restrictions) searchesPartitionKey() bool {
	return !slices.ContainsFunc(r.partition, func(x *restriction) bool { return x != nil && r.attachedTo(x) == nil })
}

// lacksIndex reports whether a column of x has no index of any kind.
func (r *Restrictions) lacksIndex(x *restriction) bool {
	return slices.ContainsFunc(x.columns, func(c *schema.Column) bool {
		return !slices.ContainsFunc(r.Table.Indexes, func(index *schema.Index) bool { return index.Column == c })
	})
}

// isFilter reports whether the restriction x needs ALLOW FILTERING in a vector search. The result is always false for a relation on
// several columns.
func (r *Restrictions) isFilter(x *restriction) bool {
	return len(x.columns) == 1 && r.attachedTo(x) == nil
}

// Request returns what the replicas are asked for, if so many rows are wanted.
func (n *Ranking) Request(env *Env, limit int) (*request.Nearest, error) {
	v, unset, err := n.query.Eval(env)
	switch {
	case err != nil:
		return nil, err
	case unset:
		return nil, cql.Invalidf("Unsupported unset value for column %s", n.column.Name)
	case v == nil:
		return nil, cql.Invalidf("Unsupported null value for column %s", n.column.Name)
	case n.ByWords:
		words, err := n.words(v)
		return &request.Nearest{Column: n.column, Limit: limit, Words: words}, err
	}
	if _, ok := n.Similarity(v, v); n.cosine && !ok {
		return nil, errNoDirection
	}
	return &request.Nearest{Column: n.column, Limit: limit, Query: v}, nil
}

// errNoDirection is the error for a vector that is zero or nearly zero, and so has no direction. An index with cosine similarity can
// neither store such a vector nor search for it.
var errNoDirection = cql.Invalidf("Zero and near-zero vectors cannot be indexed or queried with cosine similarity")

// This type wraps a vector that is written to a column whose index uses cosine similarity. It rejects a vector that is zero or nearly
// zero, because such a vector has no direction.
type directed struct{ Term }

// Eval implements Term.
func (d directed) Eval(env *Env) (v []byte, unset bool, err error) {
	v, unset, err = d.Term.Eval(env)
	if err == nil && v != nil && math.IsNaN(float64(types.Similarity("cosine")(v, v))) {
		err = errNoDirection
	}
	return v, unset, err
}

// This method makes the statement reject a zero or nearly zero vector in each column whose index uses cosine similarity.
func (m *ModificationPlan) direct() {
	for _, list := range [][]Operation{m.Static, m.Regular} {
		for i := range list {
			o := &list[i]
			if o.Kind != OpSet || o.Column.Type.Kind != types.Vector {
				continue
			}
			if x := m.Table.AttachedOn(o.Column, schema.TargetSimple); x != nil && x.Attached.Similarity == "cosine" {
				o.Value = directed{o.Value}
			}
		}
	}
}

// Similarity returns the similarity between a row's vector and the query vector. The result ok is false if the row has no vector, or if its
// vector is zero or nearly zero and so has no direction.
func (n *Ranking) Similarity(v, query []byte) (f float32, ok bool) {
	if v == nil {
		return 0, false
	}
	f = n.similarity(v, query)
	return f, !math.IsNaN(float64(f))
}
