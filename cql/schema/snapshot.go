package schema

import (
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// NewSnapshot returns the schema of epoch 0 with the given keyspaces, which it does not copy.
func NewSnapshot(keyspaces ...*Keyspace) *Snapshot {
	empty := &Snapshot{}
	s := empty.successor(0)
	for _, k := range keyspaces {
		s.Keyspaces = s.Keyspaces.With(k.Name, k)
		for t := range k.Tables.Values() {
			s.list(t)
		}
	}
	s.updateVersion(empty)
	return s
}

// SnapshotOf returns a schema with tables and no keyspaces, which is enough for a storage engine.
func SnapshotOf(tables ...*Table) *Snapshot {
	s := &Snapshot{}
	for _, t := range tables {
		s.list(t)
	}
	return s
}

// successor returns a copy of s for editing.
func (s *Snapshot) successor(epoch uint64) *Snapshot {
	return &Snapshot{Epoch: epoch, Keyspaces: s.Keyspaces, ByID: s.ByID, byTrait: s.byTrait, digest: s.digest}
}

// Apply returns the snapshot that results from the change c, with the next epoch. s stays unchanged, and the two snapshots share
// everything that c does not affect. An error means that c was computed for a different snapshot. The error's text is not meant for
// clients.
func Apply(s *Snapshot, c Change) (*Snapshot, error) {
	return Restore(s, []Change{c}, s.Epoch+1)
}

// Changes returns the changes that turn the schema of a new node into s. The function Restore applies them. The server's own keyspaces are
// left out, except for changes of their replication.
func (s *Snapshot) Changes() []Change {
	var all []Change
	for _, name := range s.KeyspaceNames() {
		all = append(all, s.ChangesOf(name)...)
	}
	return all
}

// ChangesOf returns the part of Changes that creates one keyspace.
func (s *Snapshot) ChangesOf(keyspace string) []Change {
	k := s.Keyspaces.At(keyspace)
	if k == nil || !k.agreed() {
		return nil
	}
	all := []Change{&PutKeyspace{k.Name, k.DurableWrites, k.Replication}}
	if isReplicatedSystem(keyspace) {
		return all
	}
	all = sliceutil.Append(all, k.TypeNames(), func(n string) Change { return &PutType{k.Types[n]} })
	all = sliceutil.Append(all, k.SortedTables(), func(t *Table) Change { return &PutTable{t} })
	all = sliceutil.Append(all, k.FunctionsInOrder(), func(f *Function) Change { return &PutFunction{f} })
	return sliceutil.Append(all, k.NoteChanges(), func(n *PutNote) Change { return n })
}

// Restore applies the changes to the snapshot "base", which is the schema of a new node. The resulting snapshot has the given epoch.
func Restore(base *Snapshot, changes []Change, epoch uint64) (*Snapshot, error) {
	s := base.successor(epoch)
	for _, c := range changes {
		if err := s.apply(c); err != nil {
			return nil, err
		}
	}
	s.updateVersion(base)
	return s, nil
}

func (s *Snapshot) apply(c Change) error {
	if p, ok := c.(*PutKeyspace); ok {
		k := &Keyspace{Name: p.Name, Types: map[string]*UserType{}}
		if old := s.Keyspaces.At(p.Name); old != nil {
			*k = *old
		}
		k.DurableWrites, k.Replication, k.rest = p.DurableWrites, p.Replication, new(byte)
		s.Keyspaces = s.Keyspaces.With(p.Name, k)
		return nil
	}
	name := changed(c)
	old := s.Keyspaces.At(name)
	if old == nil {
		return fmt.Errorf("schema change of unknown keyspace %q", name)
	}
	k := *old
	k.rest = new(byte)
	switch c := c.(type) {
	case *RemoveKeyspace:
		s.Keyspaces = s.Keyspaces.Without(name)
		for t := range k.Tables.Values() {
			s.unlist(t)
		}
		return nil
	case *PutTable:
		k.rest = old.rest
		s.put(&k, c.Table)
	case *PutTables:
		k.rest = old.rest
		s.put(&k, c.Tables...)
	case *RemoveTable:
		t := k.Tables.At(c.Name)
		if t == nil {
			return fmt.Errorf("schema change drops unknown table %q.%q", name, c.Name)
		}
		k.rest, k.Tables, k.sorted = old.rest, k.Tables.Without(c.Name), new(lazy[[]*Table])
		s.unlist(t)
		s.link(&k, t)
	case *PutType:
		k.Types = copyOf(k.Types)
		for n, u := range k.Types {
			k.Types[n] = replaceUDT(u, c.Type)
		}
		k.Types[c.Type.Name] = c.Type
		users := s.usersOf(c.Type)
		for i, t := range users {
			users[i] = t.withUDT(c.Type)
		}
		s.put(&k, users...)
		k.renewFunctions(c.Type)
	case *RemoveType:
		if k.Types[c.Name] == nil {
			return fmt.Errorf("schema change drops unknown type %q.%q", name, c.Name)
		}
		k.Types = maps.Clone(k.Types)
		delete(k.Types, c.Name)
		k.renewFunctions(nil)
		k.dropNotes(c.Name)
	case *PutNote:
		if !k.has(c.Of) {
			return fmt.Errorf("schema change has a note on unknown type %q.%q", name, c.Of.Type)
		}
		k.Notes = withNote(k.Notes, c.Of, c.Note)
	case *PutFunction:
		if k.putFunction(c.Function); slices.ContainsFunc(k.Functions, func(f *Function) bool { return !k.complete(f) }) {
			return fmt.Errorf("schema change of %q.%q leaves an aggregate without its functions", name, c.Function.Name)
		}
	case *RemoveFunction:
		if f := k.Function(c.Name, c.Args); f == nil || k.aggregatesOn(f) != nil {
			return fmt.Errorf("schema change drops function %q.%q, which is unknown or in use", name, c.Name)
		}
		k.removeFunction(c.Name, c.Args)
	}
	s.Keyspaces = s.Keyspaces.With(name, &k)
	return nil
}

// put adds or replaces tables in the keyspace k, and updates the list of views of each affected base table.
func (s *Snapshot) put(k *Keyspace, tables ...*Table) {
	touched := slices.Clone(tables)
	for _, t := range tables {
		if old := s.replace(k, t); old != nil {
			touched = append(touched, old)
		}
	}
	for _, t := range touched {
		s.link(k, t)
	}
}

// replace puts the table t into the keyspace k. It returns the previous table of that name, or nil.
func (s *Snapshot) replace(k *Keyspace, t *Table) *Table {
	old := k.Tables.At(t.Name)
	if old != nil {
		s.unlist(old)
	}
	k.Tables, k.sorted = k.Tables.With(t.Name, t), new(lazy[[]*Table])
	s.list(t)
	return old
}

// copyOf returns a writable copy of m, which may be nil.
func copyOf[K comparable, V any](m map[K]V) map[K]V {
	c := make(map[K]V, len(m)+1)
	maps.Copy(c, m)
	return c
}

// changed returns the keyspace that c changes.
func changed(c Change) string {
	switch c := c.(type) {
	case *PutKeyspace:
		return c.Name
	case *RemoveKeyspace:
		return c.Name
	case *PutTable:
		return c.Table.Keyspace
	case *PutTables:
		return c.Tables[0].Keyspace
	case *RemoveTable:
		return c.Keyspace
	case *PutType:
		return c.Type.Keyspace
	case *RemoveType:
		return c.Keyspace
	case *PutFunction:
		return c.Function.Keyspace
	case *RemoveFunction:
		return c.Keyspace
	case *PutNote:
		return c.Keyspace
	}
	return ""
}

// clone returns a copy of t that can be edited. It has its own slices and maps, and shares columns and indexes.
func (t *Table) clone() *Table {
	c := *t
	c.PartitionKey = append([]*Column(nil), t.PartitionKey...)
	c.Clustering = append([]*Column(nil), t.Clustering...)
	c.Static = append([]*Column(nil), t.Static...)
	c.Regular = append([]*Column(nil), t.Regular...)
	c.Indexes = append([]*Index(nil), t.Indexes...)
	c.Dropped, c.Readded = maps.Clone(t.Dropped), maps.Clone(t.Readded)
	return &c
}

// Finish sorts the columns, fills ByName and ByID, sets Counter if there is a counter, and updates the indexes'
// columns. Call it once after building a Table, before sharing it.
func (t *Table) Finish() {
	sort.SliceStable(t.Static, func(i, j int) bool { return nameLess(t.Static[i].Name, t.Static[j].Name) })
	sort.SliceStable(t.Regular, func(i, j int) bool { return nameLess(t.Regular[i].Name, t.Regular[j].Name) })
	n := len(t.PartitionKey) + len(t.Clustering) + len(t.Static) + len(t.Regular)
	t.ByName, t.ByID = make(map[string]*Column, n), make(map[ColumnID]*Column, n)
	for _, c := range t.AllColumns() {
		t.ByName[c.Name] = c
		t.ByID[c.ID] = c
		t.Counter = t.Counter || c.Type.Kind == types.Counter
	}
	for i, x := range t.Indexes {
		if c := t.ByID[x.Column.ID]; c != nil && (c != x.Column || !x.IsClassic() && x.Attached == nil && x.SASI == nil) {
			y := *x
			y.Column = c
			y.derive()
			t.Indexes[i] = &y
		}
	}
	sort.Slice(t.Indexes, func(i, j int) bool { return t.Indexes[i].Name < t.Indexes[j].Name })
}

// This method replaces each column of t by the result of calling f on that column. t must be a clone.
func (t *Table) edit(f func(*Column) *Column) (changed bool) {
	for _, list := range [][]*Column{t.PartitionKey, t.Clustering, t.Static, t.Regular} {
		for i, c := range list {
			list[i] = f(c)
			changed = changed || list[i] != c
		}
	}
	return changed
}

// withUDT returns a copy of t whose columns and masks use u, the new version of a user type. It returns t itself if t does not use that
// type.
func (t *Table) withUDT(u *UserType) *Table {
	n := t.clone()
	changed := n.edit(func(c *Column) *Column {
		typ, mask := replaceUDT(c.Type, u), c.Mask.withUDT(u)
		if typ == c.Type && mask == c.Mask {
			return c
		}
		d := *c
		d.Type, d.Mask = typ, mask
		return &d
	})
	if !changed {
		return t
	}
	n.Finish()
	return n
}

// replaceUDT returns a copy of t that uses u, the new version of a user type, wherever t has the old version. Frozen uses stay frozen. If
// t does not contain the user type, t itself is returned.
func replaceUDT(t *types.Type, u *UserType) *types.Type {
	if t.Kind == types.UDT && t.Keyspace == u.Keyspace && t.Name == u.Name {
		if t.Frozen {
			return u.Freeze()
		}
		return u
	}
	var elems []*types.Type
	for i, e := range t.Elems {
		if r := replaceUDT(e, u); r != e {
			if elems == nil {
				elems = append(elems, t.Elems...)
			}
			elems[i] = r
		}
	}
	if elems == nil {
		return t
	}
	n := *t
	n.Elems = elems
	return &n
}

// nameLess orders column names as SELECT * does. It first compares the first eight bytes as a signed number, and then the remaining bytes.
// So names that start with a byte of 0x80 or more come first. Source: org.apache.cassandra.cql3.ColumnIdentifier.compareTo.
func nameLess(a, b string) bool {
	if x, y := namePrefix(a), namePrefix(b); x != y {
		return x < y
	}
	return a < b
}

func namePrefix(name string) int64 {
	var b [8]byte
	copy(b[:], name)
	return int64(binary.BigEndian.Uint64(b[:]))
}

// localSystem lists the keyspaces that have separate content on every node. virtualSystem lists the keyspaces whose rows are generated.
// replicatedSystem lists the system keyspaces that are replicated. Source: org.apache.cassandra.schema.SchemaConstants.
const (
	localSystem      = " system system_schema "
	virtualSystem    = " system_views system_virtual_schema "
	replicatedSystem = " system_auth system_distributed system_traces "
)

func listed(list, name string) bool {
	return name != "" && !strings.Contains(name, " ") && strings.Contains(list, " "+name+" ")
}

func isLocalSystem(name string) bool      { return listed(localSystem, name) }
func isReplicatedSystem(name string) bool { return listed(replicatedSystem, name) }

// IsVirtualSystem reports whether name is a keyspace of virtual tables.
func IsVirtualSystem(name string) bool { return listed(virtualSystem, name) }

// IsOwnSystem reports whether name is a system keyspace with separate content on every node, stored or virtual.
func IsOwnSystem(name string) bool { return isLocalSystem(name) || IsVirtualSystem(name) }

// IsSystem reports whether name is one of the server's own keyspaces. It checks their common prefix first, because writes call it.
func IsSystem(name string) bool {
	return strings.HasPrefix(name, "system") && (IsOwnSystem(name) || isReplicatedSystem(name))
}

// SystemKeyspaces yields the names for which IsSystem holds.
func SystemKeyspaces() iter.Seq[string] {
	return strings.FieldsSeq(localSystem + virtualSystem + replicatedSystem)
}
