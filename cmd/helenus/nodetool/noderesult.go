package nodetool

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// outcome says what has become of a command on one of many nodes.
type outcome string

const (
	succeeded outcome = "ok"
	failed    outcome = "failed"
	skipped   outcome = "skipped" // by --skip-down
	notRun    outcome = "not run"
)

// nodeResult is the result of a command on one of many nodes. Its exported fields are what -F json prints.
type nodeResult struct {
	admin.Target
	Outcome outcome         `json:"outcome"`
	Error   string          `json:"error,omitempty"`
	Answer  json.RawMessage `json:"answer,omitempty"`

	output, warnings bytes.Buffer
	// usage is the error for an invalid command line, which is the same on all nodes.
	usage error
}

// run carries out a command on the node, with the arguments of c.
func (n *nodeResult) run(ctx context.Context, c *call, v verb) {
	own := *c
	own.parsed = &parsed{values: c.values, params: slices.Clone(c.params)}
	own.client, own.out, own.errs, own.yaml = c.client.Through(n.HostID), &n.output, &n.warnings, false
	err := v.run(ctx, &own)
	if c.json && json.Valid(n.output.Bytes()) {
		n.Answer = n.output.Bytes()
	}
	if n.Outcome = succeeded; err == nil {
		return
	}
	n.Outcome = failed
	if _, invalid := errors.AsType[*usageError](err); invalid {
		n.usage = err
	} else if _, printed := errors.AsType[exitCode](err); !printed {
		n.Error = err.Error()
	}
}

// line returns the node's line, whose columns fit all the given nodes. An output of several lines follows it, indented.
func (n *nodeResult) line(all []*nodeResult) string {
	place := func(x *nodeResult) string { return x.DataCenter + "/" + x.Rack }
	addressWidth, placeWidth := 0, 0
	for _, x := range all {
		addressWidth, placeWidth = max(addressWidth, len(x.Address)), max(placeWidth, len(place(x)))
	}
	line := fmt.Sprintf("%-*s  %-*s  %s", addressWidth, n.Address, placeWidth, place(n), n.Outcome)
	output := strings.TrimRight(n.output.String(), "\n")
	switch {
	case n.Error != "":
		return line + ": " + n.Error + "\n"
	case strings.Contains(output, "\n"):
		return line + strings.ReplaceAll("\n"+output, "\n", "\n    ") + "\n"
	case output != "":
		return line + ": " + output + "\n"
	}
	return line + "\n"
}

// having returns the nodes that have one of the given outcomes.
func having(nodes []*nodeResult, outcomes ...outcome) []*nodeResult {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *nodeResult) bool { return !slices.Contains(outcomes, n.Outcome) })
}

// addresses returns a value for the option --nodes.
func addresses(nodes []*nodeResult) string {
	return strings.Join(sliceutil.Map(nodes, func(n *nodeResult) string { return n.Address }), ",")
}
