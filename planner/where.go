package planner

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
)

// whereKind is the kind of statement that a WHERE clause belongs to, spelled as Cassandra spells it. Source:
// org.apache.cassandra.cql3.statements.StatementType.
type whereKind string

// The kinds.
const (
	whereSelect whereKind = "SELECT"
	whereUpdate whereKind = "UPDATE"
	whereDelete whereKind = "DELETE"
	whereInsert whereKind = "INSERT"
)

// whereOptions holds the properties of the statement that determine which restrictions are allowed.
type whereOptions struct {
	// onlyStatics says that the statement only selects or changes static columns.
	onlyStatics    bool
	allowFiltering bool
	near           *Nearest // nil without a ranking
	// table is a copy of the statement's table that has only the indexes which the statement's index hints allow. It may be nil.
	table *schema.Table
}

// Restrictions is a prepared WHERE clause: it determines which partitions and rows to read, and how to filter them. It
// is immutable. Source: org.apache.cassandra.cql3.restrictions.StatementRestrictions.
type Restrictions struct {
	// Table is the statement's table, without the indexes that the statement's index hints rule out.
	Table *schema.Table
	// KeyRange is true if the statement does not give complete partition keys, and so reads a token range. The caller then uses the method
	// Range instead of AppendKeys.
	KeyRange bool
	// Index is the classic secondary index that finds the rows if the statement reads a token range (see KeyRange). It is nil if no such
	// index is used.
	Index *schema.Index
	// usesIndex says whether Cassandra considers the statement to use an index. Some checks depend on it.
	usesIndex bool
	near      bool // the statement has a ranking
	joins     bool // indexes serve an OR
	// filtered holds the primary key restrictions that Cassandra applies as filters. The check for ALLOW FILTERING
	// needs them.
	filtered []*restriction

	partition  []*restriction // by position; nil for columns without a restriction
	token      *restriction   // the restriction on token(), or nil
	clustering []*restriction // by column position; a restriction on a tuple appears once for each of its columns
	other      []*restriction // on static and regular columns, in the order of SELECT *
	slices     []*restriction // clustering restrictions that determine slices, in order
	likes, ors []filterTerm
	filters    []filterTerm
	indexTerm  *filterTerm
}

// This method prepares a WHERE clause. It detects errors in Cassandra's order.
func (s *scope) where(kind whereKind, relations []ast.Relation, o whereOptions) (*Restrictions, error) {
	defer func(whole *schema.Table) { s.table = whole }(s.table)
	s.table = cmp.Or(o.table, s.table)
	t := s.table
	r := &Restrictions{Table: t, partition: make([]*restriction, len(t.PartitionKey)), clustering: make([]*restriction, len(t.Clustering)), near: o.near != nil}
	anyOrder := o.allowFiltering
	o.allowFiltering = o.allowFiltering || r.near // a vector search has its own rules for filters, in Nearest.check
	for i := range relations {
		rel := &relations[i]
		if rel.Index != nil {
			continue
		}
		if rel.Op == ast.Or || rel.Op == ast.Scores {
			if err := s.searchRelation(r, rel, kind, o.near, anyOrder); err != nil {
				return nil, err
			}
			continue
		}
		if (rel.Op == ast.Contains || rel.Op == ast.ContainsKey || rel.Op >= ast.NotContains) && (kind == whereUpdate || kind == whereDelete) {
			return nil, cql.Invalidf("Cannot use %s with %s", kind, operatorNames[rel.Op])
		}
		if rel.Op == ast.Like && s.env.Dialect == cql.Dialect6 && likeIndexes(t, t.Visible(rel.Columns[0])) == nil {
			if err := s.like(r, rel, kind, o); err != nil {
				return nil, err
			}
			continue
		}
		x, err := s.relation(rel)
		if err != nil {
			return nil, err
		}
		if rel.Op == ast.Like && kind != whereSelect {
			return nil, errLike(rel)
		}
		if err := r.add(x, kind, anyOrder); err != nil {
			return nil, err
		}
	}
	for _, n := range o.near.lists() {
		if n.ByWords {
			continue
		}
		if t := n.column.Type; t.Kind != types.Vector || t.Elems[0].Kind != types.Float {
			return nil, cql.Invalidf("ANN ordering is only supported on float vector indexes")
		}
		if n.column.IsPrimaryKey() { // a ranking goes with any restriction on such a column
			continue
		}
		if err := r.add(&restriction{kind: isEQ, columns: []*schema.Column{n.column}}, kind, true); err != nil {
			return nil, err
		}
		// Remove the restriction on the vector column again. It was added only so that errors are detected in the right order.
		r.other = r.other[:len(r.other)-1]
	}
	for i := range relations {
		if x := relations[i].Index; x != nil {
			return nil, s.refuseExpression(kind, x)
		}
	}
	return r, r.check(kind, o)
}

