// Command bench measures Helenus, a minimal server called the floor and, if Java and Maven are installed, a real
// Cassandra under the same load in one run. It prints ratios, since absolute figures vary too much between runs and
// machines.
//
//	go run ./bench [-ring] [-rounds 3] [-seconds 8] [-warmup 60] [-rows N] [-memtable MIB] [-json FILE] HELENUS
//
// With -ring each system runs on three nodes with replication factor 3 and is used at QUORUM. The output then also has
// the processor time that Helenus nodes spend on messages to each other.
//
// -shapes, -scans, -index, -sizes, -dense, -upkeep, -far, -transfers, -burst, -feed, -tombstones, -cores, -serial, -durable, -paired, -rewrites, -whole and -instructions select the other measurements of README.md.
//
// The servers take turns within each round, so that changes in the machine's speed affect them all. Each figure is the
// median of the rounds. One node and -sizes end with a profile: what each microsecond is spent on.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

var (
	rounds  = flag.Int("rounds", 3, "number of rounds; each measures all servers")
	seconds = flag.Int("seconds", 8, "duration of each measurement in seconds")
	warmup  = flag.Int("warmup", 60, "seconds of load before the first measurement of Cassandra, for its JIT compiler")
	report  = flag.String("json", "", "file to write the results to, as JSON")
	skip    = flag.Bool("no-cassandra", false, "do not measure Cassandra")
	rows    = flag.Int("rows", 100_000, "number of rows to write and read")
	ring    = flag.Bool("ring", false, "measure clusters of three nodes")
	double  = flag.String("double", "", "with -grow: double a ring of six nodes that hold so many MiB of rows, beside this earlier program")
	grow    = flag.Int("grow", 0, "measure adding a fourth node to three that each hold so many MiB")
	far     = flag.Int("far", 0, "measure rings of so many nodes with a delay between them")
	bank    = flag.Int("transfers", 0, "measure transactions on so many nodes, beside Cassandra 6.0")
	value   = flag.Int("value", 100, "bytes of a value")
	scans   = flag.Bool("scans", false, "measure reads of many rows")
	only    = flag.String("only", "", "the names of the loads, shapes, scans, indexes, servers of -upkeep or compaction strategies to measure, with commas between")
	sizes   = flag.String("sizes", "", "measure tables of so many rows, such as 1e5,1e6,1e7")
	limit   = flag.Int("memory", 4096, "memory_limit in MiB for -sizes and -dense")
	dense   = flag.Float64("dense", 0, "measure nodes on a slow disk whose data are so many times -memory")
	writing = flag.Duration("writing", time.Minute, "with -dense: how long each server is written to with each compaction strategy")
	rate    = flag.Int("rate", 6000, "with -dense: the writes a second; with -upkeep: the requests a second")
	upkeep  = flag.Duration("upkeep", 0, "measure each server for so long through a compaction, a repair and a backup")
	caches  = flag.Int("caches", 128, "with -upkeep: the MiB that a node's cache and the system's hold together; each node has ten times as much data")
	burst   = flag.Int("burst", 0, "offer ten times the peak load for so many seconds")
	cores   = flag.Bool("cores", false, "measure with 1, 2, 4 and more cores")
	serial  = flag.Bool("serial", false, "measure the work that only one core can do, and how one connection uses two cores")
	shaped  = flag.Bool("shapes", false, "measure many shapes of work, each also at ten times its size")
	indexes = flag.Bool("index", false, "measure indexes and vector searches")
	python  = flag.String("python", "", "with -index: a Python that has the packages of index.sh, for embeddings and faiss; with -tombstones: one that has the driver")
	lucene  = flag.String("lucene", "", "with -index: a folder with the jars of Lucene; without it the ranking of texts has no rival")
	encrypt = flag.Bool("encrypt", false, "encrypt the files of Helenus at rest; -before with the same program then shows what that costs")
	before  = flag.String("before", "", "an earlier build of Helenus to measure in the same rounds as one node, or with -scans, -far, -neighbours, -upkeep or -ring; with -index or -dense it replaces Cassandra")

	durable    = flag.Bool("durable", false, "compare the default of commitlog_sync with periodic and with Cassandra; -only chooses among node, ring, syncs and chores")
	counted    = flag.Bool("instructions", false, "count the instructions of requests with valgrind, and hold them to their budget")
	paired     = flag.String("paired", "", "earlier builds, with commas between, to compare with in paired rounds on one node, or with -ring on three")
	light      = flag.Int("light", 0, "with -paired: send only so many requests a second, and count the wake-ups of threads")
	rewrites   = flag.String("rewrites", "", "measure compactions, flushes, cleanups, streams and repairs beside this earlier program")
	whole      = flag.Int("whole", 0, "measure a replay, a join and a full repair beside Cassandra, with so many rows and with ten times as many")
	guide      = flag.String("guide", "", "write the profile for a profile-guided build to this file")
	neighbours = flag.Int("neighbours", 0, "measure a light client beside floods, on 1 or 3 nodes")
	tombstones = flag.Int("tombstones", 0, "measure the read of a row behind so many tombstones, on three nodes")
	driverJars = flag.String("driver-jars", "", "with -tombstones: a folder with the jars of the Java driver")
	feedRate   = flag.Int("feed", 0, "measure a change feed on three nodes, with so many writes a second")
	// With little memory for memtables, both servers flush and compact during the measurement; the size of their data
	// is compared afterwards.
	memtable = flag.Int("memtable", 0, "memory for memtables in MiB, for both servers; 0 means their defaults")
)

