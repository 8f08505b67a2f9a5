package history

// Event is something that has happened on a node. Its text never holds a value of a row or a secret.
type Event struct {
	// At is in Unix milliseconds.
	At   int64     `json:"at"`
	Kind EventKind `json:"kind"`
	Text string    `json:"text"`
	// Peer is the IP address of the other node that has gone down or come up.
	Peer string `json:"peer,omitempty"`
	// DroppedRole is the name of the role whose removal the event records.
	DroppedRole string `json:"dropped_role,omitempty"`
}

// EventKind classifies events.
type EventKind string

// These are the kinds of events. Operation stands for any other change by nodetool, and Ring for a change of the membership.
const (
	Start     EventKind = "start"
	Stop      EventKind = "stop"
	Crash     EventKind = "crash"
	Down      EventKind = "down"
	Up        EventKind = "up"
	Sick      EventKind = "sick"
	Well      EventKind = "well"
	Ring      EventKind = "ring"
	Schema    EventKind = "schema"
	Setting   EventKind = "setting"
	Repair    EventKind = "repair"
	Backup    EventKind = "backup"
	Operation EventKind = "operation"
)

// OfHealth reports whether the kind tells of the state of nodes. Such events need no login, and a flood of other events leaves room for them.
func (k EventKind) OfHealth() bool {
	return k != Schema && k != Setting && k != Repair && k != Backup && k != Operation
}
