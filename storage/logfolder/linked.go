package logfolder

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/helenusdb/helenus/storage/vfs"
)

// The container images of version 0.4.0 kept the log beside the data folder, and linked to it from inside. Each copy of such a folder leads to
// the same log, which has no mark. The first start of a later version removes the link, and takes the log only if its folder has written it.

// linkedLog returns the folder to which an image has linked the log of a data folder, or "".
func linkedLog(data string) string {
	data = vfs.Native(data)
	if target, _ := os.Readlink(filepath.Join(data, Name)); target != "../"+Name { // most folders have no link
		return ""
	}
	resolved, err := filepath.EvalSymlinks(data)
	if marks, _ := fs.Glob(os.DirFS(data), ImageMark); err != nil || len(marks) == 0 { // without the mark, the link is the operator's own
		return ""
	}
	return path.Join(path.Dir(vfs.Slashed(resolved)), Name)
}

// ImageMark is the pattern of the empty file that names the container image in which a node was founded. It is created before the node's
// own files.
const ImageMark = "founded-in-*.mark"

// Linkers returns the data folders beside a log's folder that link to it.
func Linkers(log string) []string {
	links, _ := filepath.Glob(path.Join(path.Dir(log), "*", Name)) // a path that is no pattern has no match
	for i, link := range links {
		links[i] = path.Dir(link)
	}
	return slices.DeleteFunc(links, func(data string) bool { return linkedLog(data) == "" })
}

// unmarkedHome returns the data folder that has last used a log without a mark, or "". The images link only a folder with the name "data",
// so any other one that has the link was renamed or is a copy.
func unmarkedHome(fsys vfs.FS, log string) string {
	if data := path.Join(path.Dir(log), "data"); path.Base(log) == Name && linkedLog(data) != "" {
		return data
	}
	return Home(fsys, log)
}
