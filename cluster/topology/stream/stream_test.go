package stream

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

var (
	table = func() *schema.Table {
		t := &schema.Table{Keyspace: "k", Name: "t", ID: schema.UUID{1}, Options: schema.DefaultOptions(), NextColumn: 3}
		t.PartitionKey = []*schema.Column{{Name: "k", ID: 1, Kind: schema.PartitionKey, Type: types.TInt, DroppedAt: math.MinInt64}}
		t.Regular = []*schema.Column{{Name: "v", ID: 2, Kind: schema.Regular, Position: -1, Type: types.TBlob, DroppedAt: math.MinInt64}}
		t.Finish()
		return t
	}()
	wholeRing = token.Union(token.Murmur3{}, token.Range{})
	// twoEnds is half of the ring, around the point where it wraps.
	twoEnds = token.Union(token.Murmur3{}, token.Range{Start: token.FromInt64(1 << 62), End: token.FromInt64(-1 << 62)})
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openEngine(t testing.TB, fs vfs.FS, dir string) *storage.Engine {
	e, err := storage.Open(dir, storage.Options{FS: fs, SegmentSize: 1 << 20, Compaction: storage.CompactionOptions{Paused: true}})
	must(t, err)
	_, err = e.Replay(schema.SnapshotOf(table))
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	return e
}

// pair is a sender with some SSTables and an empty receiver, connected by TCP.
type pair struct {
	sender, receiver *Service
	address          netip.AddrPort
	// admits is how often the sender still admits the plan.
	admits atomic.Int64
	// reading sees the bytes that arrive, with their offset, and may change them.
	reading func(at int, b []byte)
}

type tapped struct {
	net.Conn
	pair *pair
	at   int
}

func (c *tapped) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.pair.reading(c.at, b[:n])
	c.at += n
	return n, err
}

// at calls f once, when the byte at an offset of a connection arrives.
func (p *pair) at(offset int, f func(*byte)) {
	var once sync.Once
	p.reading = func(at int, b []byte) {
		if at <= offset && offset < at+len(b) {
			once.Do(func() { f(&b[offset-at]) })
		}
	}
}

