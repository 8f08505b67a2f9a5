//go:build unix

package faults

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func obey(t *testing.T, m *Machine, o Order) Answer {
	t.Helper()
	a, err := m.Obey(o)
	must(t, err)
	return a
}

func TestClock(t *testing.T) {
	m, name := new(Machine), t.TempDir()+"/a"
	before := m.Wall()
	obey(t, m, Order{Clock: -48 * time.Hour})
	must(t, vfs.WriteFile(m.Disk(vfs.OS{}), name, []byte("a")))
	info, err := os.Stat(name)
	must(t, err)
	if before.Sub(m.Wall()) < 47*time.Hour || before.Sub(info.ModTime()) < 47*time.Hour {
		t.Errorf("two days before %v, it is %v and a file has the time %v", before, m.Wall(), info.ModTime())
	}
}

func TestFullDisk(t *testing.T) {
	m, dir := new(Machine), t.TempDir()
	d := m.Disk(vfs.OS{})
	must(t, vfs.WriteFile(d, dir+"/a", make([]byte, 3*block)), d.Link(dir+"/a", dir+"/b"))
	log, err := d.Create(dir + "/log")
	must(t, err)
	_, err = log.WriteAt([]byte("a"), 0)
	must(t, err)
	obey(t, m, Order{Disk: Full})
	if n, err := log.WriteAt(make([]byte, block), 1); n != block-1 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a write beyond the last block gives %d, %v", n, err)
	}
	must(t, d.Remove(dir+"/a"))
	for _, err := range []error{vfs.WriteFile(d, dir+"/c", nil), d.MkdirAll(dir + "/d"), log.Reserve(2 * block)} {
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("while the file has a second name: %v", err)
		}
	}
	must(t, d.Remove(dir+"/b"), vfs.WriteFile(d, dir+"/c", make([]byte, block)))
	if free, _, err := d.Space(dir); free != 2*block || err != nil {
		t.Errorf("%d bytes are free, %v", free, err)
	}
}

func TestFailingDisk(t *testing.T) {
	m, dir := new(Machine), t.TempDir()
	d := m.Disk(vfs.OS{})
	f, err := d.Create(dir + "/a")
	must(t, err, d.SyncDir(dir))
	obey(t, m, Order{Disk: FailingWrites, Only: "a"})
	must(t, vfs.WriteFile(d, dir+"/b", []byte("b")))
	if _, err := f.WriteAt([]byte("a"), 0); !errors.Is(err, syscall.EIO) {
		t.Errorf("a write gives %v", err)
	}
	obey(t, m, Order{Disk: FailingSyncs})
	_, err = f.WriteAt([]byte("a"), 0)
	if must(t, err); !errors.Is(f.Sync(), syscall.EIO) || !errors.Is(d.SyncDir(dir), syscall.EIO) {
		t.Error("a sync succeeds")
	}
	begun := time.Now()
	obey(t, m, Order{Stall: 50 * time.Millisecond})
	if must(t, f.Sync()); time.Since(begun) < 50*time.Millisecond {
		t.Error("a sync does not stall")
	}
	if left := obey(t, m, Order{Cut: 1}).Left[dir+"/a"]; left == nil || !bytes.Equal(left.Content, []byte{0}) {
		t.Errorf("a second sync has saved what the first one dropped: %v", left)
	}
}

// TestFailedSyncOutlastsProcess lets a second process sync two files whose sync has failed. It writes only one of them again.
func TestFailedSyncOutlastsProcess(t *testing.T) {
	m, dir := new(Machine), t.TempDir()
	write := func(name, text string) error {
		f, err := m.Disk(vfs.OS{}).Open(dir + "/" + name)
		must(t, err)
		if text != "" {
			_, err = f.WriteAt([]byte(text), 0)
		}
		return errors.Join(err, f.Sync(), f.Close())
	}
	obey(t, m, Order{Disk: FailingSyncs})
	for _, name := range []string{"a", "b"} {
		must(t, os.WriteFile(dir+"/"+name, []byte("old"), 0o600))
		if write(name, "new") == nil {
			t.Fatal("a sync succeeds")
		}
	}
	m = &Machine{unsynced: unsynced{inherited: obey(t, m, Order{Disk: FailingSyncs}).Dropped}}
	must(t, write("a", ""), write("b", "new"))
	if left := obey(t, m, Order{Cut: 1}).Left; len(left) != 1 || string(left[dir+"/a"].Content) != "old" {
		t.Errorf("the power cut changes %v", left)
	}
}

// TestPowerCut replaces a file without syncing the folder, and appends to another without syncing it.
func TestPowerCut(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(200) {
		m, dir := new(Machine), t.TempDir()
		d := m.Disk(vfs.OS{})
		must(t, vfs.WriteFile(d, dir+"/a", []byte("old")), vfs.WriteFile(d, dir+"/log", []byte("1")), d.SyncDir(dir))
		must(t, vfs.WriteFile(d, dir+"/b", []byte("new")), d.Rename(dir+"/b", dir+"/a"))
		log, err := d.Open(dir + "/log")
		must(t, err)
		_, err = log.WriteAt([]byte("2"), 1)
		must(t, err, log.Close(), obey(t, m, Order{Cut: seed + 1}).Apply())
		read := func(name string) string {
			text, _ := os.ReadFile(dir + "/" + name)
			return strings.ReplaceAll(string(text), "\x00", "0")
		}
		seen[read("a")+"+"+read("b")], seen[read("log")] = true, true
	}
	if got, want := slices.Sorted(maps.Keys(seen)), []string{"1", "10", "12", "new+", "old+", "old+new"}; !slices.Equal(got, want) {
		t.Errorf("power cuts leave %q, want %q", got, want)
	}
}
