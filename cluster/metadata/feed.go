package metadata

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// FeedState says whether a change feed sends messages.
type FeedState string

// These are the states of a feed. The replicas of a paused feed still take notices, and those of a failed feed do not.
const (
	FeedRunning FeedState = "running"
	FeedPaused  FeedState = "paused"
	FeedFailed  FeedState = "failed"
)

// Feed is the record on which the nodes agree for a change feed. It names its sink, and so holds no address and no secret.
type Feed struct {
	Name string `json:"name"`
	// ID names the replicas' queues of notices, and Epoch is the epoch in which the feed got that id. A failed feed gets a new id when it resumes.
	ID    schema.UUID `json:"id"`
	Epoch uint64      `json:"epoch"`
	// Version is the epoch of the last change of this record.
	Version uint64        `json:"version"`
	Tables  []schema.UUID `json:"tables"`
	// Sink is "" if a consumer pulls the messages.
	Sink        string        `json:"sink,omitempty"`
	Envelope    string        `json:"envelope"`
	InitialScan bool          `json:"initial_scan,omitempty"`
	MaxLag      time.Duration `json:"max_lag"`
	// Home is the data center whose nodes take notices and run the feed.
	Home string `json:"home"`

	State FeedState `json:"state"`
	// Reason says why the feed does not run. It is "" if an operator has paused the feed.
	Reason string      `json:"reason,omitempty"`
	Runner schema.UUID `json:"runner,omitzero"`
	// Term grows whenever a runner starts.
	Term uint64 `json:"term,omitempty"`

	// Begun is true once a runner has reached a majority of the replicas. Absent lists the nodes that no runner has reached yet. Such a node
	// may have taken writes before it knew the feed. The list also has the nodes that have been down for longer than MaxLag.
	Begun  bool          `json:"begun,omitempty"`
	Absent []schema.UUID `json:"absent,omitempty"`
	// Cleared lists the leaving nodes whose notices have been delivered.
	Cleared []schema.UUID `json:"cleared,omitempty"`
	Scans   []Scan        `json:"scans,omitempty"`
	// Resolved is the time of a recent mark, and Complete is that of a recent mark of the level ALL. Both are in Unix seconds.
	Resolved int64 `json:"resolved"`
	Complete int64 `json:"complete"`
	// Settled is the newest move that had ended before a mark of the level ALL.
	Settled uint64 `json:"settled,omitempty"`
	// Memo is never nil in a State.
	Memo *FeedMemo `json:"memo,omitempty"`

	// The remaining fields need format 11.

	// Slots lists all tables that the feed has ever had, because a notice names its table by a position. It is nil until a table is added or
	// dropped. Revision counts those changes.
	Slots    []schema.UUID `json:"slots,omitempty"`
	Revision int           `json:"revision,omitempty"`
	// Columns has the columns that are sent besides the primary key, by "keyspace.table". A table without an entry sends all columns.
	Columns     map[string][]string `json:"columns,omitempty"`
	TopicPrefix string              `json:"topic_prefix,omitempty"`
	// Expired is 0 unless the feed has the option "expiry". The sink then has all expiries up to this time, in Unix seconds.
	Expired int64 `json:"expired,omitempty"`
	// ExactKeys lists the tables whose messages have exact keys (see package envelope). Format 10 could give a row several keys, and a
	// consumer that has such keys must go on getting them.
	ExactKeys []schema.UUID `json:"exact_keys,omitempty"`
}

// Format returns the format that all nodes must know for this record.
func (f *Feed) Format() format.Version {
	if f.Revision > 0 || len(f.Columns) > 0 || f.TopicPrefix != "" || f.Expired != 0 || len(f.ExactKeys) > 0 {
		return format.V11
	}
	return format.V10
}

// Noticed returns the tables in the positions by which notices name them. A table that was dropped from the feed has the zero id.
func (f *Feed) Noticed() []schema.UUID {
	if f.Slots == nil {
		return f.Tables
	}
	return sliceutil.Map(f.Slots, func(id schema.UUID) schema.UUID {
		if slices.Contains(f.Tables, id) {
			return id
		}
		return schema.UUID{}
	})
}