// newPair writes files SSTables with rows of 1 KiB. The last one stays in the memtable.
func newPair(t testing.TB, from, to vfs.FS, dir string, files, rows int, s Settings) *pair {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	p, ids := &pair{address: l.Addr().(*net.TCPAddr).AddrPort(), reading: func(int, []byte) {}}, byte(0)
	p.admits.Store(math.MaxInt64)
	o := Options{
		Settings: s, Now: time.Now, Log: slog.New(slog.DiscardHandler), Remote: func(netip.AddrPort) bool { return true },
		NewID: func() schema.UUID { ids++; return schema.UUID{ids} },
		Dial: func(_ context.Context, to netip.AddrPort, _ schema.UUID) (io.ReadWriteCloser, error) {
			c, err := net.Dial("tcp", to.String())
			return &tapped{Conn: c, pair: p}, err
		},
		Admit: func(context.Context, Plan) error {
			if p.admits.Add(-1) < 0 {
				return &Failure{Reason: "closed"}
			}
			return nil
		},
	}
	o.Engine = openEngine(t, to, dir+"/to")
	p.receiver = New(o)
	o.Engine = openEngine(t, from, dir+"/from")
	p.sender = New(o)
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 1<<10)
	for i := range files * rows {
		if i%rows == 0 {
			must(t, o.Engine.Flush(t.Context()))
		}
		var b request.Builder
		key := binary.BigEndian.AppendUint32(nil, uint32(i))
		b.Reset(table, key, token.Murmur3{}.Token(key))
		b.Row(nil)
		random.Read(value)
		b.Cell(row.Cell{Column: 2, Value: value, Timestamp: 1, Local: row.NoLocal})
		_, err := o.Engine.Apply([]request.Mutation{b.Mutation()})
		must(t, err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			serving.Go(func() { p.sender.Serve(t.Context(), p.address, c) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		if serving.Wait(); len(p.sender.sending) > 0 {
			t.Error("a session outlives its connections")
		}
	})
	return p
}

func smallPair(t testing.TB, s Settings) (*pair, *vfs.Mem) {
	disk := vfs.NewMem()
	return newPair(t, vfs.NewMem(), disk, "d", 3, 300, s), disk
}

func (p *pair) pull(ctx context.Context, ranges token.Ranges) error {
	return p.receiver.Pull(ctx, p.address, schema.UUID{}, Plan{}, []Want{{Table: table.ID, Ranges: ranges}}, func(int) {})
}

func rowsOf(t *testing.T, e *storage.Engine, ranges token.Ranges) (rows []string) {
	for _, r := range ranges {
		it, err := e.Read(t.Context(), &request.Read{Table: table, Range: request.Between(r)})
		must(t, err)
		for it.NextPartition() {
			rows = append(rows, string(it.Key())+string(it.NextRow().Cells[0].Value))
		}
		must(t, it.Err())
		it.Close()
	}
	return rows
}

// expect checks that an engine has exactly the sender's rows in the ranges, in sound SSTables, and no other files.
func (p *pair) expect(t *testing.T, e *storage.Engine, disk vfs.FS, ranges token.Ranges) {
	t.Helper()
	if got, want := rowsOf(t, e, wholeRing), rowsOf(t, p.sender.opts.Engine, ranges); !slices.Equal(got, want) {
		t.Errorf("%d rows, want %d", len(got), len(want))
	}
	live, err := e.Live(table.ID)
	must(t, err)
	defer live.Release()
	for _, f := range live.Files {
		must(t, f.Reader().Verify())
	}
	dir, _ := e.Dir(table.ID)
	if names, _ := disk.List(dir); len(names) != 3*9*min(len(ranges), 1) {
		t.Errorf("files: %q", names)
	}
}

// TestPull sends whole and partial SSTables, with a byte damaged on the way. They must survive a power cut.
func TestPull(t *testing.T) {
	for _, ranges := range []token.Ranges{wholeRing, twoEnds} {
		for _, s := range []Settings{{}, {Connections: 3}, {NoEntire: true}} {
			p, disk := smallPair(t, s)
			p.at(50_000, func(b *byte) { *b ^= 1 })
			must(t, p.pull(t.Context(), ranges))
			p.expect(t, p.receiver.opts.Engine, disk, ranges)
			disk = disk.CrashClone(rand.New(rand.NewPCG(1, 2)))
			p.expect(t, openEngine(t, disk, "d/to"), disk, ranges)
			if in, out := p.receiver.Sessions()[0], p.sender.Sessions()[0]; in.FilesDone != 3 || out.FilesDone != 3 || !out.Ended || out.Bytes <= in.Bytes {
				t.Errorf("received %+v, sent %+v", in, out)
			}
		}
	}
}

// TestSlowReceiver holds up the first file's sync, as the build of a large index does. The receiver must read on meanwhile.
func TestSlowReceiver(t *testing.T) {
	var p *pair
	var pulling atomic.Bool
	disk := &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
		if op != vfs.OpSync || !strings.HasSuffix(name, "Data.db") || !pulling.Swap(false) {
			return nil
		}
		if err := harness.Poll(func() error {
			if done := p.sender.Sessions()[0].FilesDone; done < 3 {
				return fmt.Errorf("only %d other files arrive", done)
			}
			return nil
		}); err != nil {
			return err
		}
		return nil
	}}
	p = newPair(t, vfs.NewMem(), disk, "d", 3, 300, Settings{})
	pulling.Store(true)
	must(t, p.pull(t.Context(), wholeRing))
	if p.expect(t, p.receiver.opts.Engine, disk, wholeRing); pulling.Load() {
		t.Error("no sync was held up")
	}
}

// TestManyFiles has more files than a receiver asks for at once.
func TestManyFiles(t *testing.T) {
	p := newPair(t, vfs.NewMem(), vfs.NewMem(), "d", 2*maxAhead+1, 1, Settings{})
	must(t, p.pull(t.Context(), wholeRing))
	if got := len(rowsOf(t, p.receiver.opts.Engine, wholeRing)); got != 2*maxAhead+1 {
		t.Errorf("%d rows", got)
	}
}

// TestInterrupted disturbs a session in its second file. Nothing of it may stay.
func TestInterrupted(t *testing.T) {
	for want, disturb := range map[string]func(*pair, context.CancelFunc){
		"closed":           func(*pair, context.CancelFunc) {},
		"truncated":        func(p *pair, _ context.CancelFunc) { p.receiver.opts.Engine.Truncate(table.ID, nil) },
		"context canceled": func(_ *pair, cancel context.CancelFunc) { cancel() },
	} {
		p, disk := smallPair(t, Settings{})
		ctx, cancel := context.WithCancel(t.Context())
		if want == "closed" { // the sender is ahead of the receiver, so this cannot wait for its bytes
			p.admits.Store(4) // two connections and two files
		}
		var killed *vfs.Mem
		p.at(400_000, func(*byte) {
			killed = disk.KillClone()
			disturb(p, cancel)
		})
		if err := p.pull(ctx, wholeRing); err == nil || !strings.Contains(err.Error(), want) || Retryable(err) == (want == "closed") {
			t.Errorf("want %q: %v", want, err)
		}
		cancel()
		p.expect(t, p.receiver.opts.Engine, disk, nil)
		p.expect(t, openEngine(t, killed, "d/to"), killed, nil)
	}
}

