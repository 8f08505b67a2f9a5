// Package checkup judges whether a cluster is fit for production. Judge takes the facts that the nodes have reported, and says what is
// unsafe and how to fix it. The package does no I/O and keeps no state. docs/production.md lists the checks.
//
// Within this module, the package may import only cluster/operations, cluster/ring, cluster/operations/stuck, cql, cql/guardrail, and small
// utilities such as internal/sliceutil.
package checkup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Cluster holds what the node that runs the checkup has collected about the cluster.
type Cluster struct {
	// Feeds holds the state of the change feeds.
	Feeds []operations.FeedStatus
	Nodes []Node
	// Keyspaces holds the replica placement of system_auth and of each user keyspace, by name.
	Keyspaces map[string]*ring.Placement
	// Voters lists the nodes that decide on changes of the schema and the ring. It is empty for a single node.
	Voters []*ring.Node
	// Owed lists the rows that nodes keep because their owners may lack them.
	Owed []operations.Debt
	// FirstPassword says that the role cassandra can still log in with the password cassandra. RolesUnread says that this could not be
	// checked, because the roles could not be read.
	FirstPassword, RolesUnread bool
	// NoRole says that clients need a login, and the cluster has no role.
	NoRole bool
	// NamesakeAdvice says what to do about the nodes in Facts.Namesakes.
	NamesakeAdvice string
}

// Node is a member of the cluster.
type Node struct {
	Address, HostID string
	DC, Rack        string
	// ClockAhead is a lower bound on how far this member's clock is ahead of the clock of the node that runs the checkup.
	ClockAhead time.Duration
	// Facts is nil if the node has not answered. The field Silence then gives the reason.
	Facts   *Facts
	Silence operations.Silence
}

// Facts is what a node reports about itself. It holds no secrets. Nodes of different versions exchange this struct, so a field must never
// change its name or meaning.
type Facts struct {
	Version     string `json:"version"`
	Logins      bool   `json:"logins"`
	Permissions bool   `json:"permissions"`
	// OpenPort says that the node's internode port is unprotected: the node listens for other nodes, and asks them for no secret or
	// certificate.
	OpenPort bool `json:"open_port"`
	// PlainTraffic says that the node may exchange rows with other nodes without TLS.
	PlainTraffic bool `json:"plain_traffic,omitempty"`
	// NoZone says that the node's snitch should have found out its zone, and that the node has the default rack instead.
	NoZone bool `json:"no_zone,omitempty"`
	// Encryption is the state of the node's encryption at rest.
	Encryption operations.Encryption `json:"encryption,omitzero"`
	// Recovery says whether the node would start now, and how old its last backup is.
	Recovery Recovery `json:"recovery,omitzero"`
	// Clock is the node's warning about its own clock, or "".
	Clock string `json:"clock"`

	// Fault says why the node is sick, or is empty. SickPeers lists the other nodes that it has found to be sick.
	Fault     string     `json:"fault,omitempty"`
	SickPeers []SickPeer `json:"sick_peers,omitempty"`
	// Namesakes holds a sentence for each seed or caller of the node that belongs to another cluster of the same name.
	Namesakes []string `json:"namesakes,omitempty"`
	// Schedule is the state of the node's repair scheduler: running, paused or off.
	Schedule string `json:"schedule"`
	// Unrepaired lists the keyspaces that have a range whose repair is overdue.
	Unrepaired []string `json:"unrepaired"`

	InMemory bool   `json:"in_memory"`
	Disks    []Disk `json:"disks"`
	// Room is the free disk space for SSTables, in bytes.
	Room int64 `json:"room"`
	// Largest names the table whose compactions need the most free disk space, and LargestBytes is that space. A node of version 0.1.0
	// reports the whole size of its largest table, whatever the compaction strategy.
	Largest      string `json:"largest"`
	LargestBytes int64  `json:"largest_bytes"`
	// Use says where the node's bytes are. It is nil for an older version, and if the node had no time to measure them.
	Use *DiskUse `json:"disk_use,omitempty"`

	// MemoryLacking is the size in bytes of the SSTable metadata that do not fit into memory. These metadata are Bloom filters, index
	// summaries and chunk offsets. They count as not fitting if recent reads did not find them in memory, or if they exceed the memory
	// budget for SSTables. The field is 0 on a node with enough memory.
	MemoryLacking int64 `json:"memory_lacking,omitempty"`
	// MemoryRaise is how many bytes the operator must add to memory_limit so that the SSTable metadata fit into memory. It is 0 on a node
	// with enough memory.
	MemoryRaise int64 `json:"memory_raise,omitempty"`

	// Undo is zero if the node has no undo window.
	Undo operations.Undo `json:"undo,omitzero"`

	// Refills describes the rows that the node has lost.
	Refills Refills `json:"refills,omitzero"`

	// Leftovers lists the folders with files that the node does not use.
	Leftovers []Leftover `json:"leftovers,omitempty"`

	// Blockers lists the SSTables that keep expired SSTables from being dropped, at most one for each table.
	Blockers []Blocker `json:"blockers,omitempty"`

	// Views describes the checks of each materialized view.
	Views []operations.ViewState `json:"views,omitempty"`

	// Stuck lists the writes that the node cannot complete. The node may not give up on them, because their outcome is already decided.
	Stuck []stuck.Write `json:"stuck,omitempty"`

	// Settings holds the current value of each setting that SharedSettings names. Values are normalized, so that equal values have the
	// same text on all nodes.
	Settings map[string]string `json:"settings"`
}

// Disk holds the size and the free space, in bytes, of the volume under a data directory or the commit log.
type Disk struct {
	Dir   string `json:"dir"`
	Free  int64  `json:"free"`
	Total int64  `json:"total"`
}

