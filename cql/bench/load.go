package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/backoff"
)

// Options describe a benchmark run. A field that is zero takes the default that its comment gives.
type Options struct {
	// Addr is the server's address. The default is 127.0.0.1:9042.
	Addr     string
	Workload string // write, read, mixed, fill or query
	// Workers is the number of requests in flight. The default is 64.
	Workers int
	// Connections is the number of connections to the server. The default is 4.
	Connections int
	// Duration is how long the measurement lasts, not counting Warmup. The default is 10 s.
	Duration time.Duration
	// Warmup is how long the workload runs before the measurement. By default there is no warmup.
	Warmup time.Duration
	// Rows is the number of distinct rows that are written and read. The default is 100000.
	Rows int
	// ValueBytes is the size of each row's value. The default is 100.
	ValueBytes int
	// Rate is the number of operations to start per second (an open loop). If it is 0, each worker sends its next request as soon as it
	// has an answer (a closed loop).
	Rate        float64
	Consistency cql.Consistency
	// Keyspace is the benchmark's keyspace. The default is "bench".
	Keyspace string
	Fill     bool // write all rows before a read or mixed load
	From     int  // the first row that a fill writes
	// Width is the number of rows in each partition. The default is 1.
	Width      int
	Unprepared bool // send each statement as text with literals
	// Statement is the statement that the workload "query" runs.
	Statement string
	// Seed seeds the random choice of keys.
	Seed     uint64
	Progress io.Writer // nil: no progress lines
}

func (o Options) withDefaults() Options {
	set := func(v *int, d int) {
		*v = cmp.Or(*v, d)
	}
	set(&o.Workers, 64)
	set(&o.Connections, 4)
	set(&o.Rows, 100_000)
	set(&o.ValueBytes, 100)
	set(&o.Width, 1)
	o.Addr = cmp.Or(o.Addr, "127.0.0.1:9042")
	o.Duration = cmp.Or(o.Duration, 10*time.Second)
	o.Keyspace = cmp.Or(o.Keyspace, "bench")
	o.Connections = min(o.Connections, o.Workers)
	return o
}

func (o Options) check() error {
	if min(o.Workers, o.Connections, o.Rows, o.Width, o.ValueBytes, o.From) < 0 || o.Rate < 0 {
		return errors.New("counts, sizes and rates must not be negative")
	}
	return nil
}

// Report holds the measurements of a run. Latencies are in microseconds. In a closed loop they are corrected for coordinated omission: a
// stall also counts against the requests that would have been sent during the stall.
type Report struct {
	Workload    string  `json:"workload"`
	Workers     int     `json:"workers"`
	Connections int     `json:"connections"`
	Seconds     float64 `json:"seconds"`
	Filled      int64   `json:"filled"` // rows written before the measurement
	Operations  int64   `json:"operations"`
	Rows        int64   `json:"rows,omitempty"` // rows that the workload "query" has received
	Errors      int64   `json:"errors"`
	Failovers   int64   `json:"failovers,omitempty"` // connections that were lost, and opened to another node
	FirstError  string  `json:"first_error,omitempty"`
	PerSecond   float64 `json:"operations_per_second"`
	MeanUs      float64 `json:"mean_us"`
	P50Us       int64   `json:"p50_us"`
	P99Us       int64   `json:"p99_us"`
	P999Us      int64   `json:"p999_us"`
	MaxUs       int64   `json:"max_us"`
}

// WriteJSON writes the report as one JSON object.
func (r *Report) WriteJSON(path string) error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(b, '\n'), 0o644)
}

// The latency histograms cover 1 µs to 60 s with three significant digits.
const (
	lowestUs, highestUs = 1, 60_000_000
	digits              = 3
)

// load is one run.
type load struct {
	o           Options
	conns       []*conn
	nodes       []string // Options.Addr, and the other nodes of its cluster
	failovers   atomic.Int64
	write, read []byte // prepared ids
	// The field "started" counts the operations that have been handed to workers. In an open loop, the count determines when the next
	// operation is due.
	started      atomic.Int64
	ops, errs    atomic.Int64
	filled, rows atomic.Int64
	firstErr     atomic.Pointer[string]
}

