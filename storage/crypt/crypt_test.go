package crypt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

const journal, table = "d/x.journal", "d/nb-1-big-Data.db"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func secret(letter string) *Secret { return must(ParseSecret(strings.Repeat(letter, minSecret))) }

// newDisk returns an empty disk with the folder "d".
func newDisk() *vfs.Mem {
	m := vfs.NewMem()
	_ = m.MkdirAll("d") // it never fails
	return m
}

func noise(r *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(1 + r.IntN(200))
	}
	return b
}

// TestLikePlainFile makes the same random calls on an encrypted file and on a plain one. The keys change meanwhile, and the file is rewritten.
func TestLikePlainFile(t *testing.T) {
	rings := []*Keyring{must(Writing(secret("a"), secret("b"))), must(Writing(secret("b"), secret("a"))), Reading(secret("a"), secret("b"))}
	for seed := range uint64(60) {
		r, name := rand.New(rand.NewPCG(seed, 0)), []string{journal, table}[seed%2]
		fsys, plainFS := New(newDisk(), rings[0]), newDisk()
		f, plain := must(fsys.Create(name)), must(plainFS.Create(name))
		// Most lengths lie at or next to the end of a block.
		length := func() int {
			return max(r.IntN(4)*int(roleOf(name).layout().payload())+[]int{-1, 0, 1, r.IntN(500), r.IntN(1 << r.IntN(20))}[r.IntN(5)], 0)
		}
		for step := range 60 {
			size := must(plain.Size())
			switch off := []int64{size, size, int64(length()), r.Int64N(size + 1)}[r.IntN(4)]; r.IntN(8) {
			case 0:
				check(t, errors.Join(f.Truncate(off), plain.Truncate(off)))
			case 1:
				check(t, f.Close())
				f = must(fsys.Open(name))
			case 2:
				fsys.SetKeys(rings[r.IntN(len(rings))])
				check(t, fsys.RewriteFolder("d"))
			default:
				p := noise(r, length()+1)
				must(f.WriteAt(p, off))
				must(plain.WriteAt(p, off))
			}
			size, off := must(plain.Size()), int64(length())
			got, want := make([]byte, length()+1+int(size)*r.IntN(2)), []byte(nil)
			want = slices.Clone(got)
			n, err := f.ReadAt(got, off)
			m, wantErr := plain.ReadAt(want, off)
			if !bytes.Equal(got[:n], want[:m]) || !errors.Is(err, wantErr) || must(f.Size()) != size || must(fsys.Stat(name)).Size != size {
				t.Fatalf("seed %d, step %d: read %d bytes at %d of %d, %v; want %d, %v", seed, step, n, off, size, err, m, wantErr)
			}
		}
		if check(t, f.Close()); len(fsys.names.all) > 0 {
			t.Fatalf("seed %d: a closed file is still known", seed)
		}
	}
}

// TestAppendsSurvivePowerCuts cuts the power before each operation of a file that is appended to and rewritten, while operations fail.
// What was synced must stay, the rest must read as written or as zeros, and no nonce may ever come with two contents.
func TestAppendsSurvivePowerCuts(t *testing.T) {
	rings := []*Keyring{Reading(secret("a"), secret("b")), must(Writing(secret("a"), secret("b"))), must(Writing(secret("b"), secret("a")))}
	for seed := range uint64(20) {
		r, disk := rand.New(rand.NewPCG(seed, 1)), newDisk()
		var written []byte
		synced, armed, nonces := 0, false, map[string]string{}
		fsys := New(&vfs.Faulty{FS: disk, Hook: func(op vfs.Op, _ string) error {
			if !armed {
				return nil
			}
			left := disk.CrashClone(r)
			got := must(vfs.ReadFile(Strict(left, rings[0]), journal, 1<<20))
			for i := range max(len(got), synced) {
				if i >= len(got) || i < synced && got[i] != written[i] || got[i] != 0 && got[i] != written[i] {
					t.Fatalf("seed %d, before %s: byte %d of %d is wrong or missing; %d were synced", seed, op, i, len(got), synced)
				}
			}
			if stored := must(vfs.ReadFile(left, journal, 1<<20)); bytes.HasPrefix(stored, []byte(magic)) {
				for block := range slices.Chunk(stored[headerSize:], 512) {
					if before, seen := nonces[string(block[:12])]; seen && before != string(block) {
						t.Fatalf("seed %d: a nonce was used twice", seed)
					}
					nonces[string(block[:12])] = string(block)
				}
			}
			if r.IntN(15) == 0 {
				return syscall.EIO
			}
			return nil
		}}, rings[seed%2])
		f := must(fsys.Create(journal))
		check(t, disk.SyncDir("d"))
		armed = true
		for range 40 {
			at := len(written)
			written = append(written, noise(r, 1+r.IntN(700))...)
			for _, err := f.WriteAt(written[at:], int64(at)); err != nil; {
				_, err = f.WriteAt(written[at:], int64(at))
			}
			if r.IntN(2) == 0 && f.Sync() == nil {
				synced = len(written)
			}
			if r.IntN(5) == 0 {
				if fsys.SetKeys(rings[r.IntN(len(rings))]); r.IntN(2) == 0 {
					_ = fsys.RewriteFolder("d") // it may meet a failure
				}
			}
		}
	}
}

