package exec

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// target says what a statement changes in each of its partitions: a list of rows, a list of ranges, or the whole partition. A statement
// may change the static row as well, or only the static row.
type target struct {
	plan *planner.ModificationPlan
	// clusterings lists the rows. In a table without clustering columns it has a single nil element.
	clusterings [][][]byte
	slices      []row.Slice
	all         bool
	// This flag is set if the statement changes nothing, because it has an IN without values.
	none bool
	// refusal is a deferred error. The statement fails with it as soon as it tries to change a partition.
	refusal error
}

// noClustering is the clustering of the only row of a partition in a table without clustering columns.
var noClustering = [][][]byte{nil}

// target evaluates the statement's restrictions on clustering columns, and fills in t with the rows or ranges that they select.
func (st *writeState) target(t *target) error {
	p := t.plan
	switch {
	case len(p.Table.Clustering) == 0:
		t.clusterings, t.all = noClustering, p.Rows()
	case !p.Where.HasClustering():
		t.all = p.Rows()
		if p.Verb == planner.Delete && len(p.Regular) > 0 {
			t.refusal = errRangeOfColumns
		}
	case p.Row != nil:
		return st.oneRow(t)
	case p.Where.FullClustering() || p.Verb != planner.Delete:
		return st.manyRows(t)
	default:
		if err := p.Where.CheckBounds(st.env); err != nil {
			return err
		}
		list, all, err := p.Where.AppendSlices(nil, nil, st.env)
		if err != nil {
			return err
		}
		t.slices, t.all, t.none = list, all, len(list) == 0 && !all
		if !t.none && len(p.Regular) > 0 {
			t.refusal = errRangeOfColumns
		}
	}
	return nil
}

// errRangeOfColumns is the error for a DELETE that names columns but selects a range of rows.
var errRangeOfColumns = cql.Invalidf("Range deletions are not supported for specific columns")

func (st *writeState) oneRow(t *target) error {
	p := t.plan
	st.row = st.row[:0]
	for i, term := range p.Row {
		v, err := keyValue(term, p.Table.Clustering[i], st.env)
		if err != nil {
			return err
		}
		st.row = append(st.row, v)
	}
	st.rows = append(st.rows[:0], st.row)
	t.clusterings = st.rows
	return checkClustering(st.row)
}

func (st *writeState) manyRows(t *target) error {
	p := t.plan
	list, err := p.Where.AppendClusterings(nil, st.env)
	if err != nil {
		return err
	}
	for _, c := range list {
		// A compact table allows a row to lack its last clustering values. The missing values become null.
		if len(c) < len(p.Table.Clustering) && !p.Where.FullClustering() {
			c = append(slices.Clip(c), make([][]byte, len(p.Table.Clustering)-len(c))...)
		}
		if len(c) < len(p.Table.Clustering) {
			// If a bind marker supplies a tuple with fewer values than there are columns, the tuple specifies a range of rows.
			if !p.Rows() {
				return cql.Invalidf("Invalid null value in condition for column %s", p.Table.Clustering[len(c)].Name)
			}
			b := row.Bound{Values: c, Inclusive: true}
			t.slices = append(t.slices, row.Slice{Start: b, End: b})
			continue
		}
		if err := checkClustering(c); err != nil {
			return err
		}
		t.clusterings = append(t.clusterings, c)
	}
	t.none = len(list) == 0
	return nil
}

// checkClustering returns an error if a clustering is too long.
func checkClustering(values [][]byte) error {
	n := 0
	for _, v := range values {
		n += len(v)
	}
	if n > maxKeyLength {
		return keyTooLong(n)
	}
	return nil
}

