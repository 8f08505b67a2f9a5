package sstable

import (
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDistinctKeys unites SSTables whose keys are the first n of one list. The small ones have sparse HyperLogLogs.
func TestDistinctKeys(t *testing.T) {
	open := func(n int) *Reader {
		dir := t.TempDir()
		return mustOpen(t, vfs.OS{}, dir, writePairs(t, dir, pairTable(), n), OpenOptions{Budget: budgetOf(0, nil)})
	}
	small, large := open(3000), open(60_000)
	for want, readers := range map[int64][]*Reader{3000: {small, small, small}, 60_000: {large, small, large, large}} {
		if got := DistinctKeys(readers); got < want || got > want*105/100 {
			t.Errorf("%d distinct keys, want %d", got, want)
		}
	}
	var a, b, both hyperLogLog
	for i := range uint64(103_000) {
		if both.addKey(pairKey(i)); i < 3000 {
			a.addKey(pairKey(i))
		} else {
			b.addKey(pairKey(i))
		}
	}
	union := hyperLogLog{registers: make([]byte, hllRegisters)}
	if !union.unite(a.appendTo(nil)) || !union.unite(b.appendTo(nil)) || string(union.registers) != string(both.registers) {
		t.Error("the union of two disjoint sets has other registers than a count of all their keys")
	}
	if union.unite(a.appendTo(nil)[:100]) || union.unite(b.appendTo(nil)[:100]) || union.unite(nil) {
		t.Error("an encoding that is cut off is accepted")
	}
}
