package metadata

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// beatEvery is how often a node makes a beat: it saves the current time as proof that it ran, and reports that time to some peers. A
	// copy of the folder that is less than beatEvery out of date may go undetected. An idle node repeats its last beat.
	beatEvery = 2 * time.Second
	// beatStride helps to distinguish two copies of a node's folder. A running node regularly saves the current time as proof that it ran,
	// and such a time is called a beat. Within one uninterrupted run, all beats are a multiple of beatStride microseconds apart. The first
	// beat gets a random offset. So nodes that run from two copies of a folder save different beats, even if their clocks show the same
	// times.
	beatStride = 1 << 16
	maxGaps    = 16
)

// span is the time between two readings of a node's own clock, in Unix microseconds.
type span struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Strided describes the run of the node that began at the time To. It is set if that run's beats (its saved times, see beatEvery) are
	// multiples of beatStride apart. Older versions did not space their beats in this way.
	Strided bool `json:"strided,omitempty"`
}

// history records the periods in which the node ran from this data folder. A running node regularly saves the current time (a beat), and
// reports it to its peers. Each peer remembers the last beat that it heard of. If the history does not cover that beat, the node was
// started from an old copy of the folder.
type history struct {
	// Beat is the latest time at which the node is known to have run, in Unix microseconds. It is saved to disk before any peer hears of
	// it.
	Beat int64 `json:"beat,omitempty"`
	// Gaps holds the most recent periods, at most maxGaps, in which the node did not run from this folder.
	Gaps []span `json:"gaps,omitempty"`
}

func (s span) has(beat int64) bool { return s.From < beat && beat < s.To }

// This method reports whether the history is missing the time "beat", at which the node is known to have run. If so, the node was running
// from another copy of its data folder at that time.
func (h *history) lacks(beat int64) bool {
	if g := h.gapBefore(beat); g != nil && g.Strided && (beat-g.To)%beatStride != 0 {
		return true
	}
	return beat > h.Beat || slices.ContainsFunc(h.Gaps, func(g span) bool { return g.has(beat) })
}

// gapBefore looks for a gap, a period in which the node did not run. It returns the last gap that ended at or before the given time, or
// nil.
func (h *history) gapBefore(beat int64) *span {
	for i, g := range slices.Backward(h.Gaps) {
		if g.To <= beat {
			return &h.Gaps[i]
		}
	}
	return nil
}

// lifeRecord is the content of the file smallfile.Life, which is stored as JSON with a checksum.
type lifeRecord struct {
	Host schema.UUID `json:"host"`
	history
	// Seen holds, for each peer, the latest beat (a time at which the peer ran) that this node has heard of.
	Seen map[schema.UUID]int64 `json:"seen,omitempty"`
	// Moved holds the new addresses of peers that the metadata log still lists at other addresses. The new addresses are saved here
	// because this node may crash before the log learns them.
	Moved map[schema.UUID]place `json:"moved,omitempty"`
	// Reached is a place that the metadata log has had on disk. It reveals a log that was cut short, or put back without the other files.
	Reached logPlace `json:"reached,omitzero"`
	// Lost and Relearn are set when the folder is found to be an older copy. Lost stays set until the node has arranged to get its missing
	// rows back. Relearn stays set until the node has copied the metadata log from its peers.
	Lost    bool `json:"lost,omitempty"`
	Relearn bool `json:"relearn,omitempty"`
	// Silent is the time at which the node stopped taking part in Raft in order to copy the log from its peers. It survives restarts.
	Silent int64 `json:"silent,omitempty"`
	// Unwitnessed is set while this node is the only Raft voter and has had no answer from any peer since it started. Meanwhile the node
	// commits entries on its own. So if its folder turns out to be an older copy, its log has forked from the peers' logs.
	Unwitnessed bool `json:"unwitnessed,omitempty"`
	// Rival is set if this node founded a new cluster when it should have joined an existing one. It is the address of a member of the
	// existing cluster.
	Rival netip.AddrPort `json:"rival,omitzero"`
	// NoRows says that the node had no rows when Rival was set. Earlier versions set Rival whatever the node held.
	NoRows bool `json:"no_rows,omitempty"`
}

// logPlace names a committed entry of the metadata log.
type logPlace struct {
	Generation uint64 `json:"generation"`
	Index      uint64 `json:"index"`
}

// life holds the content of the file smallfile.Life, and facts about the current run of the node.
type life struct {
	lifeRecord
	fs  vfs.FS
	dir string
	// This field is the start time of the current run, in Unix microseconds. If the clock has gone back, the value is raised above every
	// time that an earlier run has saved in this folder.
	began int64
	// This field is the same start time by the monotonic clock.
	started time.Time
	// wall is the time of the wall clock at the start of this run, in Unix microseconds.
	wall int64
	// This flag is set once this run has saved a time as proof that the node runs.
	beating bool
	// awake is the last time at which the node saved a beat or found that it needed none, in Unix microseconds.
	awake int64
	// durable, unless nil, is the history that is known to be on disk while a newer beat is not.
	durable *history
	// versions counts the contents that were prepared for the file.
	versions int

	// file is shared with the goroutine of Options.Background.
	file struct {
		longlock.Mutex
		version int
		// saved is the content of the file, if this run has written it.
		saved []byte
	}
}

