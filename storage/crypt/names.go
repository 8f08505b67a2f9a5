package crypt

import (
	"path"
	"sync"
)

// names knows which open file each name refers to, for all files other than SSTables. It has a lock for each name, so that a rewrite
// never puts the content of a file under a name that another file has taken meanwhile.
type names struct {
	mu  sync.Mutex // guards the map, named.wanted and shared.name
	all map[string]*named
}

// named is a name that is locked, or that belongs to an open file.
type named struct {
	in   *names
	name string
	// wanted counts the goroutines that hold the lock or wait for it.
	wanted int

	mu   sync.Mutex // held while the name is opened, removed or replaced; taken before the locks of a file
	file *shared    // nil unless the file is open
}

// lock locks a name.
func (ns *names) lock(name string) *named {
	name = path.Clean(name)
	ns.mu.Lock()
	n := ns.all[name]
	if n == nil {
		if n = (&named{in: ns, name: name}); ns.all == nil {
			ns.all = map[string]*named{}
		}
		ns.all[name] = n
	}
	n.wanted++
	ns.mu.Unlock()
	n.mu.Lock()
	return n
}

// lockBoth locks two different names, always in the same order.
func (ns *names) lockBoth(a, b string) (x, y *named) {
	if path.Clean(a) > path.Clean(b) {
		y, x = ns.lockBoth(b, a)
		return x, y
	}
	x = ns.lock(a)
	return x, ns.lock(b)
}

// lockFile locks the present name of an open file. It returns nil if the file has been removed or replaced.
func (ns *names) lockFile(s *shared) *named {
	for {
		name := ns.nameOf(s)
		if name == "" {
			return nil
		}
		n := ns.lock(name)
		if n.file == s {
			return n
		}
		n.unlock()
	}
}

// nameOf returns the present name of an open file, or "" if it has none.
func (ns *names) nameOf(s *shared) string {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	return s.name
}

// set makes the locked name refer to another open file, which may be nil.
func (n *named) set(s *shared) {
	n.in.mu.Lock()
	defer n.in.mu.Unlock()
	if n.file != nil {
		n.file.name = ""
	}
	if n.file = s; s != nil {
		s.name = n.name
	}
}

func (n *named) unlock() {
	n.in.mu.Lock()
	if n.wanted--; n.wanted == 0 && n.file == nil {
		delete(n.in.all, n.name)
	}
	n.in.mu.Unlock()
	n.mu.Unlock()
}