// Scan is a feed's pending scan of a table.
type Scan struct {
	Table schema.UUID `json:"table"`
	// Number tells this scan from the one that it has replaced.
	Number uint64   `json:"number"`
	Kind   ScanKind `json:"kind"`
	// From is the token from which the scan goes on. It is nil if the scan has not begun.
	From *token.Token `json:"from,omitempty"`
	// Partial, unless nil, is the first token that the scan has read without one of its replicas. When the scan has ended, another one
	// with the flag NeedsAll begins at that token. Such a scan waits until all replicas answer.
	Partial  *token.Token `json:"partial,omitempty"`
	NeedsAll bool         `json:"needs_all,omitempty"`
	// Again says that a Rescan of the whole table must follow. Partial is then the first token, so that a node of format 10, which ignores
	// this field and the next one, scans again too.
	Again bool `json:"again,omitempty"`
	// Since is a time in Unix seconds, or 0. The consumer gets the keys of all rows that were deleted before it even without this scan.
	Since int64 `json:"since,omitempty"`
}

// ScanKind says what the consumer has before a scan.
type ScanKind string

// These are the kinds of scans.
const (
	// FirstScan is for a consumer that has no rows, and so needs no deletions.
	FirstScan ScanKind = "first"
	// Rescan is for a consumer that has missed changes.
	Rescan ScanKind = "again"
	// ScanAfterLoss is a Rescan after a replica has lost rows. If it was the only replica, no scan can tell which rows are gone.
	ScanAfterLoss ScanKind = "loss"
	// ScanAfterRestore follows a node's return to a snapshot. It pauses the feed, and becomes a ScanAnew.
	ScanAfterRestore ScanKind = "restored"
	// ScanAnew begins with a message that makes the consumer remove all rows.
	ScanAnew ScanKind = "anew"
)

// Clone returns a copy that may be changed.
func (f *Feed) Clone() *Feed {
	c := *f
	c.Absent, c.Cleared, c.Scans = slices.Clone(f.Absent), slices.Clone(f.Cleared), slices.Clone(f.Scans)
	c.Tables, c.Slots, c.ExactKeys, c.Memo = slices.Clone(f.Tables), slices.Clone(f.Slots), slices.Clone(f.ExactKeys), f.Memo.clone()
	c.Columns = maps.Clone(f.Columns)
	return &c
}

// Order begins a scan of a table. It replaces a pending scan of that table, and keeps what that scan still had to do.
func (f *Feed) Order(table schema.UUID, kind ScanKind) { f.OrderSince(table, kind, 0) }

// OrderSince is Order with a value for Scan.Since.
func (f *Feed) OrderSince(table schema.UUID, kind ScanKind, since int64) {
	if i := slices.IndexFunc(f.Scans, func(s Scan) bool { return s.Table == table }); i >= 0 {
		switch old := f.Scans[i]; {
		case kind == ScanAnew || kind == ScanAfterRestore:
		case old.Kind == ScanAnew && old.From == nil, old.Kind == ScanAfterLoss, old.Kind == ScanAfterRestore:
			kind = old.Kind
		}
		since = min(since, f.Scans[i].Since)
		f.Scans = slices.Delete(f.Scans, i, i+1)
	}
	f.Scans = append(f.Scans, Scan{Table: table, Number: f.Version + 1, Kind: kind, Since: since})
}

// OrderLater orders a Rescan of a table, but lets a scan that has begun go on first. Otherwise frequent orders would keep the feed from ever
// reaching the end of the table.
func (f *Feed) OrderLater(table schema.UUID) {
	if i := slices.IndexFunc(f.Scans, func(s Scan) bool { return s.Table == table && s.From != nil && !s.NeedsAll }); i >= 0 {
		f.Scans[i].Again, f.Scans[i].Partial, f.Scans[i].Since = true, &token.Token{}, 0
	} else {
		f.Order(table, Rescan)
	}
}

// OrderAll calls OrderSince for each of the feed's tables.
func (f *Feed) OrderAll(kind ScanKind, since int64) {
	for _, t := range f.Tables {
		f.OrderSince(t, kind, since)
	}
}

// Feed returns the feed with the given name, or nil.
func (s *State) Feed(name string) *Feed {
	return sliceutil.Find(s.Feeds, func(f *Feed) bool { return f.Name == name })
}

// CheckFeeds returns the refusal that a change of the schema would meet because of a feed, or nil.
func (s *State) CheckFeeds(c schema.Change) error {
	if len(s.Feeds) == 0 {
		return nil
	}
	next, err := *s, error(nil)
	if next.Schema, err = schema.Apply(s.Schema, c); err != nil {
		return err
	}
	return next.followFeeds(s)
}

// HomeOf returns the nodes of a feed's home.
func (s *State) HomeOf(f *Feed) []*ring.Node {
	return sliceutil.Filter(s.Topology.Nodes(), func(n *ring.Node) bool { return n.DC == f.Home })
}

