package compaction

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
)

// Kind is the purpose of a task. Source: org.apache.cassandra.db.compaction.OperationType.
type Kind uint8

// These are the kinds of tasks.
const (
	Compact Kind = iota
	Major
	Tombstones
	GarbageCollect
	Cleanup
	Scrub
	Upgrade
	Verify
	Relevel
	Anticompaction
	IndexBuild // the work of storage.Indexer
	ViewBuild  // the work of Engine.ReplaceView
)

// kindNames holds two strings for each Kind: the name that nodetool stop accepts, and the text that nodetool compactionstats shows.
var kindNames = [...][2]string{
	Compact: {"COMPACTION", "Compaction"}, Major: {"MAJOR_COMPACTION", "Major compaction"},
	Tombstones:     {"TOMBSTONE_COMPACTION", "Tombstone Compaction"},
	GarbageCollect: {"GARBAGE_COLLECT", "Remove deleted data"}, Cleanup: {"CLEANUP", "Cleanup"}, Scrub: {"SCRUB", "Scrub"},
	Upgrade: {"UPGRADE_SSTABLES", "Upgrade sstables"}, Verify: {"VERIFY", "Verify"}, Relevel: {"RELEVEL", "Relevel"},
	Anticompaction: {"ANTICOMPACTION", "Anticompaction after repair"}, IndexBuild: {"INDEX_BUILD", "Secondary index build"},
	ViewBuild: {"VIEW_BUILD", "View build"},
}

// String returns the text shown by compactionstats and compactionhistory.
func (k Kind) String() string { return kindNames[k][1] }

// Name returns the name for nodetool stop.
func (k Kind) Name() string { return kindNames[k][0] }

// MarshalText implements encoding.TextMarshaler, using Name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.Name()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (k *Kind) UnmarshalText(name []byte) error {
	kind, ok := ParseKind(string(name))
	if !ok {
		return fmt.Errorf("unknown kind of compaction %q", name)
	}
	*k = kind
	return nil
}

// ParseKind returns the task kind that has the given name, ignoring case.
func ParseKind(name string) (k Kind, ok bool) {
	for i, n := range kindNames {
		if strings.EqualFold(n[0], name) {
			return Kind(i), true
		}
	}
	return 0, false
}

// Provide is a value of the option provide_overlapping_tombstones. To find obsolete data in its inputs, a compaction can consult SSTables
// that are not among those inputs. This option says which data of those other SSTables it uses.
type Provide uint8

// ProvideNone uses no data from outside the compaction. ProvideRow uses deletions. ProvideCell uses deletions and newer versions of cells.
const (
	ProvideNone Provide = iota
	ProvideRow
	ProvideCell
)

