package volume

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// mounts has the mount points of the container. The value is true if the mount's files outlast the container.
type mounts map[string]bool

func readMounts() mounts {
	text, _ := os.ReadFile("/proc/self/mountinfo") // without /proc, no mount is known
	return parseMounts(string(text))
}

// parseMounts reads the format of mountinfo, whose fourth and fifth fields are the source and the mount point.
func parseMounts(text string) mounts {
	// An engine gives a random name to the volume that it makes for the image's VOLUME, and the next container gets a new one.
	passing := regexp.MustCompile(`/[0-9a-f]{64}/_data$|/kubernetes\.io~empty-dir/|/containers/[0-9a-f]{64}/volumes/`)
	m := mounts{}
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 4 && f[4] != "/" {
			m[f[4]] = !passing.MatchString(f[3]) && !strings.Contains(line, " - tmpfs ")
		}
	}
	return m
}

func (m mounts) has(dir string) bool {
	_, ok := m[dir]
	return ok
}

// holding returns the mount point of the volume on which dir lies, or "/".
func (m mounts) holding(dir string) string {
	for !m.has(dir) && dir != path.Dir(dir) {
		dir = path.Dir(dir)
	}
	return dir
}

// below returns the path of dir in its volume.
func (m mounts) below(dir string) string {
	return strings.TrimPrefix(dir, strings.TrimSuffix(m.holding(dir), "/"))
}

// unusedBeside returns the path of a lasting volume, if dir lies on none. Otherwise it returns "".
func (m mounts) unusedBeside(dir string) string {
	if i := slices.IndexFunc(mountPaths, func(p string) bool { return m[p] }); i >= 0 && !m[m.holding(dir)] {
		return mountPaths[i]
	}
	return ""
}
