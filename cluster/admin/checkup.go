package admin

import "github.com/helenusdb/helenus/cluster/operations"

// These admin operations (verbs) query all nodes of the cluster. The node does not implement them, so their handlers come from
// Options.Extra.
var (
	CheckupVerb = declare[Nothing, operations.Checkup]("checkup", 0)
	VitalsVerb  = declare[Nothing, ClusterVitals]("vitals", harmless).offered("Print each node's version, uptime, free disk, hints, clock, requests and memory")
)

// ClusterVitals is the answer to the operation "vitals". It lists the nodes in the order of their addresses.
type ClusterVitals struct {
	Nodes []NodeVitals `json:"nodes"`
}

// NodeVitals identifies a member of the cluster, and holds either its Vitals or the reason why it has not answered.
type NodeVitals struct {
	Address string             `json:"address"`
	HostID  string             `json:"host_id"`
	Self    bool               `json:"self,omitempty"`
	Silence operations.Silence `json:"silence,omitempty"`
	// ClockAheadMS is a lower bound, in milliseconds, on how far this member's clock is ahead of the clock of the node that collected the
	// vitals. It is nil if the offset is unknown.
	ClockAheadMS *int64             `json:"clock_ahead_ms,omitempty"`
	Vitals       *operations.Vitals `json:"vitals,omitempty"`
}
