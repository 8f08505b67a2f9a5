package guardrail

import (
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// Disk says how full the disk of a node is. Source: org.apache.cassandra.service.disk.usage.DiskUsageState.
type Disk uint8

// These are the states of a disk. DiskUnknown means that no threshold is set. DiskSpacious is below both thresholds, DiskStuffed is above
// the warning threshold, and DiskFull is above the failure threshold.
const (
	DiskUnknown Disk = iota
	DiskSpacious
	DiskStuffed
	DiskFull
)

var diskNames = []string{"NOT_AVAILABLE", "SPACIOUS", "STUFFED", "FULL"}

// String returns the state's name in gossip.
func (d Disk) String() string { return diskNames[d] }

// ParseDisk is the reverse of Disk.String. It returns DiskUnknown for a name that it does not know.
func ParseDisk(name string) Disk { return Disk(max(slices.Index(diskNames, name), 0)) }

// Disks is a function that looks at the replicas of a partition, and returns the state of the fullest disk among them.
type Disks func(keyspace string, key []byte) Disk

// diskNotice is the time between two warnings about disk usage.
const diskNotice = 30 * time.Minute

// LocalDisk returns the state of the node's disk, given the disk's used and total bytes. It logs a violation if the usage is above a
// threshold.
func (r *Rails) LocalDisk(used, total int64) Disk {
	g := r.Request(nil)
	if n := g.config.DiskSize(); n > 0 {
		total = min(total, n)
	}
	percent := int64(math.Ceil(100 * float64(used) / float64(max(total, 1))))
	if !g.Exceeds(DiskUsage, percent) {
		return DiskSpacious
	}
	state, name := DiskStuffed, "Stuffed"
	if f := g.config.values[DiskUsage][fail]; f.on && percent > f.n {
		state, name = DiskFull, "Full"
	}
	// This Guard has no client, so Limit only logs the violation.
	_ = g.Limit(DiskUsage, percent, name)
	return state
}

// SetDisks sets the function that reports the disk usage of a partition's replicas. nil means that no node is above a threshold.
func (r *Rails) SetDisks(d Disks) { r.disks.Store(&d) }

// Replicas checks the disk usage of the replicas of a partition that is written.
func (g *Guard) Replicas(keyspace string, key []byte) error {
	if g == nil {
		return nil
	}
	disks := g.rails.disks.Load()
	if disks == nil || *disks == nil {
		return nil
	}
	state := (*disks)(keyspace, key)
	if state < DiskStuffed || g.client.Exempt() {
		return nil
	}
	const prefix = "Guardrail replica_disk_usage violated: "
	var err error
	text := prefix + "Replica disk usage exceeds warning threshold"
	if state == DiskFull {
		text = prefix + "Write request failed because disk usage exceeds failure threshold"
		err = cql.Invalidf("%s", text)
	}
	g.rails.mu.Lock()
	defer g.rails.mu.Unlock()
	if g.rails.diskTold[state-DiskStuffed].allow(1, diskNotice) {
		g.warnings = append(g.warnings, text)
	}
	return err
}
