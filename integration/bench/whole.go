package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// These settings lift the throttles, and let the memtables hold the larger table, so that the commit log has all of its rows. Both
// systems sync their logs periodically.
const (
	wholeHelenusYAML   = growYAML + "auto_snapshot: false\nauto_repair: false\nmemory_limit: 4GiB\ncommitlog_sync: periodic\n"
	wholeCassandraYAML = growYAML + "memtable_heap_space: 2GiB\nmemtable_cleanup_threshold: 0.9\n"
	// A new node must learn the schema within the ring delay, or it streams nothing.
	wholeJavaFlags = "-Xms4g -Xmx4g -Dcassandra.ring_delay_ms=3000"
)

// warmRepairs is the number of repairs that Cassandra gets for its JIT compiler.
const warmRepairs = 5

// wholeTable is the table that helenus bench fill writes.
var wholeTable = rewriteShape{name: "data"}

// wholeRing is the ring of one system, which replays, streams and repairs whole tables.
type wholeRing struct {
	name, bin, dir string
	// start starts the node with a given number. Node 0 is the seed.
	start func(number int) (*target, error)
	// java is true if the nodes run in a JVM, which needs a warm-up.
	java  bool
	nodes []*target
	// took holds the processor seconds of all nodes, by the operation and the number of rows.
	took map[wholeCase][]float64
}

// wholeCase is an operation on a table with some number of rows.
type wholeCase struct {
	operation string
	rows      int
}

// wholeSizes returns the numbers of rows. The cost of an operation on the empty table is subtracted from the others.
func wholeSizes() (empty, small, large int) { return 0, *whole, 10 * *whole }

// runWhole measures one system after the other, and prints the processor time that each needs for a row.
func runWhole(bin, dir string) error {
	helenus := &wholeRing{name: "helenus", bin: bin, dir: dir, start: func(number int) (*target, error) {
		return ringHelenus(bin, dir, ringHost(0, number+1), ringHost(0, 1), wholeHelenusYAML)
	}}
	cassandra := &wholeRing{name: "cassandra", bin: bin, dir: dir, java: true, start: func(number int) (*target, error) {
		// The second node gets no rows, and need not wait for a bootstrap.
		return ringCassandra(number, fmt.Sprintf("%sauto_bootstrap: %t\n", wholeCassandraYAML, number > 1))
	}}
	rings := []*wholeRing{helenus}
	if !*skip {
		if err := os.Setenv("JUDGE_FLAGS", wholeJavaFlags); err != nil {
			return err
		}
		nodes := 2 + len(cassandra.joinSizes())
		cleanCassandras(nodes)
		defer cleanCassandras(nodes)
		rings = append(rings, cassandra)
	}
	for _, r := range rings {
		if err := r.run(); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}
	printWhole(rings)
	return nil
}

