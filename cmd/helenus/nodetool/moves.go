package nodetool

import (
	"context"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

func decommission(ctx context.Context, c *call) error {
	return show(ctx, c, admin.DecommissionVerb, admin.DecommissionArguments{Force: c.has("-f")}, c.warn)
}

// warn prints the warning of a verb, if it has one.
func (c *call) warn(w admin.Warned) {
	if w.Warning != "" {
		c.printf("WARNING: %s\n", w.Warning)
	}
}

func removeNode(ctx context.Context, c *call) error {
	if len(c.params) != 1 {
		return wrongUse("Required parameters are missing: remove_operation")
	}
	r, done, err := ask(ctx, c, admin.RemoveNodeVerb, admin.RemoveArguments{Node: c.params[0], Force: c.has("-f")})
	if err != nil || done {
		return err
	}
	if r.Status != "" {
		c.printf("RemovalStatus: %s\n", r.Status)
	}
	c.warn(r.Warned)
	return nil
}

func resumeBootstrap(ctx context.Context, c *call) error {
	if len(c.params) != 1 || c.params[0] != "resume" {
		return wrongUse("Required parameters are missing: resume")
	}
	r, done, err := ask(ctx, c, admin.ResumeBootstrapVerb, admin.Nothing{})
	switch {
	case err != nil || done:
	case r.Resumed:
		c.printf("Resuming bootstrap\nResume bootstrap complete\n")
	default:
		c.printf("Node is already bootstrapped.\n")
	}
	return err
}

func move(ctx context.Context, c *call) error {
	if len(c.params) != 1 {
		return wrongUse("Required parameters are missing: new_token")
	}
	return act(ctx, c, admin.MoveVerb, admin.MoveArguments{Token: c.params[0]})
}

// optionalParam returns the only parameter, or "" if there is none.
func (c *call) optionalParam() (string, error) {
	if len(c.params) > 1 {
		return "", wrongUse("Found unexpected parameters: [%s]", strings.Join(c.params[1:], ", "))
	}
	return strings.Join(c.params, ""), nil
}

func cancelMove(ctx context.Context, c *call) error {
	id, err := c.optionalParam()
	if err != nil {
		return err
	}
	return act(ctx, c, admin.CancelMoveVerb, admin.RemoveArguments{Node: id})
}

var rebuildOptions = []option{
	{names: []string{"--exclude-local-dc"}, help: "Copy only from other data centers"},
	{names: []string{"-ks", "--keyspace"}, value: "specific_keyspace", help: "Rebuild only this keyspace"},
	{names: []string{"-s", "--sources"}, value: "specific_sources", help: "Copy only from these hosts, separated by commas"},
	{names: []string{"-ts", "--tokens"}, value: "specific_tokens", help: `Rebuild only these ranges, as "(start,end],(start,end]"`},
}

func rebuild(ctx context.Context, c *call) error {
	dc, err := c.optionalParam()
	if err != nil {
		return err
	}
	return act(ctx, c, admin.RebuildVerb, operations.RebuildOptions{
		DataCenter: dc, ExcludeLocalDC: c.has("--exclude-local-dc"), Keyspace: c.value("-ks"), Tokens: c.value("-ts"),
		Sources: c.list("-s"),
	})
}
