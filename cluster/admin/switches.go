package admin

import (
	"context"
	"errors"
	"strings"
)

// Switches has the methods that turn services on and off, and change the levels of the log.
type Switches interface {
	GossipRunning() bool
	SwitchGossip(on bool) error
	NativeRunning() bool
	// SwitchNative starts or stops serving CQL clients. When stopping, it returns once the requests in flight are answered, or when ctx
	// ends.
	SwitchNative(ctx context.Context, on bool) error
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
	EnableBinaryVerb     = command("enablebinary", lasting|relayed, enableNative).offered("Reenable native transport (binary protocol)")
	DisableBinaryVerb    = command("disablebinary", detached, disableNative).offered("Disable native transport (binary protocol)")
	GetLoggingLevelsVerb = query("getlogginglevels", harmless, getLevels)
	SetLoggingLevelVerb  = command("setlogginglevel", relayed, setLevel)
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
