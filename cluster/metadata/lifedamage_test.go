package metadata

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDamagedLife checks that a node.life with a flipped bit reads as it was written, or as a missing one.
func TestDamagedLife(t *testing.T) {
	fsys, host, now := vfs.NewMem(), schema.UUID{1}, time.Unix(1e9, 0)
	open := func() *life {
		l, err := openLife(fsys, ".", host, now)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	missing, written := open(), open()
	written.Lost = true
	written.beat(now, rand.New(rand.NewPCG(1, 1)))
	if err := written.save(); err != nil {
		t.Fatal(err)
	}
	sound, err := vfs.ReadFile(fsys, smallfile.Life.Name, smallfile.Life.Limit)
	if err != nil {
		t.Fatal(err)
	}
	for i := range sound {
		bad := bytes.Clone(sound)
		bad[i] ^= 1
		if err := vfs.WriteFile(fsys, smallfile.Life.Name, bad); err != nil {
			t.Fatal(err)
		}
		if got := open().lifeRecord; !reflect.DeepEqual(got, written.lifeRecord) && !reflect.DeepEqual(got, missing.lifeRecord) {
			t.Fatalf("%q is believed", bad)
		}
	}
}
