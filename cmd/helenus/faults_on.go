//go:build faults

package main

import (
	"github.com/helenusdb/helenus/cmd/helenus/faults"
	"github.com/helenusdb/helenus/cmd/helenus/instance"
)

// takeFaults lets the parent process make the node's clock and disk fail.
func takeFaults(o *instance.Options) error {
	m, err := faults.FromEnvironment()
	if m != nil {
		o.Wall, o.Disk = m.Wall, m.Disk
	}
	return err
}
