package admin

import "context"

// Timekeeper has the method for the verb about the node's clock.
type Timekeeper interface {
	// AcceptClock makes the node trust its wall clock again after the clock has jumped.
	AcceptClock()
}

// AcceptClockVerb is the verb of a Timekeeper.
var AcceptClockVerb = command("acceptclock", 0, acceptClock).offered("Trust this node's clock although it has jumped; expired data can then be purged")

func acceptClock(_ context.Context, n Timekeeper, _ Nothing) error {
	n.AcceptClock()
	return nil
}