// figures are the results of one measurement, or the medians of several.
type figures struct {
	PerSecond float64 `json:"operations_per_second"`
	P50       float64 `json:"p50_us"`
	P99       float64 `json:"p99_us"`
	P999      float64 `json:"p999_us"`
	CPU       float64 `json:"server_cpu_us_per_operation"`
	RSS       float64 `json:"rss_mib"`

	operations, rows int64
}

// target is a server under load.
type target struct {
	name, addr, admin string
	pids              []int         // one per node
	ready             time.Duration // from exec to the first accepted connection
	idleRSS           float64       // MiB, just after the start
	stop              func()
	driver            *gocql.Session // nil until a load needs it
	got               map[string][]figures
	// nodetool runs a nodetool command on the server; data is the folder of its SSTables.
	nodetool func(args ...string) error
	data     string
	space    float64 // MiB of the load's SSTables after a major compaction
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	if *report != "" && (*counted || *durable || *scans || *shaped || *indexes || *cores || *serial || *sizes+*paired+*rewrites+*guide != "" || *dense > 0 || *upkeep > 0 || *neighbours+*tombstones+*feedRate+*burst+*grow+*far+*bank+*whole > 0) {
		log.Print("bench: -json has no effect: only one node and -ring write it")
	}
	if *light > 0 && *paired == "" {
		log.Fatal("bench: -light needs -paired")
	}
	if err := run(flag.Arg(0)); err != nil {
		log.Fatal("bench: ", err)
	}
}

// asText marks a workload of unprepared statements, byDriver one that gocql sends.
const asText, byDriver = "-text", "-gocql"

var workloads = []string{"write", "read", "mixed"}

func run(bin string) error {
	bin, err := filepath.Abs(bin)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "helenus-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	// Go compiles pprof at its first use. During a measurement, the load would be over before the profile begins.
	if err := try(exec.Command("go", "tool", "-n", "pprof")); err != nil {
		return err
	}
	if *grow > 0 && *double != "" {
		return runDouble(bin, *double)
	}
	if *grow > 0 {
		return runGrow(bin)
	}
	switch {
	case *durable:
		return runDurable(bin, dir)
	case *paired != "":
		return runPaired(bin, dir)
	case *rewrites != "":
		return runRewrites(bin, dir)
	case *whole > 0:
		return runWhole(bin, dir)
	case *guide != "":
		return runGuide(bin, dir)
	case *counted:
		return runInstructions(bin, dir)
	case *neighbours > 0:
		return runNeighbours(bin, dir, *neighbours)
	case *tombstones > 0:
		return runTombstones(bin, dir, *tombstones)
	case *far > 0:
		return runFar(bin, dir)
	case *bank > 0:
		return runTransfers(bin, dir, *bank)
	case *feedRate > 0:
		return runFeed(bin, dir)
	case *ring:
		return runRings(bin, dir)
	case *sizes != "":
		return runSizes(bin, dir)
	case *dense > 0:
		return runDense(bin, dir)
	case *upkeep > 0:
		return runUpkeep(bin, dir)
	case *burst > 0:
		return runBurst(bin, dir)
	case *indexes:
		return runIndexes(bin, dir)
	case *shaped:
		return runShapes(bin, dir)
	case *serial:
		return runSerial(bin, dir)
	case *cores:
		return runCores(bin, dir)
	}
	floor, err := launch("floor", dir, bin, "bench", "floor")
	if err != nil {
		return err
	}
	defer floor.stop()
	helenus, err := launchHelenus("helenus", bin, dir, memtables()+withFunctions)
	if err != nil {
		return err
	}
	defer helenus.stop()
	targets := []*target{floor, helenus}
	if *before != "" {
		earlier, err := launchHelenus("before", *before, dir, memtables())
		if err != nil {
			return err
		}
		defer earlier.stop()
		targets = append(targets, earlier)
	}
	if *scans {
		return runScans(targets[1:], bin, dir)
	}
	workloads = slices.Concat([]string{"write" + byDriver, "read" + byDriver, "mixed" + byDriver}, workloads, []string{"write" + asText, "read" + asText})
	workloads = slices.DeleteFunc(workloads, func(w string) bool { return !wanted(w) })
	if cassandra, why := launchCassandra(""); cassandra != nil {
		defer cassandra.stop()
		targets = append(targets, cassandra)
		for _, w := range []string{"write", "mixed", "mixed" + byDriver} {
			if _, err := cassandra.measure(bin, dir, w, *warmup/3); err != nil {
				return err
			}
		}
	} else {
		fmt.Printf("Cassandra is absent: %s\n", why)
	}
	if err := takeTurns(targets, bin, dir); err != nil {
		return err
	}
	if *memtable > 0 {
		for _, t := range targets[1:] {
			if err := t.compact(); err != nil {
				return err
			}
		}
	}
	print(targets)
	var columns []spending
	for _, w := range workloads {
		c, err := helenus.profiled(w, dir, partOf, func() (figures, error) { return helenus.measure(bin, dir, w, *seconds) })
		if err != nil {
			return err
		}
		columns = append(columns, c)
	}
	printSpending(columns)
	return write(targets)
}

