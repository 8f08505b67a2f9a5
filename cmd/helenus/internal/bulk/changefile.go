package bulk

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A change file has a line of JSON for each row that helenus update or delete changes, or that helenus diff finds changed.

// The kinds of changes.
const (
	updated  = "update"
	deleted  = "delete"
	inserted = "insert"
)

// change is a line of a change file.
type change struct {
	kind string
	// timestamp is unknown for a conditional change.
	timestamp int64
	// skipped says why the change is not made, or is "".
	skipped string
	// witness names a column that was not null, or is "". A condition on it keeps an update from creating a row that was deleted.
	witness string
	key     [][]byte
	// old and new have an element for each column of the table. An update writes the columns that have both, if they differ.
	old, new []version
	// oldMarker and newMarker are versions of markerColumn. They are known only if the line has pieces.
	oldMarker, newMarker version
}

// hasPieces reports whether the change is exact: it knows the marker, each expiry, and the paths of lists.
func (c *change) hasPieces() bool { return c.newMarker.known }

// version is the state of a column before or after a change.
type version struct {
	known bool
	value []byte
	// expiry is in Unix seconds, or 0 for never, or unknown for the table's default. It has one number, or one for each element.
	expiry []int64
	// paths has the path of each element of a list, if the change has pieces.
	paths [][]byte
}

func (t *table) newChange(kind string, timestamp int64, key [][]byte) *change {
	versions := make([]version, 2*len(t.columns))
	return &change{kind: kind, timestamp: timestamp, key: key, old: versions[:len(t.columns)], new: versions[len(t.columns):]}
}

// versionOf returns the version of a cell that was read at the Unix time "now".
func versionOf(c cell, now int64) version {
	v := version{known: true, value: c.value.Bytes}
	if v.value == nil {
		return v
	}
	for _, ttl := range c.ttls {
		if ttl > 0 {
			ttl += now
		}
		v.expiry = append(v.expiry, ttl)
	}
	return v
}

func isSame(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }

// written returns the columns that a change writes.
func (c *change) written() (columns []int) {
	for i, v := range c.new {
		differs := !isSame(c.old[i].value, v.value) || (c.hasPieces() && !slices.Equal(c.old[i].expiry, v.expiry))
		if v.known && (c.kind == inserted || c.old[i].known) && differs {
			columns = append(columns, i)
		}
	}
	return columns
}

// revertDelay is how much later than a change its revert is dated, in microseconds. A write of single elements clears its collection two
// microseconds earlier.
const revertDelay = 2

// reverse turns a change into the one that takes it back.
func (c *change) reverse() {
	c.old, c.new = c.new, c.old
	c.oldMarker, c.newMarker = c.newMarker, c.oldMarker
	if c.timestamp != unknown {
		c.timestamp += revertDelay
	}
	switch c.kind {
	case deleted:
		c.kind = inserted
	case inserted:
		c.kind = deleted
	}
}

// The fields of a line that hold no column. Their brackets keep them apart from the columns of the key.
const (
	tableField     = "(table)"
	tableIDField   = "(table_id)"
	kindField      = "(change)"
	timestampField = "(timestamp)"
	skippedField   = "(skipped)"
	witnessField   = "(witness)"
	keyBytesField  = "(key_bytes)"
	// These two hold the expiry of the marker, or null if the row has none.
	oldMarkerField = "(old_marker)"
	newMarkerField = "(new_marker)"
)

// changeLayout says which columns the lines of a change file have before and after.
type changeLayout struct {
	*table
	// id is the table's id as text.
	id       string
	old, new []int
	// pieces says that the lines have markers and the paths of lists.
	pieces bool
}

func pathsField(side, column string) string { return side + "_paths(" + column + ")" }

var pathsType = types.ListOf(types.TTimeuuid, true)

func versionFields(side, column string) (value, expiry string) {
	return side + "(" + column + ")", side + "_expiry(" + column + ")"
}

var expiriesType = types.ListOf(types.TBigint, true)

func (c *column) expiryType() *types.Type {
	if c.multiCell {
		return expiriesType
	}
	return types.TBigint
}

var keyBytesType = types.ListOf(types.TBlob, true)

// needsKeyBytes reports whether JSON could change the bytes of a key, as it does for a map that is not sorted. Other bytes are another
// partition, so the lines then have the bytes too.
func (l changeLayout) needsKeyBytes() bool {
	return slices.ContainsFunc(l.columns[:l.row.keys], func(c column) bool {
		return len(c.of.Elems) > 0 || c.of.IsFloating() || slices.Contains([]types.Kind{types.Varint, types.Decimal, types.Boolean, types.Inet}, c.of.Kind)
	})
}

