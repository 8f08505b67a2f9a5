package sai

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/vfs"
)

// writeFile opens a file with the blobs that write adds.
func writeFile(t *testing.T, c *cache.Cache, write func(*writer)) *File {
	var out bytes.Buffer
	w, mem := (&Build{Memory: 1 << 30}).newWriter(&out), vfs.NewMem()
	write(w)
	if err := w.finish(&directory{}); err != nil {
		t.Fatal(err)
	}
	if err := vfs.WriteFile(mem, "/f", out.Bytes()); err != nil {
		t.Fatal(err)
	}
	f, err := Open(mem, "/", "f", Options{Cache: c})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Release)
	return f
}

// TestWindows reads pieces of all sizes, in order and not, of a file that has several blobs of checksums.
func TestWindows(t *testing.T) {
	content, random := make([]byte, 9<<20+5), rand.New(rand.NewPCG(1, 2))
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	var blobs []blob
	f := writeFile(t, cache.NewPages(1<<20), func(w *writer) {
		for range 9 {
			blobs = append(blobs, w.blob(content))
		}
	})
	if len(f.Pages.Blobs) < 2 || f.taken != nil {
		t.Fatalf("the checksums are in %v", f.Pages.Blobs)
	}
	for _, u := range []use{searching, scanning, sampling, building} {
		w, of, at := f.window(u), blobs[0], 0
		for range 5000 {
			n := 1 + random.IntN(1<<random.IntN(20))
			if at += random.IntN(100) - 20; at < 0 || at+n > len(content) || random.IntN(8) == 0 {
				of, at = blobs[random.IntN(len(blobs))], random.IntN(len(content)-n+1)
			}
			if got := w.bytes(of[0]+int64(at), n); !bytes.Equal(got[:n], content[at:at+n]) {
				t.Fatalf("use %d: other bytes in the %d at %d", u, n, of[0]+int64(at))
			}
			at += random.IntN(2) * n
		}
	}
}

// TestGuide seeks terms through a guide of several levels, and through the blocks as in a file without guides.
func TestGuide(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	draw := func() []byte {
		b := binary.BigEndian.AppendUint32(nil, random.Uint32N(60_000)<<8)
		return append(b, bytes.Repeat([]byte{b[2]}, int(b[2])%(index.MaxTerm-3))...)[:(4+int(b[2]))%(index.MaxTerm-3)]
	}
	var terms [][]byte
	var p part
	f := writeFile(t, nil, func(w *writer) {
		tw := &termWriter{writer: w}
		for id := range uint32(40_000) {
			term := draw()
			terms, tw.entries = append(terms, term), append(tw.entries, termEntry{prefixOf(term), uint32(len(tw.arena)), id})
			tw.arena = append(append(tw.arena, byte(len(term))), term...)
		}
		p = tw.finish()[0]
	})
	if len(p.Guide.Levels) < 2 {
		t.Fatalf("the guide has %d levels", len(p.Guide.Levels))
	}
	slices.SortFunc(terms, bytes.Compare)
	below := func(term []byte) int { n, _ := slices.BinarySearchFunc(terms, term, bytes.Compare); return n }
	plain := p
	plain.Guide = nil
	stored := new(termReader).open(f, &p).terms.bytes(p.Blobs[0][0], int(p.Blobs[0][1]))[:p.Blobs[0][1]]
	old := writeFile(t, nil, func(w *writer) { plain.Blobs = []blob{w.blob(stored), w.blob(BlocksOf(stored))} })
	for range 500 {
		low, high := draw(), draw()
		for _, in := range []span{only(low), {low, after(high)}, {low: low}, {low, []byte{1}}, only([]byte{1}), {nil, after(high)}} {
			want := len(terms) - below(in.low)
			if in.high != nil {
				want = max(below(in.high)-below(in.low), 0)
			}
			for x, file := range map[*part]*File{&p: f, &plain: old} {
				r := new(termReader).open(file, x)
				if got := r.entries([]span{in}); got != want || want < 2000 && int(r.rows([]span{in}).GetCardinality()) != want {
					t.Fatalf("%x to %x, with guide %v: %d entries, want %d", in.low, in.high, x == &p, got, want)
				}
			}
		}
	}
}
