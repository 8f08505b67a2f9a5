package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// denseRun measures nodes whose data are many times their memory, on a slow disk.
type denseRun struct {
	indexRun
	disks map[*target]*slowDisk
	// missed names the figures in which Helenus falls short of its aim.
	missed []string
	// spent says, for each kind of read, where Helenus spends its processor time.
	spent   []spending
	dir     string
	vectors *vectorSet
}

const (
	diskLatency = time.Millisecond
	// denseValue is the bytes of a value, sliceRows the rows of a wide partition, and sliced those that a slice reads.
	denseValue, sliceRows, sliced = 1000, 1000, 20
	// inKeys is the number of keys of an IN, and denseWorkers the number of reads under way.
	inKeys, denseWorkers = 10, 8
	// vectorBytes is about what a row with a vector takes on disk, with its indexes.
	vectorBytes = 1300
	// Reads on a slow disk may take long, and so may writes while their compactions catch up.
	denseSettings = "read_request_timeout: 120s\n" + indexSettings
)

func runDense(bin, dir string) (err error) {
	*memtable = *limit / 4 // Helenus's own share. The size of a flush decides how often data are written again.
	r := &denseRun{disks: map[*target]*slowDisk{}, dir: dir}
	rival, programs := "Cassandra", map[string]string{"helenus": bin}
	if *before != "" {
		rival, programs["before"] = "before", *before
	}
	for _, name := range []string{"helenus", strings.ToLower(rival)} {
		data := filepath.Join(dir, name)
		disk, failed := mountSlowDisk(data)
		if failed != nil {
			return fmt.Errorf("the slow disk needs FUSE: %w", failed)
		}
		defer func() { err = errors.Join(err, disk.unmount()) }()
		var t *target
		if program := programs[name]; program != "" {
			yaml := fmt.Sprintf("memory_limit: %dMiB\ncommitlog_directory: %s-log\n", *limit, data)
			if t, err = launchHelenus(name, program, dir, yaml+memtables()+denseSettings); err != nil {
				return err
			}
		} else if cassandra, why := launchCassandra("data_file_directories: [" + data + "]\n" + denseSettings); cassandra != nil {
			t = cassandra
		} else {
			fmt.Printf("Cassandra is absent: %s\n", why)
			break
		}
		defer t.stop()
		if t.driver, err = t.connect(); err != nil {
			return err
		}
		defer t.driver.Close()
		if err := t.define(createKeyspace(keyspace)); err != nil {
			return err
		}
		t.data, r.targets, r.disks[t] = disk.backing, append(r.targets, t), disk
	}
	fmt.Printf("memory_limit %d MiB, a disk that takes %v, the system's cache emptied every %v\n\n", *limit, diskLatency, evictEvery)
	fmt.Printf("%-44s %12s %12s %7s\n", "", "Helenus", rival, "ratio")
	if err := errors.Join(r.reads(), r.peak("while filling and reading")); err != nil {
		return err
	}
	for _, s := range strategies {
		if wanted(s.name) {
			if err := errors.Join(r.writes(s.name, s.options), r.peak("up to "+s.name)); err != nil {
				return err
			}
		}
	}
	if len(r.missed) > 0 {
		fmt.Printf("\nHelenus misses its aim in:\n  %s\n", strings.Join(r.missed, "\n  "))
	}
	return nil
}

// judge prints one figure for each server. It records a missed target if Helenus's figure is greater than share times Cassandra's figure.
func (r *denseRun) judge(name, unit string, values []float64, share float64) {
	if line(name, unit, values); len(values) == 2 && *before == "" && values[0] > share*values[1] {
		r.missed = append(r.missed, fmt.Sprintf("%s, %s: the ratio should be at most %.2f", name, unit, share))
	}
}

// peak prints the most resident memory that each server has had since its start.
func (r *denseRun) peak(when string) error {
	peaks, err := r.each(func(t *target) (float64, error) { return memoryOf(t.pids[0], "VmHWM:") })
	if err != nil {
		return err
	}
	if line("peak memory "+when, "MiB", peaks); peaks[0] > float64(*limit) {
		r.missed = append(r.missed, "peak memory "+when+": it should be within memory_limit")
	}
	return nil
}

// each returns a figure of each server.
func (r *denseRun) each(figure func(*target) (float64, error)) (values []float64, err error) {
	for _, t := range r.targets {
		v, err := figure(t)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.name, err)
		}
		values = append(values, v)
	}
	return values, nil
}

