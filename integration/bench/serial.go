package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/integration/start"
)

// bottleneck is work that only one core can do at a time, because it holds a lock that all cores share, or runs on a goroutine that all
// requests pass. Different bottlenecks work in parallel, so the largest one limits how many cores a node can use.
type bottleneck struct {
	part
	// perPeer is set if the node has one such lock or goroutine for each peer.
	perPeer bool
}

// bottlenecks lists the functions of each bottleneck. The innermost function of a stack that is listed here decides.
var bottlenecks = []bottleneck{
	{part{"lock of the commit log's buffer", []string{"storage/commitlog.(*Log).bufferLocked", "storage/commitlog.(*Log).awaitRoomLocked"}}, false},
	{part{"writing the commit log", []string{"storage/commitlog.(*Log).writeLocked"}}, false},
	{part{"lock of the calls to a peer", []string{"cluster/messaging.(*peer).sendLocked"}}, true},
	{part{"sending requests to a peer", []string{"cluster/messaging.(*peer).drain"}}, true},
	{part{"reading a peer's replies", []string{"cluster/messaging.(*peer).listen"}}, true},
	{part{"reading a peer's requests", []string{"cluster/messaging.(*inbound).run"}}, true},
	{part{"sending replies to a peer", []string{"cluster/messaging.(*inbound).writeLocked"}}, true},
	// The goroutine of a connection leaves these tasks to other cores, if any are idle.
	{part{"", []string{"cluster/messaging.(*task).run"}}, false},
}

func bottleneckOf(stack []string) string {
	for _, function := range stack {
		if i := slices.IndexFunc(bottlenecks, func(b bottleneck) bool { return b.has(function) }); i >= 0 {
			return bottlenecks[i].name
		}
	}
	return ""
}

// A flood keeps a node busy at little cost to the client. Each connection sends many encoded requests at once, and reads their answers.
// The node therefore handles large groups of requests, as a large machine under full load does. A ring gets fewer requests at once, because
// its reads would otherwise wait so long that the nodes repeat them.
const floodOfNode, floodOfRing, floodKeys = 4096, 256, 100_000

var floodStatements = map[string]string{
	"write": "INSERT INTO " + keyspace + ".flood (k, v) VALUES (?, ?)", "read": "SELECT v FROM " + keyspace + ".flood WHERE k = ?",
}

// runSerial prints how a connection uses a second core, and the bottlenecks of one node and of a ring of three.
func runSerial(bin, dir string) error {
	if err := compareCores(bin, dir); err != nil {
		return err
	}
	t, err := launchHelenus("helenus", bin, dir, "")
	if err != nil {
		return err
	}
	err = t.printBottlenecks(dir, []string{t.addr})
	if t.stop(); err != nil {
		return err
	}
	if err := os.Setenv("HELENUS_BIN", bin); err != nil {
		return err
	}
	r, err := start.NewRing(3)
	if err != nil {
		return err
	}
	var addresses []string
	for _, n := range r.Nodes {
		addresses = append(addresses, n.Address)
	}
	// All nodes do the same work, so the first one stands for the others.
	t = &target{addr: addresses[0], admin: r.Admin(0), pids: []int{r.Nodes[0].PID()}}
	return errors.Join(t.printBottlenecks(dir, addresses), r.Stop())
}

// compareCores floods a node that has one core, and a node that has two. The client shares the machine with both. So the figure for four
// connections shows the most that one connection could gain on this machine.
func compareCores(bin, dir string) error {
	var nodes []*target
	for _, cores := range []string{"1", "2"} {
		t, err := launchHelenusOn(cores, bin, dir)
		if err != nil {
			return err
		}
		defer t.stop()
		if err := t.createFlooded(1); err != nil {
			return err
		}
		nodes = append(nodes, t)
	}
	fmt.Println("load   connections  op/s on 1 core  op/s on 2 cores  ratio")
	for _, w := range []string{"write", "read"} {
		for _, connections := range []int{1, 4} {
			name := fmt.Sprint(w, connections)
			for range *rounds {
				for _, t := range nodes {
					f, err := t.flood(w, slices.Repeat([]string{t.addr}, connections), max(*seconds/4, 1))
					if err != nil {
						return err
					}
					t.got[name] = append(t.got[name], f)
				}
			}
			one, two := nodes[0].median(name).PerSecond, nodes[1].median(name).PerSecond
			fmt.Printf("%-5s  %11d  %14.0f  %15.0f  %5.2f\n", w, connections, one, two, two/one)
		}
	}
	return nil
}

