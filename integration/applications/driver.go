package applications

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/helenusdb/helenus/integration/clients/install"
	"github.com/helenusdb/helenus/integration/start"
)

// interpreter executes steps through one session of a driver. An error means that the interpreter itself has failed.
type interpreter interface {
	execute(step) ([]outcome, error)
	close()
}

// driver is a real driver, with the habits that a correct application has to know of.
type driver struct {
	name    string
	install func(install.Installer) error
	// open connects to the node at a host's default port. The interpreter ends with ctx at the latest.
	open func(ctx context.Context, host string) (interpreter, error)
	// asynchronous is true if one thread can send calls without waiting, so that pipelined calls have an order. stampsAtOnce is true if
	// each of them gets its timestamp on that thread.
	asynchronous, stampsAtOnce bool
	// repeatsAfterLoss is true if the default retry policy sends any write again whose connection was lost.
	repeatsAfterLoss bool
}

var (
	goDriver = driver{name: "Go", install: func(install.Installer) error { return nil }, open: openGocql}

	allDrivers = []driver{
		goDriver,
		{name: "Python", install: install.Installer.Python, open: openPython, asynchronous: true, stampsAtOnce: true, repeatsAfterLoss: true},
		{name: "Java", install: install.Installer.Java, open: openJava, asynchronous: true, stampsAtOnce: true},
		{name: "Node.js", install: install.Installer.Node, open: openNode, asynchronous: true},
	}
)

// promises returns what the driver's applications may expect. After a fault, a driver may send a refused write again behind later ones.
func (d *driver) promises(nodes int, f *fault) promises {
	ordered := d.asynchronous && f.strike == nil
	return promises{
		timestampsInOrder: ordered && (nodes == 1 || d.stampsAtOnce),
		arrivalInOrder:    ordered && nodes == 1,
		repeats:           d.repeatsAfterLoss && f.losesAnswers,
	}
}

func source(name string) string {
	return filepath.Join(start.Root(), "integration", "applications", name)
}

func openPython(ctx context.Context, host string) (interpreter, error) {
	return startProcess(exec.CommandContext(ctx, install.PythonInterpreter(), source("interpreter.py"), host))
}

func openNode(ctx context.Context, host string) (interpreter, error) {
	cmd := exec.CommandContext(ctx, "node", source("interpreter.js"), host)
	cmd.Env = append(os.Environ(), install.NodePath())
	return startProcess(cmd)
}

func openJava(ctx context.Context, host string) (interpreter, error) {
	path, err := install.ClassPath()
	if err != nil {
		return nil, err
	}
	return startProcess(exec.CommandContext(ctx, "java", "-Xmx768m", "-XX:TieredStopAtLevel=1", "-cp", path, source("Interpreter.java"), host))
}

// process is an interpreter in another language.
type process struct {
	cmd      *exec.Cmd
	steps    io.Writer
	outcomes *json.Decoder
	stderr   bytes.Buffer
}

// startProcess returns when the interpreter has connected.
func startProcess(cmd *exec.Cmd) (_ interpreter, err error) {
	p := &process{cmd: cmd}
	cmd.Stderr = &p.stderr
	if p.steps, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.outcomes = json.NewDecoder(out)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	_, err = p.execute(step{Calls: []call{}})
	return p, err
}

func (p *process) execute(s step) (seen []outcome, err error) {
	if err = json.NewEncoder(p.steps).Encode(s); err == nil {
		err = p.outcomes.Decode(&seen)
	}
	if err != nil || len(seen) != len(s.Calls) {
		p.close()
		return nil, fmt.Errorf("the interpreter has given %d of %d outcomes (%v):\n%s", len(seen), len(s.Calls), err, &p.stderr)
	}
	return seen, nil
}

// close kills the process, which has nothing to save.
func (p *process) close() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}
