package tableevents

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cql/schema"
)

// A table's repairs are stored as one list. Rewriting that list for each repair would make a round cost the square of the number of ranges.
// So from format 12 on, single repairs are stored beside the list as numbered addenda, until there are as many as the list has entries.
// Then the list is written, and the numbers are used again. An outdated addendum does no harm, because the latest repair of a range counts.

// addenda counts the addenda of one table.
type addenda struct {
	// stored is the number of addenda on disk. The first "fresh" of them may be missing from the stored list.
	stored, fresh int
}

// addendumID returns what an addendum's record has in place of a table id.
func addendumID(table schema.UUID, number int) schema.UUID {
	sum := sha256.Sum256(binary.AppendUvarint(table[:], uint64(number)))
	return schema.UUID(sum[:len(table)])
}

// repairs returns the repairs of a table, whose ranges may overlap. For the id of an addendum, it returns nothing.
func (f Records) repairs(table schema.UUID) (list []autorepair.Repaired) {
	if json.Unmarshal([]byte(f[repaired].At(table)), &list) != nil {
		return nil
	}
	for i := range f.countAddenda(table) {
		var x autorepair.Repaired
		if json.Unmarshal([]byte(f[repaired].At(addendumID(table, i))), &x) == nil {
			list = append(list, x)
		}
	}
	return list
}

func (f Records) countAddenda(table schema.UUID) (n int) {
	for f[repaired].Has(addendumID(table, n)) {
		n++
	}
	return n
}

func (g *Log) loadRepairs(all Records) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.addenda = map[schema.UUID]*addenda{}
	for id := range all[repaired].Keys() {
		for _, x := range all.repairs(id) {
			g.repairs.Record(id, x)
		}
		if n := all.countAddenda(id); n > 0 {
			g.addenda[id] = &addenda{n, n}
		}
	}
}

// NoteRepairs records repairs of a table in which all replicas took part.
func (g *Log) NoteRepairs(table schema.UUID, list ...autorepair.Repaired) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, x := range list {
		g.repairs.Record(table, x)
	}
	all, a := g.repairs.Repairs(table), g.addenda[table]
	if a != nil && len(list) == 1 && a.fresh < len(all) {
		err := g.storeRepairs(addendumID(table, a.fresh), list[0])
		if err == nil {
			a.fresh, a.stored = a.fresh+1, max(a.stored, a.fresh+1)
		}
		return err
	}
	err := g.storeRepairs(table, all)
	switch {
	case err != nil:
	case a != nil:
		a.fresh = 0
	case g.addenda != nil && g.AllowsAddenda != nil && g.AllowsAddenda():
		g.addenda[table] = &addenda{}
	}
	return err
}

func (g *Log) storeRepairs(id schema.UUID, value any) error {
	b, _ := json.Marshal(value) // JSON can encode every field, so this cannot fail
	return g.store(repaired, id, b)
}

// removeAddendaLocked begins with the last addendum, so that a failure leaves no gap in their numbers.
func (g *Log) removeAddendaLocked(table schema.UUID) error {
	for a := g.addenda[table]; a != nil && a.stored > 0; a.stored-- {
		if err := g.store(repaired, addendumID(table, a.stored-1), nil); err != nil {
			return err
		}
	}
	delete(g.addenda, table)
	return nil
}

// LowerRepairs caps all recorded repair times at the given time. Later repair times were recorded by a clock that was ahead.
func (g *Log) LowerRepairs(to time.Time) error {
	tables, _ := g.repairs.Lower(to)
	if len(tables) == 0 {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var errs []error
	for _, table := range tables {
		err := g.storeRepairs(table, g.repairs.Repairs(table))
		if err == nil {
			err = g.removeAddendaLocked(table)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
