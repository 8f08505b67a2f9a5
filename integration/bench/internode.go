package main

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// remoteReplicas is how many other replicas a coordinator that holds the row itself asks at QUORUM with three replicas.
var remoteReplicas = map[string]float64{"write": 2, "read": 1}

// shares loads a ring of Helenus nodes with writes and reads, and prints how much processor time its nodes spend on
// messages to each other.
func shares(t *target, r *start.Ring, bin, dir string) error {
	fmt.Println("\nmessages between nodes, processor time:")
	for _, w := range []string{"write", "read"} {
		profiles := make([][]sample, len(r.Nodes))
		errs := make([]error, len(r.Nodes)+1)
		before := make([]time.Duration, len(r.Nodes))
		for i, pid := range t.pids {
			before[i], errs[i] = cpuOf(pid)
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
		var wg sync.WaitGroup
		for i := range r.Nodes {
			wg.Go(func() { profiles[i], errs[i] = profile(r.Admin(i), dir) })
		}
		f, err := t.measure(bin, dir, w, *seconds)
		wg.Wait()
		if err := errors.Join(append(errs, err)...); err != nil {
			return err
		}
		// Microseconds per operation: the coordinator's total, its share for messages, and the time that the other
		// nodes spend on messages.
		var coordinator, messages, others float64
		for i, pid := range t.pids {
			after, err := cpuOf(pid)
			if err != nil {
				return err
			}
			spent := (after - before[i]).Seconds() * 1e6 / float64(f.operations)
			share := messageShare(profiles[i])
			if i == 0 {
				coordinator, messages = spent, share*spent
			} else {
				others += share * spent
			}
		}
		fmt.Printf("%-6s coordinator %.1f us/op, of it messages %.1f (other nodes %.1f): a replica request costs %.2fx of the coordinator's total, both ends %.2fx\n",
			w, coordinator, messages, others, messages/remoteReplicas[w]/coordinator, (messages+others)/remoteReplicas[w]/coordinator)
	}
	return nil
}

// messageShare returns the share of a node's processor time that package messaging uses. A sample belongs to the
// innermost package of this repository in its stack, so the handlers and callbacks that messaging calls count for their
// own packages. Samples without such a package (scheduler, garbage collector) are split in the same proportion as the
// others.
func messageShare(samples []sample) float64 {
	var messages, all time.Duration
	for _, s := range samples {
		function := innermost(s.stack)
		if function == "" {
			continue
		}
		all += s.took
		if strings.HasPrefix(function, "cluster/messaging.") {
			messages += s.took
		}
	}
	return messages.Seconds() / all.Seconds()
}
