package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/integration/machine"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/stray"
	"github.com/helenusdb/helenus/internal/testutil/faults"
	"github.com/helenusdb/helenus/storage"
)

// node is a data folder and the process that runs on it, if any.
type node struct {
	name, dir   string
	address, dc string
	id          string // the host id; empty until the node was ready once
	old         bool   // runs the older version

	// machine is the state of the clock and the disk, which outlasts a process.
	machine faults.Order

	injuries []*injury
	// folder has the files from before the last start, or is nil if that start is not judged by them.
	folder *stray.Folder

	wires   machine.Wires
	process *os.Process // nil while the node is meant to be down
	ended   chan struct{}
	command *exec.Cmd // of the last start; its state may be read once ended is closed
	logFrom int       // where the output of the last start begins
}

func (n *node) String() string { return n.name + "@" + n.address }

func (n *node) up() bool { return n.process != nil }

// launch starts the process and does not wait for it.
func (n *node) launch(program string, env, flags []string) {
	must(os.RemoveAll(n.dir + ".ready"))
	receiptsAt.Delete(n.address)
	out, err := os.OpenFile(n.dir+".log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	must(err)
	defer out.Close()
	cmd := exec.Command(program, append([]string{
		"start", "--dc", n.dc, "--ready-file", n.dir + ".ready",
		"--listen-address", n.address, "--internode-address", n.address, "--admin-address", n.address,
	}, flags...)...)
	fmt.Fprintf(out, "==== %s %s\n", time.Now().UTC().Format(clock), cmd)
	info, err := out.Stat()
	must(err)
	env = append(slices.Clip(env), harness.RoomyDisk+"=1")
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env, cmd.SysProcAttr = filepath.Dir(n.dir), out, out, env, endWithParent()
	if tiny := os.Getenv(storage.TinyBudgetVariable); tiny != "" && filepath.Base(program) == machine.ProgramName { // earlier versions take it for a setting
		cmd.Env = append(slices.Clip(env), storage.TinyBudgetVariable+"="+tiny)
	}
	n.wires.Close()
	wires, started, wiring := machine.Connect(cmd, n.machine)
	must(wiring)
	defer started()
	n.wires, n.command = wires, cmd
	must(startDrowsy(cmd))
	ended := make(chan struct{})
	n.process, n.ended, n.logFrom = cmd.Process, ended, int(info.Size())
	go func() {
		_ = cmd.Wait()
		close(ended)
	}()
}

func (n *node) hasEnded() bool {
	select {
	case <-n.ended:
		return true
	default:
		return false
	}
}

// outcome waits until the node takes clients and returns "", or until it ends and returns its last words.
func (n *node) outcome() (refusal string) {
	await(n.String()+" starts", func() error {
		if n.hasEnded() {
			n.process, refusal = nil, "it ended: "+n.said(3)
			return nil
		}
		if _, err := os.Stat(n.dir + ".ready"); err != nil {
			return errors.New("it is not ready: " + n.said(2))
		}
		return nil
	})
	return refusal
}

// said returns the last lines of the output since the last start, or the beginning of a panic.
func (n *node) said(lines int) string {
	text, _ := os.ReadFile(n.dir + ".log")
	text = text[min(n.logFrom, len(text)):]
	if i := bytes.Index(text, []byte("panic: ")); i >= 0 {
		return string(text[i:min(i+1000, len(text))])
	}
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(all[max(len(all)-lines, 0):], " | ")
}

// end sends a signal and waits for the end of the process.
func (n *node) end(s syscall.Signal) {
	if n.hasEnded() {
		panic(faultf(wrong, "%v ended by itself: %s", n, n.said(3)))
	}
	n.injure("outage")
	_ = n.process.Signal(s)
	select {
	case <-n.ended:
		n.process = nil
	case <-time.After(patience):
		panic(faultf(stuck, "%v does not stop: %s", n, n.said(3)))
	}
}

// destroy kills the process if there is one.
func (n *node) destroy() {
	if n.up() {
		_ = n.process.Kill()
		<-n.ended
		n.process = nil
	}
}

// call runs a verb of nodetool. answer may be nil.
func (n *node) call(verb string, arguments, answer any) error {
	err := callAt(context.Background(), n.address, verb, arguments, answer)
	if _, silent := errors.AsType[*url.Error](err); silent {
		return fmt.Errorf("%w; %v says: %s", err, n, n.said(2))
	}
	return err
}

// callAt runs a verb of nodetool on the node at an address.
func callAt(ctx context.Context, address, verb string, arguments, answer any) error {
	return post(ctx, address, "v1/"+verb, arguments, answer)
}

// post sends JSON to a path of the admin port.
func post(ctx context.Context, address, path string, arguments, answer any) error {
	body, err := json.Marshal(arguments)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://%s:%d/%s", address, admin.DefaultPort, path), bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	res, err := (&http.Client{Timeout: patience, Transport: adminTransport}).Do(r)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if body, err = io.ReadAll(res.Body); err != nil {
		return err
	}
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s on %s: %s", path, address, bytes.TrimSpace(body))
	}
	if answer == nil {
		return nil
	}
	return json.Unmarshal(body, answer)
}

// adminTransport keeps no connections, because addresses pass from node to node.
var adminTransport = &http.Transport{DisableKeepAlives: true}

// tool runs a verb until it succeeds, as an operator would.
func (n *node) tool(verb string, arguments any) {
	await("nodetool "+verb, func() error { return n.call(verb, arguments, nil) })
}

// healthy returns an error unless /health says that the node is well.
func (n *node) healthy() error { return n.probe("/health") }

// probe returns an error unless the node answers a path with the status 200.
func (n *node) probe(path string) error {
	c := http.Client{Timeout: patience, Transport: adminTransport}
	res, err := c.Get(fmt.Sprintf("http://%s:%d%s", n.address, admin.DefaultPort, path))
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if text, _ := io.ReadAll(res.Body); res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s says %s", path, bytes.TrimSpace(text))
	}
	return nil
}

// stacks saves what the goroutines of the node are doing.
func (n *node) stacks() {
	c := http.Client{Timeout: 5 * time.Second, Transport: adminTransport}
	if res, err := c.Get(fmt.Sprintf("http://%s:%d/debug/pprof/goroutine?debug=1", n.address, admin.DefaultPort)); err == nil {
		defer res.Body.Close()
		text, _ := io.ReadAll(res.Body)
		_ = os.WriteFile(n.dir+".stacks", text, 0o600)
	}
}
