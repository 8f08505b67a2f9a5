package viewcheck

import (
	"context"
	"encoding/json"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/viewdiff"
)

// step is what a leader asks of a node. Nodes of different versions exchange these names.
type step string

// These steps manage a session. All but stepPoll are answered at once.
const (
	stepOpen step = "open"
	// stepPoll waits for the result of the running step.
	stepPoll step = "poll"
	// stepKeep renews the session's lease.
	stepKeep  step = "keep"
	stepClose step = "close"
)

// These steps compare the view with its base table.
const (
	// stepSketch takes a snapshot of some ranges, and returns its sketch.
	stepSketch step = "sketch"
	// stepFind returns the keys of the snapshot's unmatched rows, and releases the snapshot.
	stepFind step = "find"
	// stepSettle waits until the view updates of all earlier writes have arrived.
	stepSettle step = "settle"
	// stepConclude records the outcome of the comparison.
	stepConclude step = "conclude"
)

// These steps rebuild the view.
const (
	// stepCondemn durably records that the view must be rebuilt.
	stepCondemn step = "condemn"
	// stepHold stops the node from copying the view's rows between replicas.
	stepHold step = "hold"
	// stepClaim sets the view's present data apart as old.
	stepClaim step = "claim"
	// stepRepair repairs the node's primary ranges of the base table.
	stepRepair step = "repair"
	// stepFill writes the view rows of the node's base rows.
	stepFill step = "fill"
	// stepDiscard discards the old data.
	stepDiscard step = "discard"
)

// order is the body of a messaging.ViewCheck request.
type order struct {
	Session schema.UUID `json:"session"`
	Step    step        `json:"step"`
	// View belongs to stepOpen.
	View schema.UUID `json:"view,omitzero"`
	// Ranges and Now, in Unix seconds, belong to stepSketch.
	Ranges token.Ranges `json:"ranges,omitempty"`
	Now    int64        `json:"now,omitempty"`
	// Unmatched belongs to stepFind.
	Unmatched viewdiff.Unmatched `json:"unmatched,omitzero"`
	// Agrees belongs to stepConclude.
	Agrees bool `json:"agrees,omitempty"`
}

// result is the answer to an order.
type result struct {
	// Running says that the step has not ended yet, so that the leader must poll.
	Running bool `json:"running,omitempty"`
	// Busy, Suspects and Condemned answer stepOpen. Busy says that another session is open. Suspects says that the node has a reason to
	// doubt its own data. Condemned says that the node has yet to discard data that were found to differ.
	Busy      bool `json:"busy,omitempty"`
	Suspects  bool `json:"suspects,omitempty"`
	Condemned bool `json:"condemned,omitempty"`
	// Sketch answers stepSketch. It is nil if the node has no ranges to read.
	Sketch []byte `json:"sketch,omitempty"`
	// Keys and MoreKeys answer stepFind. MoreKeys says that some keys were left out.
	Keys     []viewdiff.Key `json:"keys,omitempty"`
	MoreKeys bool           `json:"more_keys,omitempty"`
}

const (
	// A node answers an order within pollTime, even if the step goes on. The leader waits callTimeout for that answer.
	pollTime, callTimeout = 5 * time.Second, 30 * time.Second
	// A session ends when its leader has been silent for leaseTime. The leader sends stepKeep at the interval keepEvery.
	leaseTime, keepEvery = time.Minute, 10 * time.Second
)

// Serve handles messaging.ViewCheck.
func (c *Checker) Serve(q *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	c.opts.Life.Spawn(func() {
		var o order
		var r result
		err := json.Unmarshal(q.Body, &o)
		if err == nil {
			r, err = c.obey(o)
		}
		if err != nil {
			reply(nil, err)
			return
		}
		reply(json.Marshal(r))
	})
}

// send gives an order to a node, which may be this one.
func (c *Checker) send(ctx context.Context, to *ring.Node, o order) (r result, err error) {
	if to.ID == c.opts.Self.ID {
		return c.obey(o)
	}
	body, err := json.Marshal(o)
	if err != nil {
		return r, err
	}
	body, err = internode.Call(ctx, c.opts.Net, to, messaging.Message{Verb: messaging.ViewCheck, Body: body, Timeout: callTimeout})
	if err == nil {
		err = json.Unmarshal(body, &r)
	}
	return r, err
}
