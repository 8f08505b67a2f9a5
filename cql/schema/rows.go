package schema

import (
	"slices"

	"github.com/helenusdb/helenus/cql/types"
)

// SystemRows returns the rows of a system_schema table, each with its values in the order of SELECT *, nil for null.
// Rows are sorted by key as text. ok is false if there is no such table. Virtual keyspaces are in VirtualRows. Source:
// org.apache.cassandra.schema.SchemaKeyspace.
func SystemRows(s *Snapshot, table string) (rows [][][]byte, ok bool) {
	return schemaRows(s, table, systemRows)
}

// VirtualRows returns the rows of a system_virtual_schema table in the same form.
func VirtualRows(s *Snapshot, table string) (rows [][][]byte, ok bool) {
	return schemaRows(s, table, virtualRows)
}

var systemRows = map[string]func(*Keyspace) [][][]byte{
	"keyspaces": func(k *Keyspace) [][][]byte {
		return [][][]byte{{[]byte(k.Name), boolValue(k.DurableWrites), textMap(k.Replication)}}
	},
	"tables":          tableRows,
	"columns":         columnRows,
	"dropped_columns": droppedRows,
	"indexes":         indexRows,
	"types":           typeRows,
	"column_masks":    maskRows,
	"functions":       functionRows,
	"aggregates":      aggregateRows,
	"triggers":        noRows,
	"views":           viewRows,
}

var virtualRows = map[string]func(*Keyspace) [][][]byte{
	"keyspaces": func(k *Keyspace) [][][]byte { return [][][]byte{{[]byte(k.Name)}} },
	"tables": func(k *Keyspace) (rows [][][]byte) {
		for _, n := range k.TableNames() {
			rows = append(rows, [][]byte{[]byte(k.Name), []byte(n), []byte(k.Tables[n].Options.Comment)})
		}
		return rows
	},
	"columns": columnRows,
}

func noRows(*Keyspace) [][][]byte { return nil }

func schemaRows(s *Snapshot, table string, makers map[string]func(*Keyspace) [][][]byte) ([][][]byte, bool) {
	f, ok := makers[table]
	if !ok {
		return nil, false
	}
	_, ofReal := makers["indexes"]
	var rows [][][]byte
	for _, n := range s.KeyspaceNames() {
		if k := s.Keyspaces[n]; k.Virtual != ofReal {
			rows = append(rows, f(k)...)
		}
	}
	return rows, true
}

func tableRows(k *Keyspace) (rows [][][]byte) {
	for _, n := range k.TableNames() {
		if t := k.Tables[n]; t.View == nil {
			rows = append(rows, tableRow(t))
		}
	}
	return rows
}

// viewRows returns the rows of system_schema.views: those of a table without flags, but with the columns that describe
// the view.
func viewRows(k *Keyspace) (rows [][][]byte) {
	const base, flags, all = 4, 14, 17 // positions of columns that only one of the two tables has
	for _, n := range k.TableNames() {
		t := k.Tables[n]
		if t.View == nil {
			continue
		}
		of := &Table{}
		if b := k.Tables[t.View.BaseName]; b != nil {
			of = b
		}
		r := tableRow(t)
		rows = append(rows, slices.Concat(r[:base], [][]byte{t.View.Base.bytes(), []byte(t.View.BaseName)}, r[base:flags], r[flags+1:all],
			[][]byte{boolValue(t.View.All)}, r[all:], [][]byte{[]byte(t.View.whereText(of))}))
	}
	return rows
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
		textMap(o.Caching),
		nil, // cdc is only stored if the setting cdc_enabled is true
		[]byte(o.Comment),
		textMap(o.Compaction),
		textMap(o.Compression),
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

func columnRows(k *Keyspace) (rows [][][]byte) {
	for _, n := range k.TableNames() {
		t := k.Tables[n]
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
				[]byte(k.Name), []byte(n), []byte(c.Name), []byte(order), []byte(c.Name), []byte(c.Kind.String()),
				intValue(int32(c.Position)), []byte(c.Type.String()),
			})
		}
	}
	return rows
}

// droppedRows skips the local system keyspaces, because Cassandra does not store their dropped columns.
func droppedRows(k *Keyspace) (rows [][][]byte) {
	if isLocalSystem(k.Name) {
		return nil
	}
	for _, n := range k.TableNames() {
		t := k.Tables[n]
		dropped := make(map[string]DroppedColumn)
		for _, d := range t.allDropped() {
			dropped[d.Column.Name] = d
		}
		for _, column := range sortedKeys(dropped) {
			d := dropped[column]
			rows = append(rows, [][]byte{
				[]byte(k.Name), []byte(n), []byte(column), types.AppendInt64(nil, d.At/1000), []byte(d.Column.Kind.String()),
				[]byte(d.Column.Type.String()),
			})
		}
	}
	return rows
}

func indexRows(k *Keyspace) (rows [][][]byte) {
	for _, n := range k.TableNames() {
		for _, x := range k.Tables[n].Indexes {
			rows = append(rows, [][]byte{[]byte(k.Name), []byte(n), []byte(x.Name), []byte(x.Kind), textMap(x.Options)})
		}
	}
	return rows
}

func typeRows(k *Keyspace) (rows [][][]byte) {
	for _, n := range k.TypeNames() {
		t := k.Types[n]
		var fields []string
		for _, e := range t.Elems {
			fields = append(fields, e.String())
		}
		rows = append(rows, [][]byte{[]byte(k.Name), []byte(n), types.AppendTexts(nil, t.Fields), types.AppendTexts(nil, fields)})
	}
	return rows
}

func boolValue(v bool) []byte      { return types.AppendBool(nil, v) }
func intValue(v int32) []byte      { return types.AppendInt32(nil, v) }
func doubleValue(v float64) []byte { return types.AppendFloat64(nil, v) }
func (u UUID) bytes() []byte       { return u[:] }

// falseOrNull returns the value of a flag that is true by default.
func falseOrNull(v *bool) []byte {
	if isFalse(v) {
		return boolValue(false)
	}
	return nil
}

func textMap(m map[string]string) []byte {
	v := types.AppendCount(nil, len(m))
	for _, k := range sortedKeys(m) {
		v = types.AppendElement(types.AppendElement(v, []byte(k)), []byte(m[k]))
	}
	return v
}

func blobMap(m map[string][]byte) []byte {
	v := types.AppendCount(nil, len(m))
	for _, k := range sortedKeys(m) {
		v = types.AppendElement(types.AppendElement(v, []byte(k)), m[k])
	}
	return v
}
