package guardtest

import (
	"crypto/rand"
	"fmt"
	"path"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	createBlobs = "CREATE TABLE k.blobs (p int PRIMARY KEY, v blob)"
	blobBytes   = 64 << 10
	// blobRows rows take 12 MiB, which is much more than a node's other files.
	blobRows = 192
)

// diskSituations fill the disk of the second node, so a command that runs on the operator's own node does not help.
var diskSituations = []situation{
	{"a disk full of rows", []string{"Enlarge the disk, add a data directory"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		for i := range 6 { // small SSTables
			o.writeBlobsFrom(i*blobRows/6, blobRows/6, blobBytes)
		}
		o.leaveFree(o.machines[1], 8)
		o.remedies["Enlarge the disk"] = func(string) { o.leaveFree(o.machines[1], 50) }
		return o
	}},
	{"a disk full of other files", []string{"free in"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		m := o.machines[1]
		must(t, vfs.WriteFile(m.disk, "other", make([]byte, blobRows*blobBytes)))
		o.leaveFree(m, 3)
		o.remedies["Enlarge the disk"] = func(string) { o.leaveFree(m, 50) }
		return o
	}},
	{"a disk full of snapshots", []string{"Snapshots keep"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		o.writeBlobs(blobRows, blobBytes)
		o.truncateBlobs()
		o.leaveFree(o.machines[1], 3)
		o.remedies["Clear those that you no longer need"] = func(text string) {
			o.machines[1].tool("clearsnapshot", "-t", regexp.MustCompile(`(?m)^ *(truncated-\S+)`).FindStringSubmatch(text)[1])
		}
		return o
	}},
	{"a disk full of incremental backups", []string{"Snapshots and incremental backups keep"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t, "incremental_backups", "true", "auto_snapshot", "false")
		o.writeBlobs(blobRows, blobBytes)
		o.truncateBlobs()
		m := o.machines[1]
		o.leaveFree(m, 3)
		o.remedies[`folders "backups" to another disk`] = func(string) { must(t, vfs.RemoveAll(m.disk, path.Join(m.folder("k/blobs"), "backups"))) }
		return o
	}},
	{"a disk full of overwritten rows", []string{"A compaction can free"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		for range 24 {
			o.writeBlobs(blobRows/24, blobBytes)
		}
		o.leaveFree(o.machines[1], 4)
		return o
	}},
	{"a disk full of hints", []string{"Hints take"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		o.machines[2].stop()
		o.writeBlobs(blobRows/16, blobBytes)
		must(t, vfs.WriteFile(o.machines[0].disk, "other", make([]byte, blobRows*blobBytes)))
		o.leaveFree(o.machines[0], 8)
		o.remedies["Start the nodes that are down"] = func(string) { o.startAgain(o.machines[2]) }
		return o
	}},
	{"an SSTable that is too large", []string{"to compact the SSTable"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		o.writeBlobs(blobRows, blobBytes)
		m := o.machines[1]
		total := o.leaveFree(m, 30)
		m.tool("enableautocompaction")
		o.remedies["Free that much space"] = func(text string) { m.disk.SetCapacity(total + int64(o.sizeIn(text, "lacks up to"))) }
		return o
	}},
	{"a full disk that is slow to measure", []string{"Enlarge the disk, add a node, or clear", "and a compaction of"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t)
		var slow atomic.Bool
		o.hookDisks(func(op vfs.Op, name string) error {
			if slow.Load() && op == vfs.OpRead && strings.Contains(name, "/blobs-") {
				time.Sleep(400 * time.Millisecond)
			}
			return nil
		})
		m := o.machines[1]
		o.startAgain(m.stop())
		o.writeBlobs(blobRows, blobBytes)
		slow.Store(true)
		o.leaveFree(m, 8)
		percent := 0
		o.remedies["Enlarge the disk"] = func(string) {
			percent += 30
			o.leaveFree(m, percent)
			slow.Store(percent == 30) // the second disk is also a faster one
		}
		return o
	}},
}

// operatorWithBlobs starts a ring with the empty table k.blobs, which is compacted only on command.
func operatorWithBlobs(t *testing.T, pairs ...string) *operator {
	o := newOperator(t, "a b c", threeReplicas, append(pairs, "commitlog_segment_size", "1MiB")...)
	o.run(createBlobs)
	o.machines[0].tool("--all-nodes", "disableautocompaction", "k", "blobs")
	return o
}

func (o *operator) writeBlobs(rows, bytes int) { o.writeBlobsFrom(0, rows, bytes) }

// writeBlobsFrom writes rows that cannot be compressed, and flushes the nodes that run.
func (o *operator) writeBlobsFrom(first, rows, bytes int) {
	var inserts []string
	blob := make([]byte, bytes)
	for p := range rows {
		rand.Read(blob)
		inserts = append(inserts, fmt.Sprintf("INSERT INTO k.blobs (p, v) VALUES (%d, 0x%x)", first+p, blob))
	}
	o.count(cql.Quorum, inserts...)
	o.rows["k.blobs"] = first + rows
	time.Sleep(time.Second)
	for _, m := range o.machines {
		if m.run != nil {
			m.tool("flush")
		}
	}
}

func (o *operator) truncateBlobs() {
	o.run("TRUNCATE k.blobs")
	o.rows["k.blobs"] = 0
}

// leaveFree gives a machine's disk the size at which a percentage of it is free, and returns that size.
func (o *operator) leaveFree(m *machine, percent int) int64 {
	const ample = 1 << 30
	m.disk.SetCapacity(ample)
	time.Sleep(15 * time.Second) // the node deletes the files that it has replaced
	free, _, err := m.disk.Space("data")
	must(o.T, err)
	total := (ample - free) * 100 / int64(100-percent)
	m.disk.SetCapacity(total)
	time.Sleep(15 * time.Second)
	return total
}
