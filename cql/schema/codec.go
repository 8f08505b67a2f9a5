package schema

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/binread"
)

// The encoding of changes: a version byte, a byte for the kind of change, then its fields in the order of the struct.
// Numbers are varints; strings and lists begin with their length; map entries are sorted by key, so that equal changes
// have equal encodings.

// FormatOf returns the lowest format version (see package storage/format) that can represent c. That version is also the first byte of the
// encoded change.
//
// When you add a kind of schema object, return its format version here. A data folder is then upgraded to that version when the object is
// first used. A cluster refuses the change while any of its nodes runs a release that does not know this format version.
func FormatOf(c Change) byte {
	if slices.ContainsFunc(typesOf(c), (*types.Type).HasOwnOrder) {
		return ownOrderFormat
	}
	switch c := c.(type) {
	case *PutFunction, *RemoveFunction:
		return 3
	case *PutNote:
		return 4
	case *PutTable:
		return formatOfTables(c.Table)
	case *PutTables:
		return formatOfTables(c.Tables...)
	}
	return 1
}

func formatOfTables(tables ...*Table) byte {
	switch {
	case slices.ContainsFunc(tables, (*Table).HasOneForm):
		return oneFormFormat
	case slices.ContainsFunc(tables, func(t *Table) bool {
		return t.View != nil && slices.ContainsFunc(t.View.Where, ViewTerm.ComparesTuples)
	}):
		return tupleFormat
	case slices.ContainsFunc(tables, func(t *Table) bool {
		return t.Options.ByColumn() || slices.ContainsFunc(t.Indexes, (*Index).hasRecentChain)
	}):
		return columnFormat
	case slices.ContainsFunc(tables, func(t *Table) bool { return slices.ContainsFunc(t.Indexes, (*Index).hasChain) }):
		return chainFormat
	case slices.ContainsFunc(tables, (*Table).Transactional):
		return 8
	case slices.ContainsFunc(tables, func(t *Table) bool { return slices.ContainsFunc(t.Indexes, (*Index).isNewer) }):
		return 5
	case slices.ContainsFunc(tables, (*Table).extended):
		return 4
	}
	return 1
}

// ownOrderFormat is the first format version that has types with OwnOrder. Their kind is stored as ownOrderKind.
const (
	ownOrderFormat = 15
	ownOrderKind   = 0x80 | types.Custom
)

// oneFormFormat is the first format version that has View.OneForm.
const oneFormFormat = 15

// These flags of a view share a byte. With oneFormFlag, the list View.OneForm follows.
const (
	strictFlag = 1 << iota
	oneFormFlag
)

// newestFormat is the greatest result of FormatOf.
const newestFormat = ownOrderFormat

const (
	opPutKeyspace = iota + 1
	opRemoveKeyspace
	opPutTable
	opRemoveTable
	opPutType
	opRemoveType
	opPutView // a table and its View
	// opPutTables is followed by the number of tables, and then by each table, encoded as for opPutTable or opPutView.
	opPutTables
	opPutFunction
	opRemoveFunction
	opPutExtended // see codecextras.go
	opPutNote
	// opPutTransactional is followed by the fields of the table's Transactions, one byte each. The table itself comes next, encoded
	// without those fields.
	opPutTransactional
)

// maxTypeDepth is how deeply the types in a change may be nested. It must be the same in all releases. Otherwise one node could accept an
// entry of the metadata log that another node refuses.
const maxTypeDepth = 64

// ErrBadChange is returned for an invalid encoding.
var ErrBadChange = errors.New("malformed schema change")

var errTooDeep = fmt.Errorf("%w: a type is nested more than %d deep", ErrBadChange, maxTypeDepth)

