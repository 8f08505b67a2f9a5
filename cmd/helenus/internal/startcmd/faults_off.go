//go:build !faults

package startcmd

import "github.com/helenusdb/helenus/cluster/instance"

// takeFaults does nothing outside the test build.
func takeFaults(*instance.Options) error { return nil }
