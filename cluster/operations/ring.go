package operations

import (
	"cmp"
	"fmt"
	"time"

	"github.com/dustin/go-humanize/english"
)

// RingChange is the progress of a move, and of the joins that wait for it.
type RingChange struct {
	// Operation is the name that nodetool netstats gives to the move. Keyspace is set if the move changes that keyspace's replication.
	Operation string `json:"operation"`
	Keyspace  string `json:"keyspace,omitempty"`
	// Nodes counts the nodes that move together, and Queued the nodes that will join afterwards.
	Nodes  int `json:"nodes"`
	Queued int `json:"queued"`
	// Done is a fraction of the whole change. It is an estimate, and so is SecondsLeft, which is 0 while it is unknown.
	Done        float64 `json:"done"`
	SecondsLeft int64   `json:"seconds_left"`
}

func (c RingChange) String() string {
	text := c.Operation + " of " + cmp.Or(c.Keyspace, english.Plural(c.Nodes, "node", ""))
	if c.Queued > 0 {
		text += fmt.Sprintf(", and then of %d more,", c.Queued)
	}
	if text += fmt.Sprintf(" is %d%% done.", int(100*c.Done)); c.SecondsLeft > 0 {
		text += fmt.Sprintf(" About %v are left.", time.Duration(c.SecondsLeft)*time.Second)
	}
	return text
}

// UnknownLoad is the load of a node that has not reported one.
const UnknownLoad = -1

// GossipEndpoint is the gossip state that this node has for one node of the cluster.
type GossipEndpoint struct {
	Address    string        `json:"address"`
	Port       int           `json:"port"`
	Generation int32         `json:"generation"`
	Heartbeat  int32         `json:"heartbeat"`
	States     []GossipState `json:"states"`
}

// GossipState is one value that a node publishes about itself through gossip. Name is the value's name in Cassandra's ApplicationState.
type GossipState struct {
	Name    string `json:"name"`
	Version int32  `json:"version"`
	Value   string `json:"value"`
}

// Phi is the failure detector's suspicion level for a node.
type Phi struct {
	Address string  `json:"address"`
	Port    int     `json:"port"`
	Phi     float64 `json:"phi"`
}

// KeyFile is an SSTable that holds a partition.
type KeyFile struct {
	Name  string `json:"name"`
	Level int    `json:"level"`
}
