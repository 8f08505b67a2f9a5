package main

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/cql/token"
)

// What a node with many SSTables has to reach, and within which limits.
const (
	manyReady       = 5 * time.Second
	manyMemory      = 256 << 20
	manyDescriptors = 1024
	// manyLevels SSTables cover each token, as in a table with leveled compaction.
	manyLevels = 4
)

// runMany starts and loads a node with m.many SSTables. It fails if the node misses a goal.
func (m *measure) runMany() error {
	m.env += fmt.Sprintf(",HELENUS_MEMORY_LIMIT=%dMiB", manyMemory>>20)
	m.descriptors = manyDescriptors
	if _, err := os.Stat(filepath.Join(m.dir, "data")); err != nil {
		if err := m.fill(m.writeLevels); err != nil {
			return err
		}
	}
	fmt.Printf("%d SSTables with %d rows each, ulimit -n %d, memory_limit %s\n", m.many, m.keys, manyDescriptors, mib(manyMemory))
	fastest, peak := time.Hour, int64(0)
	for run := range m.runs {
		n, err := m.start()
		if err != nil {
			return err
		}
		fastest = min(fastest, n.took)
		fmt.Printf("ready after %5d ms, %5d ms of CPU, %d reads, %s\n", n.took.Milliseconds(), n.cpu.Milliseconds(), n.figure("io", "syscr"), n.holds())
		if run == m.runs-1 {
			err = m.serve(n)
		}
		peak = max(peak, n.figure("status", "VmHWM")<<10)
		if err := cmp.Or(n.end(syscall.SIGTERM), err); err != nil {
			return err
		}
	}
	if fastest > manyReady || peak > manyMemory {
		return fmt.Errorf("the fastest start took %v and the peak was %s, but the goals are %v and %s", fastest, mib(peak), manyReady, mib(manyMemory))
	}
	return nil
}

// serve runs loads on all rows, and prints what each has cost the node.
func (m *measure) serve(n *node) error {
	for _, load := range [][]string{
		{"read", "--workers", "200"},
		{"query", "--workers", "4", "--statement", "SELECT pk FROM bench.data WHERE token(pk) > 0 LIMIT 10000"},
		{"mixed", "--workers", "200"},
	} {
		cpu, _ := used(n.cmd.Process.Pid)
		reads := n.figure("io", "syscr")
		args := append([]string{"bench"}, load...)
		out, err := m.output(append(args, "--addr", n.address, "--rows", strconv.Itoa(m.many*m.keys), "--duration", "10s", "--quiet")...)
		if err != nil {
			return err
		}
		after, _ := used(n.cmd.Process.Pid)
		fmt.Printf("%s\n  node: %d ms of CPU, %d reads, %s\n", strings.TrimSpace(out), (after - cpu).Milliseconds(), n.figure("io", "syscr")-reads, n.holds())
	}
	return nil
}

// writeLevels writes the rows of helenus bench into m.many SSTables. The SSTables of one level do not overlap.
func (m *measure) writeLevels(dir string) error {
	generation := 0
	for level := range manyLevels {
		var places []place
		for k := uint64(level); k < uint64(m.many*m.keys); k += manyLevels {
			places = append(places, place{token.Murmur3{}.Token(binary.BigEndian.AppendUint64(nil, k)).Prefix, k})
		}
		sortPlaces(places)
		for part := range slices.Chunk(places, m.keys) {
			generation++
			if err := m.write(dir, generation, part); err != nil {
				return err
			}
		}
	}
	return nil
}

// figure returns a number from a file of the process in /proc, or 0.
func (n *node) figure(file, name string) (value int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", n.cmd.Process.Pid, file))
	_, rest, _ := strings.Cut(string(text), name+":")
	fmt.Sscan(rest, &value)
	return value
}

// holds describes the memory and the descriptors of the process.
func (n *node) holds() string {
	descriptors, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", n.cmd.Process.Pid))
	return fmt.Sprintf("%s anonymous, %s at the peak with the program, %d descriptors",
		mib(n.figure("status", "RssAnon")<<10), mib(n.figure("status", "VmHWM")<<10), len(descriptors))
}