// AppendChange appends the encoding of c to dst.
func AppendChange(dst []byte, c Change) []byte {
	dst = append(dst, FormatOf(c))
	switch c := c.(type) {
	case *PutKeyspace:
		dst = appendString(append(dst, opPutKeyspace), c.Name)
		return appendStringMap(types.AppendBool(dst, c.DurableWrites), c.Replication)
	case *RemoveKeyspace:
		return appendString(append(dst, opRemoveKeyspace), c.Name)
	case *PutTable:
		return appendTableOrView(dst, c.Table)
	case *PutTables:
		dst = binary.AppendUvarint(append(dst, opPutTables), uint64(len(c.Tables)))
		for _, t := range c.Tables {
			dst = appendTableOrView(dst, t)
		}
		return dst
	case *RemoveTable:
		return appendString(appendString(append(dst, opRemoveTable), c.Keyspace), c.Name)
	case *PutType:
		return appendType(append(dst, opPutType), c.Type)
	case *RemoveType:
		return appendString(appendString(append(dst, opRemoveType), c.Keyspace), c.Name)
	case *PutFunction:
		return appendFunction(append(dst, opPutFunction), c.Function)
	case *RemoveFunction:
		return appendSignature(append(dst, opRemoveFunction), c.Keyspace, c.Name, c.Args)
	case *PutNote:
		dst = appendString(appendString(append(dst, opPutNote), c.Keyspace), c.Of.Type)
		return appendNote(binary.AppendUvarint(dst, uint64(c.Of.Field)), c.Note)
	}
	return dst
}

// DecodeChange decodes one change from b, and fails if bytes are left over. The result does not refer to b. The error wraps ErrBadChange.
func DecodeChange(b []byte) (Change, error) { return decodeChange(b, maxTypeDepth) }

// DecodeStored decodes one of the Changes of a stored snapshot. Unlike DecodeChange, it accepts types that are nested deeper than
// maxTypeDepth. Such types can exist in old data. Up to storage format 2, ALTER TYPE did not check the depth of the types that contain the
// altered type.
func DecodeStored(b []byte) (Change, error) { return decodeChange(b, maxTypeDepth+maxTypeNodes) }

func decodeChange(b []byte, maxDepth int) (Change, error) {
	d := &decoder{Reader: binread.Reader{B: b}, maxDepth: maxDepth}
	version := d.Byte()
	d.early = version < chainFormat
	if version > newestFormat {
		return nil, fmt.Errorf("%w: a newer Helenus has written it (format %d)", ErrBadChange, version)
	}
	var c Change
	switch op := d.Byte(); op {
	case opPutKeyspace:
		c = &PutKeyspace{d.string(), d.bool(), d.stringMap()}
	case opRemoveKeyspace:
		c = &RemoveKeyspace{d.string()}
	case opPutTable, opPutView, opPutExtended, opPutTransactional:
		c = &PutTable{d.tableOrView(op)}
	case opPutTables:
		c = &PutTables{d.tables()}
	case opRemoveTable:
		c = &RemoveTable{d.string(), d.string()}
	case opPutType:
		t := d.typ(0)
		if t.Kind != types.UDT || t.Frozen {
			d.Fail()
		}
		c = &PutType{t}
	case opRemoveType:
		c = &RemoveType{d.string(), d.string()}
	case opPutFunction:
		c = &PutFunction{d.function()}
	case opRemoveFunction:
		c = &RemoveFunction{d.string(), d.string(), d.types()}
	case opPutNote:
		c = &PutNote{d.string(), Subject{d.string(), uint32(d.id())}, d.note()}
	default:
		d.Fail()
	}
	if d.deep {
		return nil, errTooDeep
	}
	if d.Bad || len(d.B) > 0 || version != FormatOf(c) {
		return nil, ErrBadChange
	}
	return c, nil
}

// appendOptBool appends an optional boolean: the byte 0 for nil, and otherwise the byte 1 followed by the value.
func appendOptBool(dst []byte, v *bool) []byte {
	if v == nil {
		return append(dst, 0)
	}
	return types.AppendBool(append(dst, 1), *v)
}

