package sai

import (
	"cmp"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/sstable"
)

// A search reads a few scattered bytes of each blob. On a node with far more data than memory, rows push those pages out of the cache. So a
// blob that often misses the cache is kept in memory as a whole, if the SSTables' budget has room.

// hotBlob is a blob that may be kept in memory, together with the rest of its first and last page.
type hotBlob struct {
	blob
	kept sstable.Shortcut[stretch]
	// sketch is nil unless the blob holds quantized codes that can have one.
	sketch *sstable.Shortcut[vector.Sketch]
}

// hotBlobs lists the blobs of a file that may be kept in memory, ordered by offset.
type hotBlobs []hotBlob

// listHot returns the blobs that are worth memory. Of a part with quantized codes, a search needs little but these codes.
func (f *File) listHot() *hotBlobs {
	var blobs []blob
	sketches := map[blob]*sstable.Shortcut[vector.Sketch]{}
	add := func(parts []part) {
		for i := range parts {
			p := &parts[i]
			if g := p.Graph; g != nil && g.Codes[1] > 0 {
				blobs = append(blobs, p.Blobs[0], g.Center, g.Codes)
				sketches[g.Codes] = planSketch(p)
				continue
			}
			for _, b := range p.blobs() {
				blobs = append(blobs, *b)
			}
		}
	}
	add(f.Rows)
	for _, parts := range f.Indexes {
		add(parts)
	}
	blobs = slices.DeleteFunc(blobs, func(b blob) bool { return b[1] == 0 })
	slices.SortFunc(blobs, func(a, b blob) int { return cmp.Compare(a[0], b[0]) })
	list := make(hotBlobs, len(blobs))
	for i, b := range blobs {
		list[i].blob, list[i].sketch = b, sketches[b]
		list[i].kept.Plan(b[1]+2*pageBytes, b[1])
	}
	return &list
}

// codeSize returns the size of a quantized code of a part that has some.
func (p *part) codeSize() int { return int(p.Graph.Codes[1] / int64(p.Count)) }

// planSketch returns the place for the sketch of a part's codes, or nil.
func planSketch(p *part) *sstable.Shortcut[vector.Sketch] {
	bytes := vector.SketchBytes(p.Count, p.codeSize())
	if bytes == 0 {
		return nil
	}
	s := new(sstable.Shortcut[vector.Sketch])
	// A build takes about as long as a search for each byte of a code.
	s.PlanSpare(int64(bytes), int64(p.codeSize()))
	return s
}

// sketchOf returns the sketch of a part whose codes are kept in memory, or nil. It has the sketch built once that pays.
func (f *File) sketchOf(p *part, codes []byte) *vector.Sketch {
	place := f.hot.Load().at(p.Graph.Codes[0]).sketch
	if place == nil {
		return nil
	}
	s := place.Get(f.budget)
	if s == nil {
		place.Missed(f.budget, holder{f}, func() (*vector.Sketch, error) {
			built := vector.NewSketch(codes[:p.Graph.Codes[1]], p.codeSize())
			if built == nil {
				place.Close(f.budget)
			}
			return built, nil
		})
	}
	return s
}

// at returns the blob that contains a file offset, or nil. The list may be nil.
func (list *hotBlobs) at(offset int64) *hotBlob {
	if list == nil {
		return nil
	}
	all := *list
	if i := sort.Search(len(all), func(i int) bool { return all[i].blob[0]+all[i].blob[1] > offset }); i < len(all) && all[i].blob[0] <= offset {
		return &all[i]
	}
	return nil
}

// keptAt returns the blob in memory that contains a file offset, or nil.
func (p *pages) keptAt(offset int64) *stretch {
	if h := p.hot.Load().at(offset); h != nil {
		return h.kept.Get(p.budget)
	}
	return nil
}

// missedAt records that a search has read a file offset from the disk while the cache was full.
func (f *File) missedAt(offset int64) {
	if f.hot.Load() == nil {
		f.hot.CompareAndSwap(nil, f.listHot())
	}
	if h := f.hot.Load().at(offset); h != nil {
		h.kept.Missed(f.budget, holder{f}, func() (*stretch, error) {
			first, end := h.blob[0]/pageBytes, (h.blob[0]+h.blob[1]+pageBytes-1)/pageBytes
			w, b := f.window(building), alignedBytes(int(min(end*pageBytes, f.Length)-first*pageBytes))
			return &stretch{first * pageBytes, b}, w.readPages(b, first)
		})
	}
}

// dropHot gives the memory of all blobs back.
func (f *File) dropHot() {
	if list := f.hot.Load(); list != nil {
		for i := range *list {
			h := &(*list)[i]
			h.kept.Close(f.budget)
			if h.sketch != nil {
				h.sketch.Close(f.budget)
			}
		}
	}
}

// holder implements sstable.Holder.
type holder struct{ *File }

func (h holder) Ref() bool { return h.Hold() }
func (h holder) Unref()    { h.Release() }
