// Package refill handles a replica that has lost rows. The cause may be a damaged SSTable, an emptied commit log, or a start from an older
// copy of the node's folder. Gaps records the affected ranges, so that the replica does not answer reads for them. A Filler fetches the
// missing rows from the other replicas.
//
// The package builds on cluster/requests/coordinator and the storage engine. It must not import cluster/requests/replica, because that
// package imports this one.
package refill

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// markName is the name of an empty file next to smallfile.LostRows, the list of ranges with lost rows. If only the empty file exists, the
// list itself has been lost. Both files are removed once no rows are missing.
var markName = smallfile.LostRowsMark

// Cause says why a node has lost rows of all its tables.
type Cause string

// These are the causes of a loss in all tables.
const (
	// LostLog means that the writes which were not flushed are gone.
	LostLog Cause = "commit log"
	// LostDisk means that SSTables of any age are gone.
	LostDisk Cause = "data directory"
	// OldCopy means that the folder is an older copy. It lacks everything since an unknown time, including truncations and cleanups.
	OldCopy Cause = "older copy"
)

// unflushed is an upper bound on how long a write exists only in the commit log before it is flushed to an SSTable.
const unflushed = time.Hour

// Gap is a part of a table in which rows or deletions may be missing.
type Gap struct {
	Table  schema.UUID  `json:"table"`
	Ranges token.Ranges `json:"ranges"`
	// Since is the time of the oldest deletion that may be missing, in Unix seconds.
	Since int64 `json:"since"`
	// Held matters for ranges that have no other replica to fetch from. If it is set, such ranges stay marked as lost until GiveUp is
	// called.
	Held bool `json:"held,omitempty"`
	// OldCopy is set if the gap is held because the node's folder is an older copy. The node may then have rows that were deleted since.
	OldCopy bool `json:"old_copy,omitempty"`
	// Discards allows the node to remove data that may have been deleted. It is false if an older version has recorded the gap, and after
	// a call of Spare.
	Discards bool `json:"discards,omitempty"`

	id int
}

// LostTombstones reports whether the lost data may have had a tombstone, or a cell that expires.
func (x *Gap) LostTombstones() bool { return x.Since < row.NoLocal }

// record is the state of Gaps at one moment.
type record struct {
	// All is set if every table may have lost rows, and gives the cause. Once the Filler knows which tables exist, it clears All and adds
	// one Gap for each table. The fields Since and Discards apply to all those Gaps.
	All      Cause `json:"all,omitempty"`
	Since    int64 `json:"since,omitempty"`
	Discards bool  `json:"discards,omitempty"`
	Gaps     []Gap `json:"gaps"`

	byTable map[schema.UUID]token.Ranges
}

// Gaps lists the ranges in which a replica has lost rows. Each change is durable when its method returns. It is safe for concurrent use.
// The methods that only read also work on a nil *Gaps, which has no gaps.
type Gaps struct {
	fs   vfs.FS
	dir  string
	by   token.Partitioner
	now  atomic.Pointer[record] // nil without gaps
	news chan struct{}          // capacity 1

	mu  sync.Mutex // guards ids, and orders the changes of the gaps and of their file
	ids int
}

// Open loads the list of ranges with lost rows from a node's folder. If dir is "", the list is kept only in memory.
func Open(fsys vfs.FS, dir string, by token.Partitioner) (*Gaps, error) {
	g := &Gaps{fs: fsys, dir: dir, by: by, news: make(chan struct{}, 1)}
	if dir == "" {
		return g, nil
	}
	r := new(record)
	err := smallfile.LostRows.LoadJSON(fsys, dir, r)
	if smallfile.LostRows.Fatal(err) {
		return nil, err
	}
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := fsys.Stat(path.Join(dir, markName)); errors.Is(err, fs.ErrNotExist) {
			return g, nil
		} else if err != nil {
			return nil, err
		}
	}
	if err != nil {
		// The list is damaged or missing, so assume the worst loss that it could have recorded.
		r = &record{All: OldCopy, Discards: true}
	}
	g.publish(r)
	return g, nil
}

// Lose records that rows are missing in some ranges. Call it before the rows are removed, or before the node serves requests without them.
func (g *Gaps) Lose(gaps ...Gap) error {
	return g.change(func(r *record) { r.Gaps = append(r.Gaps, gaps...) })
}

// LoseInMemory is Lose for a disk that takes no writes. The gaps are saved with the next change.
func (g *Gaps) LoseInMemory(gaps ...Gap) {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.clone()
	r.Gaps = append(r.Gaps, gaps...)
	g.publish(&r)
}

// LoseAll records that any table may lack rows, including tables that the node does not know yet. If the cause is LostLog, lastRan must be
// a time at which the node still had its commit log.
func (g *Gaps) LoseAll(why Cause, lastRan time.Time) error {
	return g.change(func(r *record) {
		switch r.Discards = r.Discards || r.All == ""; {
		case why == OldCopy, why == LostDisk && r.All != OldCopy:
			r.All, r.Since = why, 0
		case r.All == "":
			r.All, r.Since = why, max(lastRan.Add(-unflushed).Unix(), 0)
		}
	})
}

// Spare keeps the open gaps of some tables from removing data, because an operator wants the rows that the tables have now. A loss of all
// tables that is not yet divided by table is spared as a whole.
func (g *Gaps) Spare(tables ...schema.UUID) error {
	spared := func(x Gap) bool { return x.Discards && slices.Contains(tables, x.Table) }
	if r := g.load(); r == nil || !r.Discards && !slices.ContainsFunc(r.Gaps, spared) {
		return nil
	}
	return g.change(func(r *record) {
		r.Discards = false
		for i, x := range r.Gaps {
			r.Gaps[i].Discards = x.Discards && !spared(x)
		}
	})
}