// TestChangedBlocksAreRefused changes each byte of a file, and moves blocks within it and from another file.
func TestChangedBlocksAreRefused(t *testing.T) {
	keys := must(Writing(secret("a")))
	for _, name := range []string{journal, table} {
		l, disk := roleOf(name).layout(), newDisk()
		content, block := noise(rand.New(rand.NewPCG(1, 2)), int(2*l.payload()+100)), int(l.block())
		stored := func() []byte {
			check(t, vfs.WriteFile(New(disk, keys), name, content))
			return must(vfs.ReadFile(disk, name, 1<<20))
		}
		other, sound := stored(), stored()
		read := func(fsys *FS, changed []byte) ([]byte, error) {
			check(t, vfs.WriteFile(disk, name, changed))
			return vfs.ReadFile(fsys, name, 1<<20)
		}
		for at := range sound {
			changed := slices.Clone(sound)
			changed[at] ^= 1 << (at % 8)
			got, err := read(Strict(disk, keys), changed)
			switch {
			case at >= headerSize && !errors.Is(err, vfs.ErrDamaged):
				t.Fatalf("%s: a change of byte %d gives %v", name, at, err)
			case at < headerSize && !bytes.Equal(got, content):
				t.Fatalf("%s: the second copy of the header does not make up for byte %d: %v", name, at, err)
			}
		}
		first, second := sound[headerSize:][:block], sound[headerSize+block:][:block]
		for what, changed := range map[string][]byte{
			"swapped":    slices.Concat(sound[:headerSize], second, first, sound[headerSize+2*block:]),
			"foreign":    slices.Concat(sound[:headerSize], other[headerSize:][:block], sound[headerSize+block:]),
			"cut":        sound[:len(sound)-1],
			"bad header": slices.Concat([]byte(magic), make([]byte, headerSize-len(magic)), sound[headerSize:]),
		} {
			if _, err := read(Strict(disk, keys), changed); !errors.Is(err, vfs.ErrDamaged) {
				t.Errorf("%s, %s: %v", name, what, err)
			}
			// A node reads filler from its logs, and the checksums of their records refuse that.
			if got, err := read(New(disk, keys), changed); l == pages && !errors.Is(err, vfs.ErrDamaged) || l == sectors && !bytes.Contains(got, filler) {
				t.Errorf("%s, %s, as a node reads it: %v", name, what, err)
			}
		}
	}
}

// TestCutHeader empties a file that was cut within its header, as the owner of a journal does with a file that has no records.
func TestCutHeader(t *testing.T) {
	disk := newDisk()
	fsys := New(disk, must(Writing(secret("a"))))
	check(t, errors.Join(vfs.WriteFile(fsys, journal, []byte("old")), must(disk.Open(journal)).Truncate(100)))
	f := must(fsys.Open(journal))
	check(t, f.Truncate(must(f.Size())))
	must(f.WriteAt([]byte("new"), 0))
	if check(t, f.Close()); string(must(vfs.ReadFile(fsys, journal, 10))) != "new" || Explain(disk, journal) == nil {
		t.Error("the file has not begun again as an encrypted one")
	}
}

