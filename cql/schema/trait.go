package schema

import (
	"iter"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/immutable"
)

// trait is a property of a table, such as being a view. A Snapshot indexes its tables by their traits, so that it finds the tables with a
// trait without a scan of all tables.
type trait struct {
	kind           traitKind
	keyspace, name string
}

type traitKind uint8

const (
	isView traitKind = iota
	// isViewOf means that the table is a view of a certain base table. The trait's name holds the id of that base table.
	isViewOf
	hasMasks // some column is masked
	hasIndex // the table has an index with the trait's name
	// usesType means that a column or a mask contains the user type with the trait's keyspace and name.
	usesType
)

// tableSet holds tables by id.
type tableSet = immutable.Map[UUID, *Table]

// traits returns the set of traits that t has.
func (t *Table) traits() map[trait]bool {
	all := map[trait]bool{}
	if t.View != nil {
		all[trait{kind: isView}], all[viewOf(t.Keyspace, t.View.Base)] = true, true
	}
	for _, x := range t.Indexes {
		all[trait{hasIndex, t.Keyspace, x.Name}] = true
	}
	var visit func(list ...*types.Type)
	visit = func(list ...*types.Type) {
		for _, x := range list {
			if x.Kind == types.UDT {
				all[trait{usesType, x.Keyspace, x.Name}] = true
			}
			visit(x.Elems...)
		}
	}
	for _, c := range t.AllColumns() {
		if visit(c.Type); c.Mask != nil {
			all[trait{kind: hasMasks}] = true
			visit(c.Mask.Types...)
		}
	}
	return all
}

func viewOf(keyspace string, base UUID) trait { return trait{isViewOf, keyspace, string(base[:])} }

// list adds the table t to s.ByID, and to the set of tables for each of its traits.
func (s *Snapshot) list(t *Table) {
	s.ByID = s.ByID.With(t.ID, t)
	for x := range t.traits() {
		s.byTrait = s.byTrait.With(x, s.byTrait.At(x).With(t.ID, t))
	}
}

// unlist removes a table from s.ByID and from the sets of tables for its traits.
func (s *Snapshot) unlist(t *Table) {
	s.ByID = s.ByID.Without(t.ID)
	for x := range t.traits() {
		if rest := s.byTrait.At(x).Without(t.ID); rest.Len() > 0 {
			s.byTrait = s.byTrait.With(x, rest)
		} else {
			s.byTrait = s.byTrait.Without(x)
		}
	}
}

// having returns the tables with a trait, ordered by name.
func (s *Snapshot) having(x trait) []*Table { return sortedTables(s.byTrait.At(x).Values()) }

func sortedTables(tables iter.Seq[*Table]) []*Table {
	return slices.SortedFunc(tables, func(a, b *Table) int { return strings.Compare(a.Name, b.Name) })
}

// Views returns the materialized views by id. The result stays equal (==) as long as no view changes.
func (s *Snapshot) Views() immutable.Map[UUID, *Table] { return s.byTrait.At(trait{kind: isView}) }

// MaskedTables yields the tables with masked columns, unordered.
func (s *Snapshot) MaskedTables() iter.Seq[*Table] {
	return s.byTrait.At(trait{kind: hasMasks}).Values()
}

// IndexTable returns the table to which the named index belongs, or nil.
func (s *Snapshot) IndexTable(keyspace, index string) *Table {
	if tables := s.having(trait{hasIndex, keyspace, index}); len(tables) > 0 {
		return tables[0]
	}
	return nil
}

// usersOf returns the tables whose columns or masks contain a user type, ordered by name.
func (s *Snapshot) usersOf(u *UserType) []*Table {
	return slices.DeleteFunc(s.having(trait{usesType, u.Keyspace, u.Name}), func(t *Table) bool { return t.Keyspace != u.Keyspace })
}
