package exec

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
)

// describeSpecs holds the result columns of DESCRIBE. Statements that only list names, such as DESCRIBE TABLES, lack the last column.
var describeSpecs = []planner.Spec{
	{Keyspace: "system", Table: "describe", Name: "keyspace_name", Type: types.TText},
	{Keyspace: "system", Table: "describe", Name: "type", Type: types.TText},
	{Keyspace: "system", Table: "describe", Name: "name", Type: types.TText},
	{Keyspace: "system", Table: "describe", Name: "create_statement", Type: types.TText},
}

// errDescribeChanged is the error for a further page of DESCRIBE after the schema has changed.
var errDescribeChanged = cql.Invalidf("The schema has changed since the previous page of the DESCRIBE statement result. " +
	"Please retry the DESCRIBE statement.")

// Describe executes DESCRIBE. The parameter "current" is the session's current keyspace, or "" if there is none. The paging state consists
// of the schema version and the number of rows already returned. Source: org.apache.cassandra.cql3.statements.DescribeStatement.
func Describe(w Writer, p *planner.DescribePlan, feeds []schema.Description, current string, o *Options, sink Sink) (Result, error) {
	def := p.Def
	def.Current = current
	if def.Kind == cql.DescribeCluster {
		return Result{}, describeCluster(w.Describe(), current != "" && !schema.IsSystem(current), sink)
	}
	snap := w.Schema()
	list, err := schema.DescribeWithFeeds(snap, def, feeds)
	if err != nil {
		return Result{}, err
	}
	specs := describeSpecs
	if def.Kind.IsListing() {
		specs = specs[:3]
	}
	start, err := describeStart(o.PagingState, snap, len(list))
	if err != nil {
		return Result{}, err
	}
	end := len(list)
	if o.PageSize > 0 {
		end = min(end, start+o.PageSize)
	}
	if err := sink.Begin(specs); err != nil {
		return Result{}, err
	}
	for _, d := range list[start:end] {
		cells := [][]byte{[]byte(d.Keyspace), []byte(d.Type), []byte(d.Name), []byte(d.Create())}
		if d.Keyspace == "" {
			cells[0] = nil
		}
		if err := sink.Row(cells[:len(specs)]); err != nil {
			return Result{}, err
		}
	}
	var res Result
	if o.PageSize > 0 && end-start == o.PageSize {
		// A full page always gets a paging state, even if the next page will be empty.
		version := snap.Version
		res.PagingState = binary.BigEndian.AppendUint32(version[:], uint32(end))
	}
	return res, nil
}

// describeStart decodes a paging state of DESCRIBE and returns the index of the first row of the page. n is the total number of rows.
func describeStart(state []byte, snap *schema.Snapshot, n int) (int, error) {
	if state == nil {
		return 0, nil
	}
	var version schema.UUID
	if len(state) != len(version)+4 {
		return 0, cql.Protocolf("Invalid value for the paging state")
	}
	version = schema.UUID(state)
	if version != snap.Version {
		return 0, errDescribeChanged
	}
	start := binary.BigEndian.Uint32(state[len(version):])
	if uint64(start) > uint64(n) {
		return 0, cql.Protocolf("Invalid value for the paging state")
	}
	return int(start), nil
}

// describeCluster executes DESCRIBE CLUSTER. The parameter "ranges" is true if the session's current keyspace is a user's. The result
// then includes the owners of the token ranges.
func describeCluster(info ClusterInfo, ranges bool, sink Sink) error {
	spec := func(name string, t *types.Type) planner.Spec {
		return planner.Spec{Keyspace: "system", Table: "describe", Name: name, Type: t}
	}
	specs := []planner.Spec{spec("cluster", types.TText), spec("partitioner", types.TText), spec("snitch", types.TText)}
	cells := [][]byte{[]byte(info.Name), []byte(info.Partitioner), []byte(info.Snitch)}
	if ranges {
		t := types.MapOf(types.TText, types.ListOf(types.TText, false), false)
		specs = append(specs, spec("range_ownership", t))
		tokens := slices.Sorted(maps.Keys(info.Ranges))
		v := types.AppendCount(nil, len(tokens))
		for _, tok := range tokens {
			v = types.AppendElement(types.AppendElement(v, []byte(tok)), types.AppendTexts(nil, info.Ranges[tok]))
		}
		cells = append(cells, v)
	}
	if err := sink.Begin(specs); err != nil {
		return err
	}
	return sink.Row(cells)
}