// EndedMoves returns the id up to which all moves have ended.
func (m *Motion) EndedMoves() uint64 {
	ended := m.LastMove
	for _, x := range m.Moves {
		ended = min(ended, x.ID-1)
	}
	return ended
}

// FeedChange creates, replaces or removes the record of a feed. It is refused unless the record still has the version Base, which is 0 for a
// feed that does not exist.
type FeedChange struct {
	Name string `json:"name"`
	Base uint64 `json:"base"`
	// Next is nil if the feed is dropped.
	Next *Feed `json:"next,omitempty"`
	Step *Step `json:"step,omitempty"`
}

func (c *FeedChange) String() string {
	if c.Next == nil {
		return "feed " + c.Name + ": dropped"
	}
	return fmt.Sprintf("feed %s: %s, term %d, %d scans", c.Name, c.Next.State, c.Next.Term, len(c.Next.Scans))
}

func (c *FeedChange) apply(s *State) error {
	old := s.Feed(c.Name)
	if old == nil && c.Base != 0 || old != nil && old.Version != c.Base {
		return &refusal{"the feed has changed meanwhile", true}
	}
	s.Feeds = sliceutil.Filter(s.Feeds, func(f *Feed) bool { return f != old })
	if c.Next == nil {
		return nil
	}
	f := c.Next.Clone()
	if old != nil {
		f.Memo = old.Memo.followedBy(c.Next.Memo)
	}
	if f.Version = s.Epoch; old == nil || old.ID != f.ID {
		f.Epoch, f.Begun, f.Cleared, f.Settled = s.Epoch, false, nil, s.EndedMoves()
		f.Absent = sliceutil.Map(s.HomeOf(f), func(n *ring.Node) schema.UUID { return n.ID })
	}
	s.Feeds = append(s.Feeds, f)
	slices.SortFunc(s.Feeds, func(a, b *Feed) int { return strings.Compare(a.Name, b.Name) })
	return c.Step.apply(s)
}

// followFeeds applies the consequences that any command has for the feeds. It refuses a command that would break a feed.
func (s *State) followFeeds(before *State) error {
	for i, f := range s.Feeds {
		next := f.Clone()
		for _, id := range f.Tables {
			if err := s.followTable(before, next, id); err != nil {
				return err
			}
		}
		for _, n := range before.HomeOf(f) {
			if s.Topology == before.Topology || s.Node(n.ID) != nil {
				continue
			}
			// The node is gone with its notices. A node that had not joined yet had no rows that the others lack.
			if before.IsLost(n.ID) {
				next.OrderAll(ScanAfterLoss, f.Complete)
			} else if before.leaves(n.ID) && !slices.Contains(f.Cleared, n.ID) {
				next.OrderAll(Rescan, f.Complete)
			}
			is := func(id schema.UUID) bool { return id == n.ID }
			next.Absent, next.Cleared = slices.DeleteFunc(next.Absent, is), slices.DeleteFunc(next.Cleared, is)
		}
		// A node whose departure is taken back gets writes again.
		next.Cleared = slices.DeleteFunc(next.Cleared, func(id schema.UUID) bool { return !s.leaves(id) })
		changed := !reflect.DeepEqual(next, f.Clone())
		if changed {
			next.Version = s.Epoch
		}
		if s.noteAlterations(before, next) || changed {
			s.Feeds = slices.Clone(s.Feeds)
			s.Feeds[i] = next
		}
	}
	return nil
}

func (s *State) followTable(before *State, f *Feed, id schema.UUID) error {
	t, was := s.Schema.ByID.At(id), before.Schema.ByID.At(id)
	switch {
	case was == nil:
		return refuse("A table of the change feed %s does not exist", f.Name)
	case t == nil:
		return refuse("Cannot drop %s.%s, because the change feed %s follows it. Drop that feed first, or drop the table from it", was.Keyspace, was.Name, f.Name)
	case s.Migration.Moves(t.Keyspace) && s.Migration.Phase != Deciding:
		return refuse("Keyspace %s cannot have the change feed %s during a migration, until the migration has switched", t.Keyspace, f.Name)
	case !maps.Equal(s.replication(s.Schema.Keyspaces.At(t.Keyspace)), before.replication(before.Schema.Keyspaces.At(t.Keyspace))):
		f.Order(id, Rescan) // several replicas may have changed at once, and the new ones may have rows from another data center
	}
	return nil
}
