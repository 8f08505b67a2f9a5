package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// This file gives orders to the clock and the disk of a node.

// obey puts n.machine in force if the node runs. The end of a process is for others to notice.
func (n *node) obey() faults.Answer {
	if !n.up() || n.old {
		return faults.Answer{}
	}
	a, err := n.wires.Give(n.machine, patience)
	if n.feel(a.Felt); os.IsTimeout(err) {
		must(fmt.Errorf("%v takes no faults; was its program built with the tag faults?", n))
	}
	return a
}

// cutPower ends the process, and leaves its files as a power cut could. It returns those that have changed.
func (n *node) cutPower(seed uint64) (changed []string) {
	o := n.machine
	o.Cut = seed
	n.injure("outage")
	a, err := n.wires.Give(o, patience)
	if err != nil {
		panic(faultf(wrong, "%v has ended before the power cut (%v): %s", n, err, n.said(3)))
	}
	n.destroy()
	n.machine.Cuts++
	must(a.Apply())
	for name, left := range a.Left {
		if _, name, _ = strings.Cut(name, "/"+n.name+"/"); left == nil {
			name += " is gone"
		}
		changed = append(changed, name)
	}
	slices.Sort(changed)
	return changed
}
