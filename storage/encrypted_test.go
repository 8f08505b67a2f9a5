package storage

import (
	"math/rand/v2"
	"os"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// testKeys returns two keyrings that encrypt with different keys, and one that writes plain files. Each opens the files of all.
var testKeys = sync.OnceValue(func() (rings []*crypt.Keyring) {
	a, _ := crypt.ParseSecret(strings.Repeat("a", 32)) // the keys are valid, and wrapping with them cannot fail
	b, _ := crypt.ParseSecret(strings.Repeat("b", 32))
	first, _ := crypt.Writing(a, b)
	second, _ := crypt.Writing(b, a)
	return []*crypt.Keyring{first, second, crypt.Reading(a, b)}
})

// encrypts says whether the world of a seed has encrypted files. HELENUS_ENCRYPTED=1 makes that all worlds, instead of a quarter.
func encrypts(seed uint64) bool { return os.Getenv("HELENUS_ENCRYPTED") == "1" || seed%4 == 3 }

// withKeys returns the file system on which an engine of the world opens. In a world that encrypts, most starts have another key than
// the one before, and some write plain files.
func (w *world) withKeys(disk vfs.FS) vfs.FS {
	if w.keyChoice == nil {
		return disk
	}
	return crypt.New(disk, testKeys()[w.keyChoice.IntN(5)/2])
}

// newKeyChoice returns the chance by which a world chooses its keys, or nil if it does not encrypt.
func newKeyChoice(seed uint64) *rand.Rand {
	if !encrypts(seed) {
		return nil
	}
	return rand.New(rand.NewPCG(seed, 9))
}
