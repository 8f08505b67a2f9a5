package vfs

import (
	"errors"
	"io/fs"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// handlesOn returns n handles of files that contain their number, and the count of open descriptors. The file system
// refuses more than most of them.
func handlesOn(t *testing.T, p *Handles, n int, most int64, w Witness) (*Mem, []*Handle, *atomic.Int64) {
	mem, open := NewMem(), new(atomic.Int64)
	fsys := &Faulty{FS: mem, Hook: func(op Op, _ string) error {
		if op == OpOpen && open.Load() >= most {
			return syscall.EMFILE
		}
		open.Add(map[Op]int64{OpOpen: 1, OpClose: -1}[op])
		return nil
	}}
	list := make([]*Handle, n)
	for i := range list {
		err := WriteFile(mem, "/"+strconv.Itoa(i), []byte{byte(i)})
		if err == nil {
			list[i], err = p.Open(fsys, "/", strconv.Itoa(i), w)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return mem, list, open
}

func firstByte(h *Handle) (int, error) {
	var b [1]byte
	_, err := h.ReadAt(b[:], 0)
	return int(b[0]), err
}

func TestHandlesStayWithinTheirLimit(t *testing.T) {
	const limit, readers = 5, 4
	p := NewHandles(limit)
	_, list, open := handlesOn(t, p, 50, 1000, nil)
	var running sync.WaitGroup
	for r := range readers {
		running.Go(func() {
			for n := range 2000 {
				i := n * (2*r + 1) % len(list)
				if got, err := firstByte(list[i]); got != i || err != nil || open.Load() > limit+2*readers {
					t.Errorf("file %d has %d, %v; %d are open", i, got, err, open.Load())
					return
				}
			}
		})
	}
	running.Wait()
	for _, h := range list {
		h.Close()
	}
	if _, err := firstByte(list[0]); !errors.Is(err, fs.ErrClosed) || open.Load() != 0 || p.Count() != 0 {
		t.Errorf("after Close: %v, %d descriptors, %d counted", err, open.Load(), p.Count())
	}
}

// TestHandlesGiveWay has the system refuse descriptors long before the limit.
func TestHandlesGiveWay(t *testing.T) {
	_, list, _ := handlesOn(t, NewHandles(100), 20, 3, nil)
	for i, h := range list {
		if got, err := firstByte(h); got != i || err != nil {
			t.Errorf("file %d has %d, %v", i, got, err)
		}
	}
}

type witness struct{ err error }

func (w witness) Unchanged() error { return w.err }

// TestHandleOfReplacedFile replaces two files, of which one is pinned.
func TestHandleOfReplacedFile(t *testing.T) {
	for w, want := range map[Witness]error{nil: ErrReplaced, witness{}: nil, witness{fs.ErrInvalid}: fs.ErrInvalid} {
		mem, list, _ := handlesOn(t, NewHandles(1), 4, 1000, w)
		if err := errors.Join(list[1].Pin(), ReplaceFile(mem, "/1", []byte{9, 9}), ReplaceFile(mem, "/2", []byte{9, 9})); err != nil {
			t.Fatal(err)
		}
		firstByte(list[3])
		list[1].Rest()
		if got, err := firstByte(list[1]); got != 1 || err != nil {
			t.Errorf("the pinned file has %d, %v", got, err)
		}
		if _, err := firstByte(list[2]); !errors.Is(err, want) {
			t.Errorf("the replaced file gives %v, not %v", err, want)
		}
	}
}

// lingering is a file system that keeps the names of deleted files while any file is open.
type lingering struct {
	FS
	open *atomic.Int64
}

func (l lingering) RemoveDir(dir string) error {
	if l.open.Load() > 0 {
		return &fs.PathError{Op: "rmdir", Path: dir, Err: syscall.ENOTEMPTY}
	}
	return l.FS.RemoveDir(dir)
}

// TestRemoveLinkOfOpenFile removes a folder with a hard link to an open file, as the end of a restore and clearsnapshot do.
func TestRemoveLinkOfOpenFile(t *testing.T) {
	mem, list, open := handlesOn(t, ProcessHandles(), 1, 1, nil)
	defer list[0].Close()
	if err := errors.Join(mem.MkdirAll("/snapshot"), mem.Link("/0", "/snapshot/0"), RemoveAll(lingering{mem, open}, "/snapshot")); err != nil {
		t.Error(err)
	}
	if _, err := firstByte(list[0]); err != nil {
		t.Error("the open file cannot be read afterwards:", err)
	}
}

// TestRemoveAllBesideWriter lets a file arrive between the deletion of a folder's files and the removal of the folder, as a second restore does.
func TestRemoveAllBesideWriter(t *testing.T) {
	mem := NewMem()
	arrive := sync.OnceValue(func() error { return WriteFile(mem, "/staging/late", nil) })
	fsys := &Faulty{FS: mem, Hook: func(op Op, _ string) error {
		if op == OpRmdir {
			return arrive()
		}
		return nil
	}}
	if err := errors.Join(mem.MkdirAll("/staging"), RemoveAll(fsys, "/staging")); err != nil {
		t.Error(err)
	}
}

func TestClientsLeaveDescriptors(t *testing.T) {
	const process = 64
	p := NewHandles(process / 2)
	_, _, open := handlesOn(t, p, process, process, nil)
	clients := int64(0)
	for clients < process && p.Borrow() {
		clients++
	}
	if clients != 48 || open.Load() != 4 {
		t.Errorf("clients have %d descriptors, and idle files have %d", clients, open.Load())
	}
	if p.Return(); !p.Borrow() {
		t.Error("a descriptor that was returned is not lent again")
	}
}