// TestClientCannotForgeHeader puts a sound header into a plain file, wherever a client's bytes can get to.
func TestClientCannotForgeHeader(t *testing.T) {
	forged, disk := newHeader(pages, wrappedKey{"key-of-nobody", "x"}).encode(), newDisk()
	for name, start := range map[string]string{table: "\x00\x01", "d/commitlog-1.log": "HELENUSL\x01\x00\x00\x00\x00\x00\x00\x00"} {
		content := slices.Concat([]byte(start), forged[len(start):])
		check(t, vfs.WriteFile(disk, name, content))
		if got, err := vfs.ReadFile(New(disk, Reading()), name, 1<<20); !bytes.Equal(got, content) {
			t.Errorf("%s passes for encrypted: %v", name, err)
		}
	}
}

// service is a Key that counts its calls, and can be down.
type service struct {
	*Secret
	calls int
	down  bool
}

func (s *service) Unwrap(wrapped []byte) ([]byte, error) {
	if s.calls++; s.down {
		return nil, fmt.Errorf("it is down: %w", syscall.ENOENT)
	}
	return s.Secret.Unwrap(wrapped)
}

func TestMissingKeyIsNoDamage(t *testing.T) {
	disk, a := newDisk(), secret("a")
	fsys := New(disk, must(Writing(a)))
	check(t, errors.Join(vfs.WriteFile(fsys, table, []byte("rows")), vfs.WriteFile(fsys, journal, []byte("records"))))
	down := &service{Secret: a, down: true}
	for _, keys := range []*Keyring{Reading(), Reading(secret("b")), Reading(down)} {
		other := New(disk, keys)
		for _, name := range []string{table, journal} {
			_, opening := other.Open(name)
			surveying := other.Survey(context.Background(), keys, []string{"d"}, func(Found) {})
			for _, err := range []error{opening, surveying, other.Check(name), Explain(disk, name)} {
				if !IsKeyError(err) || !strings.Contains(err.Error(), a.Name()) || errors.Unwrap(err) != nil {
					t.Errorf("%s: %v", name, err)
				}
			}
			if info, err := other.Stat(name); err != nil || !info.Stale {
				t.Errorf("%s: %+v, %v", name, info, err)
			}
		}
	}
	up := &service{Secret: a}
	for again, other := 0, New(disk, Reading(up)); again < 3; again++ {
		must(vfs.ReadFile(other, table, 10))
		up.down = true
	}
	if up.calls != 1 || down.calls > 2 {
		t.Errorf("a key service was asked %d times for one data key, and %d times while it was down", up.calls, down.calls)
	}
}

// TestRewriteBesideOwners rewrites a folder all the time, while one file in it is appended to and read, and another is replaced.
func TestRewriteBesideOwners(t *testing.T) {
	rings := []*Keyring{must(Writing(secret("a"), secret("b"))), must(Writing(secret("b"), secret("a"))), Reading(secret("a"), secret("b"))}
	fsys, dir := New(vfs.OS{}, nil), vfs.Slashed(t.TempDir())
	ctx, stop := context.WithCancel(context.Background())
	var operator sync.WaitGroup
	defer operator.Wait()
	defer stop()
	f := must(fsys.Create(dir + "/x.journal"))
	defer f.Close()
	fsys.SetKeys(rings[2])
	operator.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			fsys.SetKeys(rings[i%len(rings)])
			if err := fsys.RewriteFolder(dir); err != nil {
				t.Error(err)
			}
		}
	})
	var want []byte
	for i := range 100 {
		line := fmt.Appendln(nil, "record", i)
		must(f.WriteAt(line, int64(len(want))))
		want = append(want, line...)
		check(t, vfs.ReplaceFile(fsys, dir+"/node.life", line))
		if got := must(vfs.ReadFile(fsys, dir+"/x.journal", 1<<20)); !bytes.Equal(got, want) {
			t.Fatalf("after %d appends the file has %d of %d bytes", i+1, len(got), len(want))
		}
		if got := must(vfs.ReadFile(fsys, dir+"/node.life", 1<<20)); !bytes.Equal(got, line) {
			t.Fatalf("the file has %q after it was replaced by %q", got, line)
		}
	}
}

