//go:build unix

package faults

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
)

// sector is the unit that a power cut keeps or loses whole.
const sector = 512

// unsynced tracks the changes that a power cut may undo. It allows the same losses as vfs.Mem.CrashClone, but for real files. Data that
// earlier processes wrote counts as synced, unless Order.Dropped lists it.
type unsynced struct {
	files map[string]*inode
	// This map holds, for each folder, the changes of file names since the folder's last sync, oldest first. One change can involve
	// several names, which survive or are lost together.
	folders map[string][][]renaming
	// inherited is Order.Dropped. heirs has those of its files that this process has used, because it may spell their names in several ways.
	inherited Dropped
	heirs     map[uint64]*inode
}

// A renaming records that a name in a folder has changed its target, so that a power cut can undo the change. The field "was" is the file
// to which the name referred before, or nil if the name did not exist.
type renaming struct {
	name string
	was  *inode
}

// inode is a file that this process has used.
type inode struct {
	// This open descriptor keeps the file's content readable after the file is deleted. The garbage collector closes the descriptor.
	real   *os.File
	number uint64 // of the real inode
	synced int64  // the size at the last sync
	dirty  bool
	// sectors holds the previous content of each sector that has changed since the last sync, by sector number.
	sectors map[int64]*oldSector
}

type oldSector struct {
	content [sector]byte
	// This flag is true if a sync of this sector has failed. As in Linux, later syncs then skip the sector until it is written again.
	dropped bool
}

// find returns the file with the given name, or nil if there is none.
func (u *unsynced) find(name string) (*inode, error) {
	name = path.Clean(name)
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if n := u.files[name]; n != nil {
		// Check that the name still refers to the known file, because an operator may have replaced the file.
		if known, err := n.real.Stat(); err == nil && os.SameFile(known, info) {
			return n, nil
		}
	}
	number := info.Sys().(*syscall.Stat_t).Ino
	if n := u.heirs[number]; n != nil {
		u.files[name] = n
		return n, nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	if u.files == nil {
		u.files, u.folders, u.heirs = map[string]*inode{}, map[string][][]renaming{}, map[uint64]*inode{}
	}
	n := &inode{real: f, number: number, synced: info.Size(), sectors: map[int64]*oldSector{}}
	for i, content := range u.inherited[n.number] {
		n.sectors[i], n.dirty = &oldSector{dropped: true}, true
		copy(n.sectors[i].content[:], content)
		u.heirs[number] = n
	}
	u.files[name] = n
	return n, nil
}

// dropped returns the sectors that failed syncs have dropped, and that were not written again.
func (u *unsynced) dropped() Dropped {
	all := Dropped{}
	for _, n := range u.files {
		sectors := map[int64][]byte{}
		for i, s := range n.sectors {
			if s.dropped {
				sectors[i] = bytes.Clone(bytes.TrimRight(s.content[:], "\x00"))
			}
		}
		if len(sectors) > 0 {
			all[n.number] = sectors
		}
	}
	return all
}

// note records a change of names within one folder.
func (u *unsynced) note(parts ...renaming) {
	for i := range parts {
		parts[i].name = path.Clean(parts[i].name)
	}
	dir := path.Dir(parts[0].name)
	u.folders[dir] = append(u.folders[dir], parts)
}

// This method runs the callback "do", which renames a file, and records the change of names. If "to" is empty, the file is removed
// instead. If "keep" is true, the file also keeps its old name, as with a hard link.
func (u *unsynced) move(from, to string, keep bool, do func() error) error {
	n, err := u.find(from)
	var replaced *inode
	if err == nil && to != "" {
		replaced, err = u.find(to)
	}
	if err == nil {
		err = do()
	}
	if from = path.Clean(from); err != nil {
		return err
	}
	if n == nil { // a folder, whose changes count as durable
		maps.DeleteFunc(u.files, func(name string, _ *inode) bool { return strings.HasPrefix(name, from+"/") })
		maps.DeleteFunc(u.folders, func(dir string, _ [][]renaming) bool { return strings.HasPrefix(dir+"/", from+"/") })
		return nil
	}
	switch {
	case keep:
		u.note(renaming{to, nil})
	case to == "":
		u.note(renaming{from, n})
	case path.Dir(from) == path.Dir(to):
		u.note(renaming{from, n}, renaming{to, replaced})
	default:
		u.note(renaming{from, n})
		u.note(renaming{to, replaced})
	}
	if !keep {
		delete(u.files, from)
	}
	if to != "" {
		u.files[path.Clean(to)] = n
	}
	return nil
}

// This method must be called before the bytes in [from, to) are modified. It saves the old content of the affected sectors.
func (n *inode) changing(from, to int64) error {
	n.dirty = true
	for i := from / sector; i*sector < to; i++ {
		if n.sectors[i] == nil {
			n.sectors[i] = new(oldSector)
			if i*sector >= n.synced {
				continue
			}
			if _, err := n.real.ReadAt(n.sectors[i].content[:], i*sector); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		n.sectors[i].dropped = false
	}
	return nil
}

func (n *inode) syncFailed() {
	for _, s := range n.sectors {
		s.dropped = true
	}
}

func (n *inode) sync() error {
	info, err := n.real.Stat()
	if err != nil {
		return err
	}
	maps.DeleteFunc(n.sectors, func(i int64, s *oldSector) bool { return !s.dropped || i*sector >= info.Size() })
	n.synced, n.dirty = info.Size(), len(n.sectors) > 0
	return nil
}

// This method simulates a power cut, and returns what remains of each file that the power cut changes. In each folder, the unsynced
// changes of names survive up to a random point, and the later ones are undone.
func (u *unsynced) cut(r *rand.Rand) (map[string]*Remains, error) {
	changed := maps.Clone(u.files)
	maps.DeleteFunc(changed, func(_ string, n *inode) bool { return !n.dirty })
	for _, dir := range slices.Sorted(maps.Keys(u.folders)) {
		changes := u.folders[dir]
		for _, parts := range slices.Backward(changes[r.IntN(len(changes)+1):]) {
			for _, p := range parts {
				changed[p.name] = p.was
			}
		}
	}
	left, made := map[string]*Remains{}, map[*inode]*Remains{nil: nil}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		n := changed[name]
		if _, ok := made[n]; !ok {
			remains, err := n.cut(r)
			if err != nil {
				return nil, err
			}
			made[n] = remains
		}
		left[name] = made[n]
	}
	return left, nil
}

// This method returns what a power cut leaves of the file. The result has either the old size or the new size, and keeps none, some or all
// of the unsynced sectors.
func (n *inode) cut(r *rand.Rand) (*Remains, error) {
	info, err := n.real.Stat()
	if err != nil {
		return nil, err
	}
	size := info.Size()
	content := make([]byte, max(size, n.synced))
	if _, err := n.real.ReadAt(content[:size], 0); err != nil {
		return nil, err
	}
	if r.IntN(2) == 0 {
		size = n.synced
	}
	// This number chooses how many of the unsynced sectors survive: 0 for none, 1 for about half, and 2 for all.
	kept := r.IntN(3)
	for _, i := range slices.Sorted(maps.Keys(n.sectors)) {
		if s, at := n.sectors[i], i*sector; at < size && (s.dropped || at+sector > info.Size() && size > info.Size() || r.IntN(2) >= kept) {
			copy(content[at:], s.content[:])
		}
	}
	return &Remains{content[:size], info.ModTime()}, nil
}