// launchHelenusOn starts a node that uses the given number of cores.
func launchHelenusOn(cores, bin, dir string) (*target, error) {
	const variable = "GOMAXPROCS"
	if err := os.Setenv(variable, cores); err != nil {
		return nil, err
	}
	t, err := launchHelenus("cores"+cores, bin, dir, "")
	return t, errors.Join(err, os.Unsetenv(variable))
}

// printBottlenecks floods all nodes, and prints the bottlenecks of the node t.
func (t *target) printBottlenecks(dir string, nodes []string) error {
	if err := t.createFlooded(len(nodes)); err != nil {
		return err
	}
	for _, w := range []string{"write", "read"} {
		spent, err := t.profiled(w, dir, bottleneckOf, func() (figures, error) { return t.flood(w, slices.Repeat(nodes, 2), *seconds) })
		if err != nil {
			return err
		}
		all := 0.0
		for _, micros := range spent.on {
			all += micros
		}
		fmt.Printf("\n%s on %d nodes: each node spends %.2f us per request\n", w, len(nodes), all)
		for _, b := range bottlenecks {
			micros := spent.on[b.name]
			if b.perPeer {
				micros /= float64(len(nodes) - 1)
			}
			if b.name != "" && micros > 0 {
				fmt.Printf("  %-32s  %6.3f us  1/%.0f\n", b.name, micros, all/micros)
			}
		}
	}
	return nil
}

func (t *target) createFlooded(replicas int) error {
	c, err := client.Dial(context.Background(), t.addr, client.Options{})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Query(fmt.Sprintf("CREATE KEYSPACE %s WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", keyspace, replicas))
	if err == nil {
		_, err = c.Query("CREATE TABLE " + keyspace + ".flood (k int PRIMARY KEY, v blob)")
	}
	return err
}

// flood opens a connection to each address, and sends requests at QUORUM. The processor time in the result is that of the node t.
func (t *target) flood(workload string, addresses []string, seconds int) (f figures, err error) {
	var conns []*client.Conn
	var id []byte
	for _, address := range addresses {
		c, err := client.Dial(context.Background(), address, client.Options{})
		if err != nil {
			return f, err
		}
		defer c.Close()
		prepared, err := c.Do(wire.OpPrepare, (&wire.Prepare{Text: []byte(floodStatements[workload])}).Append(nil, c.Version()))
		if err != nil {
			return f, err
		}
		conns, id = append(conns, c), prepared.Prepared
	}
	requests := floodRequests(id, strings.Count(floodStatements[workload], "?"))
	before, err := cpu(t.pids)
	if err != nil {
		return f, err
	}
	size := floodOfNode
	if slices.ContainsFunc(addresses, func(a string) bool { return a != t.addr }) {
		size = floodOfRing
	}
	var done atomic.Int64
	var connections errgroup.Group
	began := time.Now()
	for i, c := range conns {
		// Each connection begins at another key, so that the connections do not write the same rows at the same time.
		first := i * len(requests) / len(conns)
		connections.Go(func() error {
			return floodOne(c, requests, first, size, began.Add(time.Duration(seconds)*time.Second), &done)
		})
	}
	if err := connections.Wait(); err != nil {
		return f, err
	}
	after, err := cpu(t.pids)
	return figures{PerSecond: float64(done.Load()) / time.Since(began).Seconds(), CPU: (after - before).Seconds() * 1e6 / float64(done.Load())}, err
}

// floodRequests returns one request for each key. The statement has the given id and number of bind markers.
func floodRequests(id []byte, markers int) []client.Request {
	requests, values := make([]client.Request, floodKeys), []wire.Value{{Bytes: make([]byte, 4)}, {Bytes: make([]byte, *value)}}
	for i := range requests {
		binary.BigEndian.PutUint32(values[0].Bytes, uint32(i))
		e := wire.Execute{ID: id, QueryParams: wire.QueryParams{Consistency: cql.Quorum, Values: values[:markers], Flags: wire.FlagSkipMetadata}}
		requests[i] = client.Request{Op: wire.OpExecute, Body: e.Append(nil, cql.V4)}
	}
	return requests
}

// floodOne sends the requests in a circle, beginning with the index "next", in groups of the given size. It counts the answers.
func floodOne(c *client.Conn, requests []client.Request, next, size int, until time.Time, done *atomic.Int64) error {
	for time.Now().Before(until) {
		some := requests[next:min(next+size, len(requests))]
		var refused error
		if err := c.SendAll(some, func(_ int, refusal error) { refused = cmp.Or(refused, refusal) }); err != nil || refused != nil {
			return errors.Join(err, refused)
		}
		done.Add(int64(len(some)))
		next = (next + len(some)) % len(requests)
	}
	return nil
}
