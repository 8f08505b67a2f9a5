package compaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A sliced task compacts one slice of the token range after the other, so it needs disk space for one slice only.
//
// The task cannot simply delete each input as soon as the merge has passed its last key. The merge may have purged a tombstone of that
// input, while the deleted row is still in another input that reaches into later slices. The row would then reappear. So the task first
// splits each SSTable that crosses the border of a slice, and purges nothing that another SSTable needs. After that no two slices share an SSTable, and
// each slice is compacted by itself. Every step is an ordinary compaction with one edit of the manifest, so a power cut between two steps
// leaves a correct table.

const (
	// usualSlices is the number of slices into which the compaction of a large table is divided. mostSlices is the number of slices on a
	// disk that is nearly full.
	usualSlices, mostSlices = 16, 256
	// sliceOutputs sets a minimum size for slices, in tasks that limit the size of their output SSTables. A slice must fill at least this
	// many outputs. The reason is that each slice ends with an undersized output, and such SSTables should be rare.
	sliceOutputs = 4
	// leastSlice is the smallest size of a slice in bytes, unless the disk is nearly full. Smaller slices are not worth the extra steps.
	leastSlice = 1 << 20
	// The sizes of slices are estimates. A slice that does not fit on the disk is sliced again, up to sliceRounds times.
	sliceRounds = 3
)

// errPostponed ends the splits of a sliced task early, so that the merges of the stripes make room first.
var errPostponed = fmt.Errorf("%w: the remaining splits wait for the merges", ErrSpace)

// slicer is the progress of a sliced task.
type slicer struct {
	m     *Manager
	job   *Job
	store Store
	// This field is the template for the next slice's task. Its Level and LevelBytes continue where the previous slice has ended.
	task  Task
	entry *Entry
	// repeated is true once the task has begun again, because a split had no room or was postponed.
	repeated bool
}

// This method merges the given SSTables, and divides them into slices if that helps. The parameter "round" is the recursion depth. The
// depth is 0 in the first call, which gets all inputs of the task, and grows each time a slice is divided again.
func (s *slicer) compact(ctx context.Context, inputs []*Table, round int) error {
	room, err := s.m.room(s.store)
	if err != nil {
		return err
	}
	var cuts []token.Token
	byStripes := round == 0 && s.task.cuts != nil
	if byStripes {
		cuts = s.task.cuts
	} else if round == 0 || round < sliceRounds && onDisk(inputs) > room {
		cuts = cutsOf(&s.task, inputs, room)
	}
	sliceOf := func(at token.Token) int {
		i, _ := slices.BinarySearchFunc(cuts, at, token.Token.Compare)
		return i
	}
	crossing := sliceutil.Filter(inputs, func(t *Table) bool { return sliceOf(t.First.Token) != sliceOf(t.Last.Token) })
	if len(cuts) == 0 || !byStripes && slices.ContainsFunc(crossing, func(t *Table) bool { return t.onDisk() > room }) {
		return s.merge(ctx, inputs)
	}
	s.job.planned.Add(totalSize(crossing))
	parts := setOf(inputs)
	lack := s.split(ctx, crossing, cuts, room, parts, byStripes)
	if lack != nil && (!byStripes || !errors.Is(lack, ErrSpace)) {
		return lack
	}
	if lack != nil {
		room, _ = s.m.room(s.store) // if the disk fails, so do the next steps
	}
	bySlice := make([][]*Table, len(cuts)+1)
	for _, t := range tablesOf(s.store) {
		if i := sliceOf(t.First.Token); parts[t.ID] && i == sliceOf(t.Last.Token) {
			bySlice[i] = append(bySlice[i], t)
		}
	}
	for _, tables := range bySlice {
		if len(tables) == 0 {
			continue
		}
		if err := s.compact(ctx, tables, round+1); err != nil {
			return err
		}
	}
	// The merges of the stripes may have made room for the splits that have failed.
	if now, _ := s.m.room(s.store); lack == nil || !errors.Is(lack, errPostponed) && (s.repeated || now <= room) {
		return lack
	}
	s.repeated = true
	for _, id := range s.job.outputs {
		parts[id] = true
	}
	inputs = sliceutil.Filter(tablesOf(s.store), func(t *Table) bool { return parts[t.ID] })
	s.job.planned.Add(totalSize(inputs))
	return s.compact(ctx, inputs, 0)
}