// This table lists all checks. If the field ofNodes is true, the check needs the Facts of every node. Such a check is incomplete if a node
// has not answered.
var checks = []struct {
	name, goal string
	ofNodes    bool
	find       func(*Cluster) []operations.Finding
}{
	{"nodes", "All nodes are up and answer.", false, func(c *Cluster) []operations.Finding {
		return slices.Concat(sickNodes(c), silentNodes(c), namesakes(c))
	}},
	{"logins", "Clients must log in, and the first password is gone.", true, logins},
	{"permissions", "Roles may do only what they are granted.", true, permissions},
	{"node-port", "Strangers cannot join through the port for nodes.", true, openPorts},
	{encryptionCheck, "All files are encrypted, and so is the traffic between nodes.", true, encryption},
	{"start", "The settings, keys, certificates and secret files would let each node start now.", true, starts},
	{backupCheck, "The last complete backup is recent.", false, backups},
	{undoCheck, "All nodes have an undo window, and room for it.", true, undoWindows},
	{"roles", "The roles have enough replicas.", false, roleReplicas},
	{"replication", "The keyspaces have enough replicas, and nodes for them.", false, dataReplicas},
	{owedCheck, "All rows have reached their owners.", false, owedRows},
	{refillCheck, "No node lacks rows that it has lost.", true, refills},
	{"racks", "The racks fit the replication.", false, racks},
	{votersCheck, "The schema and the ring can change while most voters are up.", false, voters},
	{"clocks", "The clocks agree.", true, clocks},
	{"repairs", "No repair is late.", true, repairs},
	{viewsCheck, "The materialized views agree with their tables.", false, views},
	{"writes", "No decided write is stuck.", true, stuckWrites},
	{"power-cuts", "A node with a disk syncs each write before it answers.", true, powerCuts},
	{feedsCheck, "The change feeds keep up.", false, feeds},
	{"disk", "The disks have room.", true, disks},
	{leftoverCheck, "The nodes use all files in the folders of their tables.", false, leftovers},
	{expiryCheck, "Expired time windows are dropped.", false, blockers},
	{"memory", "The filters and summaries that reads need fit into memory.", true, memory},
	{"settings", "The nodes have the same version and settings.", true, settings},
}

// occasional lists the checks that appear only if they have a finding.
var occasional = []string{backupCheck, owedCheck, refillCheck, votersCheck, leftoverCheck, expiryCheck, viewsCheck}

// If a check has too many findings, it lists the first maxFindings and only counts the rest. A finding names at most maxNames nodes or
// keyspaces.
const (
	maxFindings = 10
	maxNames    = 6
)

// Judge runs all checks.
func Judge(c *Cluster) operations.Checkup {
	out := operations.Checkup{Verdict: operations.Safe}
	silent := addresses(sliceutil.Filter(c.Nodes, func(n Node) bool { return n.Facts == nil }))
	for _, check := range checks {
		if check.name == encryptionCheck && !usesEncryption(c) || check.name == feedsCheck && len(c.Feeds) == 0 {
			continue
		}
		if check.name == undoCheck {
			if !usesUndo(c) {
				continue
			}
			check.goal += undoReach(c)
		}
		found := check.find(c)
		if len(found) == 0 && slices.Contains(occasional, check.name) {
			continue
		}
		if more := len(found) - maxFindings; more > 1 {
			found = append(found[:maxFindings], operations.Finding{Verdict: verdictOf(found[maxFindings:]), Problem: fmt.Sprintf("There are %d more such findings.", more)})
		}
		if check.ofNodes && len(silent) > 0 {
			found = append(found, operations.Finding{Verdict: operations.Unknown, Problem: "Not checked on " + inWords(silent) + "."})
		}
		out.Checks = append(out.Checks, operations.Check{Name: check.name, Goal: check.goal, Verdict: verdictOf(found), Findings: found})
		out.Verdict = worse(out.Verdict, verdictOf(found))
	}
	return out
}

func verdictOf(findings []operations.Finding) operations.Verdict {
	v := operations.Safe
	for _, f := range findings {
		v = worse(v, f.Verdict)
	}
	return v
}

func worse(a, b operations.Verdict) operations.Verdict {
	if a == operations.Unsafe || b == operations.Safe {
		return a
	}
	return b
}

func unsafe(problem, fix, command string) operations.Finding {
	return operations.Finding{Verdict: operations.Unsafe, Problem: problem, Fix: fix, Command: command}
}

// answered returns the nodes that have reported their facts.
func (c *Cluster) answered() []Node {
	return sliceutil.Filter(c.Nodes, func(n Node) bool { return n.Facts != nil })
}

// onNodes returns a single finding that covers all nodes for which isUnsafe returns true, or nil if there are no such nodes. The parameter
// "problem" is a format string, with one %s for the addresses of the nodes.
func (c *Cluster) onNodes(isUnsafe func(*Facts) bool, problem, fix, command string) []operations.Finding {
	nodes := sliceutil.Filter(c.answered(), func(n Node) bool { return isUnsafe(n.Facts) })
	if len(nodes) == 0 {
		return nil
	}
	return []operations.Finding{unsafe(fmt.Sprintf(problem, inWords(addresses(nodes))), fix, command)}
}

func addresses(nodes []Node) []string {
	return sliceutil.Map(nodes, func(n Node) string { return n.Address })
}

// inWords joins names in the form "a, b and c". A list with more than maxNames entries is shortened. The list must not be empty.
func inWords(names []string) string {
	if len(names) > maxNames {
		names = append(slices.Clone(names[:maxNames-1]), fmt.Sprint(len(names)-maxNames+1, " more"))
	}
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
