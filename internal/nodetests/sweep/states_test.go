package sweep

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// state is a state of a node in a ring of two, whose table has one replica of each row.
type state struct {
	// enter returns the node in that state. end lets a move go on, and waits for it.
	enter func(r *rig) (n *node, end func())
	// refuses names verbs that the node must refuse, and waits those that rightly wait for the end of its move.
	refuses, waits string
}

const (
	ringVerbs = "decommission move join "
	fileVerbs = "compact scrub upgradesstables garbagecollect cleanup forcecompact recompress_sstables rebuild_index import "
)

var states = map[string]state{
	"drained":        {enter: following("drain"), refuses: ringVerbs + fileVerbs + "repair rebuild enablegossip enablebinary reencrypt reloadencryption"},
	"without-gossip": {enter: following("disablegossip"), refuses: ringVerbs + "repair rebuild"},
	"left":           {enter: following("decommission", "--force"), refuses: ringVerbs + "enablebinary"},
	"outside":        {enter: func(r *rig) (*node, func()) { return r.nodes[2], func() {} }, refuses: "decommission move", waits: "join"},
	"joining": {refuses: ringVerbs + "cleanup import", waits: "resumebootstrap", enter: func(r *rig) (*node, func()) {
		return r.nodes[2], r.moveSlowly(r.nodes[2], r.nodes[2], "join")
	}},
	"leaving": {refuses: "move join cleanup import", waits: "decommission", enter: func(r *rig) (*node, func()) {
		return r.nodes[1], r.moveSlowly(r.nodes[1], r.nodes[0], "decommission", "--force")
	}},
}

// following returns the state of the second node after a command.
func following(args ...string) func(*rig) (*node, func()) {
	return func(r *rig) (*node, func()) {
		r.toolOn(r.nodes[1], args...)
		return r.nodes[1], func() {}
	}
}

// moveSlowly begins a move, and returns when the node that gets the rows has stopped at their first file.
func (r *rig) moveSlowly(n, receiver *node, args ...string) (end func()) {
	reached, goOn, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	reach, resume := sync.OnceFunc(func() { close(reached) }), sync.OnceFunc(func() { close(goOn) })
	r.t.Cleanup(resume)
	receiver.setHook(func(op vfs.Op, name string) error {
		if op == vfs.OpCreate && strings.HasPrefix(name, dataDir+"/ks/t-") && strings.HasSuffix(name, "-Data.db") && !isClosed(reached) {
			reach()
			<-goOn
		}
		return nil
	})
	go func() { // without the time-out of node.nodetool, which the verbs would use up
		ended <- nodetool.NewClient(n.run.AdminAddress(), nodetool.Access{}).Call(harness.Context(r.t), args[0], json.RawMessage(verbArguments[args[0]]), nil)
	}()
	select {
	case <-reached:
	case err := <-ended:
		r.t.Fatalf("the move has ended without a stream: %v", err)
	}
	return func() {
		resume()
		r.must(<-ended)
	}
}

const oneTable = `"keyspace": "ks", "table": "t"`

// verbArguments has the arguments of the verbs that would not get past their checks without any.
var verbArguments = map[string]string{
	"join": `{}`, "decommission": `{"force": true}`, "move": `{"token": "7"}`, "assassinate": `{"address": "127.0.0.1"}`,
	"snapshot": `{"tag": "s", "keyspaces": ["ks"]}`, "clearsnapshot": `{"all": true}`, "repair": `{"keyspace": "ks"}`,
	"import": `{` + oneTable + `, "refresh": true}`, "rebuild_index": `{` + oneTable + `, "indexes": ["by_g"]}`,
	"forcecompact": `{` + oneTable + `, "keys": ["1"]}`, "getendpoints": `{` + oneTable + `, "key": "1"}`, "getsstables": `{` + oneTable + `, "key": "1"}`,
	"describering": `{"keyspace": "ks"}`, "viewbuildstatus": `{` + oneTable + `}`, "getcompactionthreshold": `{` + oneTable + `}`,
	"estimatecompression": `{` + oneTable + `}`,
}