// Task says which SSTables to merge and how to split the output. All inputs have the same repair state.
type Task struct {
	Kind   Kind
	Inputs []*Table
	// Expired lists the inputs to drop without reading them.
	Expired []*Table

	// Level is the level of the outputs.
	Level int
	// MaxSize is the size limit for an output, in bytes on disk. An output that reaches the limit ends after the current partition. 0
	// means no limit.
	MaxSize int64
	// Sizes gives each output its own size limit, in place of MaxSize. Once the list is used up, the next output has no limit.
	Sizes []int64
	// LevelBytes says how many bytes to write to each level before moving up to the next. The first output goes to the level Task.Level.
	LevelBytes []int64
	// Bounds are tokens after which a new output begins.
	Bounds []token.Token
	// Sliced allows the task to replace its inputs one slice of the token range at a time, so that it needs less disk space. See the type
	// slicer.
	Sliced bool

	// NoPurge keeps every tombstone.
	NoPurge bool
	// IgnoreGrace reports for which partitions gc_grace_seconds is ignored; nil means none.
	IgnoreGrace func(key []byte) bool
	// AllRepaired allows purging only if all inputs are repaired (only_purge_repaired_tombstones).
	AllRepaired bool
	Provide     Provide
	// Reducible allows the task to leave out some inputs if there is too little disk space to merge them all. Reducible is false if a user
	// chose the SSTables.
	Reducible bool
	// Relabel is true if the task's single input only changes its level, and so need not be read.
	Relabel bool
	// Ranges, unless nil, are the node's token ranges. Data outside of them is dropped.
	Ranges []token.Range
	// RepairedAt, unless 0, is the repair time with which the data in Task.Ranges is marked. Data outside those ranges is then kept, and
	// goes to unrepaired SSTables.
	RepairedAt int64

	// cuts, unless nil, are the tokens between the slices of a sliced task.
	cuts []token.Token
	// Small SSTables of level 0 that cross these cuts are split together, up to cutTogether bytes in a step, so that fewer pieces result.
	cutTogether int64
	// attempt is true for a background task that starts although it may not fit on the disk.
	attempt bool
	// forRoom is true for a task that no strategy has asked for, and that serves only the free space.
	forRoom bool

	// Cutoff says which tombstones the task may have purged. It is set while the task runs.
	Cutoff Cutoff
	// This field describes the damaged partitions that a scrub dropped. It is set while the task runs.
	lost Damage
	// purged is the highest write timestamp that the current step has purged, or row.NoTimestamp.
	purged int64
	// discarded, unless nil, selects live data that the task removes.
	discarded *Discarded
	// border, unless 0, is the write timestamp at which the task splits its input. half is set while one side is being written, and
	// written is then the disk space that the side before it has taken.
	border, written int64
	half            *half
	// strip is set for a task that rewrites an SSTable to free its expired values.
	strip Strip
	// refill is the work of a task of Manager.Supersede.
	refill func(context.Context, *Refill) error
}

// Cutoff holds two times in Unix seconds. Data can be purged if they have expired by Now, and count as deleted before GCBefore.
type Cutoff struct{ Now, GCBefore int64 }

// Reaches reports whether some data of the given ages can be purged.
func (c Cutoff) Reaches(a *row.Ages) bool { return a.Local <= c.Now && a.Purgeable < c.GCBefore }

// purging records in Task.Cutoff that the task purges by the rules p, and returns p.
func (t *Task) purging(p merge.Purger) merge.Purger {
	if t.IgnoreGrace != nil {
		t.Cutoff = Cutoff{row.NoLocal, row.NoLocal}
	} else if !t.NoPurge {
		t.Cutoff = Cutoff{max(t.Cutoff.Now, p.Now), max(t.Cutoff.GCBefore, p.Latest())}
	}
	return p
}

// Inventory is the input of a strategy's decision. The strategy does not change it.
type Inventory struct {
	// Now and GCBefore are Unix seconds. Tombstones from before GCBefore can be purged.
	Now, GCBefore int64
	// MostlyBefore, unless 0, is a later time than GCBefore that holds in at least half of the token ranges. It serves only for estimates.
	MostlyBefore int64
	// HoldBelow is a write timestamp that delays purging. A tombstone with a lower write timestamp is purged only when both its deletion
	// time and its write timestamp are before GCBefore. See merge.Purger.
	HoldBelow int64
	// Lapse says which expired data can be purged in addition to the tombstones from before GCBefore.
	Lapse merge.Lapse
	// DefaultTTL is the table's default_time_to_live, and OfView says that the table is a materialized view.
	DefaultTTL int32
	OfView     bool
	// Aggressive is true if expired SSTables are dropped even though they may hide older data.
	Aggressive bool
	// Stripped holds, by id, the SSTables that were written to free expired values since the node started.
	Stripped map[string]Strip
	// Tables holds the live SSTables of one repair state. The field All holds every live SSTable of the store, because any of them can
	// keep a tombstone from being purged.
	Tables, All []*Table
	// Running holds the ids of SSTables in running tasks.
	Running map[string]bool
	// MemtableMin is the lowest timestamp in a memtable, math.MaxInt64 if all are empty.
	MemtableMin int64
	// FlushBytes is the average size of flushed SSTables, 0 if there were none.
	FlushBytes int64
	// Bootstrapping is true while the node is still receiving the data of its token ranges.
	Bootstrapping bool
	// Crowding describes the disk.
	Crowding Crowding
	Rand     *rand.Rand
}

