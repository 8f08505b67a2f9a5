//go:build unix

package faults

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

func TestDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(Machine)
		f, err := m.Disk(vfs.OS{}).Create(t.TempDir() + "/a")
		must(t, err)
		defer f.Close()
		obey(t, m, Order{Delays: Delays{Write: time.Second, Read: 2 * time.Second, Sync: time.Hour}})
		time.AfterFunc(10*time.Second, func() { obey(t, m, Order{}) })
		began := time.Now()
		endsAt := func(want time.Duration, err error) {
			t.Helper()
			if got := time.Since(began).Round(time.Second); got != want || err != nil {
				t.Errorf("the call has ended after %v with %v, want %v", got, err, want)
			}
		}
		_, err = f.WriteAt([]byte{1}, 0)
		endsAt(time.Second, err)
		_, err = f.ReadAt([]byte{0}, 0)
		endsAt(3*time.Second, err)
		endsAt(10*time.Second, f.Sync())
	})
}
