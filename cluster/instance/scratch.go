package instance

import (
	"io"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/storage/scratch"
)

// scratchFiles returns the function for server.Options.Scratch. It returns nil for a node whose files would take memory too.
func scratchFiles(f *Options, o *node.Options, n *node.Node) func(int64) (io.ReadWriteCloser, error) {
	if o.Dir == "" || (f.FS == nil && isTmpfs(o.Dir)) {
		return nil
	}
	folder := scratch.New(o.Encryption.FS, o.Dir) // these files have keys of their own
	folder.Space = n.Reporter.Space
	return func(expected int64) (io.ReadWriteCloser, error) {
		file, err := folder.Create(expected)
		if err != nil {
			return nil, err
		}
		return file, nil
	}
}
