package schema

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// quote returns s as a CQL string.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// mapLiteral returns m as CQL: {'a': 'b', 'c': 'd'}.
func mapLiteral(m map[string]string) string {
	entries := sliceutil.Map(sortedKeys(m), func(k string) string { return quote(k) + ": " + quote(m[k]) })
	return "{" + join(entries) + "}"
}

// names prints column names, quoted if necessary.
func names(columns []*Column) string {
	s := sliceutil.Map(columns, func(c *Column) string { return types.QuoteIdent(c.Name) })
	return join(s)
}

// fullName prints keyspace.name.
func fullName(ks, name string) string { return types.QuoteIdent(ks) + "." + types.QuoteIdent(name) }

// This function returns what DESCRIBE prints for a virtual keyspace or table: a CQL comment that contains the statement.
func virtual(what, name, statement string) string {
	return "/*\nWarning: " + what + " " + name + " is a virtual " + strings.ToLower(what) +
		" and cannot be recreated with CQL.\nStructure, for reference:\nVIRTUAL " + statement + "\n*/"
}

// createKeyspace prints CREATE KEYSPACE. Source: org.apache.cassandra.schema.KeyspaceMetadata.toCqlString.
func createKeyspace(k *Keyspace) string {
	name := types.QuoteIdent(k.Name)
	if k.Virtual {
		return virtual("Keyspace", name, "KEYSPACE "+name+";")
	}
	class := k.Replication["class"]
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE KEYSPACE %s WITH replication = {'class': '%s'", name, class[strings.LastIndexByte(class, '.')+1:])
	for _, o := range sortedKeys(k.Replication) {
		if o != "class" {
			b.WriteString(", " + quote(o) + ": " + quote(k.Replication[o]))
		}
	}
	fmt.Fprintf(&b, "}  AND durable_writes = %t;", k.DurableWrites)
	return b.String()
}

// createType prints CREATE TYPE. Source: org.apache.cassandra.db.marshal.UserType.toCqlString.
func createType(t *UserType) string {
	fields := make([]string, len(t.Fields))
	for i, f := range t.Fields {
		fields[i] = "    " + types.QuoteIdent(f) + " " + t.Elems[i].String()
	}
	return "CREATE TYPE " + fullName(t.Keyspace, t.Name) + " (\n" + strings.Join(fields, ",\n") + "\n);"
}

// createIndex prints CREATE INDEX. Source: org.apache.cassandra.schema.IndexMetadata.toCqlString.
func createIndex(t *Table, x *Index) string {
	on := types.QuoteIdent(x.Name) + " ON " + fullName(t.Keyspace, t.Name) + " (" + x.Options["target"] + ")"
	if x.Kind != "CUSTOM" {
		return "CREATE INDEX " + on + ";"
	}
	s := "CREATE CUSTOM INDEX " + on + " USING " + quote(x.Options["class_name"])
	rest := make(map[string]string)
	for k, v := range x.Options {
		if k != "target" && k != "class_name" {
			rest[k] = v
		}
	}
	if len(rest) > 0 {
		s += " WITH OPTIONS = " + mapLiteral(rest)
	}
	return s + ";"
}

// createTable prints CREATE TABLE. For DESCRIBE ... WITH INTERNALS, it includes the id and the dropped columns. Source:
// org.apache.cassandra.schema.TableMetadata.appendCqlTo.
func createTable(t *Table, internals bool) string {
	name := fullName(t.Keyspace, t.Name)
	var b strings.Builder
	b.WriteString("TABLE " + name + " (\n")
	inline := len(t.PartitionKey) == 1 && len(t.Clustering) == 0
	var lines []string
	for _, c := range slices.DeleteFunc(t.columnsToPrint(internals), t.Hidden) {
		line := "    " + c.definition(c.Kind == Static && (t.Compact == NotCompact || t.ByName[c.Name] != c))
		if c.Kind == PartitionKey && inline {
			line += " PRIMARY KEY"
		}
		lines = append(lines, line)
	}
	if !inline {
		lines = append(lines, "    PRIMARY KEY "+t.keyToPrint())
	}
	b.WriteString(strings.Join(lines, ",\n") + "\n) WITH " + strings.Join(t.propertiesToPrint(internals), "\n    AND ") + ";")
	if t.Virtual {
		return virtual("Table", name, b.String())
	}
	if internals {
		for _, d := range t.allDropped() {
			column := types.QuoteIdent(d.Column.Name)
			fmt.Fprintf(&b, "\nALTER TABLE %s DROP %s USING TIMESTAMP %d;", name, column, d.At)
			if c := t.ByName[d.Column.Name]; c != nil {
				fmt.Fprintf(&b, "\nALTER TABLE %s ADD %s;", name, c.definition(c.Kind == Static))
			}
		}
	}
	if t.Compact != NotCompact {
		return inLegacyComment(name, "CREATE "+b.String())
	}
	return "CREATE " + b.String()
}

// definition prints a column as in CREATE TABLE.
func (c *Column) definition(static bool) string {
	name := types.QuoteIdent(c.Name)
	s := name + " " + c.Type.String()
	if static {
		s += " static"
	}
	if c.Mask != nil {
		s += " MASKED WITH " + c.Mask.String()
	}
	if len(c.Checks) > 0 {
		s += " CHECK " + strings.Join(printEach(c.Checks, func(x Check) string { return x.Text(name) }), " AND ")
	}
	return s
}

// keyToPrint returns the text after PRIMARY KEY.
func (t *Table) keyToPrint() string {
	key := names(t.PartitionKey)
	if len(t.PartitionKey) > 1 {
		key = "(" + key + ")"
	}
	if len(t.Clustering) > 0 && t.Compact != StaticCompact {
		key += ", " + names(t.Clustering)
	}
	return "(" + key + ")"
}

// createView prints CREATE MATERIALIZED VIEW. The base table is nil only in schemas that tests have built. Source:
// org.apache.cassandra.schema.ViewMetadata.toCqlString.
func createView(t, base *Table, internals bool) string {
	columns := names(t.AllColumns())
	if t.View.All {
		columns = "*"
	}
	if base == nil {
		base = &Table{}
	}
	return "CREATE MATERIALIZED VIEW " + fullName(t.Keyspace, t.Name) + " AS\n    SELECT " + columns + "\n    FROM " + fullName(t.Keyspace, t.View.BaseName) +
		"\n    WHERE " + t.View.whereText(base) + "\n    PRIMARY KEY " + t.keyToPrint() + "\n WITH " +
		strings.Join(t.propertiesToPrint(internals), "\n    AND ") + ";"
}

// columnsToPrint returns the columns in the order of CREATE TABLE: the primary key, then the static columns, then the regular columns.
// Within the last two groups, simple columns come before multi-cell columns. For DESCRIBE ... WITH INTERNALS, all dropped columns follow
// with their old types.
func (t *Table) columnsToPrint(internals bool) []*Column {
	all := append(slices.Clone(t.PartitionKey), t.Clustering...)
	for _, part := range [][]*Column{t.Static, t.Regular} {
		for _, multi := range []bool{false, true} {
			for _, c := range part {
				if _, again := t.Readded[c.Name]; c.Type.IsMultiCell() == multi && !(internals && again) {
					all = append(all, c)
				}
			}
		}
	}
	if internals {
		all = sliceutil.Append(all, t.allDropped(), func(d DroppedColumn) *Column { return d.Column })
	}
	return all
}

// allDropped returns all columns that were ever dropped, in the iteration order of Cassandra's hash map of their names.
// Columns in the same bucket are ordered by drop time.
func (t *Table) allDropped() []DroppedColumn {
	all := make([]DroppedColumn, 0, len(t.Dropped)+len(t.Readded))
	for _, m := range []map[string]DroppedColumn{t.Dropped, t.Readded} {
		all = sliceutil.Append(all, sortedKeys(m), func(n string) DroppedColumn { return m[n] })
	}
	buckets := 1
	for buckets*3 < len(all)*4+3 {
		buckets *= 2
	}
	bucket := func(d DroppedColumn) int {
		h := int32(1)
		for i := len(d.Column.Name) - 1; i >= 0; i-- {
			h = 31*h + int32(int8(d.Column.Name[i]))
		}
		return int(uint32(h)^uint32(h)>>16) & (buckets - 1)
	}
	slices.SortStableFunc(all, func(a, b DroppedColumn) int {
		return cmp.Or(cmp.Compare(bucket(a), bucket(b)), cmp.Compare(a.At, b.At))
	})
	return all
}

// propertiesToPrint returns the properties after WITH, in Cassandra's order.
func (t *Table) propertiesToPrint(internals bool) []string {
	var p []string
	if t.Compact != NotCompact {
		p = append(p, "COMPACT STORAGE")
	}
	if internals {
		p = append(p, "ID = "+t.ID.String())
	}
	if len(t.Clustering) > 0 {
		order := make([]string, len(t.Clustering))
		for i, c := range t.Clustering {
			order[i] = types.QuoteIdent(c.Name) + " ASC"
			if c.Desc {
				order[i] = types.QuoteIdent(c.Name) + " DESC"
			}
		}
		p = append(p, "CLUSTERING ORDER BY ("+join(order)+")")
	}
	o := &t.Options
	comment := "comment = " + quote(o.Comment)
	if t.Virtual {
		return append(p, comment)
	}
	memtable := cmp.Or(o.Memtable, "default")
	extensions := sliceutil.Map(sortedKeys(o.Extensions), func(k string) string { return quote(k) + ": 0x" + hex.EncodeToString(o.Extensions[k]) })
	p = append(p,
		"additional_write_policy = "+quote(o.AdditionalWritePolicy),
		fmt.Sprintf("allow_auto_snapshot = %t", !isFalse(o.AllowAutoSnapshot)),
		"bloom_filter_fp_chance = "+formatDouble(o.BloomFilterFPChance),
		"caching = "+mapLiteral(o.Caching),
		fmt.Sprintf("cdc = %t", isTrue(o.CDC)),
		comment,
		"compaction = "+mapLiteral(o.Compaction),
		"compression = "+mapLiteral(o.Compression),
		"memtable = "+quote(memtable),
		"crc_check_chance = "+formatDouble(o.CRCCheckChance),
	)
	if t.View == nil {
		p = append(p, fmt.Sprintf("default_time_to_live = %d", o.DefaultTTL))
	}
	p = append(p,
		"extensions = {"+join(extensions)+"}",
		fmt.Sprintf("gc_grace_seconds = %d", o.GCGraceSeconds),
		fmt.Sprintf("incremental_backups = %t", !isFalse(o.IncrementalBackups)),
		fmt.Sprintf("max_index_interval = %d", o.MaxIndexInterval),
		fmt.Sprintf("memtable_flush_period_in_ms = %d", o.MemtableFlushPeriodMs),
		fmt.Sprintf("min_index_interval = %d", o.MinIndexInterval),
		"read_repair = "+quote(o.ReadRepair),
	)
	if mode := o.Transactions.Mode; mode != TransactionsOff {
		p = append(p, ModeOption+" = "+quote(mode.String()))
	}
	return append(p, "speculative_retry = "+quote(o.SpeculativeRetry))
}
