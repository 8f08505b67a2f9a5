//go:build invariants

package sweep

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// syncTime is how long a sync of a syncRig takes at first. All else takes far less.
const syncTime = 40 * time.Millisecond

// syncRig is a rig in virtual time whose logs and hints take time to sync. Its nodes have the default of commitlog_sync, and no
// scheduled repair.
type syncRig struct {
	*rig
	disks []*syncDisk // one for each node
}

// syncDisk delays the syncs of a node, and counts those of its commit log.
type syncDisk struct {
	delay, syncs atomic.Int64
	// A sync waits while "held" is set, and fails if "broken" is set.
	held, broken atomic.Bool
}

func (d *syncDisk) before(op vfs.Op, name string) error {
	if op != vfs.OpSync || !isCommitLog(name) && !isHints(name) {
		return nil
	}
	d.syncs.Add(1)
	time.Sleep(time.Duration(d.delay.Load()))
	for d.held.Load() {
		time.Sleep(syncTime)
	}
	if d.broken.Load() {
		return fmt.Errorf("%s is on a broken disk", name)
	}
	return nil
}

// onSyncRigs runs a test on rigs with the given numbers of nodes. Each node is a replica of the keyspace ks, and one node is of "lone".
func onSyncRigs(t *testing.T, sizes []int, change func(*config.Config), test func(*syncRig)) {
	t.Parallel()
	for _, nodes := range sizes {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) { test(startSyncRig(t, nodes, change)) })
		})
	}
}

func startSyncRig(t *testing.T, nodes int, change func(*config.Config)) *syncRig {
	r := &syncRig{rig: newRig(t, nodes)}
	for _, n := range r.nodes {
		n.cutsClients, n.cfg.Internode.AutoRepair, n.cfg.Tables.Dialect = true, false, cql.Dialect6
		if n.cfg.CDC.Enabled, n.cfg.Archiving.Archive = false, nil; change != nil {
			change(n.cfg)
		}
		d := new(syncDisk)
		r.disks = append(r.disks, d)
		n.setHook(d.before)
		t.Cleanup(func() { d.held.Store(false) })
	}
	r.start()
	for _, text := range []string{
		"CREATE KEYSPACE ks WITH " + replication(nodes), "CREATE KEYSPACE lone WITH " + replication(1),
		"CREATE TABLE ks.t (k int PRIMARY KEY, v int)", "CREATE TABLE lone.t (k int PRIMARY KEY, v int)",
		"CREATE TABLE ks.c (k int PRIMARY KEY, v counter)",
	} {
		r.do(cql.One, text)
	}
	for _, d := range r.disks {
		d.delay.Store(int64(syncTime))
	}
	return r
}

// do runs a statement that must succeed through the first node.
func (r *syncRig) do(level cql.Consistency, text string) client.Result {
	r.t.Helper()
	res, err := r.nodes[0].query(level, text)
	r.must(err)
	return res
}

// begin sends a statement to the first node on a connection of its own, and does not wait for the answer.
func (r *syncRig) begin(text string) {
	conn, err := client.Dial(harness.Context(r.t), r.nodes[0].native.Load().String(), client.Options{})
	r.must(err)
	r.t.Cleanup(conn.Close)
	go func() { _, _ = conn.Query(text) }() // the test ends the node before it answers
	time.Sleep(syncTime / 10)
}

// cutPower ends all nodes at this moment, and starts them again. The disks lose a random part of what is not synced.
func (r *syncRig) cutPower(seed uint64) {
	r.t.Helper()
	left := make([]*vfs.Mem, len(r.nodes))
	for i, n := range r.nodes {
		if n.run != nil {
			n.run.Silence()
		}
		left[i] = n.disk.CrashClone(harness.Rand(seed))
	}
	for i, n := range r.nodes {
		if n.run != nil {
			n.abandon(left[i])
		}
	}
	// The start of an encrypted node waits for a sync under a lock, which would stop the time.
	for _, d := range r.disks {
		defer d.delay.Store(d.delay.Swap(0))
	}
	r.start()
}

// syncsInRow returns how many syncs a statement has waited for, one after another.
func (r *syncRig) syncsInRow(level cql.Consistency, text string) int {
	r.t.Helper()
	time.Sleep(4 * syncTime) // the syncs of the statement before must end
	begun := time.Now()
	r.do(level, text)
	return int(time.Since(begun) / syncTime)
}

// forKeys writes a statement once for each of some keys, in place of the sign #.
func forKeys(from, count int, statement string) string {
	var all strings.Builder
	for k := from; k < from+count; k++ {
		all.WriteString(strings.ReplaceAll(statement, "#", fmt.Sprint(k)))
	}
	return all.String()
}

func requestAt(level cql.Consistency, text string) client.Request {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level}}
	return client.Request{Op: wire.OpQuery, Body: q.Append(nil, cql.V4)}
}
