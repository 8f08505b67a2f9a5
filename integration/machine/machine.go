// Package machine gives orders to the simulated clock, disk and links of a node's process. Package faults is the other end.
package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// ProgramName is the file name of the program that Build makes.
const ProgramName = "helenus-faults"

// Build builds the version under test, with the tag that lets it take faults, and returns its path.
func Build() (string, error) {
	program := filepath.Join(start.Root(), ".cache", ProgramName)
	cmd := exec.Command("go", "build", "-tags", "invariants,faults", "-o", program, "./cmd/helenus")
	cmd.Dir = start.Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%v: %w\n%s", cmd, err, out)
	}
	return program, nil
}

// Wires connect to the machine of one process.
type Wires struct{ orders, answers *os.File }

// Connect makes a command obey orders, beginning with first. The caller calls started after the start.
func Connect(cmd *exec.Cmd, first faults.Order) (w Wires, started func(), err error) {
	text, err := json.Marshal(first)
	if err != nil {
		return Wires{}, nil, err
	}
	in, orders, err := os.Pipe()
	if err != nil {
		return Wires{}, nil, err
	}
	answers, out, err := os.Pipe()
	if err != nil {
		return Wires{}, nil, errors.Join(err, in.Close(), orders.Close())
	}
	cmd.Env, cmd.Stdin, cmd.ExtraFiles = append(cmd.Env, faults.Variable+"="+string(text)), in, []*os.File{out}
	return Wires{orders, answers}, func() { _, _ = in.Close(), out.Close() }, nil
}

// Close closes the wires. It does nothing for the zero value.
func (w Wires) Close() { _, _ = w.orders.Close(), w.answers.Close() }

// Give sends an order, and waits for at most "patience" until it is in force.
func (w Wires) Give(o faults.Order, patience time.Duration) (a faults.Answer, err error) {
	if err = json.NewEncoder(w.orders).Encode(o); err == nil {
		_ = w.answers.SetReadDeadline(time.Now().Add(patience))
		err = json.NewDecoder(w.answers).Decode(&a)
	}
	return a, err
}