func appendString(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func appendFloat(dst []byte, v float64) []byte {
	return binary.BigEndian.AppendUint64(dst, math.Float64bits(v))
}

func appendStringMap(dst []byte, m map[string]string) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(m)))
	for _, k := range sortedKeys(m) {
		dst = appendString(appendString(dst, k), m[k])
	}
	return dst
}

func appendType(dst []byte, t *types.Type) []byte {
	if t.OwnOrder {
		return appendString(append(dst, byte(ownOrderKind)), t.Class)
	}
	dst = types.AppendBool(append(dst, byte(t.Kind)), t.Frozen)
	switch t.Kind {
	case types.Custom:
		return appendString(dst, t.Class)
	case types.Vector:
		dst = binary.AppendUvarint(dst, uint64(t.Dim))
	case types.UDT:
		dst = appendString(appendString(dst, t.Keyspace), t.Name)
	}
	dst = binary.AppendUvarint(dst, uint64(len(t.Elems)))
	for i, e := range t.Elems {
		if t.Kind == types.UDT {
			dst = appendString(dst, t.Fields[i])
		}
		dst = appendType(dst, e)
	}
	return dst
}

func appendColumn(dst []byte, c *Column) []byte {
	dst = binary.AppendUvarint(appendString(dst, c.Name), uint64(c.ID))
	dst = binary.AppendVarint(append(dst, byte(c.Kind)), int64(c.Position))
	dst = types.AppendBool(appendType(dst, c.Type), c.Desc)
	return binary.AppendVarint(dst, c.DroppedAt)
}

func appendDropped(dst []byte, m map[string]DroppedColumn) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(m)))
	for _, n := range sortedKeys(m) {
		dst = binary.AppendVarint(appendColumn(dst, m[n].Column), m[n].At)
	}
	return dst
}

func appendTable(dst []byte, t *Table) []byte {
	dst = append(appendString(appendString(dst, t.Keyspace), t.Name), t.ID[:]...)
	dst = binary.AppendUvarint(types.AppendBool(types.AppendBool(dst, t.Virtual), t.Counter), uint64(t.NextColumn))
	columns := t.AllColumns()
	dst = binary.AppendUvarint(dst, uint64(len(columns)))
	for _, c := range columns {
		dst = appendColumn(dst, c)
	}
	dst = appendDropped(appendDropped(dst, t.Dropped), t.Readded)
	dst = appendOptions(dst, &t.Options)
	dst = binary.AppendUvarint(dst, uint64(len(t.Indexes)))
	for _, x := range t.Indexes {
		dst = appendStringMap(appendString(appendString(dst, x.Name), x.Kind), x.Options)
		dst = append(binary.AppendUvarint(dst, uint64(x.Column.ID)), byte(x.Target))
	}
	return dst
}

func appendTableOrView(dst []byte, t *Table) []byte {
	if x := t.Options.Transactions; t.Transactional() {
		dst = append(types.AppendBool(append(dst, opPutTransactional, byte(x.Mode)), x.Changing), byte(x.From))
	}
	if t.extended() {
		return appendExtras(appendPlain(append(dst, opPutExtended), t), t)
	}
	return appendPlain(dst, t)
}

// appendPlain appends the encoding of a table or view, without the features that storage format 4 has added: compact layout, notes, masks
// and constraints.
func appendPlain(dst []byte, t *Table) []byte {
	v := t.View
	if v == nil {
		return appendTable(append(dst, opPutTable), t)
	}
	dst = append(appendTable(append(dst, opPutView), t), v.Base[:]...)
	var flags byte
	if v.Strict {
		flags |= strictFlag
	}
	if t.HasOneForm() {
		flags |= oneFormFlag
	}
	dst = append(types.AppendBool(appendString(dst, v.BaseName), v.All), flags)
	if t.HasOneForm() {
		dst = binary.AppendUvarint(dst, uint64(len(v.OneForm)))
		for _, id := range v.OneForm {
			dst = binary.AppendUvarint(dst, uint64(id))
		}
	}
	dst = binary.AppendUvarint(dst, uint64(len(v.Where)))
	for _, x := range v.Where {
		dst = binary.AppendUvarint(dst, uint64(len(x.Columns)))
		for _, id := range x.Columns {
			dst = binary.AppendUvarint(dst, uint64(id))
		}
		dst = binary.AppendUvarint(appendString(types.AppendBool(dst, x.Tuple), x.Text), uint64(len(x.Filters)))
		for _, f := range x.Filters {
			dst = appendString(append(binary.AppendUvarint(dst, uint64(f.Column)), f.Op), string(f.Value))
			dst = binary.AppendUvarint(dst, uint64(len(f.Values)))
			for _, e := range f.Values {
				dst = appendString(dst, string(e))
			}
		}
	}
	return dst
}

