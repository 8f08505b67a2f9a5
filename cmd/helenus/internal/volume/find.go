// Package volume finds and prepares the data folder of a node in a container. The three images keep their data at different places, and
// users change the tag, the mount path and the user of a container. A node must then not found an empty database beside the old one.
package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/storage/vfs"
)

// usual lists the data folders of Cassandra's image, of Bitnami's, and of Kubernetes' tutorial.
var usual = []string{"/var/lib/cassandra/data", "/bitnami/cassandra/data/data", "/cassandra_data/data"}

// mountPaths lists where users mount a volume for one of the usual folders.
var mountPaths = slices.Concat(usual, []string{"/var/lib/cassandra", "/bitnami", "/bitnami/cassandra", "/bitnami/cassandra/data", "/cassandra_data"})

// insides lists where the data folder lies in a volume that was once mounted at one of mountPaths. A folder of another name is never
// served unasked, because an operator may have set it aside on purpose.
var insides = []string{"", "data", "data/data", "cassandra/data/data", importName}

// importName is the folder into which Cassandra's data are imported.
const importName = "helenus-data"

// Search says where a node would keep its data.
type Search struct {
	// Dir is the data folder of the node's settings. Fixed says that the user has named it with Helenus's own flag or variable.
	Dir   string
	Fixed bool
	// More lists further paths at which a volume may be mounted.
	More []string
	// Strangers lists the places that root has found without a database. The node's user may be unable to look into them.
	Strangers []string
}

// Find returns the data folder that the node must use, and changes nothing. That is s.Dir, unless the node would found a database in one of
// the usual folders while another place has one. The error names the remedy if the node may not use a folder, or cannot choose.
func Find(s Search) (dir string, warnings []string, err error) {
	dir = s.Dir
	found := survey(slices.Concat(mountPaths, s.More))
	found.closed = slices.DeleteFunc(found.closed, func(dir string) bool { return slices.Contains(s.Strangers, dir) })
	if !s.Fixed && slices.Contains(usual, path.Clean(dir)) {
		if dir, err = found.choose(path.Clean(dir)); err != nil {
			return "", nil, err
		}
		if dir != path.Clean(s.Dir) {
			warnings = append(warnings, fmt.Sprintf("The node uses the database in %s, because %s has none", dir, s.Dir))
		} else if idle := readMounts().unusedBeside(dir); isVacant(dir) && isEmptyVolume(idle) && mayWrite(idle) {
			dir = usualIn(idle)
			warnings = append(warnings, fmt.Sprintf("The node keeps its data in %s, because %s lies on no volume that outlasts the container", dir, s.Dir))
		}
	}
	for _, other := range slices.Concat(found.nodes, found.aside) {
		if !vfs.Same(vfs.OS{}, other, dir) {
			warnings = append(warnings, fmt.Sprintf("%s holds another database, which is not served. To serve it, set HELENUS_DATA_DIR=%[1]s", other))
		}
	}
	for _, other := range found.closed {
		warnings = append(warnings, other+" may hold another database, but the node may not read that folder")
	}
	if len(found.cassandra) > 0 && isVacant(dir) && !vfs.Contains(vfs.OS{}, path.Dir(found.cassandra[0]), dir) {
		warnings = append(warnings, found.cassandra[0]+" holds the data of an Apache Cassandra, which are not served: see helenus import --help")
	}
	if idle := readMounts().unusedBeside(dir); idle != "" {
		warnings = append(warnings, fmt.Sprintf("The data in %s will end with this container, while the volume at %s is unused. Mount it at %s",
			dir, idle, path.Dir(dir)))
	}
	return dir, warnings, checkLink(path.Clean(dir))
}

// Strangers returns the places for a data folder that exist, and have no database in them or below. A process that may read all folders calls
// it on behalf of a later Find. The parameter is that of Search.More.
func Strangers(more []string) (list []string) {
	found := survey(slices.Concat(mountPaths, more))
	known := slices.Concat(found.nodes, found.aside, found.closed, found.cassandra)
	for _, volume := range mountPaths {
		for _, inside := range insides {
			dir := path.Join(volume, inside)
			if vfs.Exists(vfs.OS{}, dir) && !slices.ContainsFunc(known, func(other string) bool { return vfs.Contains(vfs.OS{}, dir, other) }) {
				list = append(list, dir)
			}
		}
	}
	return list
}

// usualIn returns the data folder for a volume at one of mountPaths.
func usualIn(volume string) string {
	return usual[slices.IndexFunc(usual, func(dir string) bool { return strings.HasPrefix(dir+"/", volume+"/") })]
}

// isEmptyVolume reports whether a volume at one of mountPaths has at most what an interrupted first start leaves. The path may be "".
func isEmptyVolume(volume string) bool {
	if volume == "" {
		return false
	}
	data := usualIn(volume)
	for dir := data; dir != volume; dir = path.Dir(dir) {
		names, err := vfs.OS{}.List(path.Dir(dir))
		isOther := func(name string) bool { return name != path.Base(dir) && name != "lost+found" && !vfs.IsClutter(name) }
		if err != nil && !errors.Is(err, fs.ErrNotExist) || slices.ContainsFunc(names, isOther) {
			return false
		}
	}
	return isVacant(data)
}

// Empty returns the empty volumes that are mounted where one of the images keeps its data.
func Empty() []string {
	m := readMounts()
	return slices.DeleteFunc(slices.Clone(mountPaths), func(volume string) bool { return !m[volume] || !isEmptyVolume(volume) })
}

