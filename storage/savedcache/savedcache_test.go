package savedcache_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/internal/tabletest"
	"github.com/helenusdb/helenus/storage/savedcache"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDamagedFile checks that a saved cache with a wrong block is logged, and that a missing one is not.
func TestDamagedFile(t *testing.T) {
	x := tabletest.New(t, false)
	var log strings.Builder
	x.Root.Background.Log = slog.New(slog.NewTextHandler(&log, nil))
	s := &savedcache.Saver{Options: savedcache.Options{Dir: "/d", KeyPeriod: time.Hour}, Root: x.Root, Tables: x.Set, Keys: cache.New(1 << 20)}
	if s.Load(); log.Len() > 0 {
		t.Error(log.String())
	}
	x.Must(vfs.WriteFile(x.Root.FS, "/d/keys.cache", []byte("\x10\x00\x00\x00sum?0123456789abcdef")))
	if s.Load(); !strings.Contains(log.String(), "loading the key cache failed") {
		t.Errorf("log: %q", log.String())
	}
}
