package format

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// carried is a Carrier in memory.
type carried struct {
	version Version
	fails   error
	folder  func() Version // returns the folder's version when the file is marked
	before  Version
}

func (c *carried) Carry(v Version) error {
	if c.fails != nil {
		return c.fails
	}
	c.version = max(c.version, v)
	if c.folder != nil {
		c.before = c.folder()
	}
	return nil
}

func mustOpen(t *testing.T, fsys vfs.FS) *Folder {
	t.Helper()
	f, err := Open(fsys, "d")
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// TestClimb raises a folder's version. The folder must be marked first, then the open files, and a program that does
// not know the version must refuse it by name.
func TestClimb(t *testing.T) {
	fsys := vfs.NewMem()
	if err := fsys.MkdirAll("d"); err != nil {
		t.Fatal(err)
	}
	f := mustOpen(t, fsys)
	if f.Version() != V1 {
		t.Errorf("a folder without a record is at %d", f.Version())
	}
	told := func() Version {
		m, err := ReadMark(fsys, "d")
		if newer, ok := errors.AsType[*NewerError](err); ok {
			return newer.Version
		}
		return m.Version
	}
	open, closed := &carried{folder: told}, &carried{}
	if err := errors.Join(f.Join(open), f.Join(closed)); err != nil {
		t.Fatal(err)
	}
	f.Leave(closed)
	const next = Newest + 1
	open.fails = errors.New("no space")
	if err := f.StepUp(next); err == nil || f.Version() != V1 {
		t.Errorf("a step up with a failing file: %v, at %d", err, f.Version())
	}
	open.fails = nil
	if err := f.StepUp(next); err != nil {
		t.Fatal(err)
	}
	if err := f.StepUp(V1); err != nil || f.Version() != next || open.version != next || open.before != next || closed.version != V1 {
		t.Errorf("%v, folder %d, open file %d and %d, closed one %d", err, f.Version(), open.version, open.before, closed.version)
	}
	late := &carried{}
	if err := f.Join(late); err != nil || late.version != next {
		t.Errorf("%v, %d", err, late.version)
	}
	_, err := Open(fsys, "d")
	if newer, ok := errors.AsType[*NewerError](err); !ok || newer.Name != "d" || newer.Version != next {
		t.Errorf("opened by an older program: %v", err)
	}
}

// TestStepUpPowerCut cuts the power at every operation of a StepUp. The folder must have the old version or the new
// one.
func TestStepUpPowerCut(t *testing.T) {
	found := map[Version]int{}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		mem := vfs.NewMem()
		if err := errors.Join(mem.MkdirAll("d"), mem.SyncDir(".")); err != nil {
			t.Fatal(err)
		}
		f := mustOpen(t, mem)
		var crashed *vfs.Mem
		left := r.IntN(8)
		f.fs = &vfs.Faulty{FS: mem, Hook: func(vfs.Op, string) error {
			if left--; left == 0 {
				crashed = mem.CrashClone(r)
			}
			return nil
		}}
		if err := f.StepUp(Newest + 1); err != nil {
			t.Fatal(err)
		}
		if crashed == nil {
			crashed = mem.CrashClone(r)
		}
		m, err := ReadMark(crashed, "d")
		newer, ok := errors.AsType[*NewerError](err)
		switch {
		case ok:
			found[newer.Version]++
		case err != nil || m == nil:
			t.Errorf("seed %d: %v, %v", seed, m, err)
		default:
			found[m.Version]++
		}
	}
	if len(found) != 2 {
		t.Errorf("%v", found)
	}
}

// TestMarkDamaged checks that a damaged file is an error and not some version.
func TestMarkDamaged(t *testing.T) {
	for _, text := range []string{"", "helenus format", "helenus format 0\n", "cassandra format 1\n", strings.Repeat("x", 10000)} {
		fsys := vfs.NewMem()
		f, err := fsys.Create(smallfile.Format.Name)
		if err == nil {
			_, err = f.WriteAt([]byte(text), 0)
		}
		if err != nil {
			t.Fatal(err)
		}
		if m, err := ReadMark(fsys, ""); err == nil {
			t.Errorf("%.20q: %v", text, m)
		}
	}
}
