package hint

import (
	"log/slog"
	"net/netip"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// pair is a host that keeps hints and one that they are for.
type pair struct {
	world    *simulator.World
	a, b     *simulator.Host
	keeper   *Keeper
	up       bool
	received []string
}

var target = schema.UUID{7}

func newPair(t *testing.T, o Options) *pair {
	w := simulator.New(1)
	p := &pair{world: w, a: w.AddHost(netip.MustParseAddrPort("127.0.0.1:7000")), b: w.AddHost(netip.MustParseAddrPort("127.0.0.2:7000"))}
	p.open(t, o)
	p.b.Handle(messaging.Hint, func(r *messaging.Request, reply func([]byte, error)) {
		_, ms, _ := Body(r.Body).Created()
		p.received = append(p.received, string(ms))
		reply(nil, nil)
	})
	return p
}

func (p *pair) open(t *testing.T, o Options) {
	o.FS, o.Dir, o.Log = p.a.FS(), "hints", slog.New(slog.DiscardHandler)
	o.Find = func(schema.UUID) (netip.AddrPort, bool, bool) { return p.b.Addr(), p.up, true }
	k, err := New(p.a, o)
	if err != nil {
		t.Fatal(err)
	}
	k.Start()
	p.keeper = k
}

// TestKeeps checks that flushed hints survive a crash, are delivered when the node returns, and are then deleted.
func TestKeeps(t *testing.T) {
	p := newPair(t, Options{})
	for i := range 100 {
		if !p.keeper.Keep(target, []byte{byte(i)}) {
			t.Fatal("not kept")
		}
	}
	p.world.Run(11 * time.Second)
	p.a.Crash()
	p.a.Restart()
	p.open(t, Options{})
	if n := p.keeper.Pending(); len(n) != 1 || n[0].Host != target {
		t.Fatalf("pending: %v", n)
	}
	p.world.Run(time.Minute)
	if len(p.received) > 0 {
		t.Fatal("sent to a node that is down")
	}
	p.up = true
	p.world.Run(time.Minute)
	if len(p.received) != 100 || p.received[99] != "c" {
		t.Errorf("%d came", len(p.received))
	}
	if n := p.keeper.Pending(); len(n) > 0 {
		t.Errorf("still pending: %v", n)
	}
	if names, err := p.a.FS().List("hints"); err != nil || len(names) > 0 {
		t.Errorf("files left: %v, %v", names, err)
	}
}

// TestBounds checks that no more is kept than the window, the size and the switch allow.
func TestBounds(t *testing.T) {
	p := newPair(t, Options{Window: time.Hour, MaxBytes: 1000})
	keep := func() bool { return p.keeper.Keep(target, make([]byte, 100)) }
	kept := 0
	for keep() {
		kept++
	}
	if kept != 8 {
		t.Errorf("%d hints of 116 bytes in 1000", kept)
	}
	if !p.keeper.Keep(schema.UUID{8}, []byte{1}) {
		t.Error("another node's bound was met")
	}
	p.world.Run(2 * time.Hour)
	if p.keeper.Keep(schema.UUID{8}, []byte{1}) {
		t.Error("kept behind the window")
	}
	p.keeper.SetWindow(3 * time.Hour)
	if !p.keeper.Keep(schema.UUID{8}, []byte{1}) {
		t.Error("not kept in a longer window")
	}
	p.keeper.Enable(false)
	if p.keeper.Keep(schema.UUID{9}, []byte{1}) {
		t.Error("kept while disabled")
	}
}

// TestDamage checks that a damaged or torn file is delivered up to the damage and then deleted.
func TestDamage(t *testing.T) {
	for _, damage := range []func(b []byte) []byte{
		func(b []byte) []byte { b[len(b)/2] ^= 1; return b },
		func(b []byte) []byte { return b[:len(b)-3] },
		func(b []byte) []byte { return append(b, 0xff, 0xff, 0xff, 0x7f, 0, 0, 0, 0, 0) },
	} {
		p := newPair(t, Options{})
		for i := range 50 {
			p.keeper.Keep(target, []byte{byte(i), 1, 2, 3})
		}
		p.keeper.Flush()
		names, _ := p.a.FS().List("hints")
		rewrite(t, p.a.FS(), path.Join("hints", names[0]), damage)
		p.a.Crash()
		p.a.Restart()
		p.open(t, Options{})
		p.up = true
		p.world.Run(time.Minute)
		if n := len(p.received); n < 20 || n > 50 {
			t.Errorf("%d hints came", n)
		}
		if names, _ := p.a.FS().List("hints"); len(names) > 0 {
			t.Errorf("%v is left", names)
		}
	}
}

// TestTornFile starts with what a power cut can leave of a file. Its sound hints and all later ones must arrive, and no others.
func TestTornFile(t *testing.T) {
	whole := appendRecord([]byte(magic), 1, []byte("old"))
	for size := range len(whole) + 1 {
		for _, zeros := range []int{0, 64} {
			p := newPair(t, Options{})
			p.keeper.Keep(target, []byte("old"))
			p.keeper.Flush()
			names, _ := p.a.FS().List("hints")
			rewrite(t, p.a.FS(), path.Join("hints", names[0]), func([]byte) []byte { return append(whole[:size:size], make([]byte, zeros)...) })
			p.a.Crash()
			p.a.Restart()
			p.open(t, Options{})
			p.keeper.Keep(target, []byte("new"))
			p.keeper.Flush()
			p.up = true
			p.world.Run(time.Minute)
			want := []string{"new"}
			if size == len(whole) {
				want = []string{"old", "new"}
			}
			if left, _ := p.a.FS().List("hints"); !slices.Equal(p.received, want) || len(left) > 0 {
				t.Errorf("%d bytes and %d zeros: %q came, %v is left", size, zeros, p.received, left)
			}
		}
	}
}

func rewrite(t *testing.T, fsys vfs.FS, name string, f func([]byte) []byte) {
	h, err := fsys.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	size, _ := h.Size()
	b := make([]byte, size)
	if _, err := h.ReadAt(b, 0); err != nil {
		t.Fatal(err)
	}
	b = f(b)
	if err := h.Truncate(0); err != nil {
		t.Fatal(err)
	}
	if _, err := h.WriteAt(b, 0); err != nil {
		t.Fatal(err)
	}
	if err := h.Sync(); err != nil {
		t.Fatal(err)
	}
}

// FuzzPage checks that no file makes the reader panic or read for ever.
func FuzzPage(f *testing.F) {
	f.Add(appendRecord(appendRecord([]byte(magic), 5, []byte("one")), 6, []byte("two")), 10)
	f.Fuzz(func(t *testing.T, b []byte, bytes int) {
		fsys := vfs.NewMem()
		x := &file{host: target, size: int64(len(b))}
		h, err := fsys.Create(x.name())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := h.WriteAt(b, 0); err != nil {
			t.Fatal(err)
		}
		for x.read < x.size {
			_, next, err := page(fsys, "", x, max(bytes%1000, 1))
			if err == nil && next <= x.read {
				t.Fatalf("no way from %d of %d", x.read, x.size)
			}
			x.read = max(next, x.read+1)
		}
	})
}

// TestNewerFile refuses hints that a newer program kept, and reads a file that says its version.
func TestNewerFile(t *testing.T) {
	fsys := vfs.NewMem()
	if err := fsys.MkdirAll("h"); err != nil {
		t.Fatal(err)
	}
	name := (&file{host: target, seq: 7}).name()
	write := func(v format.Version) int64 {
		b := appendRecord(appendHead(nil, v), 5, []byte("m"))
		h, err := fsys.Create("h/" + name)
		if err == nil {
			_, err = h.WriteAt(b, 0)
		}
		if err != nil {
			t.Fatal(err)
		}
		return int64(len(b))
	}
	size := write(format.Newest + 1)
	if _, err := list(fsys, "h", false); err == nil || !strings.Contains(err.Error(), "newer Helenus") {
		t.Errorf("%v", err)
	}
	if hints, next, err := page(fsys, "h", &file{host: target, seq: 7, size: size}, 1<<10); len(hints) != 1 || next != size || err != nil {
		t.Errorf("%d hints up to %d of %d: %v", len(hints), next, size, err)
	}
	write(format.V1)
	if found, err := list(fsys, "h", false); err != nil || len(found) != 1 || found[0].version != format.V1 {
		t.Errorf("%+v, %v", found, err)
	}
}

// TestLargeFirstHint reads files whose first hint is larger than a page. In all formats but the first, a version record precedes it.
func TestLargeFirstHint(t *testing.T) {
	for _, v := range []format.Version{format.V1, format.Newest} {
		b := appendRecord(appendRecord(appendHead(nil, v), 5, make([]byte, pageBytes)), 6, []byte("small"))
		fsys, f := vfs.NewMem(), &file{host: target, size: int64(len(b))}
		if err := vfs.WriteFile(fsys, f.name(), b); err != nil {
			t.Fatal(err)
		}
		hints := 0
		err := readFile(fsys, "", f, func(Body) error {
			hints++
			return nil
		})
		if hints != 2 || err != nil {
			t.Errorf("format %d: %d hints, %v", v, hints, err)
		}
	}
}
