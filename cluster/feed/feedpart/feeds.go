// Package feedpart connects package feed to a node, and runs its state machine.
package feedpart

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/health/healthpart"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/schemachange"
	"github.com/helenusdb/helenus/cluster/topology/membership"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/format"
)

// Options name what a Host needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Net         internode.Network
	Peers       *internode.Peers `nil:"on a standalone node"`
	Clock       *clock.Clock
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator

	Health  *healthpart.Service
	Members *membership.Service
	Schemas *schemachange.Changer

	// These values come from node.Options, which describes them.
	FeedSinks   map[string]FeedSink
	Log         *slog.Logger
	Memory      *ram.Pool `nil:"without a limit"`
	Partitioner token.Partitioner
}

// New returns a Host that serves no feed until Start is called.
func New(o Options) *Host {
	h := &Host{opts: needs.All(o), loop: loop.New(o.Net, loop.NewRandom())}
	h.service = h.newService()
	return h
}

// FeedSink is an entry of the setting feed_sinks.
type FeedSink struct {
	Connect feed.Connector
	IsKafka bool
}

// Host connects package feed to the node, and runs its state machine.
type Host struct {
	opts    Options
	loop    *loop.Loop
	service *feed.Service
}

func (h *Host) newService() *feed.Service {
	post := func(f func()) { h.loop.Post(f) }
	return feed.New(h.loop, feed.Options{
		Self: h.opts.Self.ID, State: h.opts.Cluster.Metadata, Placement: h.opts.Cluster.PlacementOf,
		Token: h.opts.Partitioner.Token, Alive: h.opts.Cluster.Alive, Trusted: h.opts.Clock.Trusted,
		Table: func(id schema.UUID) *schema.Table { return h.opts.Cluster.Schema().ByID.At(id) },
		Serving: func() bool {
			return h.opts.Life.Err() == nil && !h.opts.Life.Drained() && !h.opts.Life.Retiring() && len(h.opts.Cluster.InRing().Tokens) > 0
		},
		Propose: h.propose, Level: h.opts.Coordinator.StartLevelling, Sink: h.sinkOf, Post: post, Spawn: h.opts.Life.Spawn, Memory: h.opts.Memory.Limit(),
		Notices: h.opts.Engine.Notices(), SyncLog: h.opts.Engine.Sync, Await: h.opts.Cluster.AwaitEpoch, Fence: h.opts.Members.Fence, Log: h.opts.Log,
	})
}

// Start begins to serve the feeds.
func (h *Host) Start() {
	go h.loop.Run()
	for _, v := range feed.Verbs {
		if h.opts.Peers != nil {
			h.opts.Peers.Late().Handle(v, h.service.Serve(v))
		}
	}
}

// Follow tells the engine and the state machine of new metadata. The engine must have the feeds before any request sees those metadata.
func (h *Host) Follow(next *metadata.State) {
	h.opts.Engine.Notices().SetFeeds(next.Epoch, feed.Queues(next, h.opts.Self))
}

// Look lets the state machine act on the present metadata.
func (h *Host) Look() {
	if h.opts.Cluster.Metadata().Format >= format.V10 {
		h.loop.Post(h.service.Look)
	}
}

// Close stops the state machine. Start must have been called.
func (h *Host) Close() {
	h.loop.Post(h.service.Close)
	h.loop.Close()
}

func (h *Host) sinkOf(f *metadata.Feed) feed.Sink {
	s, known := h.opts.FeedSinks[f.Sink]
	if !known {
		return nil
	}
	return feed.Outside(s.Connect, h.opts.Life.Go, func(f func()) { h.loop.Post(f) })
}

// propose implements feed.Options.Propose.
func (h *Host) propose(c *metadata.FeedChange, done func(metadata.Outcome, error)) {
	h.opts.Life.Go(func() {
		ctx, cancel := context.WithTimeout(h.opts.Life, ringview.ChangeTimeout)
		defer cancel()
		o, err := h.opts.Meta.Propose(ctx, &metadata.Command{ID: h.opts.UUIDs.Next(), Feed: c})
		h.loop.Post(func() { done(o, err) })
	})
}

