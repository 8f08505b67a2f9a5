package hint

import (
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestFailingDisk checks that hints outlive a minute of failed writes or reads, and that these leave no files.
func TestFailingDisk(t *testing.T) {
	for _, failing := range []vfs.Op{vfs.OpWrite, vfs.OpRead} {
		p := newPair(t, Options{})
		p.keeper.opts.FS = &vfs.Faulty{FS: p.a.FS(), Hook: func(op vfs.Op, _ string) error {
			if op == failing {
				return syscall.EIO
			}
			return nil
		}}
		p.keeper.Keep(target, []byte{1})
		p.up = true
		p.world.Run(time.Minute)
		p.keeper.opts.FS = p.a.FS()
		p.world.Run(time.Minute)
		if names, _ := p.a.FS().List("hints"); len(p.received) != 1 || len(names) > 0 {
			t.Errorf("after each %s has failed, %d hints came and %v are left", failing, len(p.received), names)
		}
	}
}
