package protections

import (
	"errors"
	"testing"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDamagedRecord cuts the record at each length. No such record may let an empty password turn logins off.
func TestDamagedRecord(t *testing.T) {
	var first, second Given
	first.Set("authenticator", true)
	second.SetEmpty("superuser_password", "line 1")
	second.Set("authenticator", false)
	disk := vfs.NewMem()
	if err := errors.Join(disk.MkdirAll("d"), first.Remember(disk, "d", nil)); err != nil {
		t.Fatal(err)
	}
	whole, err := vfs.ReadFile(disk, "d/"+smallfile.Protections.Name, smallfile.Protections.Limit)
	if err != nil {
		t.Fatal(err)
	}
	for size := range len(whole) + 1 {
		if err := vfs.WriteFile(disk, "d/"+smallfile.Protections.Name, whole[:size]); err != nil {
			t.Fatal(err)
		}
		if second.Check(disk, "d") == nil {
			t.Errorf("the record %q lets the node start", whole[:size])
		}
	}
}
