package main

import (
	"path/filepath"

	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/internal/harness/stray"
	"github.com/helenusdb/helenus/internal/testutil/faults"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// This file checks that a start leaves no file for which the node cannot account.

// noteFolder notes the files of a node that is about to start. It leaves out the older version, a node whose disk fails, and a start for
// which a key is not at hand.
func (f *fleet) noteFolder(n *node) {
	sources := []keysource.Source{{Plain: true}}
	for _, name := range without(f.keys, []string{plainKey}) {
		sources = append(sources, keysource.Source{File: filepath.Join(f.dir, name)})
	}
	n.folder = nil
	if keys, err := keysource.Load(sources); err == nil && !n.old && n.machine.Disk == faults.Sound {
		n.folder = stray.Before(crypt.New(vfs.OS{}, keys), n.dir)
	}
}

// checkFolder ends the week if the start has left stray files.
func (n *node) checkFolder() {
	if n.folder != nil {
		await(n.String()+" cleans its folder", n.folder.Look)
	}
}