// findings lists what lies in the volumes of a container. Each list has absolute paths.
type findings struct {
	// nodes are the folders of nodes that have one of the names in insides, and aside are those of other names.
	nodes, aside []string
	// closed are the folders that this process may not read, and cassandra are those with Cassandra's keyspaces.
	closed, cassandra []string
}

func survey(volumes []string) (f findings) {
	add := func(list *[]string, dir string) {
		if !slices.ContainsFunc(*list, func(known string) bool { return vfs.Same(vfs.OS{}, known, dir) }) {
			*list = append(*list, dir)
		}
	}
	for _, volume := range volumes {
		for _, inside := range insides {
			dir := path.Join(volume, inside)
			if closed := closedAbove(dir); closed != "" {
				add(&f.closed, closed)
			} else if isNode(dir) {
				add(&f.nodes, dir)
			} else if foreign.DataDir(vfs.OS{}, dir) == dir {
				add(&f.cassandra, dir)
			}
		}
	}
	for _, volume := range volumes {
		entries, _ := os.ReadDir(volume) // most of the paths do not exist
		for _, e := range entries {
			// The node has already told of a folder that --rejoin has renamed.
			if dir := path.Join(volume, e.Name()); e.IsDir() && !slices.Contains(f.nodes, dir) && !strings.Contains(dir, ".removed-") && isNode(dir) {
				add(&f.aside, dir)
			}
		}
	}
	return f
}

// choose returns the folder for a node whose image keeps its data in own.
func (f findings) choose(own string) (string, error) {
	if closed := closedAbove(own); closed != "" {
		return "", refuseClosed(own, closed)
	}
	nodes, closed := f.nodes, f.closed
	outside := func(dir string) bool { return !strings.HasPrefix(dir, own+"/") }
	switch {
	case isNode(own):
		nodes = []string{own}
	case slices.Contains(f.cassandra, own), slices.Contains(f.cassandra, own+"/data"): // a database beside Cassandra's may be an unfinished import
		return own, nil
	case !isVacant(own): // the folder is either a volume with the node's folder inside, or for the node to judge
		nodes, closed = slices.DeleteFunc(slices.Clone(nodes), outside), slices.DeleteFunc(slices.Clone(closed), outside)
	}
	if len(nodes) == 0 && len(closed) > 0 {
		return "", refuseClosed(own, closed...)
	}
	switch len(nodes) {
	case 0:
		return own, nil
	case 1:
		if path.Base(nodes[0]) == importName && isVacant(own) {
			return "", fmt.Errorf("%s has no database, but %s has one from an import. To begin a new database, set HELENUS_DATA_DIR=%[1]s, or "+
				"remove the other folder. To serve that one, set:\n  HELENUS_DATA_DIR=%[2]s", own, nodes[0])
		}
		if !mayRun(nodes[0]) {
			return "", refuseClosed(own, nodes[0])
		}
		return nodes[0], nil
	}
	return "", fmt.Errorf("%s has no database, but %s each have one. Name the one to serve, as in:\n  HELENUS_DATA_DIR=%s",
		own, strings.Join(nodes, " and "), nodes[0])
}

// mayRun reports whether this process may use the files of the node in dir, whose commit log can be a link to another folder.
func mayRun(dir string) bool {
	file, err := os.OpenFile(path.Join(dir, "metadata.log"), os.O_RDWR, 0)
	if err == nil {
		_ = file.Close() // nothing was written
	}
	return !errors.Is(err, fs.ErrPermission) && closedAbove(path.Join(dir, logName)) == ""
}

// refuseClosed returns the error for folders that belong to another user.
func refuseClosed(own string, closed ...string) error {
	all := slices.Clone(closed)
	for _, dir := range closed {
		if log := path.Join(path.Dir(dir), logName); path.Base(dir) == "data" && vfs.Exists(vfs.OS{}, log) {
			all = append(all, log)
		}
	}
	run := "Run"
	if !vfs.Contains(vfs.OS{}, closed[0], own) {
		run = "If that folder is another program's, set HELENUS_DATA_DIR=" + own + " to begin a new database. Otherwise run"
	}
	return fmt.Errorf("%s may hold a database, but belongs to another user: %w. The node runs with uid %d and gid %d. %s this once in a container "+
		"with the same volumes and --user root, and start the node again:\n  chown -R %[3]d:%[4]d %[6]s", closed[0], fs.ErrPermission, os.Getuid(),
		os.Getgid(), run, strings.Join(all, " "))
}

// closedAbove returns the highest folder on the way to dir that keeps this process from looking into dir, or "".
func closedAbove(dir string) (closed string) {
	for ; dir != path.Dir(dir); dir = path.Dir(dir) {
		if _, err := os.Stat(dir + "/."); !errors.Is(err, fs.ErrPermission) {
			break
		}
		closed = dir
	}
	return closed
}

// isNode reports whether a node has stored something in dir. A folder that has lost its metadata log counts too.
func isNode(dir string) bool {
	return (node.IsNodeFolder(vfs.OS{}, dir) || vfs.Exists(vfs.OS{}, path.Join(dir, "manifest.journal"))) && !isVacant(dir)
}

// IsUsed reports whether a start would find something in dir, be it a node or a stranger's files. A folder that cannot be read is neither
// used nor vacant.
func IsUsed(dir string) bool {
	vacant, err := node.Vacant(vfs.OS{}, dir)
	return !vacant && !errors.Is(err, fs.ErrPermission)
}

func isVacant(dir string) bool {
	vacant, err := node.Vacant(vfs.OS{}, dir)
	return vacant && err == nil
}
