package admin

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/tuning"
)

// These verbs of Cassandra are aliases of getsetting and setsetting. They add only their own arguments, units and messages.
var (
	GetTimeoutVerb              = query("gettimeout", harmless, getTimeout)
	SetTimeoutVerb              = command("settimeout", relayed, setTimeout)
	GetCompactionThroughputVerb = query("getcompactionthroughput", harmless, getThroughput)
	SetCompactionThroughputVerb = command("setcompactionthroughput", relayed, setThroughput)
	GetConcurrentCompactorsVerb = query("getconcurrentcompactors", harmless, getCompactors)
	SetConcurrentCompactorsVerb = command("setconcurrentcompactors", relayed, setCompactors)
	GetStreamThroughputVerb     = query("getstreamthroughput", harmless, getStreamThroughput)
	SetStreamThroughputVerb     = command("setstreamthroughput", relayed, setStreamThroughput)
	EnableHandoffVerb           = command("enablehandoff", relayed, turn(tuning.HintedHandoff, true)).
					offered("Reenable future hints storing on the current node")
	DisableHandoffVerb = command("disablehandoff", relayed, turn(tuning.HintedHandoff, false)).
				offered("Disable storing hinted handoffs")
	GetMaxHintWindowVerb           = query("getmaxhintwindow", harmless, hintWindow)
	SetMaxHintWindowVerb           = command("setmaxhintwindow", relayed, setHintWindow)
	SetHintedHandoffThrottleKBVerb = command("sethintedhandoffthrottlekb", relayed, throttleHints)
	EnableOldProtocolVersionsVerb  = command("enableoldprotocolversions", relayed, turn(tuning.OlderProtocols, true)).
					offered("Accept new connections with protocol v3 and v4")
	DisableOldProtocolVersionsVerb = command("disableoldprotocolversions", relayed, turn(tuning.OlderProtocols, false)).
					offered("Refuse new connections with protocol v3 and v4")
)

func turn(s *tuning.Setting, on bool) func(context.Context, Tuner, Nothing) error {
	return func(_ context.Context, n Tuner, _ Nothing) error { return setNumber(n, s, tuning.Bit(on)) }
}

// TimeoutKinds are the names of timeouts. Source: org.apache.cassandra.tools.nodetool.GetTimeout.
var TimeoutKinds = []string{
	"read", "range", "write", "counterwrite", "cascontention", "truncate", "internodeconnect", "internodeuser", "internodestreaminguser", "misc",
}

var timeouts = map[string]*tuning.Setting{
	"read": tuning.ReadTimeout, "range": tuning.RangeTimeout, "write": tuning.WriteTimeout, "counterwrite": tuning.CounterTimeout,
	"cascontention": tuning.CASTimeout, "truncate": tuning.TruncateTimeout, "misc": tuning.RequestTimeout,
	"internodeconnect": tuning.ConnectTimeout, "internodeuser": tuning.UserTimeout,
}

// Timeout holds the name and the value of a timeout, for gettimeout and settimeout.
type Timeout struct {
	Kind string `json:"type"`
	MS   int64  `json:"ms"`
}

func getTimeout(_ context.Context, n Tuner, a Timeout) (Timeout, error) {
	s := timeouts[a.Kind]
	if s == nil {
		return a, UnknownTimeout(a.Kind)
	}
	value, err := n.Tuning().Value(s)
	return Timeout{a.Kind, time.Duration(value).Milliseconds()}, err
}

func setTimeout(_ context.Context, n Tuner, a Timeout) error {
	s := timeouts[a.Kind]
	switch {
	case a.MS < 0:
		return operations.Argument("timeout must be non-negative")
	case s == nil:
		return UnknownTimeout(a.Kind)
	case a.MS < s.Least:
		return operations.Argument("a timeout of 0 ms leaves replicas no time to answer")
	case a.MS > s.Most:
		return operations.Argument("a timeout of more than a day")
	}
	return setNumber(n, s, a.MS)
}