// discards returns the current value of Gap.Discards for the gap with an id.
func (g *Gaps) discards(id int) bool {
	r := g.load()
	return r != nil && slices.ContainsFunc(r.Gaps, func(x Gap) bool { return x.id == id && x.Discards })
}

// GiveUp accepts that the lost rows of a table in some ranges are gone for good, and stops marking those ranges as incomplete.
func (g *Gaps) GiveUp(table schema.UUID, ranges token.Ranges) error {
	return g.close(func(x *Gap) bool { return x.Table == table }, ranges)
}

func (g *Gaps) close(which func(*Gap) bool, ranges token.Ranges) error {
	if r := g.now.Load(); r == nil || len(ranges) == 0 {
		return nil
	}
	return g.change(func(r *record) {
		for i := range r.Gaps {
			if x := &r.Gaps[i]; which(x) {
				x.Ranges = x.Ranges.Without(ranges)
			}
		}
	})
}

// Everything returns the whole ring, for use as the ranges of a gap that covers a whole table.
func (g *Gaps) Everything() token.Ranges { return token.Union(g.by, token.Range{}) }

// Any reports whether this node has lost rows in any table.
func (g *Gaps) Any() bool { return g.load() != nil }

// Outdated reports whether the node runs from an older copy of its folder, and may still have rows of tables that were truncated after the
// copy was made. The node must accept no writes in that state, because it may still have to truncate those tables.
func (g *Gaps) Outdated() bool {
	r := g.load()
	return r != nil && r.All == OldCopy
}

// Of returns the ranges in which a table may lack rows.
func (g *Gaps) Of(t *schema.Table) token.Ranges {
	switch r := g.load(); {
	case r == nil:
		return nil
	case r.All != "" && hasCopies(t):
		return g.Everything()
	default:
		return r.byTable[t.ID]
	}
}

// hasCopies reports whether other nodes can have copies of a table's rows. That is not so for virtual tables, or for the local tables of
// the keyspace system other than system.paxos.
func hasCopies(t *schema.Table) bool { return !t.Virtual && (t.Keyspace != "system" || isPaxos(t)) }

func isPaxos(t *schema.Table) bool { return t.Keyspace == "system" && t.Name == "paxos" }

// HasKey reports whether a partition lies in a range in which this node has lost rows.
func (g *Gaps) HasKey(t *schema.Table, key []byte) bool {
	ranges := g.Of(t)
	if len(ranges) == 0 {
		return false
	}
	at := g.by.Token(key)
	return g.overlap(ranges, request.KeyRange{Start: request.KeyBound{Token: at, Inclusive: true}, End: request.KeyBound{Token: at}})
}

// Touches reports whether a read overlaps a range in which this node has lost rows.
func (g *Gaps) Touches(rd *request.Read) bool {
	switch {
	case g.load() == nil || rd.AsIs:
		return false
	case rd.Keys != nil:
		return slices.ContainsFunc(rd.Keys, func(key []byte) bool { return g.HasKey(rd.Table, key) })
	case rd.Within != nil:
		lost := g.Of(rd.Table)
		return slices.ContainsFunc(rd.Within, func(keys request.KeyRange) bool { return g.overlap(lost, keys) })
	}
	return g.overlap(g.Of(rd.Table), rd.Range)
}

func (g *Gaps) overlap(ranges token.Ranges, keys request.KeyRange) bool {
	return slices.ContainsFunc(ranges, func(r token.Range) bool {
		from := keys.Start
		begun := from.Open || from.Token.Less(r.End) || from.Token == r.End && (from.Inclusive || from.Key != nil)
		return begun && (keys.End.Open || r.Start.Less(keys.End.Token) || r.Start == g.by.Min())
	})
}

func (g *Gaps) load() *record {
	if g == nil {
		return nil
	}
	return g.now.Load()
}

func (g *Gaps) clone() record {
	old := cmp.Or(g.now.Load(), new(record))
	return record{All: old.All, Since: old.Since, Discards: old.Discards, Gaps: slices.Clone(old.Gaps)}
}

func (g *Gaps) change(edit func(*record)) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.clone()
	edit(&r)
	r.Gaps = slices.DeleteFunc(r.Gaps, func(x Gap) bool { return len(x.Ranges) == 0 })
	if err := g.store(&r); err != nil {
		return fmt.Errorf("the list of lost rows: %w", err)
	}
	g.publish(&r)
	return nil
}

func (r *record) empty() bool { return r.All == "" && len(r.Gaps) == 0 }

func (g *Gaps) publish(r *record) {
	r.byTable = map[schema.UUID]token.Ranges{}
	for i := range r.Gaps {
		x := &r.Gaps[i]
		if x.id == 0 {
			g.ids++
			x.id = g.ids
		}
		r.byTable[x.Table] = token.Union(g.by, slices.Concat(r.byTable[x.Table], x.Ranges)...)
	}
	if r.empty() {
		r = nil
	}
	g.now.Store(r)
	select {
	case g.news <- struct{}{}:
	default:
	}
}

func (g *Gaps) store(r *record) error {
	if g.dir == "" {
		return nil
	}
	name, mark := smallfile.LostRows.Path(g.dir), path.Join(g.dir, markName)
	if r.empty() {
		for _, name := range []string{mark, name} {
			if err := g.fs.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return g.fs.SyncDir(g.dir)
	}
	if err := smallfile.LostRows.SaveJSON(g.fs, g.dir, r); err != nil {
		return err
	}
	// An error is ignored, because the list of ranges with lost rows is already saved. A full disk must not block the change just because
	// the marker file cannot be created.
	if f, err := g.fs.Create(mark); err == nil {
		_ = f.Close()
	}
	return nil
}
