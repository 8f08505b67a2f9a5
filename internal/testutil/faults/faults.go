// Package faults makes the clock, the disk and the links of a running node fail, on the orders of the node's parent process. The package is only
// compiled into programs with the build tag "faults". The fault test in integration/badweek gives the orders.
//
// The first order is in an environment variable, so it holds from the start. Later orders come on standard input, and each gets an Answer
// on file descriptor 3. Orders and answers are JSON.
package faults

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/sicknet"
)

// Variable is the name of the environment variable that holds the first Order. If it is not set, the simulated machine has no faults.
const Variable = "MACHINE_FAULTS"

// Condition is what is wrong with a disk.
type Condition string

// These are the conditions that a simulated disk can be in.
const (
	Sound Condition = ""
	// Full means that the disk starts without a free block. Deleting or shortening files frees blocks again.
	Full Condition = "full"
	// NoInodes means that the disk starts without a free inode. Deleting a file or folder frees its inode.
	NoInodes Condition = "no inodes"
	// FailingWrites makes every change of the disk fail with EIO. FailingSyncs makes only syncs fail. The data of a failed sync stay
	// readable, but a power cut can lose them even after a later sync has succeeded.
	FailingWrites Condition = "failing writes"
	FailingSyncs  Condition = "failing syncs"
)

// FileSystem describes the limitations of the simulated file system: it may ignore the case of names, or lack hard links. Only the first
// Order can set them.
type FileSystem struct{ IgnoresCase, NoLinks bool }

// Delays say how long each read, each change and each sync of a sick disk takes. A later Order also shortens the calls that are waiting.
type Delays struct{ Read, Write, Sync time.Duration }

// Order is a command from the parent process. It describes the faults that the simulated machine has from now on.
type Order struct {
	// Clock is how far the wall clock is ahead of the true time.
	Clock  time.Duration
	Disk   Condition
	System FileSystem
	// Cuts is the number of power cuts that the machine has had before this process. Only the first Order sets it.
	Cuts int
	// Dropped is the last Answer.Dropped of the machine's previous process. Only the first Order sets it.
	Dropped Dropped
	// If the field Only is set, writes and syncs fail just for the files whose names contain this text.
	Only string
	// Stall makes all changes and syncs of the disk block for this long, counted from now.
	Stall time.Duration
	// Delays make the disk slow.
	Delays Delays
	// Link is the fault of the connections that this node opens to other nodes, so all nodes must get the same one. It needs Address, the
	// node's own IP address, in the first Order. Without an Address, the node uses plain sockets.
	Link    sicknet.Fault
	Address string
	// Fuse, if positive, counts down with each change or sync of the disk. The operation that brings it to zero, and all later ones, block
	// until the power is cut.
	Fuse int
	// Cut, unless 0, cuts the power and ends the process. Its value is the seed for the random choice of which unsynced data is lost.
	Cut uint64
}

// Answer is the reply to an Order. It confirms that the order is in force.
type Answer struct {
	// Left maps the name of each file that the power cut has changed to the file's remaining content. A nil value means that the file is
	// gone.
	Left map[string]*Remains
	// Felt is true if, since the previous order, a fault of the disk has failed an operation, or has held up a read or a log for a second.
	// The files of the history do not count, because nothing depends on them.
	Felt bool
	// Dropped has what failed syncs have dropped, if the order has the condition FailingSyncs.
	// A later process knows of it only through Order.Dropped.
	Dropped Dropped
}

// Dropped holds what the disk has in place of the sectors whose sync has failed, without trailing zeros. The keys are the number of a file's
// inode, and the number of a sector.
type Dropped map[uint64]map[int64][]byte

// Remains is what a power cut leaves of a file.
type Remains struct {
	Content  []byte
	Modified time.Time
}

// Apply changes the real files to what the simulated power cut has left of them. Call it only after the node's process has ended, because
// that process must not see the changes.
func (a Answer) Apply() error {
	var err error
	for name, r := range a.Left {
		err = errors.Join(err, os.RemoveAll(name))
		if r != nil {
			err = errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, r.Content, 0o600), os.Chtimes(name, r.Modified, r.Modified))
		}
	}
	return err
}