// stored returns the bytes of the tables whose names begin with a prefix.
func stored(t *target, prefix string) (sum float64, err error) {
	root := filepath.Join(t.data, keyspace)
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = d.Info()
		}
		if err == nil && !d.IsDir() && strings.HasPrefix(path, filepath.Join(root, prefix)) {
			sum += float64(info.Size())
		}
		if errors.Is(err, fs.ErrNotExist) { // an SSTable that was merged is being deleted
			return nil
		}
		return err
	})
	return sum, err
}

// settle flushes a server and waits for the end of its compactions and builds.
func (r *denseRun) settle(t *target) error {
	err := t.nodetool("flush", keyspace)
	for before := int64(-1); err == nil && before != r.disks[t].bytesWritten.Load(); time.Sleep(2 * time.Second) {
		before, err = r.disks[t].bytesWritten.Load(), r.awaitBuilds(t)
	}
	return err
}

// denseRead is a kind of read, with the table that it needs.
type denseRead struct {
	name, text string
	table      *denseTable
	rows       int
	values     func() []any
}

// mostDiskReads holds the aims for each kind of read that has one.
var mostDiskReads = map[string]float64{"point": 1.1, "in": 11, "term": 26, "vector": 100}

const leastRecall = 0.95

// denseTable is a table with the statement that fills it.
type denseTable struct {
	// define creates the table, and then its indexes.
	define []string
	insert string
	rows   int
	values func(i int) []any
}

// kinds returns the reads of tables that together have -dense times memory_limit.
func (r *denseRun) kinds() []denseRead {
	count := func(share float64, each, multiple int) int {
		return (int(*dense*share*float64(*limit<<20))/each/multiple + 1) * multiple
	}
	pool := noise(1 << 24)
	value := func() []byte { return pool[rand.IntN(len(pool)-denseValue):][:denseValue] }
	points := &denseTable{
		[]string{"CREATE TABLE bench.points (k int PRIMARY KEY, v blob)"},
		"INSERT INTO bench.points (k, v) VALUES (?, ?)", count(.4, denseValue, inKeys), func(i int) []any { return []any{i, value()} },
	}
	wide := &denseTable{
		[]string{"CREATE TABLE bench.wide (k int, c int, v blob, PRIMARY KEY (k, c))"},
		"INSERT INTO bench.wide (k, c, v) VALUES (?, ?, ?)", count(.3, denseValue, sliceRows),
		func(i int) []any { return []any{i / sliceRows, i % sliceRows, value()} },
	}
	terms := &denseTable{
		[]string{"CREATE TABLE bench.terms (k int PRIMARY KEY, few int, v blob)", "CREATE INDEX ON bench.terms (few) USING 'sai'"},
		"INSERT INTO bench.terms (k, few, v) VALUES (?, ?, ?)", count(.26, denseValue, found), func(i int) []any { return []any{i, i / found, value()} },
	}
	set := synthetic("vectors", count(.04, vectorBytes, nearest), 16)
	r.vectors = set
	vectors := &denseTable{
		[]string{"CREATE TABLE bench.vectors (k int PRIMARY KEY, v vector<float, 128>)", "CREATE INDEX ON bench.vectors (v) USING 'sai'"},
		"INSERT INTO bench.vectors (k, v) VALUES (?, ?)", len(set.base), func(i int) []any { return []any{i, set.base[i]} },
	}
	return []denseRead{
		{"point", "SELECT v FROM bench.points WHERE k = ?", points, 1, func() []any { return []any{rand.IntN(points.rows)} }},
		{"slice", fmt.Sprint("SELECT v FROM bench.wide WHERE k = ? AND c >= ? LIMIT ", sliced), wide, sliced, func() []any {
			return []any{rand.IntN(wide.rows / sliceRows), rand.IntN(sliceRows - sliced)}
		}},
		{"in", "SELECT v FROM bench.points WHERE k IN ?", points, inKeys, func() []any {
			keys := make([]int, inKeys)
			for i := range keys {
				keys[i] = rand.IntN(points.rows/inKeys)*inKeys + i
			}
			return []any{keys}
		}},
		{"term", "SELECT v FROM bench.terms WHERE few = ?", terms, found, func() []any { return []any{rand.IntN(terms.rows / found)} }},
		{"vector", fmt.Sprint("SELECT k FROM bench.vectors ORDER BY v ANN OF ? LIMIT ", nearest), vectors, nearest, func() []any {
			return []any{set.queries[rand.IntN(len(set.queries))]}
		}},
	}
}

