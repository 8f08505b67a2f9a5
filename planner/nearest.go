package planner

import (
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// Nearest is the clause "ORDER BY column ANN OF query", which returns the rows with the most similar vectors, closest first. Each replica
// sends its best rows, and the coordinator sorts them. Source: org.apache.cassandra.index.sai.plan.StorageAttachedIndexSearcher,
// VectorTopKProcessor.
type Nearest struct {
	column     *schema.Column
	query      Term
	cosine     bool
	similarity func(a, b []byte) float32
}

// nearest prepares ANN OF. Source: Ordering.Ann.
func (s *scope) nearest(o *ast.Order, c *schema.Column) (*Nearest, error) {
	query, err := s.columnTerm(o.ANN, c)
	if err != nil {
		return nil, err
	}
	n := &Nearest{column: c, query: query}
	if x := s.table.AttachedOn(c, schema.TargetSimple); x != nil {
		n.cosine, n.similarity = x.Attached.Similarity == "cosine", function.Similarity(x.Attached.Similarity)
	}
	return n, nil
}

// checkIndex returns an error if there is no suitable index for the search.
func (n *Nearest) checkIndex(t *schema.Table) error {
	switch {
	case n.similarity != nil:
		return nil
	case slices.ContainsFunc(t.Indexes, func(x *schema.Index) bool { return x.Column == n.column }):
		return needsFiltering()
	}
	return cql.Invalidf("ANN ordering by vector requires the column to be indexed")
}

// check rejects clauses that cannot be combined with a vector search. Source: SelectStatement, StatementRestrictions.
func (n *Nearest) check(p *SelectPlan, st *ast.Select) error {
	switch w := p.Where; {
	case w.partitionFilters() && !w.searchesPartitionKey() || slices.ContainsFunc(w.besideNearest(), w.lacksIndex):
		return cql.Invalidf("ANN ordering by vector requires all restricted column(s) to be indexed")
	case w.KeyIN():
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

// Column returns the column of the vectors.
func (n *Nearest) Column() *schema.Column { return n.column }

// Query returns the query vector.
func (n *Nearest) Query(env *Env) ([]byte, error) {
	v, unset, err := n.query.Eval(env)
	switch {
	case err != nil:
		return nil, err
	case unset:
		return nil, cql.Invalidf("Unsupported unset value for column %s", n.column.Name)
	case v == nil:
		return nil, cql.Invalidf("Unsupported null value for column %s", n.column.Name)
	case n.cosine && n.Similarity(v, v) == nil:
		return nil, errNoDirection
	}
	return v, nil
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
	if err == nil && v != nil && math.IsNaN(float64(function.Similarity("cosine")(v, v))) {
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

// Similarity returns the similarity between a row's vector and the query vector, encoded as a float. The result is nil if the row has no
// vector, or if its vector is zero or nearly zero and so has no direction.
func (n *Nearest) Similarity(v, query []byte) []byte {
	if v == nil {
		return nil
	}
	f := n.similarity(v, query)
	if math.IsNaN(float64(f)) {
		return nil
	}
	return types.AppendFloat32(nil, f)
}
