package volume

import (
	"io/fs"
	"log/slog"
	"os"
	"path"
	"strings"

	"github.com/helenusdb/helenus/storage/logfolder"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Founder returns the name of the image in which the node in dir was founded. If a start would found the node, that is the given name of
// the present image. It is "" for a node that was founded outside of the images, or by a version before 0.4.0.
func Founder(dir, present string) string {
	if isVacant(dir) {
		return present
	}
	prefix, suffix, _ := strings.Cut(logfolder.ImageMark, "*")
	if marks := imageMarks(dir); len(marks) > 0 {
		return strings.TrimSuffix(strings.TrimPrefix(marks[0], prefix), suffix)
	}
	return ""
}

func imageMarks(dir string) []string {
	names, _ := fs.Glob(os.DirFS(dir), logfolder.ImageMark) // the pattern is well-formed
	return names
}

// Start describes the start of a node in a container.
type Start struct {
	// Dir is the data folder, as a clean path.
	Dir, Image string
	// Shared lets other users enter a data folder that this start creates.
	Shared bool
	// LogInside says that no setting puts the commit log elsewhere.
	LogInside bool
	Log       *slog.Logger
}

// Prepare makes the data folder ready for a start. It leaves a used folder unchanged, because the node may yet refuse it. The caller calls
// the result once the node has opened the folder.
func (s Start) Prepare() (opened func(), err error) {
	if isVacant(s.Dir) {
		return s.linkLog, s.found()
	}
	return s.linkLog, nil
}

// found creates the folder of a new node, with the mark of its image.
func (s Start) found() error {
	mode := fs.FileMode(0o700)
	if s.Shared {
		mode = 0o755
	}
	if err := os.MkdirAll(s.Dir, mode); err != nil {
		return err
	}
	for _, name := range imageMarks(s.Dir) { // an interrupted start may have had another image
		if err := os.Remove(path.Join(s.Dir, name)); err != nil {
			return err
		}
	}
	if err := vfs.WriteFile(vfs.OS{}, path.Join(s.Dir, strings.Replace(logfolder.ImageMark, "*", s.Image, 1)), nil); err != nil {
		return err
	}
	return vfs.OS{}.SyncDir(s.Dir)
}
