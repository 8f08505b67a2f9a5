//go:build faults

package startcmd

import (
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// takeFaults lets the parent process make the node's clock, disk and links fail.
func takeFaults(o *instance.Options) error {
	m, err := faults.FromEnvironment()
	if m != nil {
		o.Wall, o.Disk, o.Dial = m.Wall, m.Disk, m.Dialer()
	}
	return err
}
