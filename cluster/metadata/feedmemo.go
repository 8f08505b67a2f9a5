package metadata

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// FeedMemo is what the cluster remembers about the copy that a feed's consumer keeps. A node of format 10 ignores the memo. So the memo never
// decides whether a command is accepted, and a change that only the memo has does not raise Feed.Version.
type FeedMemo struct {
	// Altered lists the schema changes for which no scan has been ordered yet. A FeedChange removes those up to the epoch Heeded.
	Altered []Alteration `json:"altered,omitempty"`
	Heeded  uint64       `json:"heeded,omitempty"`
	// Topics has the topics into which the feed has written, by name.
	Topics map[string]Topic `json:"topics,omitempty"`
	// Claims lets the feed write into the topics of another cluster. It ends with the feed's next mark.
	Claims bool `json:"claims,omitempty"`
	// Doubts says why the copy may differ from the tables.
	Doubts []Doubt `json:"doubts,omitempty"`
	// Left lists the feed's former tables as "keyspace.table", and its former destinations as "sink/prefix". A consumer may still have their rows.
	Left []string `json:"left,omitempty"`
	// Released is 0 unless a node has been down for longer than the feed's max_lag. It then takes the place of Feed.Complete on the other nodes.
	Released int64 `json:"released,omitempty"`
	// Inherited is true if a node of format 10 has last written the feed's record.
	Inherited bool `json:"inherited,omitempty"`
}

// Topic tells a topic from an earlier one of the same name. Partitions is the number of partitions into which the feed writes.
type Topic struct {
	ID         string `json:"id"`
	Partitions int    `json:"partitions"`
}

// Doubt is a warning about the copy of a table.
type Doubt struct {
	Table schema.UUID `json:"table"`
	Text  string      `json:"text"`
}

// Alteration is a schema change that has changed the messages of a table's rows, although nobody has written to them.
type Alteration struct {
	Table schema.UUID `json:"table"`
	Epoch uint64      `json:"epoch"`
	// Breaks says why the consumer must remove all rows. It is "" if sending the rows again is enough.
	Breaks string `json:"breaks,omitempty"`
	// Passed is true if the change was made under a node of format 10. Such a node lets the feed go on, so the change may be long past.
	Passed bool `json:"passed,omitempty"`
}

func (m *FeedMemo) clone() *FeedMemo {
	if m == nil {
		return &FeedMemo{Inherited: true}
	}
	c := *m
	c.Altered, c.Topics, c.Doubts, c.Left = slices.Clone(m.Altered), maps.Clone(m.Topics), slices.Clone(m.Doubts), slices.Clone(m.Left)
	return &c
}

// followedBy returns the memo after a FeedChange. The proposed memo is nil if it comes from a node of format 10.
func (m *FeedMemo) followedBy(proposed *FeedMemo) *FeedMemo {
	next := cmp.Or(proposed, m).clone()
	next.Altered = sliceutil.Filter(m.Altered, func(a Alteration) bool { return a.Epoch > next.Heeded })
	if next.Inherited = proposed == nil; next.Inherited { // that node may have ordered a scan which needs the tombstones
		next.Released = 0
	}
	return next
}

// noteAlterations adds to a feed's memo what a command has done to the feed's tables, and reports whether there was anything.
func (s *State) noteAlterations(before *State, f *Feed) (noted bool) {
	for _, id := range f.Tables {
		if t, was := s.Schema.ByID.At(id), before.Schema.ByID.At(id); t != was {
			if breaks, altered := compareColumns(was, t); altered {
				f.Memo.Altered, noted = append(f.Memo.Altered, Alteration{id, s.Epoch, breaks, f.Memo.Inherited}), true
			}
		}
	}
	return noted
}

// compareColumns reports whether a table's rows have other messages than they had, and returns the value for Alteration.Breaks.
func compareColumns(was, t *schema.Table) (breaks string, altered bool) {
	for _, old := range slices.Concat(was.PartitionKey, was.Clustering, was.Static, was.Regular) {
		switch c := t.ByID[old.ID]; {
		case c == nil:
			return fmt.Sprintf("the column %s of %s.%s was dropped, and rows may have vanished with it", old.Name, t.Keyspace, t.Name), true
		case c.Name == old.Name && c.Type.Equal(old.Type):
		case old.Kind == schema.PartitionKey || old.Kind == schema.Clustering:
			return fmt.Sprintf("the key column %s of %s.%s has another name or type, so all rows have other keys", old.Name, t.Keyspace, t.Name), true
		default:
			altered = true
		}
	}
	// A column that is added again shows the values whose timestamps are later than its drop.
	return "", altered || len(t.Dropped) < len(was.Dropped)
}
