package instance

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// The memory pool of requests counts what they hold, but not the garbage that they leave. Go's limit on memory is soft, so if the
// collector gets too little processor time, large requests make garbage faster than it is freed. That happens when Go runs far more threads
// than there are cores.

// collecting lets the requests that wait for memory share one garbage collection.
var collecting sync.Mutex

// awaitCollector is called before a request allocates many bytes at once. If they would take the process above its memory limit, it waits
// for one garbage collection. It does not wait for more, because the memory may not be garbage.
func awaitCollector(bytes int) {
	// A collector that keeps up lets the memory come close to the limit too, so a little more is tolerated.
	const tolerance = 32
	limit := debug.SetMemoryLimit(-1)
	fits := func() bool { return memoryInUse()+int64(bytes)-limit/tolerance <= limit }
	if fits() {
		return
	}
	collecting.Lock()
	defer collecting.Unlock()
	if !fits() {
		runtime.GC()
	}
}

// memoryInUse returns the bytes that the Go runtime has in use, garbage included.
func memoryInUse() int64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64() - s[1].Value.Uint64() - s[2].Value.Uint64())
}