func appendOptions(dst []byte, o *Options) []byte {
	dst = appendFloat(appendString(dst, o.Comment), o.BloomFilterFPChance)
	dst = appendOptBool(appendStringMap(dst, o.Caching), o.CDC)
	dst = appendStringMap(appendStringMap(dst, o.Compaction), o.Compression)
	dst = appendFloat(appendString(dst, o.Memtable), o.CRCCheckChance)
	dst = binary.AppendUvarint(dst, uint64(len(o.Extensions)))
	for _, k := range sortedKeys(o.Extensions) {
		dst = appendString(appendString(dst, k), string(o.Extensions[k]))
	}
	for _, n := range []int32{o.DefaultTTL, o.GCGraceSeconds, o.MaxIndexInterval, o.MinIndexInterval, o.MemtableFlushPeriodMs} {
		dst = binary.AppendVarint(dst, int64(n))
	}
	for _, s := range []string{o.SpeculativeRetry, o.AdditionalWritePolicy, o.ReadRepair} {
		dst = appendString(dst, s)
	}
	return appendOptBool(appendOptBool(dst, o.AllowAutoSnapshot), o.IncrementalBackups)
}

// decoder reads the fields of an encoded change. A field that is well-formed but invalid also sets the flag Bad, which ends each list.
type decoder struct {
	binread.Reader
	early    bool // see Index.early
	maxDepth int
	deep     bool // deep says that a type exceeded maxDepth
}

func (d *decoder) bool() bool {
	v := d.Byte()
	d.Bad = d.Bad || v > 1
	return v == 1
}

func (d *decoder) optBool() *bool {
	if !d.bool() {
		return nil
	}
	v := d.bool()
	return &v
}

func (d *decoder) int32() int32 {
	v := d.Varint()
	d.Bad = d.Bad || v != int64(int32(v))
	return int32(v)
}

func (d *decoder) id() ColumnID { return ColumnID(d.UvarintUpTo(math.MaxUint32)) }

func (d *decoder) string() string { return string(d.Bytes()) }

func (d *decoder) float() float64 {
	v := d.Take(8)
	if v == nil {
		return 0
	}
	return math.Float64frombits(binary.BigEndian.Uint64(v))
}

func (d *decoder) stringMap() map[string]string {
	n := d.Count(1)
	m := make(map[string]string, min(n, 64))
	for ; n > 0 && !d.Bad; n-- {
		k := d.string()
		m[k] = d.string()
	}
	return m
}

