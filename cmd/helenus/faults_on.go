//go:build faults

package main

import (
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// takeFaults lets the parent process make the node's clock and disk fail.
func takeFaults(o *instance.Options) error {
	m, err := faults.FromEnvironment()
	if m != nil {
		o.Wall, o.Disk = m.Wall, m.Disk
	}
	return err
}