// specs describes the results of line.
func (l changeLayout) specs() []wire.ColumnSpec {
	specs := sliceutil.Map(l.columns[:l.row.keys], func(c column) wire.ColumnSpec { return wire.ColumnSpec{Name: c.Name, Type: c.of} })
	add := func(name string, of *types.Type) { specs = append(specs, wire.ColumnSpec{Name: name, Type: of}) }
	addVersions := func(side string, columns []int) {
		for _, i := range columns {
			value, expiry := versionFields(side, l.columns[i].Name)
			add(value, l.columns[i].of)
			add(expiry, l.columns[i].expiryType())
			if l.pieces && l.columns[i].isList() {
				add(pathsField(side, l.columns[i].Name), pathsType)
			}
		}
	}
	add(kindField, types.TText)
	addVersions("old", l.old)
	addVersions("new", l.new)
	if l.pieces {
		add(oldMarkerField, types.TBigint)
		add(newMarkerField, types.TBigint)
	}
	if l.needsKeyBytes() {
		add(keyBytesField, keyBytesType)
	}
	add(skippedField, types.TText)
	add(witnessField, types.TText)
	add(timestampField, types.TBigint)
	add(tableIDField, types.TText)
	add(tableField, types.TText)
	return specs
}

// line returns the values of a change's line. It marks the change as skipped if the line cannot hold one of them.
func (l changeLayout) line(c *change) [][]byte {
	check := func(column int, v []byte) {
		if hasEmpty(l.columns[column].of, v) {
			c.skipped = "column " + l.columns[column].Name + " has a value of zero bytes, which JSON cannot hold"
		}
		if l.columns[column].of.IsString() && !utf8.Valid(v) {
			c.skipped = "column " + l.columns[column].Name + " has a text with invalid characters, which JSON cannot hold"
		}
	}
	for i, v := range c.key {
		check(i, v)
	}
	line := append(slices.Clip(c.key), []byte(c.kind))
	addVersions := func(versions []version, columns []int) {
		for _, i := range columns {
			check(i, versions[i].value)
			line = append(line, versions[i].value, l.columns[i].encodeExpiry(versions[i].expiry))
			if l.pieces && l.columns[i].isList() {
				line = append(line, pathsType.AppendCollection(nil, versions[i].paths))
			}
		}
	}
	addVersions(c.old, l.old)
	addVersions(c.new, l.new)
	if l.pieces {
		line = append(line, markerColumn.encodeExpiry(c.oldMarker.expiry), markerColumn.encodeExpiry(c.newMarker.expiry))
	}
	if l.needsKeyBytes() {
		line = append(line, keyBytesType.AppendCollection(nil, sliceutil.Filter(c.key, func(v []byte) bool { return v != nil })))
	}
	return append(line, textOrNull(c.skipped), textOrNull(c.witness), numberOrNull(c.timestamp), textOrNull(l.id), []byte(l.String()))
}

// hasEmpty reports whether a value or any of its parts has zero bytes, although its type is no string or blob.
func hasEmpty(t *types.Type, v []byte) bool {
	if valuetext.IsNull(t, v) || len(t.Elems) == 0 {
		return v != nil && valuetext.IsNull(t, v)
	}
	for i, part := range valuetext.Parts(t, v) {
		if hasEmpty(t.Elems[i%len(t.Elems)], part) {
			return true
		}
	}
	return false
}

func (c *column) encodeExpiry(expiry []int64) []byte {
	if len(expiry) == 0 || expiry[0] == unknown {
		return nil
	}
	if !c.multiCell {
		return numberOrNull(expiry[0])
	}
	if slices.Min(expiry) == slices.Max(expiry) {
		expiry = expiry[:1]
	}
	return expiriesType.AppendCollection(nil, sliceutil.Map(expiry, numberOrNull))
}

func textOrNull(text string) []byte {
	if text == "" {
		return nil
	}
	return []byte(text)
}

func numberOrNull(n int64) []byte {
	if n == unknown {
		return nil
	}
	return types.AppendInt64(nil, n)
}

// changeReader turns lines into changes.
type changeReader struct {
	*table
	converter *valuetext.Converter
	// setters has a function for each field that a line may have.
	setters map[string]func(*change, valuetext.Datum) error
}

// newChangeReader returns a reader that refuses the lines about another table than the one with the given id.
func newChangeReader(t *table, id string, converter *valuetext.Converter) *changeReader {
	r := &changeReader{table: t, converter: converter}
	r.setters = map[string]func(*change, valuetext.Datum) error{
		kindField:     func(c *change, d valuetext.Datum) error { c.kind = d.Text; return nil },
		skippedField:  func(c *change, d valuetext.Datum) error { c.skipped = d.Text; return nil },
		keyBytesField: func(*change, valuetext.Datum) error { return nil }, // it is read after the key
		witnessField:  func(c *change, d valuetext.Datum) error { c.witness = d.Text; return nil },
		timestampField: func(c *change, d valuetext.Datum) error {
			numbers, err := converter.AppendIntegers(nil, d, unknown)
			if len(numbers) > 0 {
				c.timestamp = numbers[0]
			}
			return err
		},
		tableField: func(_ *change, d valuetext.Datum) error {
			if d.Text != t.String() {
				return fmt.Errorf("it is about %s, and not %v", d.Text, t)
			}
			return nil
		},
		tableIDField: func(_ *change, d valuetext.Datum) error {
			if d.Text != id {
				return fmt.Errorf("it is about a table %v that was dropped since, or that is in another cluster. This one has the id %s", t, id)
			}
			return nil
		},
	}
	r.addMarker(oldMarkerField, func(c *change) *version { return &c.oldMarker })
	r.addMarker(newMarkerField, func(c *change) *version { return &c.newMarker })
	for i, of := range t.columns {
		if of.IsKey() {
			r.setters[of.Name] = func(c *change, d valuetext.Datum) (err error) {
				c.key[i], err = r.value(i, d)
				return err
			}
			continue
		}
		r.addVersion("old", i, func(c *change) *version { return &c.old[i] })
		r.addVersion("new", i, func(c *change) *version { return &c.new[i] })
	}
	return r
}