// Run runs the benchmark and returns its measurements. It ends early if ctx ends.
func Run(ctx context.Context, o Options) (*Report, error) {
	o = o.withDefaults()
	if err := o.check(); err != nil {
		return nil, err
	}
	l := &load{o: o}
	defer func() {
		for _, c := range l.conns {
			c.close()
		}
	}()
	for i := range o.Connections {
		per := (o.Workers - i + o.Connections - 1) / o.Connections
		c, err := dial(ctx, o.Addr, per)
		if err != nil {
			return nil, err
		}
		l.conns = append(l.conns, c)
	}
	if err := l.setup(); err != nil {
		return nil, err
	}
	l.nodes = append([]string{o.Addr}, peersOf(l.conns[0].streams[0])...)
	if o.Workload == "fill" {
		start := time.Now()
		err := l.fill(ctx, fillBatch(o.ValueBytes))
		n, took := l.filled.Load(), time.Since(start).Seconds()
		return &Report{Workload: o.Workload, Workers: o.Workers, Connections: o.Connections, Seconds: took, Operations: n, PerSecond: float64(n) / took}, err
	}
	if o.Fill && o.Workload != "write" {
		if err := l.fill(ctx, 1); err != nil {
			return nil, err
		}
	}
	if o.Warmup > 0 {
		if _, _, err := l.run(ctx, o.Warmup, nil); err != nil {
			return nil, err
		}
		l.ops.Store(0)
		l.errs.Store(0)
		l.rows.Store(0)
		l.started.Store(0)
	}
	h, took, err := l.run(ctx, o.Duration, o.Progress)
	if err != nil {
		return nil, err
	}
	r := &Report{
		Failovers: l.failovers.Load(), Filled: l.filled.Load(), Rows: l.rows.Load(), Workload: o.Workload, Workers: o.Workers, Connections: o.Connections, Seconds: took.Seconds(),
		Operations: l.ops.Load(), Errors: l.errs.Load(), PerSecond: float64(l.ops.Load()) / took.Seconds(), MeanUs: h.Mean(),
		P50Us: h.ValueAtQuantile(50), P99Us: h.ValueAtQuantile(99), P999Us: h.ValueAtQuantile(99.9), MaxUs: h.Max(),
	}
	if e := l.firstErr.Load(); e != nil {
		r.FirstError = *e
	}
	return r, nil
}

func (l *load) setup() error {
	s, ks := l.conns[0].streams[0], l.o.Keyspace
	for _, text := range []string{
		"CREATE KEYSPACE IF NOT EXISTS " + ks + " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE IF NOT EXISTS " + ks + ".data (pk bigint, ck bigint, v blob, PRIMARY KEY (pk, ck))",
	} {
		if err := s.query(text, cql.One); err != nil {
			return err
		}
	}
	var err error
	l.write, l.read, err = l.prepare(s)
	return err
}

// prepare returns the ids of the load's statements.
func (l *load) prepare(s *stream) (write, read []byte, err error) {
	ks := l.o.Keyspace
	if write, err = s.prepare("INSERT INTO " + ks + ".data (pk, ck, v) VALUES (?, ?, ?)"); err != nil {
		return nil, nil, err
	}
	read, err = s.prepare(cmp.Or(l.o.Statement, "SELECT pk, ck, v FROM "+ks+".data WHERE pk = ?"))
	return write, read, err
}

// fillBatch returns how many rows to put into one batch, so that the batch stays below Cassandra's warning threshold for its size.
func fillBatch(valueBytes int) int64 { return int64(min(max(4096/(valueBytes+64), 1), 10)) }

