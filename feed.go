package helenus

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Change is a message of a change feed. docs/feeds.md describes the messages.
type Change struct {
	// Key is a JSON object with the primary key of the row. For a message about anything else, it is a JSON array.
	Key json.RawMessage
	// Value is the whole message in the feed's envelope.
	Value json.RawMessage
	// Resolved is set only in a resolved mark. All writes that were acknowledged before that time have been delivered.
	Resolved time.Time
}

// Feed follows a change feed that was created without INTO. It passes the messages to "handle" in batches, and acknowledges a batch when
// "handle" returns nil. A batch that was not acknowledged comes again in the next call of Feed. A feed has one consumer at a time.
//
// Feed returns when ctx ends, when "handle" fails, when the database is closed, or when the feed is dropped or has failed.
func (db *DB) Feed(ctx context.Context, name string, handle func([]Change) error) error {
	err := admin.FollowFeed(ctx, name, db.node.Node.Feeds.PullFeed, func(batch []operations.FeedMessage) error {
		return handle(sliceutil.Map(batch, func(m operations.FeedMessage) Change {
			at, _ := m.Resolved() // the time is zero for any other message
			return Change{m.Key, m.Value, at}
		}))
	})
	return fmt.Errorf("helenus: %w", err)
}