// lastVerbs change the state of a node if they work. They come last, unless the node must refuse them.
var lastVerbs = []string{"enablegossip", "cancelmove", "disablegossip", "drain", "stopdaemon"}

// TestVerbsInStates calls each verb on a node in each state. It must work, or refuse and change nothing.
func TestVerbsInStates(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for name, s := range states {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newSmallRing(t, 1)
			if outside := r.nodes[2]; name == "outside" || name == "joining" {
				outside.cfg.Streaming.JoinRing = false
				r.must(outside.start())
			}
			n, end := s.enter(r)
			refuses := strings.Fields(s.refuses + " removenode assassinate") // of a node that is alive
			for _, v := range admin.Specs {
				if must := slices.Contains(refuses, v.Name); must || !slices.Contains(lastVerbs, v.Name) && v.Name != s.waits {
					r.tryVerb(n, v.Name, must)
				}
			}
			end()
			for _, verb := range lastVerbs {
				r.tryVerb(n, verb, false)
			}
		})
	}
}

// newSmallRing starts two of three nodes, with one token each, and fills the table ks.t.
func newSmallRing(t *testing.T, copies int) *rig {
	r := newRig(t, 3)
	r.drawWindow(t.Name())
	for i, n := range r.nodes {
		n.cfg.NumTokens, n.cfg.Internode.AutoRepair, n.cfg.Archiving.Archive = 1, false, nil
		n.cfg.InitialToken = []string{[]string{"-3000000000000000000", "3000000000000000000", "9000000000000000000"}[i]}
	}
	r.must(errors.Join(r.nodes[0].start(), r.nodes[1].start()))
	r.await("both nodes are up", func() error { return r.sees(r.nodes[0], "UN", "UN") })
	r.await("both nodes are up", func() error { return r.sees(r.nodes[1], "UN", "UN") })
	texts := []string{"CREATE KEYSPACE ks WITH " + replication(copies), "CREATE TABLE " + pairTable, createIndex}
	for k := range keys {
		texts = append(texts, insert(k, 1))
	}
	for _, s := range texts {
		_, err := r.nodes[0].query(cql.All, s)
		r.must(err)
	}
	return r
}

var statusLine = regexp.MustCompile(`(?m)^[UD]([NLJM])  `)

// sees returns an error unless nodetool status shows nodes in some states.
func (r *rig) sees(n *node, want ...string) error {
	if got := statusLine.FindAllString(r.toolOn(n, "status"), -1); strings.Join(got, "") != strings.Join(want, "  ")+"  " {
		return fmt.Errorf("%s sees %q", n, got)
	}
	return nil
}

// tryVerb calls a verb. A refusal must leave the ring and the node's snapshots as they were.
func (r *rig) tryVerb(n *node, verb string, mustRefuse bool) {
	client := nodetool.NewClient(n.run.AdminAddress(), nodetool.Access{})
	look := func() string {
		var roles []string
		for _, m := range statusLine.FindAllStringSubmatch(r.toolOn(r.nodes[0], "status"), -1) {
			roles = append(roles, m[1])
		}
		snapshots, err := n.run.Node.Tables.ListSnapshots()
		return fmt.Sprint(roles, len(snapshots), err)
	}
	arguments := json.RawMessage("{}")
	if text, ok := verbArguments[verb]; ok {
		arguments = json.RawMessage(text)
	} else if verb == "removenode" {
		arguments = fmt.Appendf(nil, `{"node": "%v"}`, r.nodes[0].run.Node.Tables.Layout().Host)
	}
	before := look()
	ctx, cancel := context.WithTimeout(harness.Context(r.t), patience)
	defer cancel()
	err := client.Call(ctx, verb, arguments, nil)
	_, answered := errors.AsType[*operations.Error](err)
	switch {
	case err == nil && mustRefuse:
		r.t.Errorf("%s is not refused", verb)
	case err == nil:
	case !answered:
		r.t.Fatalf("%s gets no answer: %v", verb, err)
	case strings.HasPrefix(err.Error(), "arguments:"):
		r.t.Errorf("%s: %v", verb, err)
	case look() != before:
		r.t.Errorf("%s changes %s to %s, and fails: %v", verb, before, look(), err)
	}
}

