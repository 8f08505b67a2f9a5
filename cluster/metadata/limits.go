package metadata

import (
	"cmp"
	"time"
)

// Limits holds the size and time limits of the log. Sizes are in bytes. A zero field means the default that its comment gives in
// parentheses. Tests use smaller values.
type Limits struct {
	// Rewrite is how much the log file may grow before it is rewritten (1 MiB).
	Rewrite int
	// Message limits the size of one message to a member (1 MiB). A larger entry is sent alone. Sent limits the bytes in flight to a
	// member (8 MiB).
	Message, Sent uint64
	// Uncommitted bounds the leader's uncommitted entries (16 MiB). Further proposals are dropped and retried.
	Uncommitted uint64
	// Command bounds the size of one command (24 MiB, enough for the JSON of a 16 MiB statement). State bounds the size of the whole
	// metadata (32 MiB), which must fit into one message and into one log record of 64 MiB. Once the metadata reach the limit State, only
	// small commands are accepted.
	Command, State int
	// Absence is how long a voter may be silent before it is replaced (5 minutes).
	Absence time.Duration
}

func (l *Limits) fill() {
	l.Rewrite = cmp.Or(l.Rewrite, 1<<20)
	l.Message = cmp.Or(l.Message, 1<<20)
	l.Sent = cmp.Or(l.Sent, 8<<20)
	l.Uncommitted = cmp.Or(l.Uncommitted, 16<<20)
	l.Command = cmp.Or(l.Command, 24<<20)
	l.State = cmp.Or(l.State, 32<<20)
	l.Absence = cmp.Or(l.Absence, 5*time.Minute)
}
