// Package proxy passes the reads and writes of clients on to the coordinator, and measures their latencies.
package proxy

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/health/healthpart"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/tracing"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Options name what a Proxy needs.
type Options struct {
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Engine      *storage.Engine
	Store       *localdata.Store
	Coordinator *coordinator.Coordinator
	Bar         *migrationbar.Bar
	Runner      *transaction.Runner
	Tracer      *tracing.Tracer

	Health *healthpart.Service

	// ReadGenerated reads a system table whose rows are computed on each read.
	ReadGenerated func(ctx context.Context, r *request.Read) (row.Iterator, error)

	Partitioner token.Partitioner
}

// New returns a Proxy that has measured no request yet.
func New(o Options) *Proxy {
	px := &Proxy{opts: needs.All(o)}
	px.endUntimedWrite = timing{failed: &px.Times.Failed[Writes]}.end
	return px
}

// Proxy passes the reads and writes of clients on to the coordinator. Source: org.apache.cassandra.service.StorageProxy.
type Proxy struct {
	opts  Options
	Times Times
	// endUntimedWrite is timing.end for all writes whose latency is not measured. It saves them an allocation.
	endUntimedWrite func(error)
}

// NewTrace starts a trace for the client with the given address. The given parameters appear in system_traces.sessions.
func (px *Proxy) NewTrace(client, request string, parameters map[string]string) *tracing.Trace {
	return px.opts.Tracer.Start(client, request, parameters)
}

// coordinatorOf returns a coordinator that uses the trace and the timeout of the request in ctx. If the request is traced, the text in the
// parameter "first" is added to the trace as an event.
func (px *Proxy) coordinatorOf(ctx context.Context, first string) *coordinator.Coordinator {
	return tracing.Coordinator(ctx, px.opts.Coordinator.Within(cql.Remaining(ctx)), first)
}

// Route implements exec.Router.
func (px *Proxy) Route(rd *request.Read, cl cql.Consistency) (units, asked, replicas int, local bool) {
	p, err := px.opts.Cluster.Placement(rd.Table)
	if err != nil || !system.Stored(rd.Table) {
		return 1, 1, 1, true
	}
	return px.opts.Coordinator.Route(p, rd, cl)
}

// Read implements exec.Reader. It carries out a read at the given consistency level, and returns the live rows.
func (px *Proxy) Read(ctx context.Context, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	p, err := px.opts.Cluster.Placement(rd.Table)
	if err != nil {
		return nil, err
	}
	if system.Generated(rd.Table) {
		if !rd.Table.Virtual {
			if err := p.Sufficient(cl, px.opts.Self.DC, p.Sets()[0], func(*ring.Node) bool { return true }); err != nil {
				return nil, err
			}
		}
		return px.opts.ReadGenerated(ctx, rd)
	}
	if rd.Table.Transactional() {
		var it row.Iterator
		if it, cl, err = px.readTransactional(ctx, rd, cl); it != nil || err != nil {
			return it, err
		}
	}
	if err := px.opts.Health.ReadRefusal(ctx, p, rd, cl); err != nil {
		return nil, err
	}
	k := Reads
	if rd.Keys == nil {
		k = Scans
	} else if cl.IsSerial() {
		k = CasReads
	}
	var t timing
	// A read that has a Tally is one part of a scan that Split has divided. Its latency is not recorded here, because Split times the
	// whole scan.
	if rd.Tally == nil {
		t = px.Times.time(k, rd.Table, !px.opts.Cluster.HasPeers())
	}
	it, err := px.coordinatorOf(ctx, "").Read(ctx, p, rd, cl)
	if err != nil {
		t.end(err)
		return nil, px.opts.Store.OrUnknown(rd.Table, err)
	}
	return t.rows(row.LiveFilterIn(rd.Scratch, it, rd.Table, rd.Now)), nil
}

// DiskWaits returns the tracker that shows whether reads wait for the disk. It returns nil for a node that keeps its data only in memory.
func (px *Proxy) DiskWaits() *sstable.DiskWaits { return px.opts.Engine.DiskWaits() }