// openLife reads the file that records when this node ran (smallfile.Life). A file that is damaged or belongs to another node is treated as
// missing. The peers then remember runs of which the node has no record, so the node concludes that its folder is an older copy.
func openLife(fsys vfs.FS, dir string, host schema.UUID, now time.Time) (*life, error) {
	l := &life{fs: fsys, dir: dir}
	err := smallfile.Life.LoadJSON(fsys, dir, &l.lifeRecord)
	if smallfile.Life.Fatal(err) {
		return nil, err
	}
	if err != nil || l.Host != host {
		l.lifeRecord = lifeRecord{Host: host}
	}
	if l.Seen == nil {
		l.Seen = map[schema.UUID]int64{}
	}
	if l.Moved == nil {
		l.Moved = map[schema.UUID]place{}
	}
	l.began, l.wall = max(now.UnixMicro(), l.Beat+1), now.UnixMicro()
	return l, nil
}

// save replaces the file atomically and durably, unless its content would stay the same.
func (l *life) save() error { return l.prepareSave()() }

// prepareSave returns a function that saves the present record, and that any goroutine may call. It never replaces a newer record.
func (l *life) prepareSave() func() error {
	b, err := json.Marshal(&l.lifeRecord)
	l.versions++
	version, f := l.versions, &l.file
	return func() error {
		f.Lock()
		defer f.Unlock()
		if err != nil || version < f.version {
			return err
		}
		if !bytes.Equal(b, f.saved) {
			f.saved = nil
			if err := smallfile.Life.Save(l.fs, l.dir, b); err != nil {
				return err
			}
		}
		f.version, f.saved = version, b
		return nil
	}
}

// public returns the history that peers may hear of. A beat that a crash could still undo would make the folder look like an older copy.
func (l *life) public() history { return *cmp.Or(l.durable, &l.history) }

// paused reports whether the node may have been stopped or suspended since it last considered a beat.
func (l *life) paused(now int64) bool {
	return !l.beating || now-max(l.Beat, l.awake) > 3*beatEvery.Microseconds()
}

// This method notes the current time (a beat) as proof that the node runs. A long pause since the last beat is treated like a restart and
// recorded as a gap, because the machine may have been resumed from a snapshot. The caller saves the record, and then clears l.durable.
func (l *life) beat(now time.Time, random *rand.Rand) {
	l.durable = new(l.public())
	at := max(now.UnixMicro(), l.Beat+1, l.began)
	if l.paused(at) {
		at += random.Int64N(beatStride)
		l.Gaps = append(slices.Clone(l.Gaps[max(len(l.Gaps)-maxGaps+1, 0):]), span{l.Beat, at, true})
	} else {
		at = l.Beat + max((at-l.Beat)/beatStride, 1)*beatStride
	}
	l.Beat, l.beating, l.awake = at, true, at
}

// This method records that the node's folder is an older copy. The evidence is the time "beat": the node ran then, but the folder's
// history lacks that time. The history is extended to cover the time, so that the same loss is not detected again.
func (l *life) lose(beat int64) error {
	l.Gaps = slices.DeleteFunc(slices.Clone(l.Gaps), func(g span) bool { return g.has(beat) })
	l.Lost, l.Relearn, l.Beat, l.beating = true, true, max(l.Beat, beat, l.began), false
	for _, at := range []int64{beat, l.Beat} {
		if g := l.gapBefore(at); g != nil {
			g.Strided = false
		}
	}
	l.Silent, l.Reached, l.durable = l.Beat, logPlace{}, nil
	return l.save()
}

// lackLog records that the node must copy the metadata log from its peers. It is called for a folder that has a metadata state but no Raft
// log, as after a restore. The node may have had a log before, and so may have forgotten its votes.
func (l *life) lackLog() error {
	if l.Relearn && l.Silent != 0 {
		return nil
	}
	l.Relearn, l.Silent, l.Reached = true, l.began, logPlace{}
	return l.save()
}

// reach notes an entry that is committed and on disk, and reports whether it lies beyond the last one. The next save keeps it.
func (l *life) reach(p logPlace) bool {
	if p.Generation == l.Reached.Generation && p.Index <= l.Reached.Index {
		return false
	}
	l.Reached = p
	return true
}

// This method records the latest time at which a peer is known to have run. That time comes from h, the peer's own history. If h lacks the
// time that this node recorded earlier, the peer runs from an old copy of its data folder. This node then keeps the earlier time, because
// that time is the evidence from which the peer will learn that its folder is old.
func (l *life) see(peer schema.UUID, h *history) {
	if !h.lacks(l.Seen[peer]) {
		l.Seen[peer] = h.Beat
	}
}