func TestNoRoom(t *testing.T) {
	p, disk := smallPair(t, Settings{})
	disk.SetCapacity(500_000)
	if err := p.pull(t.Context(), wholeRing); err == nil || !Retryable(err) || p.sender.Sessions()[0].BytesDone > 0 {
		t.Errorf("%v, after %+v", err, p.sender.Sessions())
	}
	disk.SetCapacity(1 << 30)
}

// TestThrottles checks that each throttle slows its kind of SSTable down. Those of the other kind would stop it.
func TestThrottles(t *testing.T) {
	harness.Tier2(t)
	for which := range throttles {
		s := Settings{NoEntire: which < EntireOutbound}
		s.Throughput[which], s.Throughput[(which+2)%throttles] = 3<<20, 1
		p, _ := smallPair(t, s)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		begun := time.Now()
		if err := p.pull(ctx, wholeRing); err != nil || time.Since(begun) < 180*time.Millisecond {
			t.Errorf("throttle %d: %v after %v", which, err, time.Since(begun))
		}
		cancel()
	}
}

// TestKeepAlive checks that a slow peer keeps its connection, and a silent one does not.
func TestKeepAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		near, far := &link{rw: here}, &link{rw: there}
		go io.Copy(io.Discard, there)
		stop := far.keepAlive(time.Hour)
		defer near.keepAlive(time.Second)()
		defer here.Close()
		time.AfterFunc(time.Minute, stop)
		begun := time.Now()
		if _, err := near.receive(nil); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(begun).Truncate(10*time.Second) != time.Minute {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
	})
}

// TestWaiting checks that a session holds nothing of its sender until it has its turn, and then waits a while for a slot.
func TestWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ids atomic.Int32
		o := Options{
			Engine: openEngine(t, vfs.NewMem(), "from"), Now: time.Now, Log: slog.New(slog.DiscardHandler),
			NewID: func() schema.UUID { return schema.UUID{byte(ids.Add(1))} }, Admit: func(context.Context, Plan) error { return nil },
		}
		p := &pair{sender: New(o)}
		o.Engine = openEngine(t, vfs.NewMem(), "to")
		o.Dial = func(_ context.Context, to netip.AddrPort, _ schema.UUID) (io.ReadWriteCloser, error) {
			here, there := net.Pipe()
			go p.sender.Serve(t.Context(), to, there)
			return here, nil
		}
		p.receiver = New(o)
		occupy := func(places chan struct{}) (free func()) {
			for range cap(places) {
				places <- struct{}{}
			}
			return func() {
				for range cap(places) {
					<-places
				}
			}
		}
		ended := make(chan error, 2*maxSending)
		expect := func(turns, slots, results int) {
			t.Helper()
			if synctest.Wait(); len(p.receiver.turns) != turns || len(p.sender.slots) != slots || len(ended) != results {
				t.Fatalf("%d turns and %d slots are taken, and %d sessions have ended", len(p.receiver.turns), len(p.sender.slots), len(ended))
			}
		}
		freeTurns := occupy(p.receiver.turns)
		for range cap(ended) {
			go func() { ended <- p.pull(t.Context(), wholeRing) }()
		}
		expect(maxReceiving, 0, 0)
		freeSlots := occupy(p.sender.slots)
		freeTurns()
		expect(maxReceiving, maxSending, 0)
		time.Sleep(p.sender.opts.KeepAlive * 3 / 2)
		expect(maxReceiving, maxSending, maxReceiving)
		for range maxReceiving {
			if err := <-ended; err == nil || err.Error() != errBusy.Error() || !Retryable(err) {
				t.Errorf("after a long wait: %v", err)
			}
		}
		freeSlots()
		expect(0, 0, cap(ended)-maxReceiving)
		for len(ended) > 0 {
			must(t, <-ended)
		}
	})
}

// FuzzRequests gives a sender lines of JSON as messages, and then as raw bytes.
func FuzzRequests(f *testing.F) {
	p, _ := smallPair(f, Settings{})
	prepare, _ := json.Marshal(message{Kind: kindPrepare, Wants: []Want{{Table: table.ID, Ranges: twoEnds}}})
	f.Add([]byte(`{"kind":"INIT","control":true}` + "\n" + string(prepare) + "\n" + `{"kind":"FILE"}` + "\n" + `{"kind":"FILE","file":9}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var in bytes.Buffer
		for line := range bytes.Lines(b) {
			(&link{rw: &in}).write(frameMessage, line, nil)
		}
		in.Write(b)
		c := p.sender.Accept(p.address, struct {
			io.Reader
			io.Writer
		}{&in, io.Discard})
		defer c.Close()
		for c.Answer(t.Context()) == nil {
		}
	})
}
