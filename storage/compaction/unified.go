package compaction

import (
	"cmp"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// unified merges overlapping SSTables of similar density, and splits the output at fixed tokens. Source:
// UnifiedCompactionStrategy, unified.Controller; UnifiedCompactionStrategy.md.
type unified struct {
	o *options
	// This field holds the time of the last search for fully expired SSTables, in Unix seconds.
	checked int64
}

// leastCoverage is the smallest meaningful fraction of the token space that an SSTable can cover. A smaller fraction is ignored. An
// SSTable with a single partition is an example. Source: org.apache.cassandra.db.compaction.ShardManager.MINIMUM_TOKEN_COVERAGE.
const leastCoverage = 1.0 / (1 << 48)

// The number of shards is at most base_shard_count << maxShardShift.
const maxShardShift = 20

// covers returns the fraction of the Murmur3 token space between two tokens, both included.
func covers(first, last token.Token) float64 {
	return float64(last.Prefix-first.Prefix) / (1 << 64)
}

// density is the size that t would have if it covered the whole token space with the same amount of data per token.
func density(t *Table) float64 {
	c := t.Coverage
	if c == 0 {
		c = covers(t.First.Token, t.Last.Token)
	}
	if c <= leastCoverage {
		c = 1
	}
	return float64(t.Size) / c
}

// weight returns the scaling parameter of a level.
func (s *unified) weight(level int) int { return s.o.scaling[min(level, len(s.o.scaling)-1)] }

// fanout returns the ratio of a level's density to the previous level's density.
func (s *unified) fanout(level int) int {
	if w := s.weight(level); w < 0 {
		return 2 - w
	} else {
		return 2 + w
	}
}

// threshold returns the number of overlapping SSTables in a level that triggers a compaction.
func (s *unified) threshold(level int) int { return max(2, 2+s.weight(level)) }

// ceiling returns the maximum density of level 0. Each further level multiplies this maximum by that level's fanout.
func (s *unified) ceiling(v *Inventory) float64 {
	flush := float64(max(1<<20, v.FlushBytes, s.o.flushSize))
	if s.o.flushSize > 0 {
		flush = float64(max(1<<20, s.o.flushSize))
	}
	f := float64(s.fanout(0))
	return math.Floor(flush * (1 - 0.9/f) * f)
}

// tiers groups SSTables by density level, lowest first.
func (s *unified) tiers(v *Inventory, tables []*Table) [][]*Table {
	sorted := slices.Clone(tables)
	slices.SortFunc(sorted, func(a, b *Table) int { return cmp.Or(cmp.Compare(density(a), density(b)), compareIDs(a, b)) })
	out := [][]*Table{nil}
	end := s.ceiling(v)
	for _, t := range sorted {
		for density(t) >= end {
			end = math.Floor(end * float64(s.fanout(len(out))))
			out = append(out, nil)
		}
		out[len(out)-1] = append(out[len(out)-1], t)
	}
	return out
}

func (s *unified) Next(v *Inventory) *Task {
	return s.o.withExpired(v, &s.checked, func(candidates []*Table) *Task {
		var best []*Table
		most := -1
		for level, tables := range s.tiers(v, candidates) {
			if overlap, pick := s.pick(v, level, tables); pick != nil && overlap > most {
				best, most = pick, overlap
			}
		}
		if best == nil {
			return nil
		}
		return s.sharded(v, Compact, best)
	})
}

// This method chooses the SSTables to compact in one level. The result "overlap" is the greatest number of SSTables that overlap in that
// level. The result "pick" holds the chosen SSTables, or is nil if too few overlap.
func (s *unified) pick(v *Inventory, level int, tables []*Table) (overlap int, pick []*Table) {
	sets := overlapSets(tables)
	overlap = -1
	for _, set := range sets {
		overlap = max(overlap, len(set))
	}
	if overlap < s.threshold(level) {
		return overlap, nil
	}
	var chosen [][]*Table
	seen := 0
	for _, b := range s.groups(sets, s.threshold(level)) {
		if deepest(b) != overlap {
			continue
		}
		seen++
		if seen == 1 || v.Rand != nil && v.Rand.IntN(seen) == 0 {
			chosen = b
		}
	}
	return overlap, s.oldest(level, overlap, chosen)
}

// deepest returns the size of the largest set.
func deepest(sets [][]*Table) (n int) {
	for _, set := range sets {
		n = max(n, len(set))
	}
	return n
}

// overlapSets returns, in token order, the maximal sets of SSTables that all overlap at one token. An SSTable that is
// in several sets is in consecutive ones. Source: org.apache.cassandra.utils.Overlaps.constructOverlapSets.
func overlapSets(tables []*Table) [][]*Table {
	sorted := slices.Clone(tables)
	slices.SortFunc(sorted, byFirst)
	var out [][]*Table
	var active []*Table
	var soonest *Table // the active SSTable that ends first
	for _, t := range sorted {
		ended := func(o *Table) bool { return o.Last.Compare(t.First) < 0 }
		switch {
		case soonest != nil && ended(soonest):
			out = append(out, slices.Clone(active))
			active = append(slices.DeleteFunc(active, ended), t)
			soonest = slices.MinFunc(active, byLast)
			continue
		case soonest == nil || byLast(t, soonest) < 0:
			soonest = t
		}
		active = append(active, t)
	}
	if len(active) > 0 {
		out = append(out, active)
	}
	return out
}

// This method forms the groups of SSTables that can be compacted together. Its input is the sets of overlapping SSTables. Each set whose
// size reaches the given threshold starts a group. Depending on overlap_inclusion_method, neighbouring sets join the group if they share
// SSTables with it. Source: org.apache.cassandra.utils.Overlaps.assignOverlapsIntoBuckets.
func (s *unified) groups(sets [][]*Table, threshold int) (out [][][]*Table) {
	last := -1
	for i := 0; i < len(sets); i++ {
		if len(sets[i]) < threshold {
			continue
		}
		from, to := i, i+1
		if s.o.overlapChoice != "NONE" {
			reach := setOf(sets[i])
			shares := func(set []*Table) bool {
				if !reach.meets(set) {
					return false
				}
				if s.o.overlapChoice != "SINGLE" {
					reach.add(set)
				}
				return true
			}
			for from-1 > last && shares(sets[from-1]) {
				from--
			}
			for to < len(sets) && shares(sets[to]) {
				to++
			}
		}
		out = append(out, sets[from:to])
		i, last = to-1, to-1
	}
	return out
}

// This method chooses the SSTables to compact from a group of overlapping sets. It takes all the SSTables, unless there are too many for
// one task. In that case it takes the oldest SSTables, and enough of them that the output reaches a higher level. Source:
// UnifiedCompactionStrategy.Bucket.constructPick.
func (s *unified) oldest(level, overlap int, sets [][]*Table) []*Table {
	var all []*Table
	in := map[string][]int{} // the sets that contain each SSTable
	for i, set := range sets {
		for _, t := range set {
			if in[t.ID] == nil {
				all = append(all, t)
			}
			in[t.ID] = append(in[t.ID], i)
		}
	}
	slices.SortFunc(all, byMaxTimestamp)
	f := s.fanout(level)
	limit := max(f, s.o.maxInputs)
	switch {
	case overlap <= f:
		return all
	case overlap <= f*s.fanout(level+1) || limit == f:
		if overlap <= limit {
			return all
		}
	default:
		fit, size, next := min(limit, overlap), 0, f
		for i := level + 1; ; i++ {
			size = next
			if next *= s.fanout(i); next > fit {
				break
			}
		}
		if s.weight(level) < 0 {
			size *= fit / size
		}
		limit = size
	}
	counts := make([]int, len(sets))
	for n, t := range all {
		for _, i := range in[t.ID] {
			if counts[i]++; counts[i] > limit {
				return all[:n]
			}
		}
	}
	return all
}

// shards returns the number of shards into which the token space is split for outputs with the given density. Source:
// org.apache.cassandra.db.compaction.unified.Controller.getNumShards.
func (s *unified) shards(density float64) int {
	base := s.o.baseShards
	if least := s.o.shardMinSize; least > 0 && density/float64(least) < float64(base) {
		// There are fewer shards than base_shard_count. Choose their number so that each boundary between them is also a boundary between
		// base shards.
		n := int64(math.Max(1, density/float64(least)))
		power := int64(1) << (63 - leadingZeros(n))
		return int(min(power, base&-base))
	}
	if s.o.growth == 1 {
		return int(base)
	}
	var shift float64
	ratio := density / (float64(s.o.targetSize) * float64(base))
	if s.o.growth == 0 {
		shift = math.Floor(math.Log2(ratio / math.Sqrt(0.5)))
	} else {
		shift = math.Floor((1-s.o.growth)*math.Log2(ratio) + 0.5)
	}
	if math.IsNaN(shift) || shift < 0 {
		shift = 0
	}
	return int(base << int(min(shift, maxShardShift)))
}

func leadingZeros(n int64) int {
	z := 0
	for bit := int64(1) << 62; bit > n; bit >>= 1 {
		z++
	}
	return z + 1
}

// This function divides the token space into n equal parts. It returns the end token of each part, if that token lies between "first" and
// "last".
func bounds(n int, first, last token.Token) []token.Token {
	var out []token.Token
	step := uint64(math.MaxUint64)/uint64(n) + 1 // n is a power of two times a small number; the last part takes the remainder
	for i := max(1, first.Prefix/step); i < uint64(n) && i*step <= last.Prefix; i++ {
		if end := (token.Token{Prefix: i * step}); !end.Less(first) && end.Less(last) {
			out = append(out, end)
		}
	}
	return out
}

// sharded returns a task whose outputs are split according to their density.
func (s *unified) sharded(v *Inventory, kind Kind, tables []*Table) *Task {
	t := s.o.task(v, kind, tables)
	live := without(tables, t.Expired)
	if len(live) == 0 {
		return t
	}
	first, last := span(live)
	d := float64(totalSize(live))
	if c := covers(first, last); c >= leastCoverage {
		d /= c
	}
	if n := s.shards(d); n > 1 {
		t.Bounds = bounds(n, first, last)
	}
	return t
}

// Major divides the available SSTables into groups that do not overlap each other, and returns one task for each group. On a Capped
// disk there is only one group, so that the stripes of an earlier stage are joined.
func (s *unified) Major(v *Inventory, _ bool) []*Task {
	var out []*Task
	var group []*Table
	has, all := idSet{}, newOverlapIndex(v.All)
	flush := func() {
		if len(group) > 0 {
			near := *v
			near.All = slices.Collect(all.meeting(span(group)))
			t := s.sharded(&near, Major, group)
			t.Sliced = true
			out = append(out, t)
		}
		group = nil
	}
	joins := v.Crowding.Stage == Capped
	for _, set := range overlapSets(v.free()) {
		if !joins && !has.meets(set) {
			flush()
		}
		for _, t := range set {
			if !has[t.ID] {
				has[t.ID] = true
				group = append(group, t)
			}
		}
	}
	flush()
	return out
}

func (s *unified) Rewrite(v *Inventory, tables []*Table) *Task { return s.sharded(v, Compact, tables) }

func (s *unified) Pending(v *Inventory) int {
	n := 0
	for level, tables := range s.tiers(v, v.free()) {
		n += sliceutil.Sum(s.groups(overlapSets(tables), s.threshold(level)), func(b [][]*Table) int { return deepest(b) / s.threshold(level) })
	}
	return n
}

func (s *unified) Backlog(v *Inventory) (n int) {
	for level, tables := range s.tiers(v, v.free()) {
		if d := depth(tables); d >= s.threshold(level) {
			n += d
		}
	}
	return n
}