// takeTurns measures all servers, one round after the other.
func takeTurns(targets []*target, bin, dir string) error {
	for round := range *rounds {
		for _, w := range workloads {
			for _, t := range targets {
				if err := t.awaitRest(targets); err != nil {
					return err
				}
				f, err := t.measure(bin, dir, w, *seconds)
				if err != nil {
					return err
				}
				fmt.Fprintf(os.Stderr, "round %d %-11s %-9s %8.0f op/s  p99 %6.0f us  CPU %6.1f us/op  RSS %6.0f MiB\n",
					round+1, w, t.name, f.PerSecond, f.P99, f.CPU, f.RSS)
				t.got[w] = append(t.got[w], f)
			}
		}
	}
	return nil
}

// keyspace is the keyspace of the load's table.
const keyspace = "bench"

// adminPort is the port on which the newest Helenus serves nodetool.
var adminPort = 17198

// memtables returns the lines of cassandra.yaml that limit the memory of memtables.
func memtables() string {
	if *memtable == 0 {
		return ""
	}
	return fmt.Sprintf("memtable_heap_space: %dMiB\nmemtable_offheap_space: 1MiB\n", *memtable)
}

// try runs a command. The error includes the command's output.
func try(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, out)
	}
	return nil
}

// compact merges the load's data into one SSTable and measures its size.
func (t *target) compact() error {
	for _, verb := range []string{"flush", "compact"} {
		if err := t.nodetool(verb, keyspace); err != nil {
			return err
		}
	}
	time.Sleep(2 * time.Second) // time to delete the SSTables that were merged
	var bytes int64
	err := filepath.WalkDir(t.data, func(path string, d os.DirEntry, err error) error {
		if errors.Is(err, os.ErrNotExist) {
			return nil // an SSTable that was merged is being deleted
		}
		if err != nil || d.IsDir() || !strings.Contains(path, "/"+keyspace+"/") {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		if err == nil {
			bytes += info.Size()
		}
		return err
	})
	t.space = float64(bytes) / (1 << 20)
	return err
}

// launchHelenus starts a node with some lines of cassandra.yaml.
func launchHelenus(name, bin, dir, yaml string) (*target, error) {
	config, data := filepath.Join(dir, name+".yaml"), filepath.Join(dir, name)
	if *encrypt && name != "before" {
		key := filepath.Join(dir, name+".key")
		if err := try(exec.Command(bin, "keygen", key)); err != nil {
			return nil, err
		}
		yaml += "\nencryption_at_rest: {keys: [{file: " + strconv.Quote(key) + "}]}\n"
	}
	if err := os.WriteFile(config, []byte(yaml), 0o600); err != nil {
		return nil, err
	}
	adminPort++
	port := strconv.Itoa(adminPort)
	t, err := launch(name, dir, bin, "start", "--port", "0", "--data-dir", data, "--config", config, "--admin-port", port)
	if err != nil {
		return nil, err
	}
	t.data, t.admin = data, "127.0.0.1:"+port
	t.nodetool = func(args ...string) error {
		return try(exec.Command(bin, append([]string{"nodetool", "-p", port}, args...)...))
	}
	return t, nil
}

// launch starts Helenus or the floor and waits until clients can connect.
func launch(name, dir, bin string, args ...string) (*target, error) {
	ready := filepath.Join(dir, name+".ready")
	_ = os.Remove(ready) // an earlier run under this name may have left it
	cmd := exec.Command(bin, append(args, "--ready-file", ready)...)
	out, err := os.Create(filepath.Join(dir, name+".log"))
	if err != nil {
		return nil, err
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	for time.Since(began) < time.Minute {
		if b, err := os.ReadFile(ready); err == nil {
			t := &target{name: name, addr: strings.TrimSpace(string(b)), pids: []int{cmd.Process.Pid}, ready: time.Since(began), got: map[string][]figures{}}
			t.stop = func() {
				_ = cmd.Process.Signal(syscall.SIGTERM)
				_ = cmd.Wait()
			}
			time.Sleep(time.Second)
			t.idleRSS, err = rss(t.pids)
			return t, err
		}
		time.Sleep(time.Millisecond)
	}
	_ = cmd.Process.Kill()
	text, _ := os.ReadFile(out.Name())
	return nil, fmt.Errorf("%s is not ready:\n%s", name, text)
}

// launchCassandra starts the Cassandra that the judge uses, with a larger heap. If it cannot, it returns the reason.
func launchCassandra(yaml string) (*target, string) {
	if *skip {
		return nil, "left out"
	}
	script, err := filepath.Abs(filepath.Join("oracle", "cassandra"))
	if err != nil {
		return nil, err.Error()
	}
	call := func(args ...string) (string, error) {
		cmd := exec.Command(script, args...)
		cmd.Env = append(os.Environ(), "JUDGE_HEAP=4096M", "JUDGE_HOST=127.0.8.2", "JUDGE_YAML="+memtables()+yaml)
		out, err := cmd.Output()
		if ee, ok := errors.AsType[*exec.ExitError](err); ok {
			return "", fmt.Errorf("%s", strings.TrimSpace(string(ee.Stderr)))
		}
		return strings.TrimSpace(string(out)), err
	}
	began := time.Now()
	if _, err := call("clean"); err != nil {
		return nil, err.Error()
	}
	if _, err := call("start"); err != nil {
		return nil, err.Error()
	}
	ready := time.Since(began)
	stop := func() { _, _ = call("clean") }
	addr, err := call("address")
	if err == nil {
		var pid int
		var text string
		if text, err = call("pid"); err == nil {
			pid, err = strconv.Atoi(text)
		}
		if err == nil {
			t := &target{name: "cassandra", addr: addr, pids: []int{pid}, ready: ready, stop: stop, got: map[string][]figures{}}
			t.nodetool = func(args ...string) error {
				port, err := call("jmx")
				if err == nil {
					_, err = call(append([]string{"java", "org.apache.cassandra.tools.NodeTool", "-h", "127.0.0.1", "-p", port}, args...)...)
				}
				return err
			}
			if t.data, err = call("data"); err == nil {
				t.idleRSS, err = rss(t.pids)
			}
			if err == nil {
				return t, ""
			}
		}
	}
	stop()
	return nil, err.Error()
}

// measure loads a server with 64 workers on 4 connections and measures its processor time.
func (t *target) measure(bin, dir, workload string, seconds int) (figures, error) {
	if verb, ok := strings.CutSuffix(workload, byDriver); ok {
		return t.clustered(verb, time.Duration(seconds)*time.Second)
	}
	verb, text := strings.CutSuffix(workload, asText)
	fill := verb != "write" && t.got[verb] == nil && t.name != "floor"
	return t.load(bin, dir, verb, seconds, fmt.Sprint("--unprepared=", text), fmt.Sprint("--fill=", fill))
}

// load runs a workload of helenus bench. flags replace the defaults.
func (t *target) load(bin, dir, workload string, seconds int, flags ...string) (f figures, err error) {
	out := filepath.Join(dir, "report.json")
	args := []string{"bench", workload, "--addr", t.addr, "--workers", "64", "--connections", "4", "--value", strconv.Itoa(*value),
		"--rows", strconv.Itoa(*rows), "--quiet", "--duration", strconv.Itoa(seconds) + "s", "--json", out}
	if *ring {
		args = append(args, "--consistency", "QUORUM")
	}
	args = append(args, flags...)
	before, err := cpu(t.pids)
	if err != nil {
		return f, err
	}
	if b, err := exec.Command(bin, args...).CombinedOutput(); err != nil {
		return f, fmt.Errorf("%s on %s: %w\n%s", workload, t.name, err, b)
	}
	after, err := cpu(t.pids)
	if err != nil {
		return f, err
	}
	b, err := os.ReadFile(out)
	if err != nil {
		return f, err
	}
	var r struct {
		Operations, Errors, Rows int64
		First                    string  `json:"first_error"`
		PerSecond                float64 `json:"operations_per_second"`
		P50                      float64 `json:"p50_us"`
		P99                      float64 `json:"p99_us"`
		P999                     float64 `json:"p999_us"`
		Filled                   int64   `json:"filled"`
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return f, err
	}
	if r.Errors > 0 {
		return f, fmt.Errorf("%s on %s: %d errors: %s", workload, t.name, r.Errors, r.First)
	}
	f = figures{PerSecond: r.PerSecond, P50: r.P50, P99: r.P99, P999: r.P999, operations: r.Operations + r.Filled, rows: r.Rows}
	f.CPU = (after - before).Seconds() * 1e6 / float64(f.operations)
	f.RSS, err = rss(t.pids)
	return f, err
}

func median(list []float64) float64 { return slices.Sorted(slices.Values(list))[len(list)/2] }

func (t *target) median(workload string) figures { return medians(t.got[workload]) }

func medians(list []figures) figures {
	at := func(f func(figures) float64) float64 {
		var v []float64
		for _, x := range list {
			v = append(v, f(x))
		}
		return median(v)
	}
	return figures{
		at(func(f figures) float64 { return f.PerSecond }), at(func(f figures) float64 { return f.P50 }), at(func(f figures) float64 { return f.P99 }),
		at(func(f figures) float64 { return f.P999 }), at(func(f figures) float64 { return f.CPU }), at(func(f figures) float64 { return f.RSS }), 0, 0,
	}
}

func print(targets []*target) {
	level := "consistency ONE"
	if *ring {
		level = "three nodes, QUORUM of 3"
	}
	fmt.Printf("\n64 workers on 4 connections, %d-byte values, %s, median of %d rounds of %d s\n\n", *value, level, *rounds, *seconds)
	fmt.Println("workload    server        op/s   p50 us   p99 us  p99.9 us  CPU us/op  RSS MiB")
	for _, w := range workloads {
		for _, t := range targets {
			f := t.median(w)
			fmt.Printf("%-11s %-10s %7.0f  %7.0f  %7.0f  %8.0f  %9.1f  %7.0f\n", w, t.name, f.PerSecond, f.P50, f.P99, f.P999, f.CPU, f.RSS)
		}
	}
	fmt.Println("\nserver      ready ms  idle RSS MiB")
	for _, t := range targets {
		fmt.Printf("%-10s  %8d  %12.1f\n", t.name, t.ready.Milliseconds(), t.idleRSS)
	}
	if *memtable > 0 {
		fmt.Printf("\n%d MiB for memtables, %d rows; tables after a major compaction:\n", *memtable, *rows)
		for _, t := range targets[1:] {
			fmt.Printf("%-10s  %8.1f MiB\n", t.name, t.space)
		}
	}
	by := map[string]*target{}
	for _, t := range targets {
		by[t.name] = t
	}
	for _, w := range workloads {
		h := by["helenus"].median(w)
		against := func(name string, f figures) {
			fmt.Printf("\n%-11s against %-10s op/s %.2fx, p99 %.2fx, CPU %.2fx", w, name+":", h.PerSecond/f.PerSecond, h.P99/f.P99, h.CPU/f.CPU)
		}
		for _, t := range targets {
			if t.name != "helenus" {
				against(t.name, t.median(w))
			}
		}
		if prepared, ok := strings.CutSuffix(w, asText); ok {
			against("prepared", by["helenus"].median(prepared))
		}
	}
	fmt.Println()
}

// write writes the medians to the file that -json names.
func write(targets []*target) error {
	if *report == "" {
		return nil
	}
	type server struct {
		ReadyMs   int64              `json:"ready_ms"`
		IdleRSS   float64            `json:"idle_rss_mib"`
		Workloads map[string]figures `json:"workloads"`
	}
	all := map[string]server{}
	for _, t := range targets {
		s := server{t.ready.Milliseconds(), t.idleRSS, map[string]figures{}}
		for _, w := range workloads {
			s.Workloads[w] = t.median(w)
		}
		all[t.name] = s
	}
	b, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(*report, append(b, '\n'), 0o644)
}
