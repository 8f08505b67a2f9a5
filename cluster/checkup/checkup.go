// Package checkup judges whether a cluster is fit for production. Judge takes what the nodes have told, and names what is
// unsafe and how to mend it. It is pure. docs/production.md lists the checks.
//
// Floor: above cluster/admin, cluster/ring and cluster/internal/stuck.
package checkup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/lists"
)

// Cluster is what one node has found out.
type Cluster struct {
	Nodes []Node
	// Keyspaces holds the replicas of system_auth and of the users' keyspaces, by name.
	Keyspaces map[string]*ring.Placement
	// Moving says that data move to other replicas.
	Moving bool
	// FirstPassword says that the role cassandra can log in with the password cassandra. RolesUnread says that the replicas of
	// the roles did not tell.
	FirstPassword, RolesUnread bool
}

// Node is a member of the cluster.
type Node struct {
	Address, HostID string
	// ClockAhead is how far its clock is at least ahead of that of the node that has asked.
	ClockAhead time.Duration
	// Facts is nil if Silence gives a reason.
	Facts   *Facts
	Silence admin.Silence
}

// Facts is what a node tells of itself. It holds no secret. Nodes of different versions exchange it, so a field keeps its name
// and meaning.
type Facts struct {
	Version     string `json:"version"`
	Logins      bool   `json:"logins"`
	Permissions bool   `json:"permissions"`
	// OpenPort says that the node listens for other nodes, and asks them for no secret or certificate.
	OpenPort bool `json:"open_port"`
	// Clock is the node's warning about its own clock, or "".
	Clock string `json:"clock"`

	// Schedule is the State of admin.RepairSchedule. Unrepaired lists the keyspaces with a range whose repair is late.
	Schedule   string   `json:"schedule"`
	Unrepaired []string `json:"unrepaired"`

	InMemory bool   `json:"in_memory"`
	Disks    []Disk `json:"disks"`
	// Room is the free bytes for SSTables, and LargestBytes the size of the table Largest.
	Room         int64  `json:"room"`
	Largest      string `json:"largest"`
	LargestBytes int64  `json:"largest_bytes"`

	// MemoryLacking is the bytes of filters, summaries and offsets that reads have lately missed, or that exceed the budget of
	// SSTables. MemoryRaise is the bytes by which memory_limit has to grow for them. Both are 0 on a node with enough memory.
	MemoryLacking int64 `json:"memory_lacking,omitempty"`
	MemoryRaise   int64 `json:"memory_raise,omitempty"`

	// Stuck lists decided writes that the node cannot carry out.
	Stuck []stuck.Write `json:"stuck,omitempty"`

	// Settings has the values in force of those that SharedSettings names, each in one spelling.
	Settings map[string]string `json:"settings"`
}

// Disk is the volume of a data directory or of the commit log, in bytes.
type Disk struct {
	Dir   string `json:"dir"`
	Free  int64  `json:"free"`
	Total int64  `json:"total"`
}

// checks is the checklist. Those with ofNodes are not complete while a node is silent.
var checks = []struct {
	name, goal string
	ofNodes    bool
	find       func(*Cluster) []admin.Finding
}{
	{"nodes", "All nodes are up and answer.", false, silentNodes},
	{"logins", "Clients must log in, and the first password is gone.", true, logins},
	{"permissions", "Roles may do only what they are granted.", true, permissions},
	{"node-port", "Strangers cannot join through the port for nodes.", true, openPorts},
	{"roles", "The roles have enough replicas.", false, roleReplicas},
	{"replication", "The keyspaces have enough replicas, and nodes for them.", false, dataReplicas},
	{"racks", "The racks fit the replication.", false, racks},
	{"clocks", "The clocks agree.", true, clocks},
	{"repairs", "No repair is late.", true, repairs},
	{"writes", "No decided write is stuck.", true, stuckWrites},
	{"disk", "The disks have room.", true, disks},
	{"memory", "The filters and summaries that reads need fit into memory.", true, memory},
	{"settings", "The nodes have the same version and settings.", true, settings},
}

// A check lists at most maxFindings findings, and a finding at most maxNames nodes or keyspaces.
const (
	maxFindings = 10
	maxNames    = 6
)

// Judge runs all checks.
func Judge(c *Cluster) admin.Checkup {
	out := admin.Checkup{Verdict: admin.Safe}
	silent := addresses(lists.Filter(c.Nodes, func(n Node) bool { return n.Facts == nil }))
	for _, check := range checks {
		found := check.find(c)
		if more := len(found) - maxFindings; more > 1 {
			found = append(found[:maxFindings], admin.Finding{Verdict: verdictOf(found[maxFindings:]), Problem: fmt.Sprintf("There are %d more such findings.", more)})
		}
		if check.ofNodes && len(silent) > 0 {
			found = append(found, admin.Finding{Verdict: admin.Unknown, Problem: "Not checked on " + inWords(silent) + "."})
		}
		out.Checks = append(out.Checks, admin.Check{Name: check.name, Goal: check.goal, Verdict: verdictOf(found), Findings: found})
		out.Verdict = worse(out.Verdict, verdictOf(found))
	}
	return out
}

func verdictOf(findings []admin.Finding) admin.Verdict {
	v := admin.Safe
	for _, f := range findings {
		v = worse(v, f.Verdict)
	}
	return v
}

func worse(a, b admin.Verdict) admin.Verdict {
	if a == admin.Unsafe || b == admin.Safe {
		return a
	}
	return b
}

func unsafe(problem, fix, command string) admin.Finding {
	return admin.Finding{Verdict: admin.Unsafe, Problem: problem, Fix: fix, Command: command}
}

// answered returns the nodes that have told their facts.
func (c *Cluster) answered() []Node {
	return lists.Filter(c.Nodes, func(n Node) bool { return n.Facts != nil })
}

// onNodes returns one finding for all nodes whose facts are unsafe, or none. problem has a %s for their addresses.
func (c *Cluster) onNodes(isUnsafe func(*Facts) bool, problem, fix, command string) []admin.Finding {
	nodes := lists.Filter(c.answered(), func(n Node) bool { return isUnsafe(n.Facts) })
	if len(nodes) == 0 {
		return nil
	}
	return []admin.Finding{unsafe(fmt.Sprintf(problem, inWords(addresses(nodes))), fix, command)}
}

func addresses(nodes []Node) []string {
	return lists.Map(nodes, func(n Node) string { return n.Address })
}

// inWords lists one name or more, as in "a, b and c".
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
