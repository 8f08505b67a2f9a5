package simring

import (
	"encoding/binary"
	"math"

	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
)

// NewTable returns a table of an int key, an int clustering column and a value.
func NewTable(id byte, value *types.Type) *schema.Table {
	name := string('s' + id)
	t := &schema.Table{Keyspace: "ks", Name: name, ID: schema.UUID{id}, ByName: map[string]*schema.Column{}, ByID: map[schema.ColumnID]*schema.Column{}}
	add := func(name string, kind schema.ColumnKind, typ *types.Type) *schema.Column {
		c := &schema.Column{Keyspace: "ks", Table: t.Name, Name: name, ID: schema.ColumnID(len(t.ByID) + 1), Kind: kind, Type: typ, DroppedAt: math.MinInt64}
		t.ByID[c.ID], t.ByName[name] = c, c
		return c
	}
	t.PartitionKey = []*schema.Column{add("k", schema.PartitionKey, types.TInt)}
	t.Clustering = []*schema.Column{add("c", schema.Clustering, types.TInt)}
	t.Regular = []*schema.Column{add("v", schema.Regular, value)}
	t.Counter = value == types.TCounter
	t.Options.GCGraceSeconds = 864000
	return t
}

// AddColumn gives a test table one more regular or static column.
func AddColumn(t *schema.Table, name string, kind schema.ColumnKind, typ *types.Type) {
	c := &schema.Column{Keyspace: t.Keyspace, Table: t.Name, Name: name, ID: schema.ColumnID(len(t.ByID) + 1), Kind: kind, Type: typ, DroppedAt: math.MinInt64}
	if t.ByID[c.ID], t.ByName[name], t.NextColumn = c, c, c.ID+1; kind == schema.Static {
		t.Static = append(t.Static, c)
	} else {
		t.Regular = append(t.Regular, c)
	}
}

// The tables of the keyspace system that replicas write.
var (
	PaxosTable = schema.NewSnapshot(system.Keyspaces()...).Table("system", "paxos")
	localTable = schema.NewSnapshot(system.Keyspaces()...).Table("system", "local")
	batchTable = schema.NewSnapshot(system.Keyspaces()...).Table("system", "batches")
)

// AlteredTable is the id of the only table whose definition each node takes from its own metadata.
var AlteredTable = schema.UUID{0xa1}

// IntBytes encodes a CQL int.
func IntBytes(v int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(v)) }

// viewedTable returns a test table with a materialized view that is keyed by the value column.
func viewedTable() *schema.Table {
	base, view := NewTable(3, types.TInt), NewTable(4, types.TInt)
	k, c, v := *base.ByName["k"], *base.ByName["c"], *base.ByName["v"]
	v.Kind, v.Position = schema.PartitionKey, 0
	k.Kind, c.Position = schema.Clustering, 1
	view.PartitionKey, view.Clustering, view.Regular = []*schema.Column{&v}, []*schema.Column{&k, &c}, nil
	view.ByName, view.ByID = map[string]*schema.Column{}, map[schema.ColumnID]*schema.Column{}
	for _, x := range []*schema.Column{&k, &c, &v} {
		x.Table = view.Name
		view.ByName[x.Name], view.ByID[x.ID] = x, x
	}
	view.View = &schema.View{Base: base.ID, BaseName: base.Name, All: true, Strict: true}
	base.NextColumn, view.NextColumn = 4, 4
	base.Views = []*schema.Table{view}
	return base
}

// BuilderOf returns a builder for a mutation of the partition with an int key.
func BuilderOf(t *schema.Table, k int) *request.Builder {
	b := new(request.Builder)
	b.Reset(t, IntBytes(k), token.Murmur3{}.Token(IntBytes(k)))
	return b
}
