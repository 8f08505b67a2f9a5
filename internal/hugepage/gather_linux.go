package hugepage

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/helenusdb/helenus/internal/pulse"
)

const (
	smallBytes, hugeBytes = 4 << 10, 2 << 20
	// mostAbsent is the number of small pages that a range may lack, and still becomes a huge page.
	mostAbsent = hugeBytes / smallBytes / 16
	// leastHeap is the size below which a heap keeps its small pages.
	leastHeap = 32 << 20
	// A busy process spends at most "effort" of each period on converting pages. It counts as busy if it uses a 20th of a core.
	period, effort = 2 * time.Second, 40 * time.Millisecond
)

// Gather converts the pages of the heap and of the code whenever the process is busy, until ctx ends. It returns at once unless the system gives huge pages
// on request, because the other two settings leave nothing to do.
func Gather(ctx context.Context) {
	if !onRequest() {
		return
	}
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	var next uintptr
	for wait, before := pulse.RestAlone, processorTime(); pulse.Sleep(ctx, wait) == nil; before = processorTime() {
		busy := processorTime()-before > wait/20
		if wait = pulse.RestAlone; !busy {
			continue
		}
		if metrics.Read(heap); heap[0].Value.Uint64() >= leastHeap {
			from, to := code()
			convert(from, to, effort) // only some file systems allow this
			from, to = mappingOf(uintptr(unsafe.Pointer(inHeap)))
			next, wait = convert(max(from, next), to, effort), period
		}
	}
}

func onRequest() bool {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	return bytes.Contains(mode, []byte("[madvise]")) && os.Getpagesize() == smallBytes
}

func processorTime() time.Duration {
	var u unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &u) // it cannot fail with these arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// inHeap points into the heap, which the Go runtime grows as one mapping.
var inHeap = unsafe.SliceData(bytes.Repeat([]byte{1}, 2))

// code returns the bounds of the program's code.
var code = sync.OnceValues(func() (from, to uintptr) {
	here, _, _, _ := runtime.Caller(0)
	return mappingOf(here)
})

// mappingOf returns the bounds of the mapping that holds an address, or zeros.
func mappingOf(address uintptr) (from, to uintptr) {
	maps, _ := os.ReadFile("/proc/self/maps")
	for line := range strings.Lines(string(maps)) {
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err == nil && from <= address && address < to {
			return from, to
		}
	}
	return 0, 0
}

// absentPages returns how many small pages of the range at an address are not resident. After an error, it counts all of them.
func absentPages(at uintptr) int {
	var resident [hugeBytes / smallBytes]byte
	_, _, _ = unix.Syscall(unix.SYS_MINCORE, at, hugeBytes, uintptr(unsafe.Pointer(&resident)))
	return bytes.Count(resident[:], []byte{0})
}

// convert turns the resident ranges between two addresses into huge pages. If its time runs out, it returns where to go on, and otherwise 0.
func convert(from, to uintptr, limit time.Duration) (next uintptr) {
	for at, began := (from+hugeBytes-1)&^(hugeBytes-1), time.Now(); at+hugeBytes <= to; at += hugeBytes {
		if time.Since(began) > limit {
			return at
		}
		if absentPages(at) > mostAbsent {
			continue
		}
		// EAGAIN concerns only this range. Other errors mean that memory is short, or that the kernel is older than 6.1.
		if _, _, errno := unix.Syscall(unix.SYS_MADVISE, at, hugeBytes, unix.MADV_COLLAPSE); errno != 0 && errno != unix.EAGAIN {
			return 0
		}
	}
	return 0
}
