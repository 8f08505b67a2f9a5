package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// rewriteYAML lifts the throttles of Helenus.
const rewriteYAML = "compaction_throughput: 0MiB/s\nstream_throughput_outbound: 0MiB/s\nauto_snapshot: false\n"

// A table of the benchmark is written in rewriteInputs flushes, and in batches of rewriteBatch rows.
const rewriteInputs, rewriteBatch = 4, 20

// rewriteShape is a table whose rows are rewritten.
type rewriteShape struct {
	name, columns, names string
	rows                 int
	values               func(i int) []any
}

// rewriteShapes returns the tables. Each SSTable of the time series has a part of each partition. In the other tables, every twentieth
// row takes an earlier key. Half of those keys are in use, so one row in forty replaces another.
func rewriteShapes() []rewriteShape {
	words := shortTexts(1<<16, 2, 5)
	draw := func(i, column int) uint64 { return rand.NewPCG(uint64(i), uint64(column)).Uint64() }
	text := func(i, column int) any { return words[draw(i, column)%uint64(len(words))] }
	key := func(i int) int {
		if i%20 == 19 {
			return i / 2
		}
		return i
	}
	const sensors = 1000
	return []rewriteShape{
		{"small", "k bigint PRIMARY KEY, n int, v text", "k, n, v", 2 * *rows, func(i int) []any { return []any{key(i), i % 1000, text(i, 0)} }},
		{"series", "k int, at timestamp, v double, PRIMARY KEY (k, at)", "k, at, v", 4 * *rows, func(i int) []any {
			return []any{i % sensors, time.Unix(1_700_000_000+int64(i/sensors), 0), float64(draw(i, 0)%4000) / 100}
		}},
		{"texts", "k bigint PRIMARY KEY, a text, b text, c text, d text, e text, f text, g text, h text, i text, j text", "k, a, b, c, d, e, f, g, h, i, j",
			*rows, func(i int) []any {
				values := []any{key(i)}
				for column := range 10 {
					values = append(values, text(i, column))
				}
				return values
			}},
	}
}

func (x rewriteShape) create(t *target) error {
	return t.define(createKeyspace(keyspace),
		fmt.Sprintf("CREATE TABLE %s.%s (%s) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}", keyspace, x.name, x.columns))
}

// rewriteRun measures the work that reads or writes whole SSTables. Its targets are this program, the earlier one, and Cassandra.
type rewriteRun struct {
	programs []string
	dir      string
	targets  []*target
	// took holds the processor times of each kind of work, by the index of the target.
	took map[string][][]time.Duration
}

// runRewrites gives the same SSTables to all servers, and prints the processor time that each needs for a row.
func runRewrites(bin, dir string) error {
	r := &rewriteRun{programs: []string{bin, *rewrites}, dir: dir}
	for i, name := range []string{"helenus", "before"} {
		t, err := launchHelenus(name, r.programs[i], dir, rewriteYAML)
		if err != nil {
			return err
		}
		defer t.stop()
		r.targets = append(r.targets, t)
	}
	if cassandra, why := launchCassandra("compaction_throughput: 0MiB/s\n"); cassandra != nil {
		defer cassandra.stop()
		r.targets = append(r.targets, cassandra)
	} else {
		fmt.Printf("Cassandra is absent: %s\n", why)
	}
	for _, t := range r.targets {
		var err error
		if t.driver, err = t.connect(); err != nil {
			return err
		}
		defer t.driver.Close()
	}
	fmt.Printf("%-24s %9s %9s %9s %9s %11s\n", "CPU ns/row", "helenus", "before", "cassandra", "÷ before", "÷ cassandra")
	for _, x := range rewriteShapes() {
		if !wanted(x.name) {
			continue
		}
		r.took = map[string][][]time.Duration{}
		for _, step := range []func(rewriteShape) error{r.flush, r.compact, r.verify, r.spread} {
			if err := step(x); err != nil {
				return fmt.Errorf("%s: %w", x.name, err)
			}
		}
		r.print(x)
	}
	return nil
}