// searchRelation prepares an OR, or the relation "BM25(column, text) > 0".
func (s *scope) searchRelation(r *Restrictions, rel *ast.Relation, kind whereKind, near *Nearest, allowFiltering bool) error {
	switch {
	case kind != whereSelect:
		return cql.Invalidf("Cannot use %s with %s", kind, rel.Op)
	case rel.Op == ast.Scores:
		return s.scoresRelation(rel, near)
	}
	f, err := s.either(r, rel, allowFiltering)
	r.ors = append(r.ors, f)
	return err
}

// refuseExpression returns the error for expr(index, 'text'), which no index supports. Source:
// CustomIndexExpression.prepareValue.
func (s *scope) refuseExpression(kind whereKind, index *ast.Name) error {
	t := s.table
	x := t.Index(index.Name)
	switch {
	case kind != whereSelect:
		return cql.Invalidf("Custom index expressions cannot be used in WHERE clauses for UPDATE or DELETE statements")
	case x == nil:
		return cql.Invalidf("Invalid index expression, index %s not found for %s.%s", index.Name, t.Keyspace, t.Name)
	case x.Kind != "CUSTOM":
		return cql.Invalidf("Only CUSTOM indexes may be used in custom index expressions, %s is not valid", index.Name)
	}
	return cql.Invalidf("Index %s does not support custom expressions", index.Name)
}

// add adds a restriction to the existing ones. Source: StatementRestrictions.addRestriction.
func (r *Restrictions) add(x *restriction, kind whereKind, allowFiltering bool) error {
	first := x.columns[0]
	switch {
	case x.token:
		if r.token == nil {
			r.token = x
			return nil
		}
		merged, err := mergeToken(r.token, x)
		r.token = merged
		return err
	case first.Kind == schema.PartitionKey:
		return mergeAt(r.partition, x)
	case first.Kind == schema.Clustering:
		last := lastRestriction(r.clustering)
		if err := mergeAt(r.clustering, x); err != nil {
			return err
		}
		if last == nil || allowFiltering || kind == whereSelect && r.supporting(x) != nil {
			return nil
		}
		return r.checkOrder(last, x)
	}
	for i, old := range r.other {
		if old.columns[0] == first {
			merged, err := merge(old, x)
			r.other[i] = merged
			return err
		}
	}
	r.other = append(r.other, x)
	return nil
}

// checkOrder rejects a restriction on a clustering column if an earlier clustering column is restricted by a range. Source:
// ClusteringColumnRestrictions.mergeWith.
func (r *Restrictions) checkOrder(last, x *restriction) error {
	was, now := last.columns[0], x.columns[0]
	if last.kind == isSlice && now.Position > was.Position {
		return cql.Invalidf(
			`Clustering column "%s" cannot be restricted (preceding column "%s" is restricted by a non-EQ relation)`, now.Name, was.Name,
		)
	}
	if now.Position < was.Position && x.kind == isSlice {
		next := was
		for _, y := range r.clustering[now.Position+1:] {
			if y != nil && y != x {
				next = y.columns[0]
				break
			}
		}
		return cql.Invalidf(
			`PRIMARY KEY column "%s" cannot be restricted (preceding column "%s" is restricted by a non-EQ relation)`, next.Name, now.Name,
		)
	}
	return nil
}

// lastRestriction returns the last restriction in a list ordered by position, or nil.
func lastRestriction(list []*restriction) *restriction {
	for _, l := range slices.Backward(list) {
		if l != nil {
			return l
		}
	}
	return nil
}

// This method returns an index that supports x, or nil if there is none. It prefers a classic or SASI index to a storage-attached one.
// Classic indexes support only equality, CONTAINS, CONTAINS KEY and map entries. Source: SecondaryIndexManager,
// CassandraIndex.supportsExpression.
func (r *Restrictions) supporting(x *restriction) *schema.Index {
	if index := sliceutil.Find(r.Table.Indexes, x.servedBy); index != nil {
		return index
	}
	return r.attachedTo(x)
}

// attachedTo returns a storage-attached index that supports the restriction x. If x has several parts, an index for one of them is
// enough, and the others are filters. The result is nil if there is no such index.
// Source: StorageAttachedIndex.supportsExpression.
func (r *Restrictions) attachedTo(x *restriction) *schema.Index {
	if len(x.columns) > 1 {
		return nil
	}
	c := x.columns[0]
	switch x.kind {
	case isEQ:
		if index := cmp.Or(r.Table.AttachedOn(c, schema.TargetSimple), r.Table.AttachedOn(c, schema.TargetFull)); index != nil && !index.Analysis.Splits() {
			return index
		}
	case isSlice:
		if !ranged[c.Type.Kind] || x.except != nil {
			return nil
		}
		return r.Table.AttachedOn(c, schema.TargetSimple)
	case isContains:
		index := x.terms[0].analyzed
		for i := 0; i < len(x.terms) && x.terms[i].analyzed == nil; i++ {
			target, served := targetOf[x.terms[i].op]
			if !served {
				return nil
			}
			index = cmp.Or(index, r.Table.AttachedOn(c, target))
		}
		return index
	}
	return nil
}

