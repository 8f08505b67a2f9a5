package admin

import "context"

// Timekeeper has the method behind nodetool acceptclock.
type Timekeeper interface {
	// AcceptClock makes the node trust its wall clock again after the clock has jumped.
	AcceptClock()
}

// AcceptClockVerb is the admin operation behind nodetool acceptclock.
var AcceptClockVerb = command("acceptclock", relayed, acceptClock).offered("Trust this node's clock although it has jumped; expired data can then be purged")

func acceptClock(_ context.Context, n Timekeeper, _ Nothing) error {
	n.AcceptClock()
	return nil
}
