package cluster

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/internal/loop"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// FeedSink is an entry of the setting feed_sinks.
type FeedSink struct {
	Connect feed.Connector
	IsKafka bool
}

// feedHost connects package feed to the node, and runs its state machine.
type feedHost struct {
	*core
	schemas *schemaService
	members *membership
	// loop and service are set when the engine is open.
	loop    *loop.Loop
	service *feed.Service
}

// start begins to serve the feeds. Call it once the node has an engine and a coordinator.
func (h *feedHost) start() {
	h.loop = loop.New(h.net, newRandom())
	post := func(f func()) { h.loop.Post(f) }
	h.service = feed.New(h.loop, feed.Options{
		Self: h.self.ID, State: h.metadata, Placement: h.placementOf, Token: h.opts.Partitioner.Token, Alive: h.alive, Trusted: h.clock.Trusted,
		Table: func(id schema.UUID) *schema.Table { return h.Schema().ByID.At(id) },
		Serving: func() bool {
			return h.life.Err() == nil && !h.drained.Load() && !h.retiring.Load() && len(h.inRing().Tokens) > 0
		},
		Propose: h.propose, Level: h.coord.StartLevelling, Sink: h.sinkOf, Post: post, Spawn: h.workers.Go, Memory: h.opts.Storage.Memory.Limit(),
		Notices: h.engine.Notices(), SyncLog: h.engine.Sync, Await: h.awaitEpoch, Fence: h.members.fence, Log: h.opts.Log,
	})
	go h.loop.Run()
	for _, v := range feed.Verbs {
		if h.peers != nil {
			lateNetwork{h.peers}.Handle(v, h.service.Serve(v))
		}
	}
}

// follow tells the engine and the state machine of new metadata. The engine must have the feeds before any request sees those metadata.
func (h *feedHost) follow(next *metadata.State) {
	h.engine.Notices().SetFeeds(next.Epoch, feed.Queues(next, h.self))
}

// look lets the state machine act on the present metadata.
func (h *feedHost) look() {
	if h.metadata().Format >= format.V10 {
		h.loop.Post(h.service.Look)
	}
}

func (h *feedHost) close() {
	if h.loop != nil {
		h.loop.Post(h.service.Close)
		h.loop.Close()
	}
}

func (h *feedHost) sinkOf(f *metadata.Feed) feed.Sink {
	s, known := h.opts.FeedSinks[f.Sink]
	if !known {
		return nil
	}
	return feed.Outside(s.Connect, h.background.Go, func(f func()) { h.loop.Post(f) })
}

// propose implements feed.Options.Propose.
func (h *feedHost) propose(c *metadata.FeedChange, done func(metadata.Outcome, error)) {
	h.background.Go(func() {
		ctx, cancel := context.WithTimeout(h.life, changeTimeout)
		defer cancel()
		o, err := h.meta.Propose(ctx, &metadata.Command{ID: h.TimeUUID(), Feed: c})
		h.loop.Post(func() { done(o, err) })
	})
}

// ChangeFeed implements session.Feeds.
func (h *feedHost) ChangeFeed(ctx context.Context, d *schema.FeedDef) (warnings []string, err error) {
	if err := h.schemas.health.schemaRefusal(); err != nil {
		return nil, err
	}
	apply := func(ctx context.Context, d *schema.FeedDef) ([]string, error) {
		return h.change(ctx, func(at feed.Site) (*metadata.FeedChange, error) { return feed.Plan(h.metadata(), d, at) })
	}
	warnings, err = apply(ctx, d)
	if warnings != nil && d.Action == schema.CreateFeed { // a node that is late may take writes without notices
		_, err = apply(context.WithoutCancel(ctx), &schema.FeedDef{Action: schema.RescanFeed, Name: d.Name})
	}
	return warnings, err
}

