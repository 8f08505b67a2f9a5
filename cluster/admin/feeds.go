package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
)

// Feeder is the interface through which operators and consumers use a node's change feeds.
type Feeder interface {
	// Feeds returns the state of all feeds.
	Feeds(ctx context.Context) ([]operations.FeedStatus, error)
	// PullFeed waits about a second for the next messages of a feed that has no sink.
	PullFeed(ctx context.Context, p operations.FeedPull) (operations.FeedBatch, error)
	// RestoreFeed creates a paused feed. It does nothing if a feed has that name.
	RestoreFeed(ctx context.Context, f operations.SavedFeed) error
}

// These are the admin operations (verbs) that call the methods of the interface Feeder. The reason of a paused feed may name a row's key, so
// none of them is harmless.
var (
	FeedsVerb = query("feeds", 0, func(ctx context.Context, n Feeder, _ Nothing) (Feeds, error) {
		all, err := n.Feeds(ctx)
		return Feeds{all}, err
	})
	FeedPullVerb = query("feedpull", 0, func(ctx context.Context, n Feeder, p operations.FeedPull) (operations.FeedBatch, error) {
		return n.PullFeed(ctx, p)
	})
	RestoreFeedVerb = command("restorefeed", lasting|undrained, func(ctx context.Context, n Feeder, f operations.SavedFeed) error { return n.RestoreFeed(ctx, f) })
)

// Feeds is the answer to the verb "feeds".
type Feeds struct {
	Feeds []operations.FeedStatus `json:"feeds"`
}

// FollowFeed pulls the batches of a feed until "pull" or "handle" fails. It acknowledges a batch once "handle" has returned nil for it. It
// drops the batches of a former runner, which may be older than what it has handled.
func FollowFeed(ctx context.Context, feed string, pull func(context.Context, operations.FeedPull) (operations.FeedBatch, error), handle func([]operations.FeedMessage) error) error {
	for handled := (operations.FeedPlace{}); ; {
		b, err := pull(ctx, operations.FeedPull{Feed: feed, Ack: handled})
		if err != nil {
			return err
		}
		if b.Last.Term < handled.Term || b.Last.Term == handled.Term && b.Last.Seq <= handled.Seq {
			continue
		}
		if err := handle(b.Messages); err != nil {
			return err
		}
		handled = b.Last
	}
}
