package main

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// This file has what differs between users' machines for a whole week: how they spell paths, and what their file systems lack.

// keyspaceFolder matches the folder of the keyspace. On a disk that ignores case, another keyspace has given it its name.
const keyspaceFolder = "[wW]eek"

// linkName is a symbolic link in the folder of a week, which leads back to that folder.
const linkName = "by link"

// surroundings are drawn once for a week.
type surroundings struct {
	system faults.FileSystem
	// ownFolders says that the settings name the folders of the commit log, the hints and the saved caches.
	ownFolders bool
	// spellings chooses the spelling of each path. It is not the chance of the steps, so that their seeds do not depend on it.
	spellings *rand.Rand
}

// drawSurroundings draws from the seed of a week's first step. The older version takes no faults, so a week with it has an
// ordinary file system.
func drawSurroundings(seed uint64, withOld bool) surroundings {
	r := rand.New(rand.NewPCG(seed, 3))
	s := surroundings{faults.FileSystem{IgnoresCase: r.IntN(3) == 0, NoLinks: r.IntN(3) == 0}, r.IntN(2) == 0, r}
	if withOld {
		s.system = faults.FileSystem{}
	}
	return s
}

// makeLink prepares the folder of the week for spell.
func (f *fleet) makeLink() error { return os.Symlink(f.dir, filepath.Join(f.dir, linkName)) }

// spell returns one of the ways to write a path within the folder of the week, which is the working folder of all programs.
func (f *fleet) spell(name string) string {
	relative := strings.TrimPrefix(name, f.dir+"/")
	return pick(f.spellings, []string{
		name, name + "/", relative, "./" + relative, relative + "/", "../" + filepath.Base(f.dir) + "//" + relative,
		linkName + "/" + relative, f.dir + "/" + linkName + "/./" + relative + "/",
	})
}

// folderWords returns the flag and the variables that tell a node its folders, in new spellings at each start.
func (f *fleet) folderWords(n *node) (flags, env []string) {
	if n.old { // it hangs in some spellings
		return []string{"--data-dir", n.dir}, nil
	}
	if f.ownFolders {
		env = []string{
			"HELENUS_COMMITLOG_DIRECTORY=" + f.spell(n.dir+"/commitlog"), "HELENUS_HINTS_DIRECTORY=" + f.spell(n.dir+"/hints"),
			"HELENUS_SAVED_CACHES_DIRECTORY=" + f.spell(n.dir+"/saved_caches"),
		}
	}
	return []string{"--data-dir", f.spell(n.dir)}, env
}

// besideNamesake creates the keyspace while one exists whose name differs only in case. If the disk ignores case, the
// tables then lie in a folder that is not spelt like their keyspace.
func (w *week) besideNamesake(create func()) {
	if !w.system.IgnoresCase {
		create()
		return
	}
	w.define(`CREATE KEYSPACE IF NOT EXISTS "Week" WITH `+w.replicationOption(), `CREATE TABLE IF NOT EXISTS "Week".first (k int PRIMARY KEY)`)
	create()
	w.define(`DROP KEYSPACE IF EXISTS "Week"`)
}