// RestoreFeed implements admin.Feeder.
func (h *feedHost) RestoreFeed(ctx context.Context, f admin.SavedFeed) error {
	_, err := h.change(ctx, func(at feed.Site) (*metadata.FeedChange, error) { return feed.PlanRestore(h.metadata(), f, at) })
	return err
}

// change proposes the change that "plan" returns. It calls "plan" again if the feed has changed meanwhile.
func (h *feedHost) change(ctx context.Context, plan func(feed.Site) (*metadata.FeedChange, error)) (warnings []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	site := feed.Site{Self: h.self, Now: h.clock.Trusted(), NewID: h.TimeUUID(), Placement: h.placementOf, Sinks: map[string]bool{}}
	site.HasExactKeys = sync.OnceValue(func() bool {
		_, err := h.meta.StepTo(ctx, format.V11)
		return err == nil
	})
	for name, s := range h.opts.FeedSinks {
		site.Sinks[name] = s.IsKafka
	}
	for {
		c, err := plan(site)
		if err != nil || c == nil {
			return nil, err
		}
		if c.Next != nil && c.Next.Format() > format.V10 {
			if c.Step, err = h.meta.StepTo(ctx, c.Next.Format()); err != nil {
				return nil, cql.Invalidf("All nodes must know this feature of change feeds before it is first used, but %v", err)
			}
		} else if c.Step, err = h.meta.StepTo(ctx, format.V10); err != nil {
			return nil, cql.Invalidf("All nodes must know change feeds before the first one is created, but %v", err)
		}
		switch o, err := h.meta.Propose(ctx, &metadata.Command{ID: h.TimeUUID(), Feed: c}); {
		case err != nil:
			return nil, cql.Serverf("The change of the feed was not decided (%v). It may still be made. %s", err, metadata.RecoverAdvice)
		case o.Stale:
			_ = backoff.Sleep(ctx, rand.N(changeAgain)) // the next proposal reports the end of the time
		case o.Refused != "":
			return nil, cql.Invalidf("%s", o.Refused)
		default:
			return h.schemas.awaitPeers(o.Epoch), nil
		}
	}
}

// DescribeFeeds implements session.Feeds.
func (h *feedHost) DescribeFeeds() []schema.Description {
	s := h.metadata()
	return sliceutil.Map(s.Feeds, func(f *metadata.Feed) schema.Description { return schema.DescribeFeed(f.Name, feed.Describe(s, f)) })
}

var errFeedsStopped = errors.New("the node is stopping")

// onFeeds runs a function on the goroutine of the state machine, and waits for the result that the function passes to its callback.
func onFeeds[R any](ctx context.Context, h *feedHost, f func(done func(R, error))) (none R, err error) {
	type result struct {
		value R
		err   error
	}
	results := make(chan result, 1)
	h.loop.Post(func() { f(func(value R, err error) { results <- result{value, err} }) })
	select {
	case r := <-results:
		return r.value, r.err
	case <-ctx.Done():
		return none, ctx.Err()
	case <-h.life.Done():
		return none, errFeedsStopped
	}
}

// Feeds implements admin.Feeder.
func (h *feedHost) Feeds(ctx context.Context) ([]admin.FeedStatus, error) {
	if len(h.metadata().Feeds) == 0 {
		return []admin.FeedStatus{}, nil
	}
	return onFeeds(ctx, h, func(done func([]admin.FeedStatus, error)) { done(h.service.Statuses(), nil) })
}

// Glance returns the state of the feeds for the metrics and the console. It returns nil if the node is too busy to tell it at once.
func (h *feedHost) Glance() []admin.FeedStatus {
	ctx, cancel := context.WithTimeout(h.life, time.Second)
	defer cancel()
	all, _ := h.Feeds(ctx) // the next call may succeed
	return all
}

// PullFeed implements admin.Feeder.
func (h *feedHost) PullFeed(ctx context.Context, p admin.FeedPull) (admin.FeedBatch, error) {
	return onFeeds(ctx, h, func(done func(admin.FeedBatch, error)) { h.service.Pull(p, done) })
}
