package folder

import (
	"path"
	"slices"
	"strings"
	"sync"
)

// The owner of a folder cannot be derived from its path. A new index takes over the folder of a dropped index of the same name, and a
// keyspace's folder outlives its tables. So code that writes into a folder first registers with Root.Use, and a folder is removed only if
// it has no registered user.

// uses counts the users of each folder and of the folders below it. Its keys are in lower case, because some file systems
// ignore case.
type uses struct {
	mu    sync.Mutex // guards count, and is held while a folder is removed
	count map[string]int
}

func (u *uses) add(dir string, n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.count == nil {
		u.count = map[string]int{}
	}
	key := strings.ToLower(dir)
	for end := len(key); end > 0; end = strings.LastIndexByte(key[:end], '/') {
		if u.count[key[:end]] += n; u.count[key[:end]] == 0 {
			delete(u.count, key[:end])
		}
	}
}

// Use registers a user of a folder, so that neither the folder nor its parents are removed for being empty. The returned function ends the
// registration, and may be called more than once.
func (r *Root) Use(dir string) (release func()) {
	r.uses.add(dir, 1)
	return sync.OnceFunc(func() { r.uses.add(dir, -1) })
}

// removeUnused removes a folder that is empty and has no user, and reports whether it did.
func (r *Root) removeUnused(dir string) bool {
	r.uses.mu.Lock()
	defer r.uses.mu.Unlock()
	if r.uses.count[strings.ToLower(dir)] > 0 {
		return false
	}
	names, err := r.FS.List(dir) // with several data directories, one of them may be empty while another is not
	return err == nil && len(names) == 0 && r.FS.RemoveDir(dir) == nil
}

// RemoveEmpty removes each of the given folders that is empty and not in use.
func (r *Root) RemoveEmpty(dirs ...string) {
	var parents []string
	for _, dir := range dirs {
		if r.removeUnused(dir) {
			parents = append(parents, path.Dir(dir))
		}
	}
	slices.Sort(parents)
	for _, dir := range slices.Compact(parents) {
		_ = r.FS.SyncDir(dir) // if a crash restores an empty folder, that does no harm
	}
}

// keptFolders are folders of the node itself. A keyspace with such a name shares the folder, so dropping the keyspace must not remove it.
var keptFolders = []string{"cdc_raw", "commitlog", "hints", "saved_caches"}

// RemoveDropped removes the folders of dropped tables if they are empty and not in use. It then removes the folders of their keyspaces
// under the same conditions.
func (r *Root) RemoveDropped(dirs ...string) {
	r.RemoveEmpty(dirs...)
	var keyspaces []string
	for _, dir := range dirs {
		if parent := path.Dir(dir); !slices.Contains(keptFolders, strings.ToLower(path.Base(parent))) {
			keyspaces = append(keyspaces, parent)
		}
	}
	slices.Sort(keyspaces)
	for _, dir := range slices.Compact(keyspaces) {
		r.removeUnused(dir)
	}
}

// inUse reports whether a folder has a registered user.
func (r *Root) inUse(dir string) bool {
	r.uses.mu.Lock()
	defer r.uses.mu.Unlock()
	return r.uses.count[strings.ToLower(dir)] > 0
}
