package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
)

// HintKeeper has the methods behind the admin operations about hints. Source: org.apache.cassandra.hints.HintsServiceMBean.
type HintKeeper interface {
	Handoff() operations.Handoff
	PauseHints(on bool) error
	// KeepHintsFor turns the storing of hints for the nodes of a data center on or off.
	KeepHintsFor(dc string, on bool) error
	// TruncateHints drops the hints for the node with the given address. If the address is empty, it drops the hints for all nodes.
	TruncateHints(address string) error
	PendingHints() []operations.PendingHints
}

// These are the admin operations (verbs) that call the methods of the interface HintKeeper.
var (
	StatusHandoffVerb     = query("statushandoff", harmless, reading(HintKeeper.Handoff))
	PauseHandoffVerb      = command("pausehandoff", relayed, pauseHints(true)).offered("Pause hints delivery process")
	ResumeHandoffVerb     = command("resumehandoff", relayed, pauseHints(false)).offered("Resume hints delivery process")
	EnableHintsForDCVerb  = command("enablehintsfordc", relayed, keepHintsFor(true))
	DisableHintsForDCVerb = command("disablehintsfordc", relayed, keepHintsFor(false))
	TruncateHintsVerb     = command("truncatehints", relayed, truncateHints)
	ListPendingHintsVerb  = query("listpendinghints", harmless, pendingHints)
)

func pauseHints(on bool) func(context.Context, HintKeeper, Nothing) error {
	return func(_ context.Context, n HintKeeper, _ Nothing) error { return n.PauseHints(on) }
}

// DataCenter is the argument of enablehintsfordc and disablehintsfordc.
type DataCenter struct {
	Name string `json:"name"`
}

func keepHintsFor(on bool) func(context.Context, HintKeeper, DataCenter) error {
	return func(_ context.Context, n HintKeeper, a DataCenter) error { return n.KeepHintsFor(a.Name, on) }
}

// AddressArguments hold an optional IP address.
type AddressArguments struct {
	Address string `json:"address,omitempty"`
}

func truncateHints(_ context.Context, n HintKeeper, a AddressArguments) error {
	return n.TruncateHints(a.Address)
}

// AllPendingHints is the answer to listpendinghints.
type AllPendingHints struct {
	Hosts []operations.PendingHints `json:"hosts"`
}

func pendingHints(_ context.Context, n HintKeeper, _ Nothing) (AllPendingHints, error) {
	return AllPendingHints{n.PendingHints()}, nil
}