func (r *wholeRing) run() error {
	r.took = map[wholeCase][]float64{}
	defer func() {
		for _, n := range r.nodes {
			n.stop()
		}
	}()
	if err := r.add(0); err != nil {
		return err
	}
	for _, step := range []func() error{r.nodes[0].replicate, r.replays, r.joins, r.repairs} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (r *wholeRing) add(number int) error {
	n, err := r.start(number)
	if err == nil {
		r.nodes = append(r.nodes, n)
	}
	return err
}

// spent waits until the nodes are idle, and returns the processor time that they have used since they started.
func (r *wholeRing) spent() (time.Duration, error) {
	all := &target{}
	for _, n := range r.nodes {
		all.pids = append(all.pids, n.pids...)
	}
	if err := (&target{name: r.name}).awaitRest([]*target{all}); err != nil {
		return 0, err
	}
	if r.java {
		return cpu(all.pids) // this includes the threads that have ended
	}
	a, err := activityOf(all.pids) // a tick of the other clock is a tenth of what the small table costs
	return a.ran, err
}

// note runs an operation, which may add nodes, and records the processor time that it costs all nodes.
func (r *wholeRing) note(c wholeCase, operation func() error) error {
	before, err := r.spent()
	if err != nil {
		return err
	}
	if err := operation(); err != nil {
		return fmt.Errorf("%s of %d rows: %w", c.operation, c.rows, err)
	}
	after, err := r.spent()
	took := (after - before).Seconds()
	r.took[c] = append(r.took[c], took)
	fmt.Fprintf(os.Stderr, "%-9s %-7s %8d rows %7.3f CPU seconds\n", r.name, c.operation, c.rows, took)
	return err
}

// replays measures the start of a single node after a kill.
func (r *wholeRing) replays() error {
	if err := r.fill(1); err != nil { // this creates the table
		return err
	}
	empty, small, large := wholeSizes()
	for _, size := range []int{empty, small, large} {
		if err := r.replay(size); err != nil {
			return err
		}
	}
	return nil
}

func (r *wholeRing) fill(size int) error {
	_, err := r.nodes[0].load(r.bin, r.dir, "fill", 0, fmt.Sprint("--rows=", size), "--workers=16")
	return err
}

// replay includes a flush, because Cassandra flushes what it has replayed before it takes clients.
func (r *wholeRing) replay(size int) error {
	n := r.nodes[0]
	if err := errors.Join(r.put(0), n.nodetool("flush")); err != nil {
		return err
	}
	if size > 0 {
		if err := r.fill(size); err != nil {
			return err
		}
	}
	time.Sleep(time.Second) // Cassandra replays its log only up to a marker, which it writes ten times a second
	if err := expectStored(n, 0); err != nil {
		return fmt.Errorf("a flush has come before the kill: %w", err)
	}
	process, err := os.FindProcess(n.pids[0])
	if err != nil {
		return err
	}
	if err := process.Kill(); err != nil {
		return err
	}
	n.stop()
	r.nodes = nil
	err = r.note(wholeCase{"replay", size}, func() error {
		if err := r.add(0); err != nil {
			return err
		}
		return r.nodes[0].nodetool("flush", keyspace)
	})
	if err != nil {
		return err
	}
	if err := expectStored(n, size); err != nil || size == 0 {
		return err
	}
	return r.keep(size)
}

// kept returns the folder with the SSTables of a table of some size.
func (r *wholeRing) kept(size int) string {
	return filepath.Join(r.dir, fmt.Sprint(r.name, "-", size))
}

// keep saves the SSTables of the first node for the later steps.
func (r *wholeRing) keep(size int) error {
	return os.CopyFS(r.kept(size), os.DirFS(wholeTable.folder(r.nodes[0])))
}

// put empties the table, and gives the kept SSTables of a size to some nodes.
func (r *wholeRing) put(size int, nodes ...*target) error {
	first := r.nodes[0]
	var err error
	if first.driver, err = first.connect(unaware); err != nil {
		return err
	}
	defer first.driver.Close()
	if size == 0 {
		return first.define("TRUNCATE " + keyspace + "." + wholeTable.name)
	}
	return wholeTable.load(r.dir, r.kept(size), "--quick", nodes...)
}

// joinSizes returns the table's size at each join. A first join of the large table warms up the senders.
func (r *wholeRing) joinSizes() []int {
	empty, small, large := wholeSizes()
	if r.java {
		return []int{large, empty, small, large}
	}
	return []int{empty, small, large}
}

// joins lets a third node join two that have all rows, once for each size. The last of these nodes stays.
func (r *wholeRing) joins() error {
	if err := errors.Join(r.put(0), r.add(1)); err != nil {
		return err
	}
	for i, size := range r.joinSizes() {
		if i > 0 {
			if err := r.removeThird(); err != nil {
				return err
			}
		}
		if err := r.put(size, r.nodes...); err != nil {
			return err
		}
		c := wholeCase{"join", size}
		if r.java && i == 0 {
			c.operation = "warm-up"
		}
		if err := r.note(c, func() error { return r.add(2 + i) }); err != nil {
			return err
		}
		if err := expectStored(r.nodes[2], size); err != nil {
			return err
		}
	}
	return nil
}

func (r *wholeRing) removeThird() error {
	third := r.nodes[2]
	r.nodes = r.nodes[:2]
	defer third.stop()
	return third.nodetool("decommission", "--force")
}

// repairs measures full repairs of three replicas that agree. It begins with the large table, which the last join has left.
func (r *wholeRing) repairs() error {
	repair := func() error { return r.nodes[0].nodetool("repair", "--full", keyspace, wholeTable.name) }
	empty, small, large := wholeSizes()
	for round := 0; r.java && round < warmRepairs; round++ {
		if err := r.note(wholeCase{"warm-up", large}, repair); err != nil {
			return err
		}
	}
	for _, size := range []int{large, small, empty} {
		if size != large {
			if err := r.put(size, r.nodes...); err != nil {
				return err
			}
		}
		for range *rounds {
			if err := r.note(wholeCase{"repair", size}, repair); err != nil {
				return err
			}
		}
	}
	// The same command must give the rows to a replica that lacks them.
	third := r.nodes[2]
	if err := errors.Join(r.put(small, r.nodes[:2]...), repair(), third.nodetool("flush", keyspace), third.nodetool("compact", keyspace)); err != nil {
		return err
	}
	if _, err := r.spent(); err != nil {
		return err
	}
	return expectStored(third, small)
}

// expectStored checks the number of rows in a node's own SSTables. A query could get its answer from another replica.
func expectStored(n *target, want int) error {
	dir := wholeTable.folder(n)
	if dir == "" && want == 0 {
		return nil
	}
	list, err := folder.FindSSTables(vfs.OS{}, dir)
	if err != nil {
		return err
	}
	got := 0
	for _, d := range list {
		r, err := sstable.Open(vfs.OS{}, dir, d)
		if err != nil {
			return err
		}
		got += int(r.Statistics().Stats.Rows)
		r.Close()
	}
	if got != want {
		return fmt.Errorf("the SSTables of %s have %d rows, not %d", n.addr, got, want)
	}
	return nil
}

// perRow returns the microseconds that a row adds to an operation.
func (r *wholeRing) perRow(operation string, size int) float64 {
	return (median(r.took[wholeCase{operation, size}]) - median(r.took[wholeCase{operation, 0}])) * 1e6 / float64(size)
}

// printWhole prints the table of results. It has no ratio for a cost that is lost in the scatter of the empty case.
func printWhole(rings []*wholeRing) {
	ratio := func(a, b float64) string {
		if min(a, b) <= 0 {
			return "-"
		}
		return fmt.Sprintf("%.2f", a/b)
	}
	_, small, large := wholeSizes()
	const line = "%-8s %-12s %13s %13s %13s %8s\n"
	fmt.Printf("\nCPU time of all nodes, in µs for a row, less that of the empty table\n\n"+line,
		"", "", "empty, s", fmt.Sprint(small, " rows"), fmt.Sprint(large, " rows"), "growth")
	for _, operation := range []string{"replay", "join", "repair"} {
		var few, many []float64
		for i, r := range rings {
			few, many = append(few, r.perRow(operation, small)), append(many, r.perRow(operation, large))
			fmt.Printf("%-8s %-12s %13.2f %13.2f %13.2f %8s\n", operation, r.name, median(r.took[wholeCase{operation, 0}]), few[i], many[i], ratio(many[i], few[i]))
		}
		if len(rings) > 1 {
			fmt.Printf(line, operation, "÷ cassandra", "", ratio(few[0], few[1]), ratio(many[0], many[1]), "")
		}
	}
}
