package admin

import "context"

// Timekeeper has the method for the verb about the node's clock.
type Timekeeper interface {
	// AcceptClock takes the wall clock for right, although it has stepped.
	AcceptClock()
}

// AcceptClockVerb is the verb of a Timekeeper.
var AcceptClockVerb = command("acceptclock", 0, acceptClock).offered("Trust this node's clock although it has jumped; expired data can then be purged")

func acceptClock(_ context.Context, n Timekeeper, _ Nothing) error {
	n.AcceptClock()
	return nil
}
