// Command crowded measures how much of a volume live data can take before a node refuses writes: make bench NAME=crowded.
//
// Each workload gets a new node with default settings, whose data and commit log share a tmpfs. With -address, the command instead writes
// to a running server, such as Cassandra, whose data lie on a volume of the size -mib.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/integration/start"
)

// inside is the variable that is set once the command has its own mounts and its own network.
const inside = "CROWDED_IN_NAMESPACES"

func main() {
	mib := flag.Int("mib", 512, "size of the volume in MiB")
	strategies := flag.String("strategies", "SizeTiered,Leveled,Unified", "compaction strategies, separated by commas")
	live := flag.Int("live", 70, "percentage of the volume that the overwritten rows take; 0 leaves out the overwrites")
	rounds := flag.Int("rounds", 5, "how often each row is overwritten")
	appended := flag.Int("append", 90, "percentage of the volume up to which rows are appended; 0 leaves out the appends")
	single := flag.Int("single", 0, "percentage of the volume that lies in one SSTable before the workload goes on")
	padding := flag.Int("key", 0, "bytes of each row, up to 7,000, that lie in its key and thus in Index.db")
	address := flag.String("address", "", "host:port of a running server")
	flag.Parse()
	var err error
	if *address == "" && os.Getenv(inside) == "" {
		err = again()
	} else {
		for strategy := range strings.SplitSeq(*strategies, ",") {
			for _, w := range []*workload{{percent: *live, overwrites: *rounds}, {percent: *appended}} {
				w.single, w.padding = *single, *padding
				if w.strategy, w.volume = strategy, int64(*mib)<<20; w.percent > 0 {
					if failed := w.runAt(*address); failed != nil {
						fmt.Println(failed)
						err = errors.New("a workload has failed")
					}
				}
			}
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// again runs this command in namespaces in which it may mount a volume.
func again() error {
	self := exec.Command("/proc/self/exe", os.Args[1:]...)
	self.Stdout, self.Stderr, self.Env = os.Stdout, os.Stderr, append(os.Environ(), inside+"=1")
	self.SysProcAttr = start.InNamespaces(syscall.CLONE_NEWNS | syscall.CLONE_NEWNET)
	return self.Run()
}

// runAt runs the workload on the server with the given address, or on a new node if the address is empty.
func (w *workload) runAt(address string) (err error) {
	if address != "" {
		return w.run(&start.Node{Address: address})
	}
	dir, err := os.MkdirTemp("", "helenus-crowded-")
	if err != nil {
		return err
	}
	defer os.Remove(dir)
	if err := errors.Join(start.RaiseLoopback(), syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("size=", w.volume))); err != nil {
		return err
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)
	w.resize = func(bytes int64) error {
		return syscall.Mount("", dir, "", syscall.MS_REMOUNT, fmt.Sprint("size=", bytes))
	}
	node, err := start.In(dir)
	if err != nil {
		return err
	}
	err = w.run(node)
	if stopped := node.Stop(); err != nil || stopped != nil {
		return fmt.Errorf("%w\n%s", errors.Join(err, stopped), node.Log())
	}
	return nil
}
