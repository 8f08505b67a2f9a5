package sstable

import (
	"testing"
	"time"
)

func TestDiskWaits(t *testing.T) {
	var d DiskWaits
	load := func(slowEvery int) bool {
		for i := range 1000 {
			took := -time.Hour // quick even on a busy machine
			if i%slowEvery == 0 {
				took = slowLoad
			}
			d.note(time.Now().Add(-took))
		}
		return d.until.Load() != nil
	}
	if load(20) || d.Cold() {
		t.Error("a few slow loads make the files cold")
	}
	if !load(4) {
		t.Error("many slow loads leave them warm")
	}
	if d.until.Store(new(time.Now())); d.Cold() {
		t.Error("they stay cold without loads")
	}
}
