package report

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/history"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// HistoryMetrics returns the node's figures for its history. Unlike OwnVitals, it neither waits for the disk nor stops the other goroutines.
func (in *Inspector) HistoryMetrics() (m history.Metrics) {
	rep := in.rep
	m[history.Heap], m[history.ProcessorMillis] = metrics.Heap(), metrics.ProcessorTime().Milliseconds()
	m[history.Memtables], m[history.MemoryLimit] = rep.opts.Engine.Stats().MemtableBytes, in.above.MemoryLimit
	if pool := rep.opts.Storage.Memory; pool != nil {
		m[history.RequestMemory] = pool.Used()
	}
	compactions, _ := rep.opts.Tables.CompactionStats() // a node in memory has none
	m[history.CompactionsEnded], m[history.CompactionsRunning] = compactions.Completed, int64(len(compactions.Active))
	for _, n := range compactions.Pending {
		m[history.CompactionsPending] += int64(n)
	}
	m[history.Reads], m[history.Writes] = rep.opts.Proxy.Requests()
	m[history.HintsStored], m[history.HintsSent] = rep.opts.Hints.Counts()
	if disk := in.fullest.last(rep.diskMetrics); disk != nil && !in.above.InMemory {
		m[history.DiskUsedMiB], m[history.DiskSizeMiB] = (disk.Total-disk.Free)>>20, disk.Total>>20
	}
	return m
}

// fullestDisk measures the disks in the background, because a disk that hangs must not hold up the history.
type fullestDisk struct {
	measuring atomic.Bool
	found     atomic.Pointer[metrics.Disk]
}

// last returns the result of the last measurement, or nil, and begins the next one.
func (d *fullestDisk) last(measure func() []metrics.Disk) *metrics.Disk {
	if !d.measuring.Swap(true) {
		go func() {
			defer d.measuring.Store(false)
			free := func(x metrics.Disk) float64 { return float64(x.Free) / float64(max(x.Total, 1)) }
			if all := measure(); len(all) > 0 {
				d.found.Store(new(slices.MinFunc(all, func(a, b metrics.Disk) int { return cmp.Compare(free(a), free(b)) })))
			}
		}()
	}
	return d.found.Load()
}

// HasMember reports whether a member of the cluster has the given IP address.
func (in *Inspector) HasMember(address string) bool {
	return slices.ContainsFunc(in.rep.opts.Cluster.Nodes(), func(x *ring.Node) bool { return x.Internode.Addr().String() == address })
}

// Settings returns the settings whose values differ from Cassandra's defaults.
func (in *Inspector) Settings() map[string]string { return systemSource{in.rep}.Settings() }

// Answer is a member's answer to AskAll. Its body is nil if the member is silent.
type Answer struct {
	admin.Asked
	Body json.RawMessage
}

// AskAll puts a question to the callback Inspected.Answer of all members, and returns the answers in the order of their addresses.
// With skipSick, it does not wait for the peers that requests avoid.
func (in *Inspector) AskAll(ctx context.Context, question string, patience time.Duration, skipSick bool) []Answer {
	return sliceutil.Map(askAll[json.RawMessage](ctx, in, question, patience, skipSick), func(t told[json.RawMessage]) Answer {
		a := Answer{Asked: admin.Asked{Address: t.node.Internode.Addr().String(), HostID: t.node.ID.String(), Silence: t.silence}}
		if t.answer != nil {
			a.Body = *t.answer
		}
		return a
	})
}