// TestDrainEndsDecommission drains a node that is leaving. The operator who waits for that must get an answer.
func TestDrainEndsDecommission(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	r := newSmallRing(t, 1)
	r.moveSlowly(r.nodes[1], r.nodes[0], "decommission")
	ended := make(chan error, 1)
	go func() {
		_, err := r.nodes[1].nodetool("decommission", "--force")
		ended <- err
	}()
	r.toolOn(r.nodes[1], "drain")
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "was drained") {
		t.Error(err)
	}
}

func TestRepairOfSingleNode(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newRig(t, 1)
		r.start()
		if out := r.toolOn(r.nodes[0], "repair"); !strings.Contains(out, "No repair is needed for keyspace 'system_traces'") {
			t.Error(out)
		}
	})
}

// TestAnyWithRefusingReplica writes at ANY to a replica that refuses. A hint must bring the write later.
func TestAnyWithRefusingReplica(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newSmallRing(t, 1)
		first, refusing, k := r.nodes[0], r.nodes[1], 0
		for !strings.Contains(r.toolOn(first, "getendpoints", "ks", "t", fmt.Sprint(k)), refusing.cfg.ListenAddress) {
			k++
		}
		restart := func(failWrites string) {
			refusing.failWrites = failWrites
			r.must(errors.Join(refusing.stop(), refusing.start()))
		}
		restart("ks")
		r.await("the replica refuses", func() error {
			_, err := first.query(cql.One, insert(k, 2))
			if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != cql.CodeWriteFailure {
				return fmt.Errorf("a write at ONE ends with %w", err)
			}
			return nil
		})
		_, err := first.query(cql.Any, insert(k, 3))
		r.must(err)
		restart("")
		r.await("the hint arrives", func() error {
			rows, err := rowsOn(first, cql.One, "SELECT k, v FROM ks.t")
			if err == nil && rows[k] != 3 {
				err = fmt.Errorf("the row has %d", rows[k])
			}
			return err
		})
		for _, s := range []string{"ALTER TABLE ks.t ADD large text", fmt.Sprintf("UPDATE ks.t SET large = '%s' WHERE k = %d", strings.Repeat("x", 600<<10), k)} {
			_, err = first.query(cql.Any, s)
		}
		if err == nil || !strings.Contains(err.Error(), "oversized mutation") {
			t.Errorf("a write that no replica can take ends with %v", err)
		}
	})
}

// TestStartDuringMove copies an SSTable into the folder of a node that was stopped while it left the ring. The start must set that
// file aside, because the new replicas may have their copies already.
func TestStartDuringMove(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newSmallRing(t, 1)
		leaver := r.nodes[1]
		r.toolOn(leaver, "flush")
		r.moveSlowly(leaver, r.nodes[0], "decommission", "--force")
		leaver.kill()
		tables, err := folder.List(leaver.disk, dataDir)
		r.must(err)
		dir := sliceutil.Filter(tables, func(f folder.Listed) bool { return f.Keyspace == "ks" })[0].Dir
		live, err := sstable.List(leaver.disk, dir)
		r.must(err)
		components, err := sstable.Components(leaver.disk, dir, live[0])
		r.must(err)
		copied := live[0]
		copied.ID = "999"
		for _, c := range components {
			r.must(leaver.disk.Link(path.Join(dir, live[0].File(c)), path.Join(dir, copied.File(c))))
		}
		r.must(leaver.start())
		if _, err := leaver.disk.Stat(path.Join(dir, folder.UnusedDir, "1", copied.File(sstable.CompData))); err != nil ||
			!strings.Contains(leaver.log.String(), "are moving to or from this node") {
			t.Errorf("the start has taken the SSTable in: %v", err)
		}
	})
}