// typ decodes a type. It returns a type even after an error, so callers need not check for nil.
func (d *decoder) typ(depth int) *types.Type {
	t := &types.Type{Kind: types.Kind(d.Byte())}
	if t.Kind == ownOrderKind {
		return d.ownOrderType()
	}
	t.Frozen = d.bool()
	if d.deep = d.deep || depth > d.maxDepth; t.Kind == types.Invalid || t.Kind > types.Empty || d.deep {
		d.Fail()
	}
	if d.Bad {
		return types.TBlob
	}
	switch t.Kind {
	case types.Custom:
		t.Class = d.string()
		return t
	case types.Vector:
		n := d.Uvarint()
		d.Bad = d.Bad || n == 0 || n > math.MaxInt32
		t.Dim = int(n)
	case types.UDT:
		t.Keyspace, t.Name = d.string(), d.string()
	}
	n := d.Count(1)
	if want := elemCount(t.Kind); want >= 0 && n != want {
		d.Fail()
	}
	for i := 0; i < n && !d.Bad; i++ {
		if t.Kind == types.UDT {
			t.Fields = append(t.Fields, d.string())
		}
		t.Elems = append(t.Elems, d.typ(depth+1))
	}
	if n := nativeType(t.Kind); n != nil && !t.Frozen {
		return n
	}
	return t
}

// ownOrderType decodes the class of a type with OwnOrder.
func (d *decoder) ownOrderType() *types.Type {
	class := d.string()
	t, err := types.ParseJavaName(class)
	if err != nil || !t.OwnOrder || t.Class != class {
		d.Fail()
		return types.TBlob
	}
	return t
}

// elemCount returns the number of element types of a kind, or -1 if it varies.
func elemCount(k types.Kind) int {
	switch k {
	case types.List, types.Set, types.Vector:
		return 1
	case types.Map:
		return 2
	case types.Tuple, types.UDT:
		return -1
	}
	return 0
}

func (d *decoder) column(ks, table string) *Column {
	c := &Column{Keyspace: ks, Table: table, Name: d.string(), ID: d.id()}
	c.Kind = ColumnKind(d.Byte())
	c.Position = int(d.int32())
	c.Type, c.Desc, c.DroppedAt = d.typ(0), d.bool(), d.Varint()
	d.Bad = d.Bad || c.Kind > Regular || c.ID == 0
	return c
}

func (d *decoder) dropped(ks, table string) map[string]DroppedColumn {
	n := d.Count(1)
	if n == 0 {
		return nil
	}
	m := make(map[string]DroppedColumn, min(n, 64))
	for ; n > 0 && !d.Bad; n-- {
		c := d.column(ks, table)
		m[c.Name] = DroppedColumn{Column: c, At: d.Varint()}
	}
	return m
}

func (d *decoder) table() *Table {
	t := &Table{Keyspace: d.string(), Name: d.string()}
	copy(t.ID[:], d.Take(16))
	t.Virtual, t.Counter, t.NextColumn = d.bool(), d.bool(), d.id()
	names, ids := map[string]bool{}, map[ColumnID]*Column{}
	for n := d.Count(1); n > 0 && !d.Bad; n-- {
		c := d.column(t.Keyspace, t.Name)
		if d.Bad || names[c.Name] || ids[c.ID] != nil || c.ID >= t.NextColumn {
			d.Fail()
			break
		}
		names[c.Name], ids[c.ID] = true, c
		d.place(t, c)
	}
	t.Dropped, t.Readded = d.dropped(t.Keyspace, t.Name), d.dropped(t.Keyspace, t.Name)
	d.options(&t.Options)
	for n := d.Count(1); n > 0 && !d.Bad; n-- {
		x := &Index{Name: d.string(), Kind: d.string(), Options: d.stringMap(), Column: ids[d.id()], Target: IndexTarget(d.Byte()), early: d.early}
		if d.Bad || x.Column == nil || x.Target > TargetFull {
			d.Fail()
			break
		}
		t.Indexes = append(t.Indexes, x)
	}
	d.Bad = d.Bad || len(t.PartitionKey) == 0
	if !d.Bad {
		t.Finish()
	}
	return t
}

// tableOrView decodes a table or view. op is the byte that gives the kind of the encoding, which the caller has already read.
func (d *decoder) tableOrView(op byte) *Table {
	if op != opPutTransactional {
		return d.withExtras(op)
	}
	x := Transactions{TransactionalMode(d.Byte()), d.bool(), TransactionalMode(d.Byte())}
	t := d.withExtras(d.Byte())
	t.Options.Transactions = x
	d.Bad = d.Bad || !t.Transactional() || max(x.Mode, x.From) > FullTransactions || (!x.Changing && x.From != TransactionsOff) ||
		t.Counter || t.View != nil
	return t
}