// reads fills the tables on a quick disk, and then measures each kind of read on the slow one.
func (r *denseRun) reads() error {
	kinds := slices.DeleteFunc(r.kinds(), func(q denseRead) bool { return !wanted(q.name) })
	if err := r.fillAll(kinds); err != nil {
		return err
	}
	sizes, err := r.each(func(t *target) (float64, error) {
		r.disks[t].latency.Store(int64(diskLatency))
		n, err := stored(t, "")
		return n / float64(*limit<<20), err
	})
	if err != nil {
		return err
	}
	line("data", "times memory_limit", sizes)
	for _, q := range kinds {
		if err := r.read(q); err != nil {
			return err
		}
	}
	if len(r.spent) > 0 {
		printSpending(r.spent)
		fmt.Println()
	}
	return nil
}

// fillAll fills the tables of all servers. The vectors come first, because Cassandra then builds their index for minutes.
func (r *denseRun) fillAll(kinds []denseRead) (err error) {
	for _, t := range r.targets {
		err = errors.Join(err, t.nodetool("setcompactionthroughput", "0"))
	}
	filled := map[*denseTable]bool{}
	for _, q := range slices.Backward(kinds) {
		for i := 0; i < len(r.targets) && !filled[q.table] && err == nil; i++ {
			t, x := r.targets[i], q.table
			if t.name == "cassandra" && !*encrypt {
				err = share(x, r.targets[0], t)
			} else if err = t.define(x.define...); err == nil {
				err = errors.Join(t.fill(x.rows, x.insert, x.values), r.settle(t))
			}
		}
		filled[q.table] = true
	}
	for _, t := range r.targets {
		err = errors.Join(err, r.settle(t), t.nodetool("setcompactionthroughput", "64")) // Cassandra's default, in MiB per second
	}
	return err
}

// share lets Cassandra serve the very SSTables that Helenus has written, which is also far quicker than writing the rows again.
func share(x *denseTable, from, to *target) error {
	_, name, _ := strings.Cut(strings.Fields(x.insert)[2], ".")
	if err := to.define(x.define[0] + " WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}"); err != nil {
		return err
	}
	files, _ := filepath.Glob(filepath.Join(from.data, keyspace, name+"-*", "*-big-*"))
	folders, err := filepath.Glob(filepath.Join(to.data, keyspace, name+"-*"))
	if len(files) == 0 || len(folders) != 1 {
		return fmt.Errorf("%s has %d files in Helenus, and %d folders in Cassandra", name, len(files), len(folders))
	}
	for _, file := range files {
		if !strings.HasSuffix(file, "-Attached.db") && !strings.HasSuffix(file, "-Checksums.db") {
			err = errors.Join(err, os.Link(file, filepath.Join(folders[0], filepath.Base(file))))
		}
	}
	return errors.Join(err, to.nodetool("refresh", keyspace, name), to.define(x.define[1:]...))
}

// checkRecall prints which share of the true nearest vectors each server finds.
func (r *denseRun) checkRecall(text string) error {
	truth := r.vectors.truth(1)
	recalls, err := r.each(func(t *target) (float64, error) { return t.recall(text, r.vectors, truth) })
	if line("vector", "recall", recalls); err == nil && recalls[0] < leastRecall {
		r.missed = append(r.missed, fmt.Sprint("vector: the recall should be at least ", leastRecall))
	}
	return err
}

// read measures one kind. The servers take turns, after each was warmed up.
func (r *denseRun) read(q denseRead) error {
	type sample struct{ reads, kibibytes, cpu, p50 []float64 }
	samples := map[*target]*sample{}
	for round := -1; round < *rounds; round++ {
		for _, t := range r.targets {
			disk, duration := r.disks[t], time.Duration(*seconds)*time.Second
			if round < 0 {
				samples[t] = new(sample)
				disk.latency.Store(0) // caches and Cassandra's compiler warm up by the number of requests
			}
			if round < 0 && t.name == "cassandra" {
				duration = time.Duration(*warmup) * time.Second
			}
			if err := t.awaitRest(r.targets); err != nil {
				return err
			}
			disk.evict()
			var done atomic.Int64
			reads, bytes := disk.reads.Load(), disk.read.Load()
			f, err := t.drive(denseWorkers, duration, func() error {
				done.Add(1)
				return expect(q.rows, t.driver.Query(q.text, q.values()...))
			})
			if disk.latency.Store(int64(diskLatency)); err != nil {
				return err
			}
			if s, n := samples[t], float64(done.Load()); round >= 0 {
				s.reads, s.kibibytes = append(s.reads, float64(disk.reads.Load()-reads)/n), append(s.kibibytes, float64(disk.read.Load()-bytes)/n/1024)
				s.cpu, s.p50 = append(s.cpu, f.CPU), append(s.p50, f.P50/1000)
			}
		}
	}
	medians := func(of func(*sample) []float64) (values []float64) {
		for _, t := range r.targets {
			values = append(values, median(of(samples[t])))
		}
		return values
	}
	reads := medians(func(s *sample) []float64 { return s.reads })
	r.judge(q.name, "disk reads", reads, 1)
	if most, ok := mostDiskReads[q.name]; ok && reads[0] > most {
		r.missed = append(r.missed, fmt.Sprint(q.name, ": the disk reads should be at most ", most))
	}
	line(q.name, "KiB read", medians(func(s *sample) []float64 { return s.kibibytes }))
	r.judge(q.name, "us of processor time", medians(func(s *sample) []float64 { return s.cpu }), 0.4)
	line(q.name, "median ms", medians(func(s *sample) []float64 { return s.p50 }))
	t := r.targets[0]
	spent, err := t.profiled(q.name, r.dir, partOf, func() (figures, error) {
		return t.drive(denseWorkers, time.Duration(*seconds)*time.Second, func() error { return expect(q.rows, t.driver.Query(q.text, q.values()...)) })
	})
	if r.spent = append(r.spent, spent); err == nil && q.name == "vector" {
		err = r.checkRecall(q.text)
	}
	return err
}

