package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/errorcount"
)

// This file compares the errors that the nodes have counted with those that their clients have received.

// receipts holds what all clients have received from one process of a node.
type receipts struct {
	errors errorcount.Counter
	// unanswered counts the requests whose answers were lost with their connections.
	unanswered atomic.Int64
	// compared is the number of errors that the checks have covered so far.
	compared int64
}

// receiptsAt holds the receipts of the last process that was started at each address. No two running weeks share an address.
var receiptsAt sync.Map

func receiptsOf(address string) *receipts {
	r, _ := receiptsAt.LoadOrStore(address, new(receipts))
	return r.(*receipts)
}

// note takes the outcome of a request, or of the attempt to connect.
func (r *receipts) note(err error) {
	if e, answered := errors.AsType[*cql.Error](err); answered {
		r.errors.Add(e.Code)
	} else if err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
		r.unanswered.Add(1)
	}
}

// checkErrors ends the week unless each node has counted the errors that its clients have received, and no more than the lost answers on top.
func (w *week) checkErrors() {
	through := w.those(func(n *node) bool { return n.up() && !n.old })
	if len(through) == 0 {
		return
	}
	await("the counts of errors agree", func() error {
		var all admin.ClusterVitals
		err := through[0].call("vitals", admin.Nothing{}, &all)
		for _, n := range through {
			i := slices.IndexFunc(all.Nodes, func(v admin.NodeVitals) bool { return v.HostID == n.id && v.Vitals != nil })
			if i < 0 {
				return errors.Join(err, fmt.Errorf("%v has not told its vitals", n))
			}
			err = cmp.Or(err, w.compareErrors(n, all.Nodes[i].Vitals.Errors))
		}
		return err
	})
}

func (w *week) compareErrors(n *node, counted map[string]int64) error {
	r := receiptsOf(n.address)
	received, spare, total := r.errors.Load(), r.unanswered.Load(), int64(0)
	for k, got := range received {
		extra := counted[errorcount.Kind(k).String()] - got
		if spare, total = spare-extra, total+got; extra < 0 || spare < 0 {
			return faultf(wrong, "%v has counted the errors %v, but its clients have received %v, and lost %d answers", n, counted, received.ByName(), r.unanswered.Load())
		}
	}
	w.audit["errors that nodes and clients have counted alike"] += int(total - r.compared)
	r.compared = total
	return nil
}
