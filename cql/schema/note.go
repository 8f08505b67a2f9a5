package schema

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// NoteKind says whether a note on a schema element is a comment or a security label. Both are only stored, and do not change the node's
// behavior. Source: org.apache.cassandra.cql3.statements.schema.SchemaDescriptionStatement of 6.0.
type NoteKind uint8

// The kinds.
const (
	Comment NoteKind = iota
	Label
)

var (
	noteNames   = [...]string{"comment", "security label"}
	noteLengths = [...]int{128, 48}
)

// Note holds the comment and the security label of one schema element, indexed by NoteKind.
type Note [2]string

// Subject identifies the schema element that a note (a comment or security label) belongs to. The zero Subject means the keyspace itself.
// Otherwise Type names a user type. Field is then the position of one of its fields, counted from 1, or 0 for the whole type.
type Subject struct {
	Type  string
	Field uint32
}

// NoteDef is a COMMENT ON or SECURITY LABEL ON statement. The field On holds the keyword KEYSPACE, TABLE, COLUMN, TYPE or FIELD. The field
// Name gives the table or type, and Part gives the column or field within it. The field Text is nil if the statement says NULL.
type NoteDef struct {
	Kind                     NoteKind
	On, Keyspace, Name, Part string
	Provider                 string
	Text                     *string
}

// SetNote executes COMMENT ON and SECURITY LABEL ON.
func SetNote(s *Snapshot, d NoteDef) (r Result, err error) {
	if err := CheckModifiable(d.Keyspace, "ALTER", keyspaceResource(d.Keyspace)); err != nil {
		return r, err
	}
	text := ""
	if d.Text != nil {
		text = *d.Text
	}
	k, length := s.Keyspaces.At(d.Keyspace), len(utf16.Encode([]rune(text)))
	switch {
	case d.Text != nil && text == "":
		return r, cql.Invalidf("Cannot set %s to empty string", noteNames[d.Kind])
	case length > noteLengths[d.Kind]:
		return r, cql.Invalidf("%s length (%d) exceeds maximum allowed length (%d)", noteNames[d.Kind], length, noteLengths[d.Kind])
	case k == nil:
		return r, cql.Invalidf("Keyspace '%s' doesn't exist", d.Keyspace)
	case d.On == "TABLE" || d.On == "COLUMN":
		r, err = d.onTable(k, text)
	default:
		r, err = d.onKeyspace(k, text)
	}
	if err == nil && d.Provider != "" {
		r.Warnings = []string{"Provider functionality not implemented. Provider '" + d.Provider + "' will not be loaded or invoked."}
	}
	return r, err
}

func (d *NoteDef) onTable(k *Keyspace, text string) (Result, error) {
	old := k.Tables.At(d.Name)
	switch {
	case old == nil:
		return Result{}, cql.Invalidf("Table '%s.%s' doesn't exist", k.Name, d.Name)
	case old.View != nil:
		return Result{}, cql.Invalidf("Cannot set %s on non-regular table '%s.%s'", noteNames[d.Kind], k.Name, d.Name)
	}
	t, id := old.clone(), ColumnID(0)
	if d.On == "COLUMN" {
		if old.ByName[d.Part] == nil {
			return Result{}, cql.Invalidf("Column '%s' doesn't exist in table '%s.%s'", d.Part, k.Name, d.Name)
		}
		id = old.ByName[d.Part].ID
	}
	note := old.Notes[id]
	if id == 0 && d.Kind == Comment {
		t.Options.Comment = text
	} else {
		note[d.Kind] = text
	}
	if note == old.Notes[id] && t.Options.Comment == old.Options.Comment {
		return noOp()
	}
	t.Notes = withNote(old.Notes, id, note)
	t.Finish()
	return done(&PutTable{t}, event("UPDATED", "TABLE", k.Name, t.Name))
}

func (d *NoteDef) onKeyspace(k *Keyspace, text string) (Result, error) {
	c := &PutNote{Keyspace: k.Name, Of: Subject{Type: d.Name}}
	u := k.Types[d.Name]
	if d.On != "KEYSPACE" && u == nil {
		return Result{}, cql.Invalidf("Type '%s.%s' doesn't exist", k.Name, d.Name)
	}
	if d.On == "FIELD" {
		if c.Of.Field = uint32(slices.Index(u.Fields, d.Part) + 1); c.Of.Field == 0 {
			return Result{}, cql.Invalidf("Field '%s' doesn't exist in type '%s.%s'", d.Part, k.Name, d.Name)
		}
	}
	if c.Note = k.Notes[c.Of]; c.Note[d.Kind] == text {
		return noOp()
	}
	c.Note[d.Kind] = text
	return done(c, c.Event())
}

// Event returns the event of the change.
func (c *PutNote) Event() Event {
	if c.Of.Type == "" {
		return event("UPDATED", "KEYSPACE", c.Keyspace, "")
	}
	return event("UPDATED", "TYPE", c.Keyspace, c.Of.Type)
}

// withNote returns a copy of the map in which the given key has the note n. If n is empty, the key is removed.
func withNote[K comparable](notes map[K]Note, of K, n Note) map[K]Note {
	notes = copyOf(notes)
	if notes[of] = n; n == (Note{}) {
		delete(notes, of)
	}
	return notes
}