// note runs some work, and records the processor time that it costs the processes of the i-th target.
func (r *rewriteRun) note(kind string, i int, pids []int, work func() error) error {
	if err := new(target).awaitRest([]*target{{pids: pids}}); err != nil {
		return err
	}
	before, first := cpu(pids)
	err := work()
	after, second := cpu(pids)
	if r.took[kind] == nil {
		r.took[kind] = make([][]time.Duration, len(r.targets))
	}
	r.took[kind][i] = append(r.took[kind][i], after-before)
	return errors.Join(first, err, second)
}

// flush writes the rows to both versions of Helenus, and keeps the SSTables of the earlier one for all later steps.
func (r *rewriteRun) flush(x rewriteShape) error {
	insert := fmt.Sprintf("INSERT INTO %s.%s (%s) VALUES (?%s) USING TIMESTAMP ?", keyspace, x.name, x.names, strings.Repeat(", ?", strings.Count(x.names, ",")))
	batch := "BEGIN UNLOGGED BATCH " + strings.Repeat(insert+"; ", rewriteBatch) + "APPLY BATCH"
	for _, t := range r.targets {
		if err := x.create(t); err != nil {
			return err
		}
	}
	batches := x.rows / rewriteInputs / rewriteBatch
	for part := range rewriteInputs {
		for i, t := range r.targets[:2] {
			err := t.fill(batches, batch, func(n int) (values []any) {
				for row := range rewriteBatch {
					row += (part*batches + n) * rewriteBatch
					values = append(append(values, x.values(row)...), 1_700_000_000_000_000+int64(row)*97)
				}
				return values
			})
			if err != nil {
				return err
			}
			if err := r.note("flush", i, t.pids, func() error { return t.nodetool("flush", keyspace, x.name) }); err != nil {
				return err
			}
		}
	}
	for i, parts := range r.took["flush"][:2] {
		var sum time.Duration
		for _, d := range parts {
			sum += d
		}
		r.took["flush"][i] = []time.Duration{sum}
	}
	kept := filepath.Join(r.dir, x.name)
	if err := os.Mkdir(kept, 0o700); err != nil {
		return err
	}
	return linkSSTables(x.folder(r.targets[1]), kept)
}

// folder returns the folder of the table on a server.
func (x rewriteShape) folder(t *target) string {
	folders, _ := filepath.Glob(filepath.Join(t.data, keyspace, x.name+"-*")) // the pattern is valid
	return strings.Join(folders, "")
}

// linkSSTables gives a folder the files of another's SSTables, as far as Cassandra knows their kinds.
func linkSSTables(from, to string) error {
	files, err := filepath.Glob(filepath.Join(from, "*-big-*"))
	if len(files) == 0 {
		return fmt.Errorf("%q has no SSTables", from)
	}
	for _, file := range files {
		if !strings.HasSuffix(file, "-Checksums.db") {
			err = errors.Join(err, os.Link(file, filepath.Join(to, filepath.Base(file))))
		}
	}
	return err
}

// load replaces the table's rows on some nodes of one cluster by the SSTables of a folder. The option says what the import checks.
// The files are staged in dir.
func (x rewriteShape) load(dir, from, option string, nodes ...*target) error {
	if err := nodes[0].define("TRUNCATE " + keyspace + "." + x.name); err != nil {
		return err
	}
	for _, t := range nodes {
		staged, err := os.MkdirTemp(dir, "staged")
		if err != nil {
			return err
		}
		staged = filepath.Join(staged, keyspace, x.name) // Cassandra ignores a folder with other names
		if err := errors.Join(os.MkdirAll(staged, 0o700), linkSSTables(from, staged), t.nodetool("import", option, keyspace, x.name, staged)); err != nil {
			return err
		}
	}
	return nil
}

// warmRounds is the number of compactions of each table that Cassandra gets for its JIT compiler.
const warmRounds = 3

// compact measures major compactions. A call of nodetool costs Cassandra time of its own, which print subtracts.
func (r *rewriteRun) compact(x rewriteShape) error {
	for round := -warmRounds; round < *rounds; round++ {
		for i, t := range r.targets {
			kind, compact := "compaction", func() error { return t.nodetool("compact", keyspace, x.name) }
			if round < 0 {
				if kind = "warm-up"; t.name != "cassandra" {
					continue
				}
			}
			if err := errors.Join(x.load(r.dir, filepath.Join(r.dir, x.name), "--quick", t), r.note(kind, i, t.pids, compact)); err != nil {
				return err
			}
		}
	}
	return nil
}

