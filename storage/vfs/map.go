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

// unwrap returns the file behind the wrappers that let Map read past them, which they say by a method Unwrap.
func unwrap(f File) File {
	if w, ok := f.(interface{ Unwrap() File }); ok {
		return unwrap(w.Unwrap())
	}
	return f
}

// Unwrap lets Map map the file.
func (f *watchedFile) Unwrap() File { return f.File }