// This method writes every row once. The parameter "step" is the number of rows in each request.
func (l *load) fill(ctx context.Context, step int64) error {
	var next atomic.Int64
	next.Store(int64(l.o.From))
	end := int64(l.o.Rows)
	return l.each(func(s *stream, w *worker) error {
		for n := next.Add(step) - step; n < end && ctx.Err() == nil; n = next.Add(step) - step {
			count := min(step, end-n)
			if err := answerError(s.do(w.insertRows(n, count))); err != nil {
				return err
			}
			l.filled.Add(count)
		}
		return nil
	})
}

// This method runs f once for every worker and returns the first error.
func (l *load) each(f func(*stream, *worker) error) error {
	var wg sync.WaitGroup
	errs := make(chan error, l.o.Workers)
	n := 0
	for _, c := range l.conns {
		for _, s := range c.streams {
			w := l.newWorker(n)
			n++
			wg.Go(func() {
				if err := f(s, w); err != nil {
					errs <- err
				}
			})
		}
	}
	wg.Wait()
	select {
	case err := <-errs:
		return err
	default:
		return nil
	}
}

// run runs the workload for the duration d, and returns the latencies of all workers.
func (l *load) run(ctx context.Context, d time.Duration, progress io.Writer) (*hdrhistogram.Histogram, time.Duration, error) {
	start := time.Now()
	ctx, cancel := context.WithDeadline(ctx, start.Add(d))
	defer cancel()
	stop := make(chan struct{})
	var wg sync.WaitGroup
	if progress != nil {
		wg.Go(func() { l.progress(progress, start, stop) })
	}
	var mu sync.Mutex
	all := hdrhistogram.New(lowestUs, highestUs, digits)
	err := l.each(func(s *stream, w *worker) error {
		h := hdrhistogram.New(lowestUs, highestUs, digits)
		var err error
		if l.o.Rate > 0 {
			err = w.open(ctx, s, h, start)
		} else {
			err = w.closed(ctx, s, h)
		}
		mu.Lock()
		defer mu.Unlock()
		all.Merge(h)
		return err
	})
	took := time.Since(start)
	close(stop)
	wg.Wait()
	return all, took, err
}

func (l *load) progress(out io.Writer, start time.Time, stop chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var last int64
	for {
		select {
		case <-stop:
			return
		case now := <-tick.C:
			ops := l.ops.Load()
			fmt.Fprintf(out, "%4.0fs  %9d op/s  %9d done  %d errors\n", now.Sub(start).Seconds(), ops-last, ops, l.errs.Load())
			last = ops
		}
	}
}

// This method runs a closed loop: each request follows the previous answer. It corrects latencies for coordinated omission, using the
// worker's mean latency as the expected interval.
func (w *worker) closed(ctx context.Context, s *stream, h *hdrhistogram.Histogram) error {
	var sum, n int64
	for ctx.Err() == nil {
		t := time.Now()
		if err := w.one(ctx, s); err != nil {
			return err
		}
		us := max(time.Since(t).Microseconds(), lowestUs)
		sum, n = sum+us, n+1
		if err := h.RecordCorrectedValue(min(us, highestUs), sum/n+1); err != nil {
			return err
		}
	}
	return nil
}

// This method runs an open loop: the rate fixes the time at which each request is due, counted from the given start time. A request's
// latency is measured from its due time, even if the request had to wait for a free worker.
func (w *worker) open(ctx context.Context, s *stream, h *hdrhistogram.Histogram, start time.Time) error {
	for {
		n := w.l.started.Add(1) - 1
		due := start.Add(time.Duration(float64(n) / w.l.o.Rate * float64(time.Second)))
		if d := time.Until(due); d > 0 {
			if backoff.Sleep(ctx, d) != nil {
				return nil
			}
		} else if ctx.Err() != nil {
			return nil
		}
		if err := w.one(ctx, s); err != nil {
			return err
		}
		if err := h.RecordValue(min(max(time.Since(due).Microseconds(), lowestUs), highestUs)); err != nil {
			return err
		}
	}
}