// verify lets Cassandra check the SSTable that Helenus has written, and compares the number of its rows with that of Cassandra's own
// output. It then measures a call of nodetool that finds nothing to compact.
func (r *rewriteRun) verify(x rewriteShape) error {
	t := r.targets[len(r.targets)-1]
	if t.name != "cassandra" {
		return nil
	}
	want, err := x.count(t)
	if err := errors.Join(err, x.load(r.dir, x.folder(r.targets[0]), "--extended-verify", t)); err != nil {
		return err
	}
	got, err := x.count(t)
	if err == nil && (got != want || got == 0) {
		return fmt.Errorf("the SSTable of Helenus has %d rows, and that of Cassandra %d", got, want)
	}
	return errors.Join(err, t.define("TRUNCATE "+keyspace+"."+x.name),
		r.note("call", len(r.targets)-1, t.pids, func() error { return t.nodetool("compact", keyspace, x.name) }))
}

func (x rewriteShape) count(t *target) (n int, err error) {
	it := t.driver.Query("SELECT k FROM " + keyspace + "." + x.name).Iter()
	for key := int64(0); it.Scan(&key); {
		n++
	}
	return n, it.Close()
}

// spread measures the work of a ring, in both versions of Helenus.
func (r *rewriteRun) spread(x rewriteShape) error {
	return errors.Join(r.pair(x, 0), r.pair(x, 1))
}

// pair lets a second node take half of the rows, which the first one sends and then cleans up. Then both get all rows, and a repair
// compares them.
func (r *rewriteRun) pair(x rewriteShape, i int) error {
	dir, err := os.MkdirTemp(r.dir, "ring")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var nodes []*target
	defer func() {
		for _, t := range nodes {
			t.stop()
		}
	}()
	join := func() error {
		host := ringHost(i, len(nodes)+1)
		t, err := ringHelenus(r.programs[i], dir, host, ringHost(i, 1), rewriteYAML)
		if err != nil {
			return err
		}
		nodes = append(nodes, t)
		return nil
	}
	if err := join(); err != nil {
		return err
	}
	first, inputs := nodes[0], filepath.Join(r.dir, x.name)
	if first.driver, err = first.connect(unaware); err != nil {
		return err
	}
	defer first.driver.Close()
	if err := errors.Join(x.create(first), x.load(r.dir, inputs, "--quick", first)); err != nil {
		return err
	}
	// The first node cleans up by itself, so the two kinds of work cannot be told apart. The command waits for that cleanup.
	err = r.note("stream, cleanup", i, first.pids, func() error { return errors.Join(join(), first.nodetool("cleanup", keyspace, x.name)) })
	if err != nil {
		return err
	}
	return errors.Join(
		first.define("DROP KEYSPACE "+keyspace, "CREATE KEYSPACE "+keyspace+" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}"),
		x.create(first),
		x.load(r.dir, inputs, "--quick", nodes...),
		r.note("repair", i, nodes[1].pids, func() error { return first.nodetool("repair", "--full", keyspace, x.name) }))
}

// unaware keeps the driver from following the ring, for which it would close its connections.
func unaware(c *gocql.ClusterConfig) {
	c.Events.DisableTopologyEvents, c.Events.DisableNodeStatusEvents = true, true
}

// print prints the medians, divided by the rows that were written to the table.
func (r *rewriteRun) print(x rewriteShape) {
	for _, kind := range []string{"compaction", "flush", "stream, cleanup", "repair"} {
		cells := []any{x.name + " " + kind, "", "", "", "", ""}
		var own float64
		for i, list := range r.took[kind] {
			if len(list) == 0 {
				continue
			}
			took := slices.Sorted(slices.Values(list))[len(list)/2]
			if r.targets[i].name == "cassandra" {
				took -= r.took["call"][i][0]
			}
			each := float64(took.Nanoseconds()) / float64(x.rows)
			if cells[1+i] = fmt.Sprintf("%.0f", each); i == 0 {
				own = each
			} else {
				cells[3+i] = fmt.Sprintf("%.2f", own/each)
			}
		}
		fmt.Printf("%-24s %9s %9s %9s %9s %11s\n", cells...)
	}
}
