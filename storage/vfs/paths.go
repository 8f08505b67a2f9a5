package vfs

import (
	"os"
	"path"
	"path/filepath"
	"strings"
)

// Slashed converts a path of the operating system to the slash-separated form that an FS takes. The name of a Windows share keeps its
// backslashes. If they became slashes, the package "path" would shorten the two leading slashes to one, and so turn the share into a
// folder of the current drive.
func Slashed(name string) string {
	name = withoutDevicePrefix(name)
	volume := filepath.VolumeName(name)
	return volume + filepath.ToSlash(name[len(volume):])
}

// Abs implements FS.
func (OS) Abs(name string) (string, error) {
	name = withoutDevicePrefix(filepath.Clean(name))
	if name == ".." || strings.HasPrefix(name, ".."+string(filepath.Separator)) {
		// The operating system resolves ".." from the real working folder, while $PWD may reach that folder through a symbolic link.
		if here, err := os.Getwd(); err != nil {
			return "", err
		} else if here, err = filepath.EvalSymlinks(here); err == nil {
			name = filepath.Join(here, name)
		}
	}
	name, err := filepath.Abs(name)
	return Slashed(name), err
}

// Abs implements FS. A file system in memory has no working folder, so relative names stay relative.
func (*Mem) Abs(name string) (string, error) { return path.Clean(name), nil }

// Same reports whether two names refer to the same file or folder. Unless the names are equal, it asks the file system, because a file can
// have many names through symbolic links, mounts, or a file system that ignores case.
func Same(fsys FS, a, b string) bool {
	if path.Clean(a) == path.Clean(b) {
		return true
	}
	x, err := fsys.Stat(a)
	return err == nil && leadsTo(fsys, b, x)
}

// leadsTo reports whether a name refers to the file that the given Info describes.
func leadsTo(fsys FS, name string, info Info) bool {
	if info.identity == nil {
		return false
	}
	other, err := fsys.Stat(name)
	return err == nil && os.SameFile(info.identity, other.identity)
}

// Contains reports whether a path is the folder dir itself or lies below that folder, regardless of how the two paths are spelt. Neither
// has to exist yet.
func Contains(fsys FS, dir, name string) bool {
	dir, name = path.Clean(dir), path.Clean(name)
	if hasFolderPrefix(name, dir) {
		return true
	}
	for _, base := range Lineage(dir) {
		info, err := fsys.Stat(base)
		if err != nil {
			continue
		}
		missing := strings.TrimPrefix(dir, base) // the part of dir that does not exist yet
		for _, above := range Lineage(name) {
			if leadsTo(fsys, above, info) && hasFolderPrefix(path.Join("/", strings.TrimPrefix(name, above)), path.Join("/", missing)) {
				return true
			}
		}
		break
	}
	return false
}

func hasFolderPrefix(name, dir string) bool {
	return strings.HasPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
}

// Lineage returns the clean form of a path, followed by the folders above it, nearest first. For a relative path, the list ends with the
// path's first element.
func Lineage(name string) []string {
	all := []string{path.Clean(name)}
	for {
		last := all[len(all)-1]
		above := path.Dir(last)
		if above == "." || len(above) >= len(last) {
			return all
		}
		all = append(all, above)
	}
}
