package report

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/errorcount"
)

// Inspector collects the key figures (vitals) and the data for nodetool checkup from all nodes. It also answers such requests from other
// nodes. It does no work in the background.
type Inspector struct {
	rep     *Reporter
	above   Inspected
	fullest fullestDisk
}

// NewInspector returns an Inspector that answers no other node until Open is called.
func NewInspector(rep *Reporter) *Inspector { return &Inspector{rep: rep} }

// Inspected holds facts about a node that the Node itself does not know. The server that runs the node supplies them.
type Inspected struct {
	Version     string
	InMemory    bool
	MemoryLimit int64 // bytes
	// Guards fills in the fields of checkup.Facts that say how access to the node is protected: Logins, Permissions, OpenPort and PlainTraffic.
	Guards func(*checkup.Facts)
	// Recovery tries whether the node would start now, and returns at the latest when its context ends.
	Recovery func(context.Context) checkup.Recovery
	// BackupAge returns the seconds since the snapshot of the last complete backup, or nil if the node knows of none.
	BackupAge func() *int64
	// Spelling returns the canonical form of a setting's value. For an empty value it returns the setting's default.
	Spelling func(name, value string) string
	// FirstPassword reports whether the role cassandra can log in with the password cassandra.
	FirstPassword func() (bool, error)
	// NoRole reports whether clients need a login, and the cluster has no role.
	NoRole func(context.Context) (bool, error)
	// Errors returns the numbers of errors that clients have got. It may be nil.
	Errors func() errorcount.Counts
	// Answer answers the questions of AskAll.
	Answer func(ctx context.Context, question string) (any, error)
}

// ErrUnknownQuestion answers a question that only a later version knows.
var ErrUnknownQuestion = errors.New(string(messaging.UnknownQuestion))

// These are the questions that a messaging.Inspect request can have as its body. The answer is JSON.
const (
	askVitals = "vitals"
	askFacts  = "facts"
)

// These constants limit how long a node may take to answer each question. The web console asks for vitals every two seconds.
const (
	vitalsTime = 2 * time.Second
	factsTime  = 10 * time.Second
)

// Open makes the Inspector answer the requests of other nodes. The node must already be open. Call Open once, before the other methods.
func (in *Inspector) Open(above Inspected) {
	in.above = above
	if p := in.rep.opts.Peers; p != nil {
		p.Late().Handle(messaging.Inspect, in.serve)
	}
}

func (in *Inspector) serve(r *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	question, deadline := string(r.Body), r.Deadline
	in.rep.opts.Life.Spawn(func() {
		ctx, cancel := context.WithDeadline(in.rep.opts.Life, deadline)
		defer cancel()
		reply(in.answer(ctx, question))
	})
}

func (in *Inspector) answer(ctx context.Context, question string) ([]byte, error) {
	switch question {
	case askVitals:
		return json.Marshal(in.OwnVitals())
	case askFacts:
		facts, err := in.OwnFacts(ctx)
		if err != nil {
			return nil, err
		}
		return json.Marshal(facts)
	}
	answer, err := in.above.Answer(ctx, question)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// The type "told" holds one member's answer to a question of the Inspector, or the reason why the member has not answered.
type told[T any] struct {
	// node is the member that was asked. It has the addresses that are shown to operators.
	node    *ring.Node
	answer  *T
	silence operations.Silence
}

// askAll asks all members at once, this node too, and returns their answers in the order of their addresses. With skipSick, a sick peer
// is not asked, and counts as silent.
func askAll[T any](ctx context.Context, in *Inspector, question string, patience time.Duration, skipSick bool) []told[T] {
	s := in.rep.opts.Cluster.State()
	all := make([]told[T], len(s.Topology.Nodes()))
	var asking sync.WaitGroup
	for i, x := range s.Topology.Nodes() {
		t := &all[i]
		if t.node = s.Meta.Shown(x); !in.rep.opts.Cluster.Alive(x) {
			t.silence = operations.Down
			continue
		}
		if skipSick && in.rep.opts.Suspects.IsSick(x.Internode) {
			t.silence = operations.NoAnswer
			continue
		}
		asking.Go(func() {
			answer := new(T)
			switch body, err := in.ask(ctx, x, question, patience); {
			case messaging.UnknownQuestion.Answers(err):
				t.silence = operations.EarlierVersion
			case err != nil || json.Unmarshal(body, answer) != nil:
				t.silence = operations.NoAnswer
			default:
				t.answer = answer
			}
		})
	}
	asking.Wait()
	slices.SortStableFunc(all, func(a, b told[T]) int { return a.node.Internode.Compare(b.node.Internode) })
	return all
}

func (in *Inspector) ask(ctx context.Context, x *ring.Node, question string, patience time.Duration) ([]byte, error) {
	if x.ID == in.rep.opts.Self.ID {
		return in.answer(ctx, question)
	}
	if in.rep.opts.Suspects.IsSick(x.Internode) {
		patience = min(patience, vitalsTime)
	}
	return internode.Call(ctx, in.rep.opts.Net, x, messaging.Message{Verb: messaging.Inspect, Body: []byte(question), Timeout: patience})
}