func (d *decoder) withExtras(op byte) *Table {
	if op != opPutExtended {
		return d.plain(op)
	}
	t := d.plain(d.Byte())
	d.extras(t)
	return t
}

func (d *decoder) plain(op byte) *Table {
	d.Bad = d.Bad || (op != opPutTable && op != opPutView)
	t := d.table()
	if op != opPutView {
		return t
	}
	v := &View{}
	copy(v.Base[:], d.Take(16))
	v.BaseName, v.All = d.string(), d.bool()
	flags := d.Byte()
	v.Strict = flags&strictFlag != 0
	if flags&oneFormFlag != 0 {
		for n := d.Count(1); n > 0 && !d.Bad; n-- {
			v.OneForm = append(v.OneForm, d.id())
		}
		d.Bad = d.Bad || len(v.OneForm) == 0
	}
	d.Bad = d.Bad || v.Base == t.ID || flags > strictFlag|oneFormFlag
	for n := d.Count(1); n > 0 && !d.Bad; n-- {
		x := ViewTerm{}
		for m := d.Count(1); m > 0 && !d.Bad; m-- {
			x.Columns = append(x.Columns, d.id())
		}
		x.Tuple, x.Text = d.bool(), d.string()
		for m := d.Count(1); m > 0 && !d.Bad; m-- {
			f := ViewFilter{Column: d.id(), Op: d.Byte(), Value: []byte(d.string())}
			for l := d.Count(1); l > 0 && !d.Bad; l-- {
				f.Values = append(f.Values, []byte(d.string()))
			}
			x.Filters = append(x.Filters, f)
		}
		v.Where = append(v.Where, x)
	}
	t.View = v
	return t
}

// tables decodes one or more tables of a keyspace.
func (d *decoder) tables() []*Table {
	var all []*Table
	for n := d.Count(1); n > 0 && !d.Bad; n-- {
		t := d.tableOrView(d.Byte())
		all = append(all, t)
		d.Bad = d.Bad || t.Keyspace != all[0].Keyspace
	}
	d.Bad = d.Bad || len(all) == 0
	return all
}

// place adds the decoded column c to the table t, which has one list for each kind of column. It marks the input as invalid if c.Position
// is wrong. The position of a primary key column must be the column's index in its list. The position of any other column must be -1.
func (d *decoder) place(t *Table, c *Column) {
	lists := [...]*[]*Column{&t.PartitionKey, &t.Clustering, &t.Static, &t.Regular}
	list := lists[c.Kind]
	want := -1
	if c.IsPrimaryKey() {
		want = len(*list)
	}
	d.Bad = d.Bad || c.Position != want
	*list = append(*list, c)
}

func (d *decoder) options(o *Options) {
	o.Comment, o.BloomFilterFPChance = d.string(), d.float()
	o.Caching, o.CDC = d.stringMap(), d.optBool()
	o.Compaction, o.Compression = d.stringMap(), d.stringMap()
	o.Memtable, o.CRCCheckChance = d.string(), d.float()
	if n := d.Count(1); n > 0 {
		o.Extensions = make(map[string][]byte, min(n, 64))
		for ; n > 0 && !d.Bad; n-- {
			k := d.string()
			o.Extensions[k] = []byte(d.string())
		}
	}
	o.DefaultTTL, o.GCGraceSeconds, o.MaxIndexInterval = d.int32(), d.int32(), d.int32()
	o.MinIndexInterval, o.MemtableFlushPeriodMs = d.int32(), d.int32()
	o.SpeculativeRetry, o.AdditionalWritePolicy, o.ReadRepair = d.string(), d.string(), d.string()
	o.AllowAutoSnapshot, o.IncrementalBackups = d.optBool(), d.optBool()
}
