package viewdiff

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSketchListsUnmatchedHashes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for _, count := range []int{0, 1, 2, 1000, 35_000, 50_000, 150_000} {
		base, view := new(Sketch), new(Sketch)
		for range 10_000 {
			hash := r.Uint64()
			base.add(hash, ofBase)
			view.add(hash, ofView)
		}
		signs := map[uint64]uint64{}
		for range count {
			hash, sign := r.Uint64(), []uint64{ofBase, ofView}[r.IntN(2)]
			view.add(hash, sign)
			signs[hash] = sign
		}
		sent, err := DecodeSketch(view.Encode())
		if err != nil {
			t.Fatal(err)
		}
		base.Merge(sent)
		u, all := base.List()
		if listed := len(u.Base) + len(u.View); all != (count <= 35_000) || all && listed != count || !all && listed == 0 {
			t.Errorf("%d of %d hashes are listed, and all is %t", listed, count, all)
		}
		if slices.ContainsFunc(u.Base, func(h uint64) bool { return signs[h] != ofBase }) ||
			slices.ContainsFunc(u.View, func(h uint64) bool { return signs[h] != ofView }) {
			t.Errorf("of %d hashes, a wrong one is listed", count)
		}
	}
	if _, err := DecodeSketch([]byte{1}); err == nil {
		t.Error("a short sketch is accepted")
	}
}
