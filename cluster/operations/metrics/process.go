package metrics

import (
	"math"
	"os"
	"runtime/metrics"
	"strconv"
	"strings"
)

// ticksPerSecond is the unit of processor times in /proc.
const ticksPerSecond = 100

// This method writes the metrics of the Go runtime and, on Linux, of the process.
func (w *writer) process() {
	put := func(name, kind, help string, v float64) {
		w.header(name, kind, help)
		w.sample("", w.common, "", "", v)
	}
	s := []metrics.Sample{
		{Name: "/sched/goroutines:goroutines"}, {Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/gomemlimit:bytes"},
		{Name: "/gc/cycles/total:gc-cycles"}, {Name: "/cpu/classes/gc/total:cpu-seconds"},
	}
	metrics.Read(s)
	put("go_goroutines", "gauge", "Goroutines.", float64(s[0].Value.Uint64()))
	put("go_memstats_heap_alloc_bytes", "gauge", "Bytes of objects on the heap.", float64(s[1].Value.Uint64()))
	put("go_gc_gomemlimit_bytes", "gauge", "Memory limit of the runtime.", float64(s[2].Value.Uint64()))
	put("go_gc_cycles_total_gc_cycles_total", "counter", "Garbage collections.", float64(s[3].Value.Uint64()))
	put("go_cpu_classes_gc_total_cpu_seconds_total", "counter", "CPU time of garbage collections.", s[4].Value.Float64())

	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return
	}
	stat := numbersAfter("/proc/self/stat", ")")
	put(w.pick("cassandra_process_cpu_seconds_total", "process_cpu_seconds_total"), "counter", "CPU time.", (stat(11)+stat(12))/ticksPerSecond)
	put("process_resident_memory_bytes", "gauge", "Resident memory.", stat(21)*float64(os.Getpagesize()))
	put(w.pick("cassandra_process_open_file_descriptors", "process_open_fds"), "gauge", "Open files and sockets.", float64(len(files)))
	put(w.pick("cassandra_process_maximum_file_descriptors", "process_max_fds"), "gauge", "Limit of open files and sockets.",
		numbersAfter("/proc/self/limits", "Max open files")(0))
	put("cassandra_os_1m_load_average", "gauge", "Load average of the machine.", numbersAfter("/proc/loadavg", "")(0))
}

// numbersAfter reads a file, and finds the last occurrence of "text" in it. The returned function gives the i-th field after that
// occurrence as a number, or NaN. If "text" is empty, the fields are counted from the start of the file.
func numbersAfter(file, text string) func(i int) float64 {
	b, _ := os.ReadFile(file) // a missing file counts as empty
	rest := string(b)
	if i := strings.LastIndex(rest, text); i >= 0 && text != "" {
		rest = rest[i+len(text):]
	}
	fields := strings.Fields(rest)
	return func(i int) float64 {
		if i < len(fields) {
			if v, err := strconv.ParseFloat(fields[i], 64); err == nil {
				return v
			}
		}
		return math.NaN()
	}
}

// Heap returns the bytes of the objects on the process's heap.
func Heap() int64 {
	s := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64())
}
