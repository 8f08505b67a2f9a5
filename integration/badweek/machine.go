package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// This file gives orders to the clock and the disk of a node.

// programName is the file name of the version under test.
const programName = "helenus-faults"

// buildProgram builds the version under test, with the tag that lets it take faults.
func buildProgram() (string, error) {
	program := filepath.Join(start.Root(), ".cache", programName)
	cmd := exec.Command("go", "build", "-tags", "invariants,faults", "-o", program, "./cmd/helenus")
	cmd.Dir = start.Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%v: %w\n%s", cmd, err, out)
	}
	return program, nil
}

// wires connect to the machine of one process.
type wires struct{ orders, answers *os.File }

// connect makes a command obey orders, beginning with first. The caller calls started after the start.
func connect(cmd *exec.Cmd, first faults.Order) (w wires, started func()) {
	text, err := json.Marshal(first)
	must(err)
	in, orders, err := os.Pipe()
	must(err)
	answers, out, err := os.Pipe()
	must(err)
	cmd.Env, cmd.Stdin, cmd.ExtraFiles = append(cmd.Env, faults.Variable+"="+string(text)), in, []*os.File{out}
	return wires{orders, answers}, func() { _, _ = in.Close(), out.Close() }
}

func (w wires) close() { _, _ = w.orders.Close(), w.answers.Close() }

func (w wires) give(o faults.Order) (a faults.Answer, err error) {
	if err = json.NewEncoder(w.orders).Encode(o); err == nil {
		_ = w.answers.SetReadDeadline(time.Now().Add(patience))
		err = json.NewDecoder(w.answers).Decode(&a)
	}
	return a, err
}

// obey puts n.machine in force if the node runs. The end of a process is for others to notice.
func (n *node) obey() {
	if !n.up() || n.old {
		return
	}
	a, err := n.wires.give(n.machine)
	if n.feel(a.Felt); os.IsTimeout(err) {
		must(fmt.Errorf("%v takes no faults; was its program built with the tag faults?", n))
	}
}

// cutPower ends the process, and leaves its files as a power cut could. It returns those that have changed.
func (n *node) cutPower(seed uint64) (changed []string) {
	o := n.machine
	o.Cut = seed
	n.injure("outage")
	a, err := n.wires.give(o)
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