// chargeTarget charges the memory account for the partition, the rows and the ranges of a change. Cells are charged when they are added.
func (st *writeState) chargeTarget(p *planner.ModificationPlan, key []byte, t *target) error {
	err := st.chargeValues(partitionBytes, key, key)
	for i := 0; i < len(t.clusterings) && err == nil; i++ {
		// Each operation is also charged here, because a counter update or the deletion of a collection adds no cell.
		err = st.chargeValues(rowBytes*(1+len(p.Regular)), t.clusterings[i]...)
	}
	for i := 0; i < len(t.slices) && err == nil; i++ {
		err = cmp.Or(st.chargeValues(rowBytes, t.slices[i].Start.Values...), st.chargeValues(rowBytes, t.slices[i].End.Values...))
	}
	return err
}

// checkKeys checks the primary keys of the rows that a statement changes. It returns an error if a key breaks a column constraint. It also
// refuses an empty clustering value where a dense compact table forbids one.
func (st *writeState) checkKeys(p *planner.ModificationPlan, key []byte, t *target) (err error) {
	if p.Table.Compact == schema.Dense && slices.ContainsFunc(t.clusterings, func(c [][]byte) bool { return len(c[0]) == 0 }) {
		return cql.Invalidf("Invalid empty or null value for column %s", p.Table.Clustering[0].Name)
	}
	if p.Constraints == nil {
		return nil
	}
	for i, c := range p.Table.PartitionKey {
		err = cmp.Or(err, p.Constraints.Test(c, request.KeyComponent(p.Table, key, i), st.env))
	}
	for _, values := range t.clusterings {
		for i := 0; i < len(values) && err == nil; i++ {
			err = p.Constraints.Test(p.Table.Clustering[i], values[i], st.env)
		}
	}
	return err
}

// change adds the changes of the statement to a partition.
func (st *writeState) change(p *planner.ModificationPlan, key []byte, t *target) error {
	if t.refusal != nil {
		return t.refusal
	}
	if err := st.env.Guard.Replicas(p.Table.Keyspace, key); err != nil {
		return err
	}
	if err := st.chargeTarget(p, key, t); err != nil {
		return err
	}
	if err := st.checkKeys(p, key, t); err != nil {
		return err
	}
	if st.mirrored {
		var err error
		if p, err = st.record(p, key, t); err != nil {
			return err
		}
	}
	part := st.partition(p.Table, key)
	params := &st.params
	params.constraints = p.Constraints
	if p.Rows() {
		if t.all {
			part.b.DeletePartition(params.rowDeletion())
			return nil
		}
		for _, c := range t.clusterings {
			part.b.Row(c)
			// Like Cassandra, delete the only cell of a dense table's row instead of the row. The difference matters for counters.
			if p.Table.Compact.IsDense() {
				params.cell(&planner.Operation{Column: p.Table.Regular[0]}, &part.b, nil, nil)
			} else {
				part.b.DeleteRow(params.rowDeletion())
			}
		}
		for _, s := range t.slices {
			part.b.DeleteRange(s, params.rowDeletion())
		}
		return params.refused
	}
	if p.UpdatesRows && (p.Verb != planner.Delete || len(p.Regular) > 0) {
		for _, c := range t.clusterings {
			part.b.Row(c)
			if g := st.env.Guard; g != nil && p.Verb != planner.Delete {
				if err := guardKeyTerms(g, p.Table, key, c); err != nil {
					return err
				}
			}
			if p.Verb == planner.Insert && !p.Table.Compact.IsDense() {
				part.b.Liveness(params.liveness())
			}
			if err := params.operations(p.Regular, &part.b, key, c); err != nil {
				return err
			}
		}
	}
	if len(p.Static) == 0 {
		return nil
	}
	part.b.Static()
	if err := params.operations(p.Static, &part.b, key, nil); err != nil || len(t.clusterings) < 2 {
		return err
	}
	// As in Cassandra, operations on static columns are repeated for each row. So a counter is incremented several times, and a list is
	// extended several times. Operations that depend on a stored value are not repeated, because they would give the same result each
	// time.
	again := slices.DeleteFunc(slices.Clone(p.Static), func(o planner.Operation) bool { return o.NeedsRead() })
	for range t.clusterings[1:] {
		if err := params.operations(again, &part.b, key, nil); err != nil {
			return err
		}
	}
	return nil
}