// WritesSlowed reports whether the storage engine delays writes.
func (px *Proxy) WritesSlowed() bool { return px.opts.Engine.Pressed() }

// Split implements exec.Splitter. It splits only scans that this node can answer alone, and returns nil for all other reads.
func (px *Proxy) Split(rd *request.Read, cl cql.Consistency) *request.Split {
	p, err := px.opts.Cluster.Placement(rd.Table)
	if err != nil || !system.Stored(rd.Table) || !px.opts.Coordinator.IsLocal(p, rd, px.plainLevel(rd.Table, cl)) {
		return nil
	}
	s := px.opts.Engine.Split(rd)
	if s != nil {
		t, end := px.Times.time(Scans, rd.Table, !px.opts.Cluster.HasPeers()), s.End
		s.End = func(sum *request.Tally, err error) {
			end(sum, err)
			t.end(err)
		}
	}
	return s
}

// Write implements exec.Writer. It applies the given mutations as one atomic change.
func (px *Proxy) Write(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency) error {
	var w unsynced.Write
	if err := px.WriteUnsynced(ctx, ms, kind, cl, &w); err != nil || w.Sync == nil {
		return err
	}
	err := px.opts.Coordinator.Within(cql.Remaining(ctx)).AwaitSync(w.Sync, cl, kind)
	w.Ended(err)
	return err
}

// WriteUnsynced implements exec.UnsyncedWriter.
func (px *Proxy) WriteUnsynced(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency, rest *unsynced.Write) error {
	if err := px.opts.Health.WriteRefusal(ctx, ms, cl); err != nil || len(ms) == 0 {
		return err
	}
	t := px.Times.timeWrite(ms, !px.opts.Cluster.HasPeers())
	s, err := px.admitAndWrite(ctx, ms, kind, cl)
	if err == nil && s != nil {
		*rest = unsynced.Write{Sync: s, Kind: kind, Level: cl, Ended: px.endUntimedWrite}
		if !t.begun.IsZero() {
			rest.Ended = t.end
		}
		return nil
	}
	// The error is replaced by "table does not exist" only if all tables of the write were dropped. Otherwise the write may have been
	// applied to the remaining tables.
	if t.end(err); err != nil && sliceutil.All(ms, func(m request.Mutation) bool { return !px.opts.Engine.Serves(m.Table) }) {
		err = px.opts.Store.OrUnknown(ms[0].Table, err)
	}
	return err
}

func (px *Proxy) admitAndWrite(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency) (unsynced.Sync, error) {
	c := px.coordinatorOf(ctx, "Determining replicas for mutation")
	flying, err := px.admit(ctx, c, ms, cl, kind)
	if err != nil {
		return nil, err
	}
	defer flying.Add(-1)
	return px.writeAdmitted(c, ms, kind, cl)
}

// writeAdmitted is a function of its own because Go makes deferred calls cheap only in functions with few return statements.
func (px *Proxy) writeAdmitted(c *coordinator.Coordinator, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency) (last unsynced.Sync, _ error) {
	if kind == cql.WriteBatch && px.opts.Cluster.HasPeers() && severalPartitions(ms) {
		return nil, c.WriteLogged(ms, cl)
	}
	for start := 0; start < len(ms); { // one iteration per keyspace
		end := start + 1
		for end < len(ms) && ms[end].Table.Keyspace == ms[start].Table.Keyspace {
			end++
		}
		if !system.Stored(ms[start].Table) {
			return nil, cql.Unauthorizedf("%s keyspace is not user-modifiable.", ms[start].Table.Keyspace)
		}
		p, err := px.opts.Cluster.Placement(ms[start].Table)
		if err != nil {
			return nil, err
		}
		if start == 0 && end < len(ms) {
			if err := c.SufficientForAll(ms[end:], cl); err != nil {
				return nil, err
			}
		}
		var s unsynced.Sync
		// A part of a counter batch may consist only of deletions. Such a part is sent as an ordinary write.
		if part := ms[start:end]; slices.ContainsFunc(part, func(m request.Mutation) bool { return m.Counter }) {
			s, err = c.WriteCounter(p, part, cl)
		} else {
			s, err = c.WriteUnsynced(p, part, cl, kind)
		}
		if err != nil && start > 0 {
			return nil, c.PartlyApplied(err, cl, kind)
		}
		if err != nil {
			return nil, err
		}
		if s != nil { // a later sync includes the earlier ones
			last = s
		}
		start = end
	}
	return last, nil
}

