package archive

import (
	"errors"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestCutRestoredJournal checks that a list of restored segments which is cut does not pass for a shorter one.
func TestCutRestoredJournal(t *testing.T) {
	mem, marks := vfs.NewMem(), []string{"first", "second"}
	if err := writeRestored(mem, "/j", marks); err != nil {
		t.Fatal(err)
	}
	whole, err := vfs.ReadFile(mem, "/j", 1<<10)
	if got, readErr := readRestored(mem, "/j"); err != nil || readErr != nil || !slices.Equal(got, marks) {
		t.Fatal(got, err, readErr)
	}
	for size := range len(whole) {
		if err := vfs.WriteFile(mem, "/j", whole[:size]); err != nil {
			t.Fatal(err)
		}
		// Earlier versions left an empty journal when they had nothing to restore.
		if got, err := readRestored(mem, "/j"); errors.Is(err, commitlog.ErrCorrupt) == (size == commitlog.EmptyJournalSize) {
			t.Errorf("%d of %d bytes give %q, %v", size, len(whole), got, err)
		}
	}
}