// ChangeFeed implements session.Feeds.
func (h *Host) ChangeFeed(ctx context.Context, d *schema.FeedDef) (warnings []string, err error) {
	if err := h.opts.Health.SchemaRefusal(); err != nil {
		return nil, err
	}
	apply := func(ctx context.Context, d *schema.FeedDef) ([]string, error) {
		return h.change(ctx, func(at feed.Site) (*metadata.FeedChange, error) { return feed.Plan(h.opts.Cluster.Metadata(), d, at) })
	}
	warnings, err = apply(ctx, d)
	if warnings != nil && d.Action == schema.CreateFeed { // a node that is late may take writes without notices
		_, err = apply(context.WithoutCancel(ctx), &schema.FeedDef{Action: schema.RescanFeed, Name: d.Name})
	}
	return warnings, err
}

// RestoreFeed implements admin.Feeder.
func (h *Host) RestoreFeed(ctx context.Context, f operations.SavedFeed) error {
	_, err := h.change(ctx, func(at feed.Site) (*metadata.FeedChange, error) {
		return feed.PlanRestore(h.opts.Cluster.Metadata(), f, at)
	})
	return err
}

// change proposes the change that "plan" returns. It calls "plan" again if the feed has changed meanwhile.
func (h *Host) change(ctx context.Context, plan func(feed.Site) (*metadata.FeedChange, error)) (warnings []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, ringview.ChangeTimeout)
	defer cancel()
	site := feed.Site{Self: h.opts.Self, Now: h.opts.Clock.Trusted(), NewID: h.opts.UUIDs.Next(), Placement: h.opts.Cluster.PlacementOf, Sinks: map[string]bool{}}
	site.HasExactKeys = sync.OnceValue(func() bool {
		_, err := h.opts.Meta.StepTo(ctx, format.V11)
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
			if c.Step, err = h.opts.Meta.StepTo(ctx, c.Next.Format()); err != nil {
				return nil, cql.Invalidf("All nodes must know this feature of change feeds before it is first used, but %v", err)
			}
		} else if c.Step, err = h.opts.Meta.StepTo(ctx, format.V10); err != nil {
			return nil, cql.Invalidf("All nodes must know change feeds before the first one is created, but %v", err)
		}
		switch o, err := h.opts.Meta.Propose(ctx, &metadata.Command{ID: h.opts.UUIDs.Next(), Feed: c}); {
		case err != nil:
			return nil, cql.Serverf("The change of the feed was not decided (%v). It may still be made. %s", err, metadata.RecoverAdvice)
		case o.Stale:
			_ = backoff.Sleep(ctx, rand.N(ringview.ChangeAgain)) // the next proposal reports the end of the time
		case o.Refused != "":
			return nil, cql.Invalidf("%s", o.Refused)
		default:
			return h.opts.Schemas.AwaitPeers(o.Epoch), nil
		}
	}
}

// DescribeFeeds implements session.Feeds.
func (h *Host) DescribeFeeds() []schema.Description {
	s := h.opts.Cluster.Metadata()
	return sliceutil.Map(s.Feeds, func(f *metadata.Feed) schema.Description { return schema.DescribeFeed(f.Name, feed.Describe(s, f)) })
}

var errFeedsStopped = errors.New("the node is stopping")

// onFeeds runs a function on the goroutine of the state machine, and waits for the result that the function passes to its callback.
func onFeeds[R any](ctx context.Context, h *Host, f func(done func(R, error))) (none R, err error) {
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
	case <-h.opts.Life.Done():
		return none, errFeedsStopped
	}
}

// Feeds implements admin.Feeder.
func (h *Host) Feeds(ctx context.Context) ([]operations.FeedStatus, error) {
	if len(h.opts.Cluster.Metadata().Feeds) == 0 {
		return []operations.FeedStatus{}, nil
	}
	return onFeeds(ctx, h, func(done func([]operations.FeedStatus, error)) { done(h.service.Statuses(), nil) })
}

// Glance returns the state of the feeds for the metrics and the console. It returns nil if the node is too busy to tell it at once.
func (h *Host) Glance() []operations.FeedStatus {
	ctx, cancel := context.WithTimeout(h.opts.Life, time.Second)
	defer cancel()
	all, _ := h.Feeds(ctx) // the next call may succeed
	return all
}

// PullFeed implements admin.Feeder.
func (h *Host) PullFeed(ctx context.Context, p operations.FeedPull) (operations.FeedBatch, error) {
	return onFeeds(ctx, h, func(done func(operations.FeedBatch, error)) { h.service.Pull(p, done) })
}
