package repairpart

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// repairsKept is the number of finished repairs that can still be queried.
	repairsKept = 50
	// maxRepairThreads is how many tables may be repaired at a time.
	maxRepairThreads = 4
	// repairWait is how long a progress request waits for new output.
	repairWait = time.Second
	// onlyWhenNamed is a keyspace that is repaired only when the operator names it. Source:
	// org.apache.cassandra.tools.nodetool.Repair.
	onlyWhenNamed = "system_distributed"
)

// Service runs the repairs that this node coordinates, whether an operator or the schedule has started them. It also takes part in
// the repairs that other nodes coordinate.
type Service struct {
	opts     Options
	repairs  repairs
	schedule atomic.Pointer[schedule] // nil without peers or with auto_repair off
}

// repairs holds the repairs that this node coordinates.
type repairs struct {
	// mu guards the fields of each repairRun. It also guards all fields of this struct, except for the map "pending".
	mu sync.Mutex
	// ids is the last id that was given to a repairRun.
	ids int
	// This field counts the repair commands. A repair runs one command for each keyspace.
	commands int
	list     []*repairRun
	// This map holds the unfinished incremental repairs that this node takes part in. It maps their ids to *Note.
	pending sync.Map
}

// repairRun is one call of nodetool repair. It runs one command per keyspace, in sequence.
type repairRun struct {
	// untouched lists the keyspaces in which --force has passed over all other replicas. Only the repair's own goroutine uses it.
	untouched []string
	id        int
	ended     bool
	err       string
	lines     []operations.RepairLine
	news      chan struct{} // closed when there is new output
	// This flag marks an automatic repair. Such a repair is cancelled if an operator starts a repair of the same data.
	scheduled bool
	// The fields "done" and "total" are numbers of tables, and measure the repair's progress. A table that is partly repaired counts as a
	// fraction.
	done, total float64

	// The remaining fields describe the running command. The field "cancel" is nil while no command runs.
	session schema.UUID
	cancel  context.CancelFunc
	// over is a channel that is closed when the command ends.
	over   chan struct{}
	tables []*schema.Table
	ranges []token.Range
	nodes  []string
}

// Repair implements admin.Repairer.
func (rs *Service) Repair(o operations.RepairOptions, tables []*schema.Table) (int, error) {
	if o.JobThreads = cmp.Or(o.JobThreads, 1); o.JobThreads < 0 || o.JobThreads > maxRepairThreads {
		return 0, operations.Failed("Too many job threads. Max is %d", maxRepairThreads)
	}
	if o.LocalDC {
		o.DataCenters = []string{rs.opts.Self.DC}
	}
	if len(o.DataCenters) > 0 && !slices.Contains(o.DataCenters, rs.opts.Self.DC) {
		return 0, operations.Failed("the local data center must be part of the repair; requested [%s] but DC is %s",
			strings.Join(o.DataCenters, ", "), rs.opts.Self.DC)
	}
	if o.PrimaryRange && (len(o.Hosts) > 0 || len(o.DataCenters) > 0 && !o.LocalDC) {
		return 0, operations.Failed("Primary range repair should be performed on all nodes in the cluster.")
	}
	if o.Start != "" || o.End != "" {
		if _, err := rs.opts.Cluster.ParseRange(o.Start, o.End); err != nil {
			return 0, err
		}
	}
	switch {
	case o.Pull && len(o.Hosts) != 2:
		return 0, operations.Failed("Pull repair can only be performed between two hosts. Please specify two hosts, one of which must be this host.")
	case o.Pull && o.Start == "":
		return 0, operations.Failed("Token ranges must be specified when performing pull repair. Please specify at least one token range which both hosts have in common.")
	case o.PaxosOnly && (o.Preview || o.Validate):
		return 0, operations.Failed("paxosOnly must be set to false for preview repairs")
	}
	known := rs.opts.Cluster.Datacenters()
	if unknown := sliceutil.Filter(o.DataCenters, func(dc string) bool { return !slices.Contains(known, dc) }); len(unknown) > 0 {
		return 0, operations.Failed("data center(s) [%s] not found; the cluster has [%s]", strings.Join(unknown, ", "), strings.Join(known, ", "))
	}
	var err error
	// If this node is not among the hosts, the repair itself fails, with Cassandra's message.
	if o.Hosts, err = rs.opts.Cluster.Resolve(rs.opts.Life, o.Hosts); err != nil && isAmong(rs.opts.Self, o.Hosts) {
		return 0, operations.Failed("Unknown host specified %v", err)
	}
	o.Preview = o.Preview || o.Validate
	run := rs.repairs.add(false)
	rs.opts.Life.Go(func() { rs.repairAll(run, &o, tables) })
	return run.id, nil
}

