package schema

import (
	"slices"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

func keyspaceRows(k *Keyspace) [][][]byte {
	return [][][]byte{{[]byte(k.Name), boolValue(k.DurableWrites), types.AppendTextMap(nil, k.Replication)}}
}

func virtualKeyspaceRows(k *Keyspace) [][][]byte { return [][][]byte{{[]byte(k.Name)}} }

func virtualTableRows(k *Keyspace, t *Table) [][][]byte {
	return [][][]byte{{[]byte(k.Name), []byte(t.Name), []byte(t.Options.Comment)}}
}

func tableRows(_ *Keyspace, t *Table) [][][]byte {
	if t.View != nil {
		return nil
	}
	return [][][]byte{tableRow(t)}
}

// viewRows returns the rows of system_schema.views. They are like a table's rows, without flags and with the columns that describe
// the view.
func viewRows(k *Keyspace, t *Table) (rows [][][]byte) {
	// These are the positions of the columns that exist in only one of system_schema.tables and system_schema.views.
	const base, flags, all = 4, 14, 17
	if t.View == nil {
		return nil
	}
	of := &Table{}
	if b := k.Tables.At(t.View.BaseName); b != nil {
		of = b
	}
	r := tableRow(t)
	return append(rows, slices.Concat(r[:base], [][]byte{t.View.Base.bytes(), []byte(t.View.BaseName)}, r[base:flags], r[flags+1:all],
		[][]byte{boolValue(t.View.All)}, r[all:], [][]byte{[]byte(t.View.whereText(of))}))
}

func tableRow(t *Table) [][]byte {
	o := &t.Options
	var memtable []byte
	if o.Memtable != "" {
		memtable = []byte(o.Memtable)
	}
	return [][]byte{
		[]byte(t.Keyspace), []byte(t.Name),
		[]byte(o.AdditionalWritePolicy),
		falseOrNull(o.AllowAutoSnapshot),
		doubleValue(o.BloomFilterFPChance),
		types.AppendTextMap(nil, o.Caching),
		nil, // cdc is only stored if the setting cdc_enabled is true
		[]byte(o.Comment),
		types.AppendTextMap(nil, o.Compaction),
		types.AppendTextMap(nil, o.Compression),
		doubleValue(o.CRCCheckChance),
		doubleValue(0), // dclocal_read_repair_chance
		intValue(o.DefaultTTL),
		blobMap(o.Extensions),
		types.AppendTexts(nil, t.flags()),
		intValue(o.GCGraceSeconds),
		t.ID.bytes(),
		falseOrNull(o.IncrementalBackups),
		intValue(o.MaxIndexInterval),
		memtable,
		intValue(o.MemtableFlushPeriodMs),
		intValue(o.MinIndexInterval),
		[]byte(o.ReadRepair),
		doubleValue(0), // read_repair_chance
		[]byte(o.SpeculativeRetry),
	}
}

func columnRows(k *Keyspace, t *Table) (rows [][][]byte) {
	for _, column := range sortedKeys(t.ByName) {
		c := t.ByName[column]
		order := "none"
		if c.Kind == Clustering {
			order = "asc"
			if c.Desc {
				order = "desc"
			}
		}
		rows = append(rows, [][]byte{
			[]byte(k.Name), []byte(t.Name), []byte(c.Name), []byte(order), []byte(c.Name), []byte(c.Kind.String()),
			intValue(int32(c.Position)), []byte(c.Type.String()),
		})
	}
	return rows
}

// droppedRows skips the local system keyspaces, because Cassandra does not store their dropped columns.
func droppedRows(k *Keyspace, t *Table) (rows [][][]byte) {
	if isLocalSystem(k.Name) {
		return nil
	}
	dropped := make(map[string]DroppedColumn)
	for _, d := range t.allDropped() {
		dropped[d.Column.Name] = d
	}
	for _, column := range sortedKeys(dropped) {
		d := dropped[column]
		rows = append(rows, [][]byte{
			[]byte(k.Name), []byte(t.Name), []byte(column), types.AppendInt64(nil, d.At/1000), []byte(d.Column.Kind.String()),
			[]byte(d.Column.Type.String()),
		})
	}
	return rows
}

func indexRows(k *Keyspace, t *Table) (rows [][][]byte) {
	return sliceutil.Append(nil, t.Indexes, func(x *Index) [][]byte {
		return [][]byte{[]byte(k.Name), []byte(t.Name), []byte(x.Name), []byte(x.Kind), types.AppendTextMap(nil, x.Options)}
	})
}

func typeRows(k *Keyspace, t *UserType) (rows [][][]byte) {
	fields := sliceutil.Append(nil, t.Elems, (*types.Type).String)
	return append(rows, [][]byte{[]byte(k.Name), []byte(t.Name), types.AppendTexts(nil, t.Fields), types.AppendTexts(nil, fields)})
}

func boolValue(v bool) []byte      { return types.AppendBool(nil, v) }
func intValue(v int32) []byte      { return types.AppendInt32(nil, v) }
func doubleValue(v float64) []byte { return types.AppendFloat64(nil, v) }
func (u UUID) bytes() []byte       { return u[:] }

// falseOrNull encodes a table option that is true by default. The result is false if the option was set to false, and otherwise null.
func falseOrNull(v *bool) []byte {
	if isFalse(v) {
		return boolValue(false)
	}
	return nil
}

func blobMap(m map[string][]byte) []byte {
	v := types.AppendCount(nil, len(m))
	for _, k := range sortedKeys(m) {
		v = types.AppendElement(types.AppendElement(v, []byte(k)), m[k])
	}
	return v
}
