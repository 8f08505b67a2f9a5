package admin

import (
	"context"
	"errors"
	"strings"
)

// Switches has the methods that change settings at run time.
type Switches interface {
	// Setting returns the value of the named setting, which must belong to package tuning. SetSetting changes the value until the node
	// restarts. A boolean setting has the value 1 for true.
	Setting(name string) (int, error)
	SetSetting(name string, value int) error
	GossipRunning() bool
	SwitchGossip(on bool) error
	NativeRunning() bool
	// SwitchNative starts or stops serving CQL clients. When stopping, it returns once the requests in flight are answered, or when ctx
	// ends.
	SwitchNative(ctx context.Context, on bool) error
	// Timeout returns the timeout of the given kind in milliseconds. TimeoutKinds lists the kinds.
	Timeout(kind string) (ms int64, err error)
	SetTimeout(kind string, ms int64) error
	// LogLevels returns the level of each logger by its name, including the logger ROOT.
	LogLevels() map[string]string
	// SetLogLevel sets a logger's level. If both arguments are empty, it resets the levels of all loggers.
	SetLogLevel(logger, level string) error
}

// These are the admin operations (verbs) that call the methods of the interface Switches.
var (
	StatusGossipVerb     = query("statusgossip", harmless, gossipRunning)
	EnableGossipVerb     = command("enablegossip", undrained, switchGossip(true)).offered("Reenable gossip")
	DisableGossipVerb    = command("disablegossip", 0, switchGossip(false)).offered("Disable gossip (effectively marking the node down)")
	StatusBinaryVerb     = query("statusbinary", harmless, nativeRunning)
	EnableBinaryVerb     = command("enablebinary", lasting, enableNative).offered("Reenable native transport (binary protocol)")
	DisableBinaryVerb    = command("disablebinary", detached, disableNative).offered("Disable native transport (binary protocol)")
	GetTimeoutVerb       = query("gettimeout", harmless, getTimeout)
	SetTimeoutVerb       = command("settimeout", 0, setTimeout)
	GetLoggingLevelsVerb = query("getlogginglevels", harmless, getLevels)
	SetLoggingLevelVerb  = command("setlogginglevel", 0, setLevel)
	GetSettingVerb       = query("getsetting", harmless, getSetting)
	SetSettingVerb       = command("setsetting", 0, setSetting).offered("Change a setting until the next start; 1 is true")
)

// Running is the answer to statusgossip and statusbinary.
type Running struct {
	Running bool `json:"running"`
}

func gossipRunning(_ context.Context, n Switches, _ Nothing) (Running, error) {
	return Running{n.GossipRunning()}, nil
}

func switchGossip(on bool) func(context.Context, Switches, Nothing) error {
	return func(_ context.Context, n Switches, _ Nothing) error { return n.SwitchGossip(on) }
}

func nativeRunning(_ context.Context, n Switches, _ Nothing) (Running, error) {
	return Running{n.NativeRunning()}, nil
}

func enableNative(ctx context.Context, n Switches, _ Nothing) error {
	return n.SwitchNative(ctx, true)
}

// TimeoutKinds are the names of timeouts. Source: org.apache.cassandra.tools.nodetool.GetTimeout.
var TimeoutKinds = []string{
	"read", "range", "write", "counterwrite", "cascontention", "truncate", "internodeconnect", "internodeuser", "internodestreaminguser", "misc",
}

// Timeout holds the name and the value of a timeout, for gettimeout and settimeout.
type Timeout struct {
	Kind string `json:"type"`
	MS   int64  `json:"ms"`
}

func getTimeout(_ context.Context, n Switches, a Timeout) (Timeout, error) {
	ms, err := n.Timeout(a.Kind)
	return Timeout{a.Kind, ms}, err
}

func setTimeout(_ context.Context, n Switches, a Timeout) error {
	if a.MS < 0 {
		return Argument("timeout must be non-negative")
	}
	return n.SetTimeout(a.Kind, a.MS)
}

// LogLevels is the answer to getlogginglevels.
type LogLevels struct {
	Levels map[string]string `json:"levels"`
}

func getLevels(_ context.Context, n Switches, _ Nothing) (LogLevels, error) {
	return LogLevels{n.LogLevels()}, nil
}

// LevelArguments are the arguments of setlogginglevel.
type LevelArguments struct {
	Logger string `json:"logger,omitempty"`
	Level  string `json:"level,omitempty"`
}

func setLevel(_ context.Context, n Switches, a LevelArguments) error {
	return n.SetLogLevel(a.Logger, strings.ToUpper(a.Level))
}

// DisableArguments are the arguments of disablebinary.
type DisableArguments struct {
	Force bool `json:"force,omitempty" flag:"-f --force" help:"Close connections without answering the requests in flight"`
}

func disableNative(ctx context.Context, n Switches, a DisableArguments) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if a.Force {
		cancel()
	}
	err := n.SwitchNative(ctx, false)
	if a.Force && errors.Is(err, context.Canceled) {
		err = nil
	}
	return err
}

// Setting serves as both the arguments and the answer of getsetting and setsetting.
type Setting struct {
	Name  string `json:"name" param:"name"`
	Value int    `json:"value" param:"value"`
}

func getSetting(_ context.Context, n Switches, a Setting) (_ Setting, err error) {
	a.Value, err = n.Setting(a.Name)
	return a, err
}

func setSetting(_ context.Context, n Switches, a Setting) error {
	return n.SetSetting(a.Name, a.Value)
}