// This method reports whether k contains the schema element that a Subject names. The element is the keyspace itself, a user type or a
// field.
func (k *Keyspace) has(of Subject) bool {
	u := k.Types[of.Type]
	return of == Subject{} || u != nil && int(of.Field) <= len(u.Fields)
}

// NoteChanges returns the changes that create k.Notes.
func (k *Keyspace) NoteChanges() (all []*PutNote) {
	for of, n := range k.Notes {
		all = append(all, &PutNote{k.Name, of, n})
	}
	slices.SortFunc(all, func(a, b *PutNote) int {
		return cmp.Or(strings.Compare(a.Of.Type, b.Of.Type), cmp.Compare(a.Of.Field, b.Of.Field))
	})
	return all
}

// dropNotes removes the notes on a type and its fields.
func (k *Keyspace) dropNotes(typ string) {
	k.Notes = maps.Clone(k.Notes)
	maps.DeleteFunc(k.Notes, func(of Subject, _ Note) bool { return of.Type == typ })
}

// statement returns the COMMENT ON or SECURITY LABEL ON statement that DESCRIBE prints for n. It returns "" if n has no text of that kind.
func (n Note) statement(kind NoteKind, on, name string) string {
	if n[kind] == "" {
		return ""
	}
	return "\n" + strings.ToUpper(noteNames[kind]) + " ON " + on + " " + name + " IS " + quote(n[kind]) + ";"
}

func (n Note) statements(on, name string) string {
	return n.statement(Comment, on, name) + n.statement(Label, on, name)
}

// noteStatements returns the lines of DESCRIBE after CREATE TABLE. The table's comment is already among its options.
func (t *Table) noteStatements() string {
	if len(t.Notes) == 0 {
		return ""
	}
	name := fullName(t.Keyspace, t.Name)
	var b strings.Builder
	b.WriteString(t.Notes[0].statements("TABLE", name))
	for _, c := range t.AllColumns() {
		b.WriteString(t.Notes[c.ID].statements("COLUMN", name+"."+types.QuoteIdent(c.Name)))
	}
	return b.String()
}

// describeType returns CREATE TYPE with the notes on the type.
func (k *Keyspace) describeType(u *UserType) string {
	s, name := createType(u), fullName(k.Name, u.Name)
	for _, kind := range []NoteKind{Comment, Label} {
		s += k.Notes[Subject{Type: u.Name}].statement(kind, "TYPE", name)
		for i, f := range u.Fields {
			s += k.Notes[Subject{u.Name, uint32(i + 1)}].statement(kind, "FIELD", name+"."+types.QuoteIdent(f))
		}
	}
	return s
}

// NoteTables holds the definitions of system_views.schema_comments and system_views.schema_security_labels, indexed by NoteKind. The two
// tables are not part of any Snapshot, because they exist only if cql_dialect is 6.0.
var NoteTables = [...]*Table{noteTable("comment"), noteTable("security_label")}

func noteTable(what string) *Table {
	t := &Table{Keyspace: "system_views", Name: "schema_" + what + "s", Virtual: true, Options: DefaultOptions(), NextColumn: 1}
	t.ID = nameUUID([]byte(t.Keyspace + t.Name))
	add := func(list *[]*Column, kind ColumnKind, names ...string) {
		for i, name := range names {
			c := &Column{Keyspace: t.Keyspace, Table: t.Name, Name: name, ID: t.NextColumn, Kind: kind, Position: -1, Type: types.TText, DroppedAt: math.MinInt64}
			if t.NextColumn++; c.IsPrimaryKey() {
				c.Position = i
			}
			*list = append(*list, c)
		}
	}
	add(&t.PartitionKey, PartitionKey, "object_type", "keyspace_name")
	add(&t.Clustering, Clustering, "table_name", "column_name", "udt_name", "field_name")
	add(&t.Regular, Regular, what)
	t.Finish()
	return t
}

// NoteRows returns the rows of the table NoteTables[kind]. Like the rows of a Catalog, each row has its values in the order of SELECT *.
func NoteRows(s *Snapshot, kind NoteKind) (rows [][][]byte) {
	for name, k := range s.Keyspaces.All() {
		add := func(n Note, on, table, column, udt, field string) {
			if n[kind] != "" && !IsSystem(name) {
				rows = append(rows, [][]byte{[]byte(on), []byte(name), []byte(table), []byte(column), []byte(udt), []byte(field), []byte(n[kind])})
			}
		}
		for of, n := range k.Notes {
			switch {
			case of.Type == "":
				add(n, "KEYSPACE", "", "", "", "")
			case of.Field == 0:
				add(n, "UDT", "", "", of.Type, "")
			default:
				add(n, "FIELD", "", "", of.Type, k.Types[of.Type].Fields[of.Field-1])
			}
		}
		for _, t := range k.Tables.All() {
			if t.View == nil {
				add(Note{t.Options.Comment, t.Notes[0][Label]}, "TABLE", t.Name, "", "", "")
			}
			for id, n := range t.Notes {
				if id != 0 {
					add(n, "COLUMN", t.Name, t.ByID[id].Name, "", "")
				}
			}
		}
	}
	return rows
}
