package admin

import (
	"context"
	"strings"
)

// Switches has the methods that change settings at run time.
type Switches interface {
	GossipRunning() bool
	SwitchGossip(on bool) error
	NativeRunning() bool
	// SwitchNative turns the server of CQL clients on or off; it returns when clients have their answers, or ctx ends.
	SwitchNative(ctx context.Context, on bool) error
	// Timeout returns a timeout in milliseconds, by one of TimeoutKinds.
	Timeout(kind string) (ms int64, err error)
	SetTimeout(kind string, ms int64) error
	// LogLevels returns the levels of loggers by their names, ROOT among them.
	LogLevels() map[string]string
	// SetLogLevel sets a logger's level. Two empty strings reset all levels.
	SetLogLevel(logger, level string) error
}

// Running is the answer to statusgossip and statusbinary.
type Running struct {
	Running bool `json:"running"`
}

func gossipRunning(_ context.Context, n Node, _ Nothing) (any, error) {
	return Running{n.GossipRunning()}, nil
}

func switchGossip(on bool) func(context.Context, Node, Nothing) (any, error) {
	return func(_ context.Context, n Node, _ Nothing) (any, error) { return nil, n.SwitchGossip(on) }
}

func nativeRunning(_ context.Context, n Node, _ Nothing) (any, error) {
	return Running{n.NativeRunning()}, nil
}

func enableNative(ctx context.Context, n Node, _ Nothing) (any, error) {
	return nil, n.SwitchNative(ctx, true)
}

// TimeoutKinds are the names of timeouts. Source: org.apache.cassandra.tools.nodetool.GetTimeout.
var TimeoutKinds = []string{
	"read", "range", "write", "counterwrite", "cascontention", "truncate", "internodeconnect", "internodeuser", "internodestreaminguser", "misc",
}

// Timeout is a timeout by its name.
type Timeout struct {
	Kind string `json:"type"`
	MS   int64  `json:"ms"`
}

func getTimeout(_ context.Context, n Node, a Timeout) (any, error) {
	ms, err := n.Timeout(a.Kind)
	return Timeout{a.Kind, ms}, err
}

func setTimeout(_ context.Context, n Node, a Timeout) (any, error) {
	if a.MS < 0 {
		return nil, Argument("timeout must be non-negative")
	}
	return nil, n.SetTimeout(a.Kind, a.MS)
}

// LogLevels is the answer to getlogginglevels.
type LogLevels struct {
	Levels map[string]string `json:"levels"`
}

func getLevels(_ context.Context, n Node, _ Nothing) (any, error) {
	return LogLevels{n.LogLevels()}, nil
}

// LevelArguments are the arguments of setlogginglevel.
type LevelArguments struct {
	Logger string `json:"logger,omitempty"`
	Level  string `json:"level,omitempty"`
}

func setLevel(_ context.Context, n Node, a LevelArguments) (any, error) {
	return nil, n.SetLogLevel(a.Logger, strings.ToUpper(a.Level))
}
