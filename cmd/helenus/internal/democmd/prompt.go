package democmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// demoHelp is the text that the demo's help command prints.
const demoHelp = `  kill N        end node N without a word to anybody, as when its machine fails
  revive N      start it again with its data
  add           start one more node, which takes over its share of the data
  remove N      let node N give its data to the others and leave
  partition N   cut node N off from the other nodes, but not from its clients
  slowdisk N    let each read, write and sync of node N's disk take a second
  slowlink N    let the messages of other nodes take a second to reach node N
  heal          let all nodes reach each other again, with quick disks and links
  undo          take back your last INSERT, UPDATE, DELETE or TRUNCATE, from a copy of the table as it was before
  status        which nodes run, and whom each of them can reach
  quit          end the demo
CQL and the commands of cqlsh go to the first node that runs: SELECT * FROM shop.items;
With a copy on each of three nodes, QUORUM works while two of them reach each other: CONSISTENCY QUORUM
`

// demoPatience is the timeout of a demo command. It is needed because nodes wait for each other indefinitely.
const demoPatience = time.Minute

// obey runs commands and statements until ctx or the input ends, or the user quits.
func (d *demo) obey(ctx context.Context, in io.Reader, out io.Writer) error {
	host, port, _ := net.SplitHostPort(d.ring.Nodes[0].Address().String())
	shell := cqlsh.Embedded{
		Name: "demo", Connect: d.connect, Client: d.login, Host: host, Port: port, Words: strings.Fields("ADD HEAL KILL PARTITION REMOVE REVIVE SLOWDISK SLOWLINK STATUS UNDO"),
		Command: func(ctx context.Context, line string) bool {
			d.noteLine(ctx, line)
			words := strings.Fields(strings.ToLower(strings.ReplaceAll(line, ";", " ")))
			if len(words) == 0 || cqlsh.BeginsStatement(line) && !slices.Equal(words, []string{"help"}) {
				return false
			}
			ctx, cancel := context.WithTimeout(ctx, demoPatience)
			defer cancel()
			d.command(ctx, out, words)
			d.console.follow(d.ring.Nodes, nil)
			return true
		},
	}
	return shell.Run(ctx, in, out)
}

