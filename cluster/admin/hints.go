package admin

import "context"

// HintKeeper has the methods for verbs about hints. Source: org.apache.cassandra.hints.HintsServiceMBean.
type HintKeeper interface {
	Handoff() Handoff
	KeepHints(on bool) error
	PauseHints(on bool) error
	// KeepHintsFor says whether hints are kept for the nodes of a data center.
	KeepHintsFor(dc string, on bool) error
	// SetHintWindow sets how long hints are stored for a node after its first hint, in milliseconds.
	SetHintWindow(ms int64) error
	// ThrottleHints limits hint delivery to a node, in KiB per second. 0 means no limit.
	ThrottleHints(kib int64) error
	// TruncateHints drops the hints for one node, or for all if address is empty.
	TruncateHints(address string) error
	PendingHints() []PendingHints
}

// Handoff is the answer to statushandoff.
type Handoff struct {
	Running     bool     `json:"running"`
	Paused      bool     `json:"paused"`
	DisabledDCs []string `json:"disabled_data_centers,omitempty"`
	WindowMS    int64    `json:"window_ms"`
}

func handoff(_ context.Context, n Node, _ Nothing) (any, error) { return n.Handoff(), nil }

func keepHints(on bool) func(context.Context, Node, Nothing) (any, error) {
	return func(_ context.Context, n Node, _ Nothing) (any, error) { return nil, n.KeepHints(on) }
}

func pauseHints(on bool) func(context.Context, Node, Nothing) (any, error) {
	return func(_ context.Context, n Node, _ Nothing) (any, error) { return nil, n.PauseHints(on) }
}

// DataCenter is the argument of enablehintsfordc and disablehintsfordc.
type DataCenter struct {
	Name string `json:"name"`
}

func keepHintsFor(on bool) func(context.Context, Node, DataCenter) (any, error) {
	return func(_ context.Context, n Node, a DataCenter) (any, error) { return nil, n.KeepHintsFor(a.Name, on) }
}

// HintWindow is the argument of setmaxhintwindow, and the answer to getmaxhintwindow.
type HintWindow struct {
	MS int64 `json:"ms"`
}

func hintWindow(_ context.Context, n Node, _ Nothing) (any, error) {
	return HintWindow{n.Handoff().WindowMS}, nil
}

func setHintWindow(_ context.Context, n Node, a HintWindow) (any, error) {
	if a.MS < 0 || a.MS > maxHintWindow {
		return nil, Argument("a window of %d ms", a.MS)
	}
	return nil, n.SetHintWindow(a.MS)
}

// maxHintWindow is more than a month, in ms.
const maxHintWindow = 1 << 32

// HintThrottle is the argument of sethintedhandoffthrottlekb.
type HintThrottle struct {
	KiB int64 `json:"kib"`
}

func throttleHints(_ context.Context, n Node, a HintThrottle) (any, error) {
	if a.KiB < 0 {
		return nil, Argument("a throttle of %d KiB/s", a.KiB)
	}
	return nil, n.ThrottleHints(a.KiB)
}

// AddressArguments name a node, or none.
type AddressArguments struct {
	Address string `json:"address,omitempty"`
}

func truncateHints(_ context.Context, n Node, a AddressArguments) (any, error) {
	return nil, n.TruncateHints(a.Address)
}

// AllPendingHints is the answer to listpendinghints.
type AllPendingHints struct {
	Hosts []PendingHints `json:"hosts"`
}

// PendingHints describes the hints stored for a node. Times are milliseconds since 1970.
type PendingHints struct {
	HostID     string `json:"host_id"`
	Address    string `json:"address"`
	Port       int    `json:"port"`
	Rack       string `json:"rack"`
	DataCenter string `json:"data_center"`
	Status     string `json:"status"` // UP or DOWN
	Files      int    `json:"total_files"`
	Newest     int64  `json:"newest"`
	Oldest     int64  `json:"oldest"`
}

func pendingHints(_ context.Context, n Node, _ Nothing) (any, error) {
	return AllPendingHints{n.PendingHints()}, nil
}