// This method returns the SSTables that a task may take. These are the SSTables that are neither suspected of damage nor used by a running
// task.
func (v *Inventory) free() []*Table {
	return sliceutil.Filter(v.Tables, func(t *Table) bool { return !t.Suspect && !v.Running[t.ID] })
}

// sound returns the SSTables that are not suspected of damage.
func (v *Inventory) sound() []*Table {
	return sliceutil.Filter(v.Tables, func(t *Table) bool { return !t.Suspect })
}

// expired returns the candidates that are fully expired.
func (v *Inventory) expired(candidates []*Table) []*Table {
	if !slices.ContainsFunc(candidates, func(t *Table) bool { return t.MaxLocal < v.GCBefore }) {
		return nil
	}
	return droppable(candidates, overlapping(candidates, v.All), v.purger(), v.MemtableMin, v.Aggressive)
}

func (v *Inventory) purger() merge.Purger {
	return merge.Purger{GCBefore: v.GCBefore, HoldBelow: v.HoldBelow}
}

// Strategy creates compaction tasks. It may keep state between calls, and is used by one goroutine at a time.
type Strategy interface {
	// Next returns the next background task, or nil. The task's inputs are neither used by a running task nor suspected of damage.
	Next(v *Inventory) *Task
	// Major returns the tasks of a major compaction, which together take every available SSTable once. It returns nil if no SSTable is
	// available. The parameter "split" stands for nodetool compact --split-output.
	Major(v *Inventory, split bool) []*Task
	// Rewrite returns the task that merges the given SSTables, with outputs shaped as the strategy prefers. No running task may be using
	// these SSTables. If the strategy has levels, the SSTables must all be in the same level.
	Rewrite(v *Inventory, tables []*Table) *Task
	// Pending estimates how many tasks Next would return in a row.
	Pending(v *Inventory) int
	// Backlog looks at the available SSTables that the method Next would merge, and returns the greatest number of them that overlap at
	// one key.
	Backlog(v *Inventory) int
}

// New returns the compaction strategy of a table. An invalid option silently gets its default, because the options were already checked
// when the table was created or altered.
func New(t *schema.Table) Strategy { return parseOptions(t.Options.Compaction).strategy() }

// strategy returns a new strategy with these options.
func (o *options) strategy() Strategy {
	switch o.class {
	case "LeveledCompactionStrategy":
		return &leveled{o: o}
	case "TimeWindowCompactionStrategy":
		return &timeWindow{o: o, newest: math.MinInt64}
	case "UnifiedCompactionStrategy":
		return &unified{o: o}
	case "DateTieredCompactionStrategy":
		return &dateTiered{o: o}
	}
	return &sizeTiered{o: o}
}

// leveled reports whether the strategy keeps SSTables in levels.
func (o *options) leveled() bool { return o.class == "LeveledCompactionStrategy" }

// unified reports whether the strategy is the unified one.
func (o *options) unified() bool { return o.class == "UnifiedCompactionStrategy" }

// byTime reports whether the strategy keeps data of different ages apart.
func (o *options) byTime() bool {
	return o.class == "TimeWindowCompactionStrategy" || o.class == "DateTieredCompactionStrategy"
}

// idSet is a set of SSTable ids.
type idSet map[string]bool

func setOf(tables []*Table) idSet {
	s := make(idSet, len(tables))
	s.add(tables)
	return s
}

func (s idSet) add(tables []*Table) {
	for _, t := range tables {
		s[t.ID] = true
	}
}

// meets reports whether any of the given SSTables is in the set.
func (s idSet) meets(tables []*Table) bool {
	return slices.ContainsFunc(tables, func(t *Table) bool { return s[t.ID] })
}

// This function returns a new slice with the elements of "tables" that are not in "drop".
func without(tables, drop []*Table) []*Table {
	gone := setOf(drop)
	return sliceutil.Filter(tables, func(t *Table) bool { return !gone[t.ID] })
}
