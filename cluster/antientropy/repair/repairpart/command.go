package repairpart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
)

// repairCommand is the repair of some tables of one keyspace. Source: org.apache.cassandra.repair.RepairCoordinator.
type repairCommand struct {
	plan
	rs     *Service
	run    *repairRun
	number int
	id     schema.UUID
	tables []*schema.Table
	// These two fields both hold the time at which the command began. The field "started" is read from the monotonic clock, and the field
	// "begun" from the node's trusted clock.
	started, begun time.Time
	// The repair pauses regularly in favor of clients. This factor sets the length of those pauses (see repair.Sweep.Rest).
	rest int
	// This map has an entry for each table in which only recent changes are compared. The key is the table id, and the value is the lowest
	// timestamp that is compared.
	since map[schema.UUID]int64
	// backdated lists, for the tables in the map "since", the single tokens at which older data are compared too.
	backdated map[schema.UUID][]repair.Part
	// allData marks the tables whose repaired SSTables a replica cannot vouch for, so that even an incremental repair must compare them.
	allData map[schema.UUID]bool
}

func (rs *Service) newCommand(run *repairRun, o *operations.RepairOptions, ks string, tables []*schema.Table) *repairCommand {
	p := plan{cluster: rs.opts.Cluster, self: rs.opts.Self, newID: rs.opts.UUIDs.Next, o: o, ks: ks}
	return &repairCommand{plan: p, rs: rs, run: run, tables: tables, id: p.newID(), started: time.Now()}
}

// begin runs the command and reports its result.
func (c *repairCommand) begin(ctx context.Context, s *ringview.State) (result string, err error) {
	c.begun = c.rs.opts.Clock.Trusted()
	c.rs.repairs.mu.Lock()
	c.rs.repairs.commands++
	c.number = c.rs.repairs.commands
	c.rs.repairs.mu.Unlock()
	local, err := c.own(s.Topology, s.Placements.Of(c.ks))
	if err != nil {
		return "", err
	}
	c.rs.announce(c.run, "Starting repair command #%d (%s), repairing keyspace %s with repair options (%s)", c.number, c.id.String(), c.ks, c.options())
	return c.carryOut(ctx, s, local)
}

func (c *repairCommand) texts(ranges []token.Range) []string {
	return sliceutil.Map(ranges, c.rs.opts.Cluster.RangeText)
}

// This method formats the repair's options as Cassandra does. Source: RepairOption.toString.
func (c *repairCommand) options() string {
	preview := "NONE"
	if c.o.Preview {
		preview = [...]string{"ALL", "UNREPAIRED", "REPAIRED"}[c.only()]
	}
	return fmt.Sprintf("parallelism: %s, primary range: %t, incremental: %t, job threads: %d, ColumnFamilies: [%s], dataCenters: [%s], hosts: [%s], "+
		"previewKind: %s, # of ranges: %d, pull repair: %t, force repair: %t, optimise streams: true, ignore unreplicated keyspaces: %t, "+
		"repairPaxos: %t, paxosOnly: %t", cmp.Or(c.o.Parallelism, "parallel"), c.o.PrimaryRange, !c.o.Full, c.o.JobThreads, strings.Join(c.o.Tables, ", "),
		strings.Join(c.o.DataCenters, ", "), strings.Join(c.o.Hosts, ", "), preview, len(c.ranges), c.o.Pull, c.o.Force, c.o.IgnoreUnreplicated, c.o.PaxosOnly, c.o.PaxosOnly)
}

// This method returns which data the command compares: the repaired data, the unrepaired data, or all data.
func (c *repairCommand) only() request.RepairState {
	switch {
	case c.o.Validate:
		return request.Repaired
	case c.o.Full:
		return request.AllData
	}
	return request.Unrepaired
}

// This method returns the message that explains why the command has repaired no range.
func (c *repairCommand) skipped() string {
	ranges := strings.Join(c.texts(c.ranges), ", ")
	if c.passedOver > 0 {
		c.run.untouched = append(c.run.untouched, c.ks)
	}
	if c.passedOver > 0 || !c.o.IgnoreUnreplicated {
		return fmt.Sprintf("Nothing to repair for [%s] in %s - the other replicas are down, and --force passes over them", ranges, c.ks)
	}
	why := fmt.Sprintf("Nothing to repair for [%s] in %s - unreplicated keyspace is ignored since repair was called with --ignore-unreplicated-keyspaces", ranges, c.ks)
	c.rs.addLine(c.run, "Repair %s skipped: %s", c.id.String(), why)
	return why
}

