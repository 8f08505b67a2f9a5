package checkup

import (
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/shellword"
)

// clockTolerance is the largest acceptable offset between two clocks. It equals the tolerance in cluster/peers/clock.
const clockTolerance = time.Second

func silentNodes(c *Cluster) (found []operations.Finding) {
	for _, n := range c.Nodes {
		switch n.Silence {
		case operations.Down:
			replace := c.startCommand(n.DC, n.Rack) + " --replace-address " + shellword.Quote(n.Address)
			found = append(found, unsafe(fmt.Sprintf("Node %s is down.", n.Address),
				"Start the node. If it is lost for good, start a new one in its place, "+onNewMachine, replace))
		case operations.EarlierVersion:
			found = append(found, operations.Finding{
				Verdict: operations.Unknown, Problem: fmt.Sprintf("Node %s runs an earlier version, which cannot be asked.", n.Address), Fix: "Upgrade the node.",
			})
		case operations.NoAnswer:
			found = append(found, operations.Finding{
				Verdict: operations.Unknown, Problem: fmt.Sprintf("Node %s is up, but has not answered.", n.Address), Fix: "Try again, and look into the node's log.",
			})
		}
	}
	return found
}

// This check reports the nodes that have found their own clock to be wrong. If there are none, it reports the nodes whose clocks differ
// from this node's clock. In that case it cannot say which of the two clocks is right.
func clocks(c *Cluster) (found []operations.Finding) {
	const fix = "Keep all clocks right with NTP."
	for _, n := range c.answered() {
		if n.Facts.Clock != "" {
			found = append(found, unsafe(fmt.Sprintf("Node %s says: %s", n.Address, n.Facts.Clock),
				fix+" If the warning stays although all clocks are right, run nodetool --all-nodes acceptclock.", ""))
		}
	}
	if len(found) > 0 {
		return found
	}
	for _, n := range c.Nodes {
		if off := n.ClockAhead.Abs(); off > clockTolerance {
			found = append(found, unsafe(fmt.Sprintf("The clock of node %s is %v off this node's.", n.Address, off.Round(100*time.Millisecond)), fix, ""))
		}
	}
	return found
}

func repairs(c *Cluster) []operations.Finding {
	found := c.onNodes(func(f *Facts) bool { return f.Schedule == "paused" },
		"Scheduled repairs are paused on %s.", "Resume the schedule.", "nodetool --all-nodes resumeautorepair")
	var late []string
	for _, n := range c.answered() {
		late = append(late, n.Facts.Unrepaired...)
	}
	if len(late) == 0 {
		return found
	}
	slices.Sort(late)
	fix := "Bring all replicas up, and repair now. nodetool autorepairstatus tells why a repair has failed."
	if slices.ContainsFunc(c.answered(), func(n Node) bool { return n.Facts.Schedule == "off" && len(n.Facts.Unrepaired) > 0 }) {
		fix = "Set auto_repair: true, or repair within gc_grace_seconds."
	}
	return append(found, unsafe(fmt.Sprintf("Ranges of %s were not repaired in time, so their replicas may differ.", inWords(slices.Compact(late))),
		fix, "nodetool --all-nodes repair --full -pr"))
}

func stuckWrites(c *Cluster) (found []operations.Finding) {
	for _, n := range c.answered() {
		for _, w := range n.Facts.Stuck {
			found = append(found, unsafe(fmt.Sprintf("Node %s cannot complete %v.", n.Address, w), "Remove the cause. The write is then completed without further steps.", ""))
		}
	}
	return found
}

func memory(c *Cluster) (found []operations.Finding) {
	for _, n := range c.answered() {
		if f := n.Facts; f.MemoryLacking > 0 {
			found = append(found, unsafe(
				fmt.Sprintf("Node %s lacks %s for the filters and summaries of its SSTables, so reads go to the disk more often.", n.Address, size(f.MemoryLacking)),
				fmt.Sprintf("Raise its memory_limit by %s, or add nodes. A higher bloom_filter_fp_chance makes new filters smaller.", ampleSize(f.MemoryRaise)), ""))
		}
	}
	return found
}

func size(bytes int64) string { return humanize.IBytes(uint64(max(bytes, 0))) }

// ampleSize formats an amount that the operator must add. It adds an eighth, because the printed size may be rounded down, and because a
// node keeps a twentieth of added disk space free.
func ampleSize(bytes int64) string { return size(bytes + bytes/8) }
