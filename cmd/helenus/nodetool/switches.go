package nodetool

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
)

// This function returns a command that calls a verb and prints "running" or "not running".
func running(name admin.Verb[admin.Nothing, admin.Running]) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		r, done, err := ask(ctx, c, name, admin.Nothing{})
		if err != nil || done {
			return err
		}
		c.printf("%s\n", map[bool]string{true: "running", false: "not running"}[r.Running])
		return nil
	}
}

// timeoutKinds lists the timeout names for messages.
var timeoutKinds = "(" + strings.Join(admin.TimeoutKinds, ", ") + " (general rpc_timeout_in_ms))"

func getTimeout(ctx context.Context, c *call) error {
	if len(c.params) != 1 {
		return wrongUse("gettimeout requires a timeout type, one of %s", timeoutKinds)
	}
	r, done, err := ask(ctx, c, admin.GetTimeoutVerb, admin.Timeout{Kind: c.params[0]})
	if err != nil || done {
		return err
	}
	c.printf("Current timeout for type %s: %d ms\n", r.Kind, r.MS)
	return nil
}

func setTimeout(ctx context.Context, c *call) error {
	if len(c.params) != 2 {
		return wrongUse("Timeout type followed by value in ms (0 disables socket streaming timeout). Type should be one of %s", timeoutKinds)
	}
	ms, err := strconv.ParseInt(c.params[1], 10, 64)
	if err != nil {
		return wrongUse("For input string: %q", c.params[1])
	}
	return act(ctx, c, admin.SetTimeoutVerb, admin.Timeout{Kind: c.params[0], MS: ms})
}

func getLevels(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.GetLoggingLevelsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("\n%-50s%10s\n", "Logger Name", "Log Level")
	for _, name := range slices.Sorted(maps.Keys(r.Levels)) {
		c.printf("%-50s%10s\n", name, r.Levels[name])
	}
	return nil
}

// components holds the groups of loggers that setlogginglevel accepts. It maps the name of each group to the group's loggers. Source:
// org.apache.cassandra.tools.nodetool.SetLoggingLevel.ClassGroup.
var components = map[string][]string{
	"bootstrap":           {"gms", "hints", "schema", "net"},
	"compaction":          {"db.ColumnFamilyStore", "db.compaction", "io.sstable.IndexSummaryRedistribution"},
	admin.RepairVerb.Name: {"repair", "db.compaction"},
	"streaming":           {"streaming", "dht.RangeStreamer"},
	"cql":                 {"cql3", "auth", "batchlog"},
	admin.RingVerb.Name:   {"gms", "transport"},
}

func setLevel(ctx context.Context, c *call) error {
	a := admin.LevelArguments{}
	if len(c.params) > 0 {
		a.Logger = c.params[0]
	}
	if len(c.params) > 1 {
		a.Level = c.params[1]
	}
	group, ok := components[a.Logger]
	if !ok {
		return act(ctx, c, admin.SetLoggingLevelVerb, a)
	}
	plain := *c
	plain.json = false
	for _, name := range group {
		a.Logger = "org.apache.cassandra." + name
		if err := act(ctx, &plain, admin.SetLoggingLevelVerb, a); err != nil {
			return err
		}
	}
	if c.json {
		return c.print(struct{}{})
	}
	return nil
}

func handoff(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.StatusHandoffVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Hinted handoff is %s\n", map[bool]string{true: "running", false: "not running"}[r.Running])
	for _, dc := range r.DisabledDCs {
		c.printf("Data center %s is disabled\n", dc)
	}
	return nil
}
