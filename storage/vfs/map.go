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
	inner := f
	if w, ok := f.(*watchedFile); ok {
		inner = w.File
	}
	if o, ok := inner.(osFile); ok && size > 0 && canMap {
		return mapFile(o, int(size))
	}
	data = make([]byte, size)
	if n, err := f.ReadAt(data, 0); n < len(data) {
		return nil, nil, err
	}
	return data, func() {}, nil
}