// repairTable runs a full repair of a table in all ranges that this node holds, and waits for its end.
func (rs *Service) repairTable(t *schema.Table) error {
	run := rs.repairs.add(false)
	defer rs.repairs.remove(run)
	o := &operations.RepairOptions{Names: operations.Names{Keyspace: t.Keyspace}, JobThreads: 1, Full: true, IgnoreUnreplicated: true}
	return rs.repairKeyspace(run, o, t.Keyspace, []*schema.Table{t})
}

// RepairPrimaryRanges runs a full repair of a table in the ranges whose first replica is this node, and waits for its end.
func (rs *Service) RepairPrimaryRanges(ctx context.Context, t *schema.Table) error {
	s := rs.opts.Cluster.State()
	if p := s.Placements.Of(t.Keyspace); p == nil || p.Strategy.Total(s.Topology) < 2 || !rs.opts.Cluster.HasPeers() {
		return nil
	}
	run := rs.repairs.add(false)
	defer rs.repairs.remove(run)
	o := &operations.RepairOptions{Names: operations.Names{Keyspace: t.Keyspace}, JobThreads: 1, Full: true, PrimaryRange: true, IgnoreUnreplicated: true}
	_, err := rs.newCommand(run, o, t.Keyspace, []*schema.Table{t}).begin(ctx, s)
	return err
}

func (r *repairs) add(scheduled bool) *repairRun {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ids++
	run := &repairRun{id: r.ids, news: make(chan struct{}), scheduled: scheduled}
	r.list = append(r.list, run)
	if first := r.list[0]; len(r.list) > repairsKept && first.ended {
		r.list = r.list[1:]
	}
	return run
}

// remove forgets a repair that no client is watching.
func (r *repairs) remove(run *repairRun) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = slices.DeleteFunc(r.list, func(x *repairRun) bool { return x == run })
}

// repairAll repairs the keyspaces in order and stops at the first failure.
func (rs *Service) repairAll(run *repairRun, o *operations.RepairOptions, tables []*schema.Table) {
	var err error
	for total := len(tables); len(tables) > 0 && err == nil; {
		rs.repairs.mu.Lock()
		run.done, run.total = float64(total-len(tables)), float64(total)
		rs.repairs.mu.Unlock()
		ks, end := tables[0].Keyspace, 1
		for end < len(tables) && tables[end].Keyspace == ks {
			end++
		}
		if o.Keyspace != "" || ks != onlyWhenNamed {
			err = rs.repairKeyspace(run, o, ks, tables[:end])
		}
		tables = tables[end:]
	}
	rs.repairs.mu.Lock()
	defer rs.repairs.mu.Unlock()
	if err == nil && len(run.untouched) > 0 {
		err = fmt.Errorf("nothing was repaired in %s, because the other replicas are down", strings.Join(run.untouched, ", "))
	}
	if run.ended = true; err != nil {
		run.err = fmt.Sprintf("Repair job has failed with the error message: %v. Check the logs on the repair participants for further details", err)
	}
	close(run.news)
}

// addLine adds a line to the repair's output.
func (rs *Service) addLine(run *repairRun, format string, args ...any) {
	rs.repairs.mu.Lock()
	defer rs.repairs.mu.Unlock()
	run.lines = append(run.lines, operations.RepairLine{At: time.Now().UnixMilli(), Text: fmt.Sprintf(format, args...)})
	close(run.news)
	run.news = make(chan struct{})
}

// announce adds a line to the output, and to the log unless the repair is a scheduled one.
func (rs *Service) announce(run *repairRun, format string, args ...any) {
	if !run.scheduled {
		rs.opts.Log.Info(fmt.Sprintf(format, args...))
	}
	rs.addLine(run, format, args...)
}

// This method adds to the progress of a repair. The parameter "part" is the fraction of one table that has just been repaired.
func (r *repairs) advance(run *repairRun, part float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	run.done += part
}

