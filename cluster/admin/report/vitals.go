package report

import (
	"context"
	"runtime"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Vitals returns the figures of all nodes.
func (in *Inspector) Vitals(ctx context.Context) admin.ClusterVitals {
	return admin.ClusterVitals{Nodes: sliceutil.Map(askAll[operations.Vitals](ctx, in, askVitals, vitalsTime, false), func(t told[operations.Vitals]) admin.NodeVitals {
		v := admin.NodeVitals{
			Address: t.node.Internode.Addr().String(), HostID: t.node.ID.String(),
			Self: t.node.ID == in.rep.opts.Self.ID, Silence: t.silence, Vitals: t.answer,
		}
		if ahead, known := in.rep.opts.Clock.Offset(t.node.ID); v.Self || known && t.silence != operations.Down {
			v.ClockAheadMS = new(ahead.Milliseconds())
		}
		return v
	})}
}

// OwnVitals returns the figures of this node.
func (in *Inspector) OwnVitals() operations.Vitals {
	rep, now := in.rep, time.Now()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	v := operations.Vitals{
		Version: in.above.Version, At: now.UnixMilli(), Started: rep.opts.Life.Started().Unix(),
		Uptime: int64(now.Sub(rep.opts.Life.Started()).Seconds()), InMemory: in.above.InMemory,
		Heap: int64(memory.HeapAlloc), Memtables: rep.opts.Engine.Stats().MemtableBytes, MemoryLimit: in.above.MemoryLimit,
		BackupAge: in.above.BackupAge(),
	}
	if pool := rep.opts.Storage.Memory; pool != nil {
		v.RequestMemory = pool.Used()
	}
	if !v.InMemory {
		// If the disk fails, its free space is reported as 0.
		v.DiskFree, _, _ = rep.opts.Engine.Space(rep.opts.Dir)
	}
	v.Hints = rep.hintBytes()
	// The error is ignored. It means that the node keeps its data only in memory, and so has no compactions.
	v.Compactions, _ = rep.opts.Tables.CompactionStats()

	v.Errors = supplied(in.above.Errors).ByName()
	for _, p := range partsAs[Vital](rep) {
		p.AddVitals(&v)
	}
	return v
}