// TestRewriteAfterRefusedRename refuses renames, as some Windows volumes do while the file is open. The file's owner must not notice.
func TestRewriteAfterRefusedRename(t *testing.T) {
	for _, refusals := range []int{1, 2} {
		left, disk := refusals, newDisk()
		fsys := New(&vfs.Faulty{FS: disk, Hook: func(op vfs.Op, _ string) error {
			if op != vfs.OpRename || left == 0 {
				return nil
			}
			left--
			return fs.ErrPermission
		}}, must(Writing(secret("a"))))
		f := must(fsys.Create(journal))
		must(f.WriteAt([]byte("one"), 0))
		fsys.SetKeys(must(Writing(secret("b"), secret("a"))))
		if err := fsys.RewriteFolder("d"); (err == nil) != (refusals == 1) {
			t.Errorf("after %d refusals: %v", refusals, err)
		}
		must(f.WriteAt([]byte("two"), 3))
		check(t, f.Close())
		if got := must(vfs.ReadFile(fsys, journal, 10)); string(got) != "onetwo" {
			t.Errorf("after %d refusals the file has %q", refusals, got)
		}
	}
}

// TestPreparedSegmentFollowsEachKey changes the key twice while a segment of the commit log waits for its first record.
func TestPreparedSegmentFollowsEachKey(t *testing.T) {
	const segment = "d/commitlog-0000000000000001.log"
	disk := newDisk()
	fsys := New(disk, must(Writing(secret("a"))))
	f := must(fsys.Create(segment))
	check(t, f.Reserve(10_000))
	for _, keys := range [][]string{{"b", "a"}, {"c", "b"}} {
		fsys.SetKeys(must(Writing(secret(keys[0]), secret(keys[1]))))
		check(t, fsys.RewriteFolder("d"))
	}
	must(f.WriteAt([]byte("record"), 0))
	check(t, f.Close())
	if got, err := vfs.ReadFile(New(disk, must(Writing(secret("c")))), segment, 10); string(got) != "record" {
		t.Errorf("with the last key, the segment has %q: %v", got, err)
	}
}

// TestReservedRoomSuffices fills a file up to its reserved size on a disk that is otherwise full, also after a rewrite.
func TestReservedRoomSuffices(t *testing.T) {
	const size = 100_000
	for _, first := range []*Keyring{nil, must(Writing(secret("a")))} {
		disk := newDisk()
		fsys := New(disk, first)
		f := must(fsys.Create(journal))
		check(t, f.Reserve(size))
		must(f.WriteAt([]byte("first"), 0))
		fsys.SetKeys(must(Writing(secret("b"), secret("a"))))
		check(t, fsys.RewriteFolder("d"))
		disk.SetCapacity(1)
		if _, err := f.WriteAt(make([]byte, size-5), 5); err != nil {
			t.Error(err)
		}
	}
}

func TestKeyLine(t *testing.T) {
	key := strings.Repeat("k", minSecret)
	if got, err := KeyLine("# a comment\r\n\r\n  " + key + " \r\n"); got != key {
		t.Errorf("got %q, %v", got, err)
	}
	for _, text := range []string{"", key[1:], key + "\n" + key, key + " x", key + "\x00", key + "é"} {
		if _, err := KeyLine(text); err == nil || strings.Contains(err.Error(), key[1:]) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// discard is a file that forgets what is written to it.
type discard struct{ vfs.File }

func (discard) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }

// TestNoAllocations checks the two paths that requests take: an append to the commit log, and the read of a chunk.
func TestNoAllocations(t *testing.T) {
	keys := must(Writing(secret("a")))
	fsys, p, end := New(newDisk(), keys), make([]byte, 16<<10), int64(0)
	check(t, vfs.WriteFile(fsys, table, make([]byte, 1<<20)))
	chunks := must(fsys.Open(table))
	log, _, err := newBlocks(discard{must(newDisk().Create(journal))}, journal, keys)
	check(t, err)
	// The race detector makes a sync.Pool lose some of its items, so one allocation for the two calls is allowed.
	if n := testing.AllocsPerRun(200, func() {
		end += int64(must(log.WriteAt(p[:1000], end)))
		must(chunks.ReadAt(p, 12345))
	}); n > 1 {
		t.Errorf("%v allocations", n)
	}
}