func (rs *Service) repairKeyspace(run *repairRun, o *operations.RepairOptions, ks string, tables []*schema.Table) error {
	if rs.opts.Cluster.Metadata().Placed[ks] != nil {
		rs.addLine(run, "Waiting until the data of keyspace '%s' have moved to their new replicas", ks)
	}
	if err := rs.opts.Cluster.AwaitReplication(rs.opts.Life, ks); err != nil {
		return err
	}
	s := rs.opts.Cluster.State()
	p := s.Placements.Of(ks)
	switch {
	case p == nil:
		return fmt.Errorf("keyspace %s does not exist", ks)
	case p.Strategy.Kind == ring.Local && o.Keyspace == "":
		return nil
	case p.Strategy.Kind == ring.Local || p.Strategy.Total(s.Topology) < 2 || !rs.opts.Cluster.HasPeers():
		rs.addLine(run, "Replication factor is 1. No repair is needed for keyspace '%s'", ks)
		return nil
	}
	c := rs.newCommand(run, o, ks, tables)
	result, err := c.begin(rs.opts.Life, s)
	if err != nil {
		err = operations.Failed("Repair command #%d failed with error %v", c.number, err)
		rs.announce(run, "%v", err)
		rs.announce(run, "Repair command #%d finished with error", c.number)
		return err
	}
	rs.announce(run, "%s", result)
	rs.announce(run, "Repair command #%d finished in %s", c.number, inWords(time.Since(c.started)))
	// These two lines imitate Cassandra's nodetool, which queries the status once more at the end and prints them.
	rs.addLine(run, "condition satisfied queried for parent session status and discovered repair completed.")
	rs.addLine(run, "%s", result)
	return nil
}

// inWords formats a duration as Java's DurationFormatUtils.formatDurationWords does, without leading and trailing zero
// units.
func inWords(d time.Duration) string {
	var out []string
	left, words := int64(d/time.Second), 0
	for _, u := range []struct {
		name string
		size int64
	}{{"day", 86400}, {"hour", 3600}, {"minute", 60}, {"second", 1}} {
		count := left / u.size
		left %= u.size
		if count == 0 && len(out) == 0 {
			continue
		}
		word := u.name
		if count != 1 {
			word += "s"
		}
		if out = append(out, fmt.Sprintf("%d %s", count, word)); count > 0 {
			words = len(out)
		}
	}
	if words == 0 {
		return "0 seconds"
	}
	return strings.Join(out[:words], " ")
}

// RepairProgress implements admin.Repairer.
func (rs *Service) RepairProgress(ctx context.Context, id, lines int) (operations.RepairProgress, error) {
	late := time.After(repairWait)
	for {
		r := &rs.repairs
		r.mu.Lock()
		i := slices.IndexFunc(r.list, func(x *repairRun) bool { return x.id == id })
		if i < 0 || lines < 0 || lines > len(r.list[i].lines) {
			r.mu.Unlock()
			return operations.RepairProgress{}, operations.Argument("there is no repair %d with %d lines", id, lines)
		}
		run := r.list[i]
		out := operations.RepairProgress{Lines: slices.Clone(run.lines[lines:]), Ended: run.ended, Error: run.err, Done: run.done, Total: run.total}
		news := run.news
		r.mu.Unlock()
		if len(out.Lines) > 0 || out.Ended {
			return out, nil
		}
		select {
		case <-news:
		case <-late:
			return out, nil
		case <-ctx.Done():
			return out, ctx.Err()
		}
	}
}

// Repairs implements admin.Repairer.
func (rs *Service) Repairs() []operations.RepairSession {
	rs.repairs.mu.Lock()
	defer rs.repairs.mu.Unlock()
	out := []operations.RepairSession{}
	for _, run := range rs.repairs.list {
		if run.cancel == nil {
			continue
		}
		last := run.lines[len(run.lines)-1].At
		out = append(out, operations.RepairSession{
			ID: run.session.String(), State: "REPAIRING", LastActivity: (time.Now().UnixMilli() - last) / 1000,
			Coordinator: rs.opts.Self.Internode.String(), Participants: slices.Clone(run.nodes), Done: run.done, Total: run.total,
		})
	}
	return out
}

// CancelRepair implements admin.Repairer.
func (rs *Service) CancelRepair(session string) error {
	rs.repairs.mu.Lock()
	defer rs.repairs.mu.Unlock()
	for _, run := range rs.repairs.list {
		if run.cancel != nil && run.session.String() == strings.ToLower(session) {
			run.cancel()
			return nil
		}
	}
	return operations.Argument("Session %s does not exist", session)
}