// carryOut runs the sessions.
func (c *repairCommand) carryOut(ctx context.Context, before *ringview.State, local []token.Range) (result string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sessions, err := c.sessions(before.Placements.Of(c.ks), local)
	if err == nil && len(sessions) == 0 {
		return c.skipped(), nil
	}
	if err == nil && c.passedOver > 0 {
		c.rs.addLine(c.run, "%d of the %d ranges of %s are not repaired, because all their other replicas are down", c.passedOver, len(c.ranges), c.ks)
	}
	if err == nil {
		err = c.enter(sessions, cancel)
	}
	if err == nil && !c.o.Preview {
		c.writeStart(ctx)
	}
	var tally repair.Tally
	if err == nil {
		defer c.leave()
		err = c.conclude(ctx, sessions, before, c.runSessions(ctx, sessions, &tally))
	}
	if ctx.Err() != nil && c.rs.opts.Life.Err() == nil {
		err = errors.New("it was cancelled")
	}
	if !c.o.Preview {
		c.writeEnd(c.rs.opts.Life, err)
	}
	if err != nil {
		return "", err
	}
	differ, sent, fetched, compared := tally.Elements.Load(), tally.Sent.Load(), tally.Fetched.Load(), tally.Compared.Load()
	c.rs.opts.Log.InfoContext(c.event().Mark(), "Repaired", slog.String("keyspace", c.ks), slog.Bool("scheduled", c.run.scheduled), slog.Bool("preview", c.o.Preview), slog.Int64("pieces", tally.Pieces.Load()),
		slog.Int64("differing", tally.Differing.Load()), slog.Int64("rows", differ), slog.Int64("compared_bytes", compared),
		slog.Int64("fetched_bytes", fetched), slog.Int64("sent_bytes", sent), slog.Int("tables_in_full", len(c.tables)-len(c.since)))
	switch {
	case !c.o.Preview:
		return "Repair completed successfully", nil
	case c.o.Validate && differ == 0:
		return "Repaired data is in sync", nil
	case c.o.Validate:
		return fmt.Sprintf("Repaired data is inconsistent\n%s: %d rows or deletions are not on all replicas; nodetool repair --full brings them", c.ks, differ), nil
	case differ == 0:
		return "Previewed data was in sync", nil
	}
	return fmt.Sprintf("Preview complete\n%s: %d rows or deletions are not on all replicas; %d bytes would be sent to other nodes, and %d come here", c.ks, differ, sent, fetched), nil
}

// This method registers a repair command as running. It fails if another running repair covers some of the same data. The exception is an
// operator's command that overlaps with a scheduled repair. The method then cancels the scheduled repair and waits for it to end.
func (c *repairCommand) enter(sessions []*repairSession, cancel context.CancelFunc) error {
	r := &c.rs.repairs
	r.mu.Lock()
	defer r.mu.Unlock()
	for other, t := c.rival(); other != nil; other, t = c.rival() {
		if !other.scheduled || c.run.scheduled {
			return fmt.Errorf("%s.%s is being repaired by %s; cancel that one, or wait for its end", t.Keyspace, t.Name, other.session.String())
		}
		other.cancel()
		over := other.over
		r.mu.Unlock()
		<-over
		r.mu.Lock()
	}
	c.run.session, c.run.cancel, c.run.over, c.run.tables, c.run.ranges, c.run.nodes = c.id, cancel, make(chan struct{}), c.tables, c.ranges, nil
	for _, s := range sessions {
		for _, x := range s.nodes {
			if name := x.Internode.String(); !slices.Contains(c.run.nodes, name) {
				c.run.nodes = append(c.run.nodes, name)
			}
		}
	}
	return nil
}

// This method returns a running repair that covers some of the same data as this command. It also returns a table that the two have in
// common. The results are nil if there is no such repair. The caller must hold repairs.mu.
func (c *repairCommand) rival() (*repairRun, *schema.Table) {
	for _, other := range c.rs.repairs.list {
		if other.cancel == nil {
			continue
		}
		for _, t := range c.tables {
			if slices.ContainsFunc(other.tables, func(x *schema.Table) bool { return x.ID == t.ID }) && overlaps(c.ranges, other.ranges) {
				return other, t
			}
		}
	}
	return nil, nil
}

func overlaps(a, b []token.Range) bool {
	return slices.ContainsFunc(a, func(x token.Range) bool {
		return slices.ContainsFunc(b, func(y token.Range) bool { return x.Contains(y.End) || y.Contains(x.End) })
	})
}

func (c *repairCommand) leave() {
	c.rs.repairs.mu.Lock()
	defer c.rs.repairs.mu.Unlock()
	c.run.cancel = nil
	close(c.run.over)
}

// awaitDrop reports whether a repair has failed because its table was dropped. A replica may learn of the drop before this node does, so
// awaitDrop waits a while for the metadata if err suggests a drop.
func (rs *Service) awaitDrop(ctx context.Context, t *schema.Table, err error) bool {
	gone := func(s *metadata.State) bool { return s.Schema.ByID.At(t.ID) == nil }
	if !errors.Is(err, storage.ErrUnknownTable) && messaging.FailureOf(err).Reason != cql.ReasonIncompatibleSchema {
		return gone(rs.opts.Cluster.Metadata())
	}
	ctx, cancel := context.WithTimeout(ctx, ringview.CatchUpTimeout)
	defer cancel()
	return rs.opts.Cluster.AwaitMetadata(ctx, gone) == nil
}

// event describes the finished repair for the history. A preview changes nothing, so it has no event.
func (c *repairCommand) event() event.Event {
	switch {
	case c.o.Preview:
		return event.Event{}
	case c.run.scheduled:
		return event.Event{Kind: event.Repair, Subject: c.ks, Routine: true, Text: "Scheduled repairs are running, now in the keyspace " + c.ks}
	}
	return event.Event{Kind: event.Repair, Subject: c.ks, Text: "Repaired the keyspace " + c.ks}
}
