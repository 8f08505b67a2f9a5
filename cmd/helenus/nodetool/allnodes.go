package nodetool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// nodesAtOnce is the maximum number of nodes on which a command runs at the same time.
const nodesAtOnce = 256

// Through returns a client of the node with the given host id, whose calls c's node relays.
func (c *Client) Through(host string) *Client {
	return &Client{address: c.address, relay: c, target: host}
}

// aliases gives the admin verb of each command that does not have its verb's name, apart from those in tuningVerbs.
var aliases = map[string]*admin.Spec{
	"toppartitions":              admin.ProfileLoadVerb.Spec,
	"getinterdcstreamthroughput": admin.GetStreamThroughputVerb.Spec,
	"setinterdcstreamthroughput": admin.SetStreamThroughputVerb.Spec,
}

// specOf returns the admin verb that does the work of a command, or nil if it is not known.
func specOf(command string) *admin.Spec {
	if s := sliceutil.Find(admin.Specs, func(s *admin.Spec) bool { return s.Name == command }); s != nil {
		return s
	}
	if _, tunes := tuningVerbs[command]; !tunes {
		return aliases[command]
	}
	if strings.HasPrefix(command, "get") || strings.HasPrefix(command, "status") {
		return admin.GetSettingVerb.Spec
	}
	return admin.SetSettingVerb.Spec
}

// clusterCall is one command that runs on many nodes, through the relay of the node that nodetool has contacted.
type clusterCall struct {
	*call
	name     string
	spec     *admin.Spec
	skipDown bool
	// mightSkip is set if a node has failed in a way that --skip-down would pass over.
	mightSkip atomic.Bool
	// groups holds the chosen nodes. A group begins when the one before it has succeeded.
	groups [][]*nodeResult
	// bar stands in front of the output.
	bar *progressbar.Bar
}

// runOnNodes carries out a command for the options --all-nodes and --nodes.
func runOnNodes(ctx context.Context, c *call, name string, global *parsed) error {
	cc := &clusterCall{call: c, name: name, spec: specOf(name), skipDown: global.has("--skip-down")}
	if cc.spec == nil || !cc.spec.Relayed() {
		return wrongUse("%s does not run with --all-nodes or --nodes: call it on the node that it is meant for", name)
	}
	if cc.spec == admin.SnapshotVerb.Spec && c.value("-t") == "" { // each node's own default would differ
		c.values["-t"] = []string{defaultTag()}
	}
	if err := cc.choose(ctx, global); err != nil {
		return err
	}
	shown := c.out
	if c.json {
		shown = io.Discard
	}
	cc.bar = progressbar.New(shown, progressbar.Count)
	defer cc.bar.Close()
	if cc.check(ctx) || cc.spec.RelayedReport() {
		if err := cc.work(ctx); err != nil {
			return err
		}
	}
	return cc.conclude()
}

func defaultTag() string { return strconv.FormatInt(time.Now().UnixMilli(), 10) }

func (cc *clusterCall) nodes() []*nodeResult { return slices.Concat(cc.groups...) }

// choose fills cc.groups with all nodes, or with those that --nodes names. Only heavy work gets more than one group.
func (cc *clusterCall) choose(ctx context.Context, global *parsed) error {
	var all admin.NodeGroups
	if err := cc.client.Call(ctx, admin.NodeGroupsVerb.Name, admin.Nothing{}, &all); err != nil {
		return err
	}
	names := global.list("--nodes")
	if global.has("--nodes") && len(names) == 0 {
		return wrongUse("--nodes names no node")
	}
	everyNode := slices.Concat(all.Groups...)
	for _, name := range names {
		if !slices.ContainsFunc(everyNode, func(t admin.Target) bool { return name == t.Address || name == t.HostID }) {
			return wrongUse("--nodes: %s is not the address or the host id of a node", name)
		}
	}
	switch {
	case cc.spec == admin.RepairVerb.Spec: // a repair makes all replicas work, so the racks do not keep two repairs apart
		all.Groups = slices.Collect(slices.Chunk(everyNode, 1))
	case !cc.spec.Heavy():
		all.Groups = [][]admin.Target{everyNode}
	}
	for _, group := range all.Groups {
		var chosen []*nodeResult
		for _, t := range group {
			if len(names) == 0 || slices.Contains(names, t.Address) || slices.Contains(names, t.HostID) {
				chosen = append(chosen, &nodeResult{Target: t, Outcome: notRun})
			}
		}
		cc.groups = append(cc.groups, chosen)
	}
	return nil
}