// connect opens a connection to the first node that runs.
func (d *demo) connect(ctx context.Context) (net.Conn, error) {
	i := slices.IndexFunc(d.ring.Nodes, (*localring.Node).Runs)
	if i < 0 {
		return nil, errors.New("all nodes are dead")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", d.ring.Nodes[i].Address().String())
}

// checkWhole returns an error if a node is dead or cut off from the network, because a command that moves data would then wait for that
// node.
func (d *demo) checkWhole() error {
	for _, x := range d.ring.Nodes {
		if !x.Runs() {
			return fmt.Errorf("node %d is dead, and data move only while all nodes are up: revive %[1]d first", x.Number)
		}
		if x.IsCutOff() {
			return fmt.Errorf("node %d is cut off, and data move only while all nodes reach each other: heal first", x.Number)
		}
	}
	return nil
}

// command runs one command and prints its result.
func (d *demo) command(ctx context.Context, out io.Writer, words []string) {
	switch words[0] {
	case "help":
		fmt.Fprint(out, demoHelp)
	case "status":
		d.status(out)
	case "undo":
		if err := d.undo(ctx, out); err != nil {
			fmt.Fprintln(out, err)
		}
	case "heal":
		for _, x := range d.ring.Nodes {
			x.Heal()
		}
		fmt.Fprintln(out, "All nodes that run can reach each other again.")
	case "add":
		if err := d.add(ctx, out); err != nil {
			fmt.Fprintln(out, err)
		}
	case "remove":
		x, err := d.find(words)
		if err == nil {
			err = d.remove(ctx, out, x)
		}
		if err != nil {
			fmt.Fprintln(out, err)
		}
	case "kill", "revive", "partition", "slowdisk", "slowlink":
		x, err := d.find(words)
		if err == nil {
			err = injectFault(ctx, out, x, words[0])
		}
		if err != nil {
			fmt.Fprintln(out, err)
		}
	default:
		fmt.Fprintf(out, "There is no %q here; help lists what there is.\n", words[0])
	}
}

// find returns the node that a command names.
func (d *demo) find(words []string) (*localring.Node, error) {
	if len(words) == 2 {
		n, err := strconv.Atoi(words[1])
		if i := slices.IndexFunc(d.ring.Nodes, func(x *localring.Node) bool { return x.Number == n }); err == nil && i >= 0 {
			return d.ring.Nodes[i], nil
		}
	}
	return nil, fmt.Errorf("%s takes the number of a node, as status shows them", words[0])
}

// add starts one more node.
func (d *demo) add(ctx context.Context, out io.Writer) error {
	next := d.ring.Last() + 1
	if next > maxDemo {
		return fmt.Errorf("a demo has had %d nodes, which is all that it may have", maxDemo)
	}
	if err := d.checkWhole(); err != nil {
		return err
	}
	begun := time.Now()
	fmt.Fprintf(out, "Node %d takes over its share of the data ...\n", next)
	x, err := d.ring.Add(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Node %d is in the ring after %.1f s, at %s.\n", x.Number, time.Since(begun).Seconds(), x.Address())
	return d.flush(ctx)
}

// remove decommissions the node x.
func (d *demo) remove(ctx context.Context, out io.Writer, x *localring.Node) error {
	if err := d.checkWhole(); err != nil {
		return err
	}
	begun := time.Now()
	fmt.Fprintf(out, "Node %d gives its data to the others ...\n", x.Number)
	d.console.follow(d.ring.Nodes, x)
	if err := d.ring.Remove(ctx, x); err != nil {
		return err
	}
	fmt.Fprintf(out, "Node %d has left after %.1f s.\n", x.Number, time.Since(begun).Seconds())
	return d.flush(ctx)
}

// injectFault injects or heals the fault that a command names.
func injectFault(ctx context.Context, out io.Writer, x *localring.Node, what string) error {
	if dead := !x.Runs(); dead != (what == "revive") {
		return fmt.Errorf("node %d is %s already", x.Number, map[bool]string{true: "dead", false: "alive"}[dead])
	}
	switch what {
	case "kill":
		if err := x.Kill(); err != nil {
			return err
		}
		fmt.Fprintf(out, "Node %d is dead. The other nodes store hints for it, and deliver them when it is back.\n", x.Number)
	case "revive":
		if err := x.Start(ctx); err != nil {
			return err
		}
		fmt.Fprintf(out, "Node %d is back at %s.\n", x.Number, x.Address())
	case "slowdisk":
		x.SlowDisk(time.Second)
		fmt.Fprintf(out, "The disk of node %d is slow. Once the node has used it, requests avoid the node, and nodetool checkup says why.\n", x.Number)
	case "slowlink":
		x.SlowLink(time.Second)
		fmt.Fprintf(out, "The link of node %d is slow. In some seconds requests avoid the node, and nodetool checkup says why.\n", x.Number)
	case "partition":
		x.CutOff()
		fmt.Fprintf(out, "Node %d is cut off from the others, which notice in some seconds. Clients still reach it at %s.\n", x.Number, x.Address())
	}
	return nil
}

// status prints each node's state and the peers that it can reach.
func (d *demo) status(out io.Writer) {
	for _, x := range d.ring.Nodes {
		fmt.Fprintf(out, "  node %d  %-15s  %s\n", x.Number, x.Address(), d.state(x))
	}
}

func (d *demo) state(x *localring.Node) string {
	if !x.Runs() {
		return "dead"
	}
	state := "up"
	if x.IsCutOff() {
		state = "up, cut off"
	}
	// Nodes that share an address come in the order of their ports, which are random.
	others := slices.SortedFunc(slices.Values(d.ring.Reached(x)), func(a, b *localring.Node) int { return a.Number - b.Number })
	reached := sliceutil.Append(nil, others, func(other *localring.Node) string { return strconv.Itoa(other.Number) })
	if len(reached) == 0 {
		return state + ", reaches no other"
	}
	return state + ", reaches " + strings.Join(reached, " and ")
}