// admit checks that a client's write may begin, and counts the write as running (see Coordinator.Admit). It refuses the write while this
// node cannot append to its metadata log. Such a node does not learn of schema changes, so it could acknowledge writes to tables that were
// dropped.
func (px *Proxy) admit(ctx context.Context, c *coordinator.Coordinator, ms []request.Mutation, cl cql.Consistency, kind cql.WriteType) (flying *atomic.Int64, _ error) {
	guard := cql.TableGuardOf(ctx)
	if !px.opts.Cluster.HasPeers() && guard == nil {
		flying = c.Depart()
	} else if err := px.opts.Meta.Stalled(); err != nil {
		return nil, ringview.StalledError("The write was refused", err)
	} else if flying, err = c.Admit(ctx, ms, cl, kind); err != nil {
		return nil, err
	}
	if err := cmp.Or(px.checkPlain(ms), px.opts.Bar.CheckUnbarred(ms), c.CheckGuard(guard, ms)); err != nil {
		flying.Add(-1)
		return nil, err
	}
	return flying, nil
}

// severalPartitions reports whether the mutations span partitions, so that a failure could apply only some.
func severalPartitions(ms []request.Mutation) bool {
	for i := range ms[1:] {
		if !bytes.Equal(ms[i].Key, ms[i+1].Key) || ms[i].Table.Keyspace != ms[i+1].Table.Keyspace {
			return true
		}
	}
	return false
}

// CAS implements exec.Writer.
func (px *Proxy) CAS(ctx context.Context, c exec.CAS, serial, commit cql.Consistency) (applied bool, err error) {
	rd := c.Read()
	p, err := px.opts.Cluster.Placement(rd.Table)
	if err != nil {
		return false, err
	}
	if commit == cql.EachQuorum && p.Strategy.Kind != ring.NetworkTopology {
		return false, cql.Invalidf("consistency level EACH_QUORUM not compatible with replication strategy (%s)", p.Strategy.Class)
	}
	if err := px.opts.Health.ReadRefusal(ctx, p, rd, serial); err != nil {
		return false, err
	}
	t := px.Times.time(CasWrites, rd.Table, !px.opts.Cluster.HasPeers())
	defer func() { t.end(err) }()
	flying, err := px.admit(ctx, px.opts.Coordinator, []request.Mutation{{Table: rd.Table}}, serial, cql.WriteCAS)
	if err != nil {
		return false, err
	}
	defer flying.Add(-1)
	w := coordinator.Conditional{Placement: p, Read: rd, Serial: serial, Commit: commit, Sent: c.Sent()}
	w.Decide = func(it row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
		return c.Decide(row.LiveFilter(it, rd.Table, rd.Now), ballot)
	}
	applied, err = px.coordinatorOf(ctx, "").CAS(ctx, w)
	return applied, px.opts.Store.OrUnknown(rd.Table, err)
}

// Describe implements exec.Writer.
func (px *Proxy) Describe() exec.ClusterInfo {
	short := func(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }
	s := px.opts.Cluster.State()
	// Cassandra shows the dynamic snitch here. nodetool describecluster shows the configured one.
	info := exec.ClusterInfo{Name: s.Cluster.Name, Partitioner: short(s.Cluster.Partitioner), Snitch: "DynamicEndpointSnitch", Ranges: map[string][]string{}}
	for _, r := range s.Topology.Ranges() {
		info.Ranges[px.opts.Partitioner.Format(r.End)] = []string{"/" + s.Meta.Shown(r.Node).Internode.String()}
	}
	return info
}