// check tries whether each node that is still to run answers and admits the caller, with a call that changes nothing. It marks the other
// nodes as skipped or failed, and reports whether none has failed.
func (cc *clusterCall) check(ctx context.Context) bool {
	probe := admin.CheckTablesVerb.Name
	if cc.spec.Harmless() { // such a command may need no login
		probe = admin.VersionVerb.Name
	}
	inParallel(having(cc.nodes(), notRun), func(n *nodeResult) {
		err := cc.client.Through(n.HostID).Call(ctx, probe, admin.Nothing{}, nil)
		if err == nil {
			return
		}
		n.Outcome, n.Error = failed, err.Error()
		if e, answered := errors.AsType[*operations.Error](err); answered && e.Kind != operations.KindDenied {
			if cc.skipDown {
				n.Outcome = skipped
			} else {
				cc.mightSkip.Store(true)
			}
		}
	}, cc.printLine)
	return len(having(cc.nodes(), failed)) == 0
}

// work runs the command on one group after another, until a node fails. It returns an error only for an invalid command line.
func (cc *clusterCall) work(ctx context.Context) (usage error) {
	var done atomic.Int64
	total := int64(len(having(cc.nodes(), notRun)))
	cc.bar.Set(0, total)
	for _, group := range cc.groups {
		// Hours may have passed since the last check.
		if done.Load() > 0 && len(having(group, notRun)) > 0 && !cc.check(ctx) {
			break
		}
		if group = having(group, notRun); len(group) > 0 && cc.spec.Heavy() {
			cc.note("Running %s on %s\n", cc.name, addresses(group))
		}
		inParallel(group, func(n *nodeResult) {
			n.run(ctx, cc.call, verbs[cc.name])
			cc.bar.Set(done.Add(1), total)
		}, func(n *nodeResult) {
			if n.usage != nil {
				usage = n.usage
			} else {
				cc.printLine(n)
			}
		})
		if len(having(group, failed)) > 0 {
			break
		}
	}
	return usage
}

// conclude prints the nodes that have no line yet, and says how to run the command on the nodes that still need it.
func (cc *clusterCall) conclude() error {
	all := cc.nodes()
	for _, n := range having(all, notRun) {
		fmt.Fprint(cc.bar, n.line(all))
	}
	cc.bar.Close()
	if cc.json {
		if err := cc.print(map[string]any{"nodes": all}); err != nil {
			return err
		}
	}
	rest := having(all, failed, notRun, skipped)
	if len(rest) == 0 {
		return nil
	}
	cc.note("%s has succeeded on %d of %d nodes. For the others, repeat it with --nodes %s\n", cc.name, len(all)-len(rest), len(all), addresses(rest))
	if cc.mightSkip.Load() {
		cc.note("--skip-down leaves out the nodes that are down.\n")
	}
	if len(having(all, failed, notRun)) > 0 {
		return exitCode(exitFailed)
	}
	return nil
}

// printLine prints the line and the warnings of a node that has an outcome.
func (cc *clusterCall) printLine(n *nodeResult) {
	if n.Outcome == notRun {
		return
	}
	fmt.Fprint(cc.bar, n.line(cc.nodes()))
	for warning := range strings.Lines(n.warnings.String()) {
		cc.note("%s: %s", n.Address, warning)
	}
}

// note prints a message apart from the output.
func (cc *clusterCall) note(format string, args ...any) {
	_, _ = cc.bar.Write(nil) // this only erases the bar
	fmt.Fprintf(cc.errs, format, args...)
}

// inParallel calls "work" for all nodes at once. It calls "then" for one node after another, as soon as that node's work has ended.
func inParallel(nodes []*nodeResult, work, then func(*nodeResult)) {
	slots := make(chan struct{}, nodesAtOnce)
	ended := make([]chan struct{}, len(nodes))
	for i, n := range nodes {
		ended[i] = make(chan struct{})
		go func() {
			defer close(ended[i])
			slots <- struct{}{}
			work(n)
			<-slots
		}()
	}
	for i, n := range nodes {
		<-ended[i]
		then(n)
	}
}