// split cuts SSTables at the borders of the slices, and adds the pieces to the set "parts". It stops at the first error.
//
// The many files of a split keep their disk blocks until their slices are merged, so a series of splits could take the room that writes
// need. If "mayPostpone" is true, the splits therefore leave half of the room. A task that has begun again always tries its first split, so
// that it comes to an end.
func (s *slicer) split(ctx context.Context, crossing []*Table, cuts []token.Token, room int64, parts idSet, mayPostpone bool) error {
	slices.SortFunc(crossing, byMaxTimestamp)
	// Small SSTables are split together, as far as the room allows that.
	together := min(s.task.cutTogether, room-overhead(cuts, s.m.opts.LeastStripe))
	for must := s.repeated; len(crossing) > 0; must = false {
		t, count := crossing[0], 1
		for count < len(crossing) && t.Level == 0 && crossing[count].Level == 0 && onDisk(crossing[:count+1]) <= together {
			count++
		}
		split := &Task{Kind: s.task.Kind, Inputs: crossing[:count], Level: t.Level, NoPurge: true, Bounds: boundsWithin(cuts, crossing[:count])}
		if left, err := s.m.room(s.store); err == nil && mayPostpone && !must && overhead(split.Bounds, s.m.opts.LeastStripe) > left/2 {
			return errPostponed
		}
		if crossing = crossing[count:]; t.onDisk()+overhead(split.Bounds, s.m.opts.LeastStripe) > room {
			// The SSTable may still fit without what is overwritten, deleted or expired. That is most likely for the oldest ones.
			split.NoPurge, split.AllRepaired, split.Provide = s.task.NoPurge, s.task.AllRepaired, ProvideCell
		}
		before := len(s.job.outputs) // only this goroutine changes the list
		_, err := s.step(ctx, split, &Entry{Merged: map[int]int64{}})
		for _, id := range s.job.outputs[before:] {
			parts[id] = true
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// merge compacts the SSTables of one slice.
func (s *slicer) merge(ctx context.Context, inputs []*Table) error {
	t, set := s.task, setOf(inputs)
	t.Inputs, t.Bounds = inputs, boundsWithin(t.Bounds, inputs)
	t.Expired = sliceutil.Filter(t.Expired, func(x *Table) bool { return set[x.ID] })
	out, err := s.step(ctx, &t, s.entry)
	if err != nil || out == nil {
		return err
	}
	s.task.Level, s.task.LevelBytes = out.level, slices.Clone(t.LevelBytes[out.level-t.Level:])
	if len(s.task.LevelBytes) > 0 {
		s.task.LevelBytes[0] -= out.onLevel
	}
	return nil
}

// This method runs one step of the task. It then deletes the files of the replaced SSTables, because the next step needs their disk space.
func (s *slicer) step(ctx context.Context, t *Task, entry *Entry) (*output, error) {
	defer s.store.Reclaim()
	return s.m.stepWithin(ctx, s.job, s.store, t, entry)
}

// tablesOf describes the live SSTables of a store.
func tablesOf(s Store) []*Table {
	moment := s.Acquire()
	defer moment.Release()
	return sliceutil.Map(moment.Tables(), func(l Live) *Table { return l.Table })
}

// boundsWithin returns those boundary tokens that lie inside the token span of the given SSTables. The boundaries must be sorted.
func boundsWithin(bounds []token.Token, tables []*Table) []token.Token {
	first, last := span(tables)
	from, _ := slices.BinarySearchFunc(bounds, first, token.Token.Compare)
	to, _ := slices.BinarySearchFunc(bounds, last, token.Token.Compare)
	return bounds[from:to]
}

// cutsOf divides a task into slices, and returns the tokens between the slices, in order. The parameter "room" is the usable disk space in
// bytes. If there is enough space, each slice ends where an output would end anyway.
func cutsOf(t *Task, inputs []*Table, room int64) (cuts []token.Token) {
	total, shardEnds := totalSize(inputs), boundsWithin(t.Bounds, inputs)
	size := max(total/usualSlices, sliceOutputs*t.MaxSize, leastSlice)
	if t.MaxSize == 0 {
		size = max(size, total/int64(len(shardEnds)+1))
	}
	// The sizes here count only Data.db, but the room must hold all files.
	if half := int64(float64(room/2) * float64(total) / float64(max(onDisk(inputs), 1))); size > half {
		size, shardEnds = max(half, total/mostSlices), nil
	}
	first, last := span(inputs)
	count := (total + size - 1) / max(size, 1)
	for i := int64(1); i < count; i++ {
		cut := token.Token{Prefix: prefixAt(inputs, first.Prefix, last.Prefix, float64(total)*float64(i)/float64(count))}
		if len(shardEnds) > 0 {
			cut = nearest(shardEnds, cut)
		} else {
			cut = fileEndNear(inputs, cut, (last.Prefix-first.Prefix)/uint64(2*count))
		}
		cuts = append(cuts, cut)
	}
	slices.SortFunc(cuts, token.Token.Compare)
	return boundsWithin(slices.Compact(cuts), inputs)
}

// prefixAt finds the token prefix at which the SSTables, read in token order, reach the given number of bytes. It searches the range [low,
// high], and assumes that each SSTable's data is spread evenly over its tokens.
func prefixAt(tables []*Table, low, high uint64, bytes float64) uint64 {
	for low < high {
		middle, below := low+(high-low)/2, 0.0
		for _, t := range tables {
			switch first, last := t.First.Token.Prefix, t.Last.Token.Prefix; {
			case last <= middle:
				below += float64(t.Size)
			case first < middle:
				below += float64(t.Size) * float64(middle-first) / float64(last-first)
			}
		}
		if below < bytes {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// This function searches a sorted list for the token that is closest to the token "at". It compares only the tokens' prefixes.
func nearest(tokens []token.Token, at token.Token) token.Token {
	i := sort.Search(len(tokens)-1, func(i int) bool { return tokens[i].Prefix/2+tokens[i+1].Prefix/2 >= at.Prefix })
	return tokens[i]
}

// fileEndNear moves a slice boundary to the end of an SSTable, so that this SSTable need not be split. Among the SSTables that the
// boundary would split, it chooses the narrowest. It ignores SSTables whose token prefixes span more than the given width.
func fileEndNear(tables []*Table, cut token.Token, width uint64) token.Token {
	end := cut
	for _, t := range tables {
		if w := t.Last.Token.Prefix - t.First.Token.Prefix; w <= width && !cut.Less(t.First.Token) && cut.Less(t.Last.Token) {
			end, width = t.Last.Token, w
		}
	}
	return end
}
