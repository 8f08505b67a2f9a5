package vfs

import (
	"errors"
	"math"
)

// Map returns the content of a file that no longer changes. It stays valid until release, also when the file is closed.
// Where the system can, it is mapped, so only the parts in use take memory. Reading those faults if the disk fails.
func Map(f File) (data []byte, release func(), err error) {
	size, err := f.Size()
	if err != nil {
		return nil, nil, err
	}
	if size > math.MaxInt {
		return nil, nil, errors.New("the file is too large for this system's addresses")
	}
	if o, ok := unwrap(f).(osFile); ok && size > 0 && canMap {
		return mapFile(o, int(size))
	}
	data = make([]byte, size)
	if n, err := f.ReadAt(data, 0); n < len(data) {
		return nil, nil, err
	}
	return data, func() {}, nil
}

// WatchMapped takes over a file that Map has read. changed reports whether the file's size or time is another one by now,
// in which case the mapped bytes may be too. end closes the file.
func WatchMapped(f File) (changed func() bool, end func()) {
	end = func() { _ = f.Close() } // only read
	if o, ok := unwrap(f).(osFile); ok && canMap {
		return watchFile(o), end
	}
	end() // Map has made a copy
	return func() bool { return false }, func() {}
}

// unwrap returns the file behind the wrappers that let Map read past them, which they say by a method Unwrap.
func unwrap(f File) File {
	if w, ok := f.(interface{ Unwrap() File }); ok {
		return unwrap(w.Unwrap())
	}
	return f
}

// Unwrap lets Map map the file.
func (f *watchedFile) Unwrap() File { return f.File }