// UnknownTimeout returns the error for a kind of timeout that this node does not have.
func UnknownTimeout(kind string) error {
	if slices.Contains(TimeoutKinds, kind) {
		return operations.Unsupported("the timeout %s is of connections that this node does not have", kind)
	}
	return operations.Argument("Timeout type requires one of (%s (general rpc_timeout_in_ms))", strings.Join(TimeoutKinds, ", "))
}

// Throughput is a limit in MiB per second. 0 means no limit.
type Throughput struct {
	MiB float64 `json:"mib"`
}

func getThroughput(_ context.Context, n Tuner, _ Nothing) (Throughput, error) {
	bytes, err := n.Tuning().Value(tuning.CompactionThroughput)
	return Throughput{float64(bytes) / (1 << 20)}, err
}

func setThroughput(_ context.Context, n Tuner, a Throughput) error {
	mib := int64(a.MiB)
	if a.MiB != float64(mib) || !tuning.CompactionThroughput.Allows(mib) {
		return operations.Argument("a throughput of %v MiB/s", a.MiB)
	}
	return setNumber(n, tuning.CompactionThroughput, mib)
}

// Compactors is the limit on parallel compactions.
type Compactors struct {
	Count int `json:"concurrent_compactors"`
}

func getCompactors(_ context.Context, n Tuner, _ Nothing) (Compactors, error) {
	count, err := numberOf(n, tuning.Compactors)
	return Compactors{int(count)}, err
}

func setCompactors(_ context.Context, n Tuner, a Compactors) error {
	if !tuning.Compactors.Allows(int64(a.Count)) {
		return operations.Argument("concurrent_compactors should be great than 0.")
	}
	return setNumber(n, tuning.Compactors, int64(a.Count))
}

// StreamThroughput names one of the four limits on outgoing streams, and gives its value.
type StreamThroughput struct {
	InterDC bool `json:"inter_dc"`
	Entire  bool `json:"entire_sstables"`
	// BytesPerSecond is the limit, or 0 for no limit. It is nil in a request that only reads the limit.
	BytesPerSecond *int64 `json:"bytes_per_second,omitempty"`
}

func (t StreamThroughput) setting() *tuning.Setting {
	switch {
	case t.Entire && t.InterDC:
		return tuning.EntireInterDCStreamRate
	case t.Entire:
		return tuning.EntireStreamRate
	case t.InterDC:
		return tuning.InterDCStreamRate
	}
	return tuning.StreamRate
}

func getStreamThroughput(_ context.Context, n Tuner, a StreamThroughput) (StreamThroughput, error) {
	bytes, err := n.Tuning().Value(a.setting())
	a.BytesPerSecond = &bytes
	return a, err
}

func setStreamThroughput(_ context.Context, n Tuner, a StreamThroughput) error {
	s := a.setting()
	if a.BytesPerSecond == nil || !s.Allows(s.Number(*a.BytesPerSecond)) {
		return operations.Argument("Invalid data rate: value must be non-negative")
	}
	return n.Tuning().Set(s, *a.BytesPerSecond)
}

// HintWindow is the argument of setmaxhintwindow, and the answer to getmaxhintwindow.
type HintWindow struct {
	MS int64 `json:"ms"`
}

func hintWindow(_ context.Context, n Tuner, _ Nothing) (HintWindow, error) {
	value, err := n.Tuning().Value(tuning.HintWindow)
	return HintWindow{time.Duration(value).Milliseconds()}, err
}

func setHintWindow(_ context.Context, n Tuner, a HintWindow) error {
	if !tuning.HintWindow.Allows(a.MS) {
		return operations.Argument("a window of %d ms", a.MS)
	}
	return setNumber(n, tuning.HintWindow, a.MS)
}

// HintThrottle is the argument of sethintedhandoffthrottlekb.
type HintThrottle struct {
	KiB int64 `json:"kib"`
}

func throttleHints(_ context.Context, n Tuner, a HintThrottle) error {
	if !tuning.HintThrottle.Allows(a.KiB) {
		return operations.Argument("a throttle of %d KiB/s", a.KiB)
	}
	return setNumber(n, tuning.HintThrottle, a.KiB)
}
