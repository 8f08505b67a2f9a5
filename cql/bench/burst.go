package bench

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// BurstReport is the result of Burst.
type BurstReport struct {
	// Answered covers the successful requests.
	Answered Outcome `json:"answered"`
	// Refused covers the requests that got an Overloaded error.
	Refused Outcome `json:"refused"`
	// Failed covers the requests that got any other error, and also the results that came too late (see the constant inTime).
	Failed Outcome `json:"failed"`
	// Unsent is the rate of requests that were due but found no free stream id.
	Unsent float64 `json:"unsent_per_second"`
}

// Outcome has the rate and the latencies of one kind of answer.
type Outcome struct {
	PerSecond float64 `json:"per_second"`
	P50Us     int64   `json:"p50_us"`
	P99Us     int64   `json:"p99_us"`
	MaxUs     int64   `json:"max_us"`
}

const (
	inTime    = 2 * time.Second // the default of write_request_timeout
	lastWait  = 30 * time.Second
	streamIDs = 1 << 15
)

const (
	answered = iota
	refused
	failed
	outcomes
)

// Burst sends o.Rate requests per second, whether or not the server keeps up. The function Run cannot overload a server in this way. Run
// needs a goroutine for each request in flight, and so sends no faster than the server answers.
func Burst(ctx context.Context, o Options) (*BurstReport, error) {
	o.Workers = o.Connections
	l := &load{o: o.withDefaults()}
	if err := l.o.check(); err != nil {
		return nil, err
	}
	c, err := dial(ctx, l.o.Addr, 1)
	if err != nil {
		return nil, err
	}
	defer c.close()
	l.conns = []*conn{c}
	if err := l.setup(); err != nil {
		return nil, err
	}
	g, ctx := errgroup.WithContext(ctx)
	floods := make([]flood, l.o.Connections)
	for i := range floods {
		if err := floods[i].connect(ctx, l.o.Addr); err != nil {
			g.Go(func() error { return err })
			return nil, g.Wait()
		}
	}
	for i := range floods {
		floods[i].start = time.Now()
		g.Go(func() error { return floods[i].send(l.newWorker(i)) })
		g.Go(floods[i].receive)
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	r, seconds := new(BurstReport), l.o.Duration.Seconds()
	for kind, to := range [outcomes]*Outcome{&r.Answered, &r.Refused, &r.Failed} {
		h := floods[0].took[kind]
		for i := 1; i < len(floods); i++ {
			h.Merge(floods[i].took[kind])
		}
		*to = Outcome{float64(h.TotalCount()) / seconds, h.ValueAtQuantile(50), h.ValueAtQuantile(99), h.Max()}
	}
	for i := range floods {
		r.Unsent += float64(floods[i].unsent) / seconds
	}
	return r, nil
}

// flood is one of the connections on which Burst sends its requests.
type flood struct {
	net    net.Conn
	in     *bufio.Reader
	start  time.Time
	unsent int
	took   [outcomes]*hdrhistogram.Histogram

	mu   sync.Mutex // guards the rest
	free []int16
	// sent[id] is when the request with that stream id was sent, measured from the start of the burst.
	sent [streamIDs]time.Duration
	over bool
}

// connect opens the connection, which closes with ctx.
func (f *flood) connect(ctx context.Context, addr string) (err error) {
	if f.net, err = new(net.Dialer).DialContext(ctx, "tcp", addr); err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = f.net.Close() })
	f.in = bufio.NewReaderSize(f.net, 256<<10)
	for id := range streamIDs {
		f.free = append(f.free, int16(id))
	}
	for i := range f.took {
		f.took[i] = hdrhistogram.New(lowestUs, highestUs, 2)
	}
	body := wire.AppendShort(nil, 2)
	for _, s := range []string{"CQL_VERSION", "3.0.0", "THROW_ON_OVERLOAD", "1"} {
		body = wire.AppendString(body, s)
	}
	if _, err := f.net.Write(appendFrame(nil, 0, wire.OpStartup, body)); err != nil {
		return err
	}
	if a, err := f.next(); err != nil || a.outcome == answered {
		return err
	}
	return fmt.Errorf("startup: %w", errUnexpected)
}

// send writes the requests that are due, every millisecond.
func (f *flood) send(w *worker) error {
	o := &w.l.o
	if err := f.net.SetDeadline(f.start.Add(o.Duration + lastWait)); err != nil {
		return err
	}
	var out []byte
	var ids []int16
	for done, over := 0, false; !over; {
		time.Sleep(time.Millisecond)
		now := time.Since(f.start)
		over = now >= o.Duration
		due := int(min(now, o.Duration).Seconds()*o.Rate)/o.Connections - done
		if over {
			// Send at least one last request, because the method receive ends only when an answer arrives.
			due = max(due, 1)
		}
		f.mu.Lock()
		left := max(len(f.free)-due, 0)
		ids, f.free, f.over = append(ids[:0], f.free[left:]...), f.free[:left], over
		for _, id := range ids {
			f.sent[id] = now
		}
		f.mu.Unlock()
		done, f.unsent, out = done+due, f.unsent+due-len(ids), out[:0]
		for _, id := range ids {
			op, body := w.next()
			out = appendFrame(out, id, op, body)
		}
		if _, err := f.net.Write(out); err != nil {
			return err
		}
	}
	return nil
}

type arrival struct {
	stream  int16
	outcome uint8
}

// next reads an answer.
func (f *flood) next() (a arrival, err error) {
	h, err := f.in.Peek(headerBytes)
	if err != nil {
		return a, err
	}
	size := headerBytes + int(binary.BigEndian.Uint32(h[5:]))
	if a.stream = int16(binary.BigEndian.Uint16(h[2:])); a.stream < 0 {
		return a, errUnexpected
	}
	if wire.Opcode(h[4]) == wire.OpError {
		if h, err = f.in.Peek(size); err != nil {
			return a, err
		}
		a.outcome = failed
		if b := withoutWarnings(wire.Flags(h[1]), h[headerBytes:]); len(b) >= 4 && binary.BigEndian.Uint32(b) == uint32(cql.CodeOverloaded) {
			a.outcome = refused
		}
	}
	_, err = f.in.Discard(size)
	return a, err
}

// receive records the answers until every request has been answered. It reads the clock only once for answers that arrive together.
func (f *flood) receive() error {
	batch := make([]arrival, 0, 256)
	for {
		a, err := f.next()
		if err != nil {
			return err
		}
		if batch = append(batch, a); f.in.Buffered() > 0 && len(batch) < cap(batch) {
			continue
		}
		if f.record(batch) {
			return nil
		}
		batch = batch[:0]
	}
}

func (f *flood) record(batch []arrival) (last bool) {
	now := time.Since(f.start)
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, a := range batch {
		took := now - f.sent[a.stream]
		if a.outcome == answered && took > inTime {
			a.outcome = failed
		}
		// RecordValue cannot fail, because the value is clamped to the histogram's range.
		_ = f.took[a.outcome].RecordValue(min(max(took.Microseconds(), lowestUs), highestUs))
		f.free = append(f.free, a.stream)
	}
	return f.over && len(f.free) == streamIDs
}