// ranged holds the types for which storage-attached indexes support ranges. Source: IndexTermType.isLiteral.
var ranged = map[types.Kind]bool{
	types.Int: true, types.Bigint: true, types.Smallint: true, types.Tinyint: true, types.Varint: true, types.Decimal: true, types.Float: true,
	types.Double: true, types.Date: true, types.Time: true, types.Timestamp: true, types.Timeuuid: true, types.Inet: true,
}

// targetOf maps an operator to the index target that it needs on a collection.
var targetOf = map[request.Op]schema.IndexTarget{
	request.OpContains: schema.TargetValues, request.OpContainsKey: schema.TargetKeys, request.OpMapEntry: schema.TargetEntries,
}

// anySupporting reports whether an index supports one of the restrictions.
func (r *Restrictions) anySupporting(list []*restriction) bool {
	return slices.ContainsFunc(list, func(x *restriction) bool { return x != nil && r.supporting(x) != nil })
}

// tokenType returns the type of token() for a partitioner. Source: IPartitioner.getTokenValidator.
func tokenType(p token.Partitioner) *types.Type {
	switch p.(type) {
	case token.RandomPartitioner:
		return types.TVarint
	case token.ByteOrdered:
		return types.TBlob
	}
	return types.TBigint
}

// HasPartitionKey reports whether there is a restriction on a partition key column or on the token.
func (r *Restrictions) HasPartitionKey() bool {
	return r.token != nil || lastRestriction(r.partition) != nil
}

// HasClustering reports whether a clustering column is restricted.
func (r *Restrictions) HasClustering() bool {
	return lastRestriction(r.clustering) != nil || r.likesOn(schema.Clustering)
}

// HasRegular reports whether a regular column is restricted.
func (r *Restrictions) HasRegular() bool {
	return slices.ContainsFunc(r.other, func(x *restriction) bool { return x.columns[0].Kind == schema.Regular }) || r.likesOn(schema.Regular)
}

// restricts reports whether a relation names c.
func (r *Restrictions) restricts(c *schema.Column) bool {
	names := func(x *restriction) bool { return x != nil && slices.Contains(x.columns, c) }
	return names(r.token) || slices.ContainsFunc(slices.Concat(r.partition, r.clustering, r.other), names) ||
		slices.ContainsFunc(append(leaves(r.ors), r.likes...), func(f filterTerm) bool { return f.column == c })
}

// KeyIN reports whether a partition key column has an IN restriction that can have several values.
func (r *Restrictions) KeyIN() bool {
	return slices.ContainsFunc(r.partition, func(x *restriction) bool { return x != nil && x.kind == isIN })
}

// Scans reports whether the statement reads a range of partitions without an index.
func (r *Restrictions) Scans() bool { return r.KeyRange && !r.usesIndex && !r.near && !r.joins }

// SeeksTerm reports whether the statement only looks up one value in a storage-attached index, in a range of partitions.
func (r *Restrictions) SeeksTerm() bool {
	if !r.KeyRange || !r.usesIndex || r.Index != nil || r.near || len(r.filters) != 1 {
		return false
	}
	op := r.filters[0].op
	return op == request.OpEQ || op == request.OpContains || op == request.OpContainsKey || op == request.OpMapEntry
}

// ClusteringIN reports whether a clustering column has an IN restriction that can have several values.
func (r *Restrictions) ClusteringIN() bool {
	return slices.ContainsFunc(r.clustering, func(x *restriction) bool { return x != nil && x.kind == isIN })
}

// FullClustering reports whether every clustering column is restricted, and none by a range.
func (r *Restrictions) FullClustering() bool {
	return !slices.ContainsFunc(r.clustering, func(x *restriction) bool { return x == nil || x.kind != isEQ && x.kind != isIN })
}

// fixed reports whether a column is restricted to a single value. Source: StatementRestrictions.isColumnRestrictedByEq.
func (r *Restrictions) fixed(c *schema.Column) bool {
	var x *restriction
	switch c.Kind {
	case schema.PartitionKey:
		x = r.partition[c.Position]
	case schema.Clustering:
		x = r.clustering[c.Position]
	}
	return x != nil && x.kind == isEQ
}

// filterTerm is a row filter whose values were not evaluated yet.
type filterTerm struct {
	column     *schema.Column
	op         request.Op
	key, value Term
	values     []Term // from IN (...)
	marker     Term   // from IN ?
	component  int    // for a tuple that is given as a single value, which component to use; otherwise -1
	strict     bool   // a null in a list is an error
	refusal    string // the error message if the restriction cannot be used as a filter
	// analyzed is the index whose analyzer turns texts into terms before they are compared, or nil.
	analyzed *schema.Index
	// like lists the indexes that may serve a LIKE restriction. The pattern decides which of them is used.
	like []*schema.Index
	// either holds the branches of an OR, which has no column. inOr is set in the filters of those branches.
	either [][]filterTerm
	inOr   bool
}
