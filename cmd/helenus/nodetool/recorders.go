package nodetool

import (
	"context"
	"math"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/audit"
)

var recorderVerbs = map[string]verb{
	admin.EnableAuditLogVerb.Name:      enableLog(admin.EnableAuditLogVerb, "Enable the audit log", audit.LogOptions),
	admin.GetAuditLogVerb.Name:         getLog(admin.GetAuditLogVerb, "Print configuration of audit log", audit.LogOptions),
	admin.EnableFullQueryLogVerb.Name:  enableLog(admin.EnableFullQueryLogVerb, "Enable full query logging", audit.QueryLogOptions),
	admin.GetFullQueryLogVerb.Name:     getLog(admin.GetFullQueryLogVerb, "Print configuration of full query log", audit.QueryLogOptions),
	admin.GetTraceProbabilityVerb.Name: {summary: "Print the current trace probability value", run: getTraceProbability},
	admin.SetTraceProbabilityVerb.Name: {summary: "Set the share of requests that are traced, from 0 to 1", params: "<value>", run: setTraceProbability},
}

// enableLog returns the command that enables the audit log or the full query log. The command has a flag for each of the given settings
// that can be overridden at run time.
func enableLog(name admin.Verb[audit.Options, admin.Nothing], summary string, settings []string) verb {
	var options []option
	for _, s := range settings {
		if s != "enabled" && s != "audit_logs_dir" {
			flag := strings.NewReplacer("log_dir", "path", "block", "blocking", "_", "-").Replace(s)
			options = append(options, option{names: []string{"--" + flag}, value: s, help: "Overrides " + s + " of cassandra.yaml"})
		}
	}
	return verb{summary: summary, options: options, run: func(ctx context.Context, c *call) error {
		given := audit.Options{}
		for _, o := range options {
			if c.has(o.names[0]) {
				given[o.value] = c.value(o.names[0])
			}
		}
		return act(ctx, c, name, given)
	}}
}

func getLog(name admin.Verb[admin.Nothing, audit.Options], summary string, settings []string) verb {
	return verb{summary: summary, run: func(ctx context.Context, c *call) error {
		return show(ctx, c, name, admin.Nothing{}, func(o audit.Options) {
			var t columns
			for _, s := range settings {
				t.add(s, o[s])
			}
			t.print(c)
		})
	}}
}

func getTraceProbability(ctx context.Context, c *call) error {
	return show(ctx, c, admin.GetTraceProbabilityVerb, admin.Nothing{}, func(p admin.Probability) { c.printf("Current trace probability: %s\n", double(p.Value)) })
}

func setTraceProbability(ctx context.Context, c *call) error {
	p, err := strconv.ParseFloat(strings.Join(c.params, " "), 64)
	if err != nil || math.IsNaN(p) || math.IsInf(p, 0) {
		return wrongUse("Trace probability must be between 0 and 1")
	}
	return act(ctx, c, admin.SetTraceProbabilityVerb, admin.Probability{Value: p})
}