func (r *changeReader) addVersion(side string, column int, of func(*change) *version) {
	value, expiry := versionFields(side, r.columns[column].Name)
	r.setters[value] = func(c *change, d valuetext.Datum) (err error) {
		of(c).known = true
		of(c).value, err = r.value(column, d)
		return err
	}
	r.setters[expiry] = func(c *change, d valuetext.Datum) (err error) {
		of(c).expiry, err = r.converter.AppendIntegers(nil, d, unknown)
		return err
	}
	r.setters[pathsField(side, r.columns[column].Name)] = func(c *change, d valuetext.Datum) error {
		list, err := r.converter.Append(nil, pathsType, d)
		of(c).paths = valuetext.Parts(pathsType, list)
		return err
	}
}

func (r *changeReader) addMarker(field string, of func(*change) *version) {
	r.setters[field] = func(c *change, d valuetext.Datum) (err error) {
		marker := of(c)
		marker.known = true
		if !r.converter.IsNull(types.TBigint, d) {
			marker.value = []byte{}
			marker.expiry, err = r.converter.AppendIntegers(nil, d, 0)
		}
		return err
	}
}

// checkPaths returns an error unless each element of a list has a path, because a person may have edited the line.
func (r *changeReader) checkPaths(c *change) error {
	for i, of := range r.columns {
		for _, v := range []version{c.old[i], c.new[i]} {
			if of.isList() && len(v.paths) < len(valuetext.Parts(of.of, v.value)) {
				return fmt.Errorf("column %s has more elements than paths", of.Name)
			}
		}
	}
	return nil
}

func (r *changeReader) value(column int, d valuetext.Datum) ([]byte, error) {
	of := r.columns[column].of
	r.converter.Rules = valuetext.Rules{Exact: true}
	if r.converter.IsNull(of, d) {
		return nil, nil
	}
	return r.converter.Append([]byte{}, of, d)
}

// setKeyBytes gives the key of a change its stored bytes. It refuses the bytes of another key, because a person may have edited the line.
func (r *changeReader) setKeyBytes(c *change, d valuetext.Datum) error {
	list, err := r.converter.Append(nil, keyBytesType, d)
	if err != nil {
		return err
	}
	for i, v := range valuetext.Parts(keyBytesType, list) {
		if i >= len(c.key) || r.columns[i].of.Validate(v) != nil {
			return errors.New("it does not fit the key")
		}
		printed, err := r.value(i, valuetext.Datum{Kind: valuetext.Text, Text: string(valuetext.AppendField(nil, r.columns[i].of, v))})
		if c.skipped == "" && (err != nil || !isSame(printed, c.key[i])) {
			return errors.New("it differs from the key: remove it if you have changed the key")
		}
		c.key[i] = v
	}
	return nil
}

func (r *changeReader) read(rec *rowfile.Record) (*change, error) {
	c := r.newChange("", unknown, make([][]byte, r.row.keys))
	if rec.Problem != nil {
		return nil, rec.Problem
	}
	if !slices.Contains(rec.Names, tableField) || !slices.Contains(rec.Names, tableIDField) || !slices.Contains(rec.Names, timestampField) {
		return nil, errors.New("it is no line of helenus update, delete or diff")
	}
	for i, name := range slices.Backward(rec.Names) { // the name of the table is last, and explains the most
		set := r.setters[name]
		if set == nil {
			return nil, fmt.Errorf("%v has no column for the field %s", r, name)
		}
		// The values of a skipped line may be unreadable. Its reason stands after them.
		if err := set(c, rec.Values[i]); err != nil && (c.skipped == "" || strings.HasPrefix(name, "(")) {
			return nil, fmt.Errorf("field %s: %w", name, err)
		}
	}
	if i := slices.Index(rec.Names, keyBytesField); i >= 0 {
		if err := r.setKeyBytes(c, rec.Values[i]); err != nil {
			return nil, fmt.Errorf("field %s: %w", keyBytesField, err)
		}
	}
	if kindsOfChanges[c.kind] == "" {
		return nil, fmt.Errorf("the change %q is unknown", c.kind)
	}
	if c.kind == staticDeleted || c.kind == staticInserted {
		c.kind = updated
	}
	if c.hasPieces() && c.skipped == "" {
		return c, r.checkPaths(c)
	}
	return c, nil
}
