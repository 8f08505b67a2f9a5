// Package nodetool is a client of a node's admin endpoint, with the same command line and output as Cassandra's nodetool. It has the flags
// -h, -p, -u, -pw and -pwf, and the verbs that apply to a Helenus node. Every verb also accepts -F json and -F yaml.
//
// The exit codes are the same as in Cassandra: 0 for success, 1 for an invalid command line, and 2 for a call that the node could not
// carry out. The verb checkup has two more exit codes.
//
// Of the packages in cluster, this package may import only admin and operations. Source: org.apache.cassandra.tools.NodeTool and nodetool.*.
package nodetool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
)

// The exit codes.
const (
	exitUsage  = 1
	exitFailed = 2
)

// verb is one command.
type verb struct {
	summary string
	// params is the usage text of the parameters, or "".
	params  string
	options []option
	run     func(ctx context.Context, c *call) error
}

// call is one invocation of a nodetool command: its parsed arguments, the client for the node, and the output.
type call struct {
	*parsed
	client *Client
	out    io.Writer
	// errs takes warnings that must stay out of the output which other programs parse.
	errs io.Writer
	// json and yaml are set by the option -F. The node's answer is then printed in that format instead of as nodetool's text.
	json, yaml bool
	// The flag "ports" is set if each node's address is printed with its port.
	ports bool
}

// printf writes to the output. Write errors are not reported here.
func (c *call) printf(format string, args ...any) { fmt.Fprintf(c.out, format, args...) }

// caution prints a warning, if there is one, apart from the output that Cassandra's nodetool would print.
func (c *call) caution(w admin.Warned) {
	if w.Warning != "" {
		fmt.Fprintf(c.errs, "Warning: %s\n", w.Warning)
	}
}

// usageError is the error for an invalid command line. It is printed with advice on how to get help.
type usageError struct{ text string }

func (e *usageError) Error() string { return e.text }

func wrongUse(format string, args ...any) error { return &usageError{fmt.Sprintf(format, args...)} }

// exitCode is the exit code of an error that was already printed.
type exitCode int

func (exitCode) Error() string { return "already printed" }

// globals are the options of every verb.
var globals = []option{
	{names: []string{"-h", "--host"}, value: "host", help: "Node hostname or ip address"},
	{names: []string{"-p", "--port"}, value: "port", help: "Port of the admin endpoint"},
	{names: []string{"-pp", "--print-port"}, help: "Operate in 4.0 mode with hosts disambiguated by port number"},
	{names: []string{"-pw", "--password"}, value: "password", help: "Token of the admin endpoint, or password of a superuser"},
	{names: []string{"-pwf", "--password-file"}, value: "passwordFilePath", help: "Path to a file with the token or password, or with lines of user and password"},
	{names: []string{"-u", "--username"}, value: "username", help: "Name of a superuser; with a token any will do"},
	{names: []string{"--ssl"}, help: "Refuse a node without TLS"},
	{names: []string{"--tls-ca"}, value: "file", help: "Use TLS, and trust the certificates in this PEM file"},
	{names: []string{"--tls-any-host"}, help: "With --tls-ca, accept a certificate of that authority which does not name the host"},
	{names: []string{"--all-nodes"}, help: "Run the command on all nodes of the cluster, and heavy work on one rack at a time"},
	{names: []string{"--nodes"}, value: "nodes", help: "Like --all-nodes, for these addresses or host ids, separated by commas"},
	{names: []string{"--skip-down"}, help: "With --all-nodes or --nodes, leave out the nodes that are down"},
}

// format is the option -F, which every verb accepts.
var format = option{names: []string{"-F", "--format"}, value: "format", help: "Output format (json, yaml)"}

// Run carries out a command line without the name of the program and returns the exit code.
func Run(ctx context.Context, args []string, out, errs io.Writer) int {
	err := run(ctx, args, out, errs)
	var usage *usageError
	var e *operations.Error
	var code exitCode
	switch {
	case err == nil:
		return 0
	case errors.As(err, &code):
		return int(code)
	case errors.As(err, &usage), errors.As(err, &e) && e.Kind == operations.KindArgument:
		fmt.Fprintf(out, "nodetool: %v\nSee 'nodetool help' or 'nodetool help <command>'.\n", err)
		return exitUsage
	}
	fmt.Fprintf(errs, "error: %v\n", err)
	return exitFailed
}

func run(ctx context.Context, args []string, out, errs io.Writer) error {
	// Ignore the -D options. Cassandra's script passes them to the JVM wherever they stand, and backup tools always give some.
	args = slices.DeleteFunc(slices.Clone(args), func(a string) bool { return strings.HasPrefix(a, "-D") })
	global, rest, err := parseLeading(globals, args)
	if err != nil {
		return err
	}
	if len(rest) == 0 || rest[0] == "help" || rest[0] == "--help" {
		return help(rest[min(1, len(rest)):], out)
	}
	v, ok := verbs[rest[0]]
	if !ok {
		if err := absence(rest[0]); err != nil {
			return err
		}
		if near := cql.Nearest(rest[0], slices.Collect(maps.Keys(verbs))); near != "" {
			// The suggestion goes to stderr, so that stdout stays the same as in Cassandra.
			fmt.Fprintf(errs, "Did you mean %s?\n", near)
		}
		return wrongUse("Found unexpected parameters: [%s]", strings.Join(rest, ", "))
	}
	if asksForHelp(rest[1:]) {
		return help(rest[:1], out)
	}
	p, err := parse(append(append(slices.Clone(v.options), format), globals...), rest[1:])
	if err != nil {
		return err
	}
	if v.params == "" && len(p.params) > 0 {
		return wrongUse("Found unexpected parameters: [%s]", strings.Join(p.params, ", "))
	}
	for _, o := range globals {
		// A verb's option shadows a global one: for import, -p means to copy the data.
		own := slices.ContainsFunc(v.options, func(x option) bool { return slices.Contains(x.names, o.names[0]) })
		if values := p.values[o.names[0]]; !own && len(values) > 0 {
			global.values[o.names[0]] = values
		}
	}
	c := &call{parsed: p, out: out, errs: errs, ports: global.has("-pp")}
	switch p.value("-F") {
	case "json":
		c.json = true
	case "yaml":
		c.json, c.yaml = true, true
	case "":
	default:
		return wrongUse("arguments for -F are json,yaml only.")
	}
	if c.client, err = newClient(global); err != nil {
		return err
	}
	for _, o := range v.options {
		if idle := o.idle(rest[0]); idle != nil && p.has(o.names[0]) {
			c.caution(admin.Warned{Warning: idle.Warning()})
		}
	}
	if slices.Contains(waitingVerbs, rest[0]) {
		defer tellWaits(ctx, c.client, errs)()
	}
	if global.has("--all-nodes") || global.has("--nodes") {
		return runOnNodes(ctx, c, rest[0], global)
	}
	if global.has("--skip-down") {
		return wrongUse("--skip-down needs --all-nodes or --nodes")
	}
	return v.run(ctx, c)
}

