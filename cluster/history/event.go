package history

import "github.com/helenusdb/helenus/internal/event"

// Event is something that has happened on a node. Its text never holds a value of a row or a secret.
type Event struct {
	// At is in Unix milliseconds.
	At   int64      `json:"at"`
	Kind event.Kind `json:"kind"`
	Text string     `json:"text"`
	// Peer is the IP address of the other node that has gone down or come up.
	Peer string `json:"peer,omitempty"`
	// DroppedRole is the name of the role whose removal the event records.
	DroppedRole string `json:"dropped_role,omitempty"`
}