// strategies are the compaction strategies, by the names that -only takes.
var strategies = []struct{ name, options string }{
	{"stcs", "'class': 'SizeTieredCompactionStrategy'"},
	{"lcs", "'class': 'LeveledCompactionStrategy'"},
	{"ucs", "'class': 'UnifiedCompactionStrategy'"},
	{"twcs", "'class': 'TimeWindowCompactionStrategy', 'compaction_window_unit': 'MINUTES', 'compaction_window_size': 2"},
}

// writes has each server take the same writes at the same rate, beside reads of the rows so far. The bytes are counted when
// the compactions have ended, so that a server gains nothing by falling behind.
func (r *denseRun) writes(name, options string) error {
	var p99, rates []float64
	table := keyspace + "." + name
	amplification, err := r.each(func(t *target) (float64, error) {
		err := t.define("CREATE TABLE " + table + " (k int PRIMARY KEY, v blob) WITH compaction = {" + options + "}")
		if err = errors.Join(err, t.awaitRest(r.targets)); err != nil {
			return 0, err
		}
		before := r.disks[t].bytesWritten.Load()
		f, rate, err := t.writeAndRead(table)
		if err = errors.Join(err, r.settle(t)); err != nil {
			return 0, err
		}
		p99, rates = append(p99, f.P99/1000), append(rates, rate)
		size, err := stored(t, name+"-")
		return float64(r.disks[t].bytesWritten.Load()-before) / size, errors.Join(err, t.define("DROP TABLE "+table))
	})
	if err != nil {
		return err
	}
	line(name, "writes a second", rates)
	r.judge(name, "bytes written for each stored", amplification, 1)
	r.judge(name, "99th percentile of reads, ms", p99, .5)
	return nil
}

// writeAndRead writes -rate rows a second for the time of -writing, of which every fifth replaces an earlier one. It returns
// the figures of the reads beside them, and the rate that the server has taken.
func (t *target) writeAndRead(table string) (reads figures, perSecond float64, err error) {
	const writers, readers = 32, 2
	total := max(int(writing.Seconds()*float64(*rate))/writers, 1)
	pool := noise(1 << 24)
	// Writer w has the keys w, w+writers and so on, and has written the first stored[w] of them.
	var stored [writers]atomic.Int64
	write := func(ctx context.Context, w, i int) error {
		n := int(stored[w].Load())
		if i%5 == 4 {
			n = rand.IntN(n)
		} else {
			defer stored[w].Add(1)
		}
		v := pool[rand.IntN(len(pool)-denseValue):][:denseValue]
		return t.driver.Query("INSERT INTO "+table+" (k, v) VALUES (?, ?)", n*writers+w, v).ExecContext(ctx)
	}
	if err := together(writers, func(ctx context.Context, w int) error { return write(ctx, w, 0) }); err != nil {
		return reads, 0, err
	}
	began, written := time.Now(), make(chan error, 1)
	go func() {
		err := together(writers, func(ctx context.Context, w int) (err error) {
			for i := 1; i < total && err == nil; i++ {
				time.Sleep(time.Until(began.Add(time.Duration(i*writers+w) * time.Second / time.Duration(*rate))))
				err = write(ctx, w, i)
			}
			return err
		})
		perSecond = float64(total*writers) / time.Since(began).Seconds()
		written <- err
	}()
	f, err := t.drive(readers, *writing, func() error {
		w := rand.IntN(writers)
		return expect(1, t.driver.Query("SELECT v FROM "+table+" WHERE k = ?", rand.IntN(int(stored[w].Load()))*writers+w))
	})
	err = errors.Join(err, <-written)
	return f, perSecond, err
}