// asksForHelp reports whether the options of a verb include --help. The option -h does not ask for help, because in nodetool it names the
// host.
func asksForHelp(args []string) bool {
	at := slices.Index(args, "--help")
	return at >= 0 && !slices.Contains(args[:at], "--")
}

// This function calls a verb of the node and returns the answer. If -F asks for JSON or YAML, the function prints the answer itself, and
// the result "done" is true.
func ask[A, R any](ctx context.Context, c *call, verb admin.Verb[A, R], args A) (r R, done bool, err error) {
	b, err := c.client.post(ctx, verb.Name, args)
	if err != nil {
		return r, false, err
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return r, false, fmt.Errorf("the answer of %s is not what it should be: %w", c.client.address, err)
	}
	if c.json {
		return r, true, c.print(json.RawMessage(b))
	}
	return r, false, nil
}

// This function calls a verb and passes the answer to the callback "print". If -F asks for JSON or YAML, the function prints the answer in
// that format instead.
func show[A, R any](ctx context.Context, c *call, verb admin.Verb[A, R], args A, print func(R)) error {
	r, done, err := ask(ctx, c, verb, args)
	if err == nil && !done {
		print(r)
	}
	return err
}

// joined returns the verbs of several lists.
func joined(lists ...map[string]verb) map[string]verb {
	all := map[string]verb{}
	for _, list := range lists {
		maps.Copy(all, list)
	}
	return all
}

// act calls an admin verb that returns no result.
func act[A any](ctx context.Context, c *call, verb admin.Verb[A, admin.Nothing], args A) error {
	_, _, err := ask(ctx, c, verb, args)
	return err
}

// print prints a value as YAML, or as JSON in a layout close to Cassandra's.
func (c *call) print(v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	if c.yaml {
		return printYAML(c.out, b)
	}
	_, err = c.out.Write(append(b, '\n'))
	return err
}

// printYAML converts JSON to block-style YAML.
func printYAML(out io.Writer, text []byte) error {
	var n yaml.Node
	if err := yaml.Unmarshal(text, &n); err != nil {
		return err
	}
	plain(&n)
	e := yaml.NewEncoder(out)
	e.SetIndent(2)
	return errors.Join(e.Encode(&n), e.Close())
}

// This function removes flow style and needless quotes from a YAML tree.
func plain(n *yaml.Node) {
	if n.Style = 0; len(n.Content) == 0 && n.Kind != yaml.ScalarNode {
		n.Style = yaml.FlowStyle
	}
	for _, c := range n.Content {
		plain(c)
	}
}

// help prints the usage of the named verb, or of all verbs if none is named.
func help(names []string, out io.Writer) error {
	if len(names) == 0 {
		fmt.Fprint(out, "usage: nodetool [(-pp | --print-port)]\n"+
			"        [(-pwf <passwordFilePath> | --password-file <passwordFilePath>)]\n"+
			"        [(-u <username> | --username <username>)] [(-p <port> | --port <port>)]\n"+
			"        [(-h <host> | --host <host>)] [(-pw <password> | --password <password>)]\n"+
			"        [(--all-nodes | --nodes <nodes>) [--skip-down]] <command> [<args>]\n\nThe commands are:\n")
		for _, name := range slices.Sorted(maps.Keys(verbs)) {
			fmt.Fprintf(out, "    %-26s %s\n", name, verbs[name].summary)
		}
		fmt.Fprint(out, "\nSee 'nodetool help <command>' for more information on a specific command.\n\n")
		return nil
	}
	v, ok := verbs[names[0]]
	if !ok {
		if err := absence(names[0]); err != nil {
			return err
		}
		fmt.Fprintf(out, "Unknown command %s\n", names[0])
		return exitCode(exitUsage)
	}
	fmt.Fprintf(out, "NAME\n        nodetool %s - %s\n\nSYNOPSIS\n        nodetool [<global options>] %s", names[0], v.summary, names[0])
	options := append(slices.Clone(v.options), format)
	for _, o := range options {
		fmt.Fprintf(out, " [%s]", o.call())
	}
	if v.params != "" {
		fmt.Fprintf(out, " [--] %s", v.params)
	}
	fmt.Fprint(out, "\n\nOPTIONS\n")
	for _, o := range append(options, globals...) {
		fmt.Fprintf(out, "        %s\n            %s\n", strings.Join(o.names, ", "), o.describe(names[0]))
	}
	return nil
}
