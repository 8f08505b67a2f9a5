package firststart

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// record lists the init files that have run, in a file of the data folder. The zero value stands for a node that keeps no record.
type record struct {
	fs  vfs.FS
	dir string
	// exists is false before the first start has ended, and for a node that was founded without a record.
	exists bool
	names  []string
}

// readRecord takes a damaged record for a missing one, with which no file runs again.
func readRecord(fsys vfs.FS, dir string) record {
	r := record{fs: fsys, dir: dir}
	if text, err := smallfile.InitRecord.Load(fsys, dir); err == nil {
		r.exists, r.names = true, strings.FieldsFunc(string(text), func(c rune) bool { return c == '\n' })
	}
	return r
}

func (r *record) save(files []initFile) error {
	if r.dir == "" {
		return nil
	}
	r.exists, r.names = true, sliceutil.Map(files, func(f initFile) string { return f.name })
	return smallfile.InitRecord.Save(r.fs, r.dir, []byte(strings.Join(r.names, "\n")+"\n"))
}

// warnOfIdleFiles names each init file that has never run, as far as the node knows.
func (s *Start) warnOfIdleFiles() {
	for _, file := range s.found {
		switch {
		case s.record.dir == "":
		case !s.record.exists:
			s.opts.Log.Warn(file.path + " is not run, because the node is not new. The node has no record of whether that file has ever run")
		case !slices.Contains(s.record.names, file.name):
			s.opts.Log.Warn(file.path + " has never run, because it came after the first start. Run it yourself")
		}
	}
}
