package metadata

import (
	"encoding/json"
	"errors"
	"io/fs"
	"math/rand/v2"
	"net/netip"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/vfs"
)

// LifeName is the file, beside the log, that says when a node ran and when it saw the others run.
const LifeName = "node.life"

const (
	// beatEvery is how often a node notes that it runs. A copy of its folder that lacks less than this may pass for the
	// newest.
	beatEvery = 2 * time.Second
	// beatStride, in microseconds, is what the beats of one stretch are multiples of apart. The first one is drawn, so the
	// beats of two copies of a folder differ even if their clocks pass through the same times.
	beatStride = 1 << 16
	maxGaps    = 16
	maxLife    = 4 << 20 // bytes
)

// span is the time between two readings of a node's own clock, in Unix microseconds.
type span struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Strided says that the beats from To up to the next gap keep to beatStride. Those of earlier versions do not.
	Strided bool `json:"strided,omitempty"`
}

// history is the time for which a folder has all that its node did. Peers remember the last beat that they heard of. If
// the folder lacks that moment, it is an older copy.
type history struct {
	// Beat is when the node last ran. It is on disk before a peer hears of it.
	Beat int64 `json:"beat,omitempty"`
	// Gaps are the last times in which the node did not run from this folder.
	Gaps []span `json:"gaps,omitempty"`
}

func (s span) has(beat int64) bool { return s.From < beat && beat < s.To }

// lacks reports whether a beat was made with another copy of the folder.
func (h *history) lacks(beat int64) bool {
	if g := h.gapBefore(beat); g != nil && g.Strided && (beat-g.To)%beatStride != 0 {
		return true
	}
	return beat > h.Beat || slices.ContainsFunc(h.Gaps, func(g span) bool { return g.has(beat) })
}

// gapBefore returns the last gap that has ended at a beat, or nil.
func (h *history) gapBefore(beat int64) *span {
	for i, g := range slices.Backward(h.Gaps) {
		if g.To <= beat {
			return &h.Gaps[i]
		}
	}
	return nil
}

// lifeRecord is the content of the file, as sealed JSON.
type lifeRecord struct {
	Host schema.UUID `json:"host"`
	history
	// Seen holds the last beat of each peer.
	Seen map[schema.UUID]int64 `json:"seen,omitempty"`
	// Moved holds where peers were found while the log had another address. The log may not learn it before a crash.
	Moved map[schema.UUID]place `json:"moved,omitempty"`
	// Lost is set from when the folder is found to be an older copy until the node has arranged to get its rows back.
	// Relearn is set until it has the metadata log again.
	Lost    bool `json:"lost,omitempty"`
	Relearn bool `json:"relearn,omitempty"`
	// Silent is when the node began to relearn. It lasts over restarts.
	Silent int64 `json:"silent,omitempty"`
	// Unwitnessed is set while the only voter decides although no member has answered it since a start. If its folder
	// turns out to be an older copy, the log has forked.
	Unwitnessed bool `json:"unwitnessed,omitempty"`
	// Rival is a member of the cluster that this node should have joined, when it began one of its own.
	Rival netip.AddrPort `json:"rival,omitzero"`
}

// life is a node's LifeName file.
type life struct {
	lifeRecord
	fs   vfs.FS
	path string
	// began is later than that of any earlier run from this folder. started is by the monotonic clock.
	began   int64
	started time.Time
	wall    int64 // the wall clock at the start
	beating bool  // this run has made a beat
}

// openLife reads the file. One that is damaged or of another node counts as missing, which makes peers report an older
// copy.
func openLife(fsys vfs.FS, dir string, host schema.UUID, now time.Time) (*life, error) {
	l := &life{fs: fsys, path: path.Join(dir, LifeName)}
	b, err := l.read()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if b, err = vfs.Unseal(b); err != nil || json.Unmarshal(b, &l.lifeRecord) != nil || l.Host != host {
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

func (l *life) read() ([]byte, error) {
	info, err := l.fs.Stat(l.path)
	if err != nil {
		return nil, err
	}
	f, err := l.fs.Open(l.path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	b := make([]byte, min(info.Size, maxLife))
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, err
	}
	return b, nil
}

// save replaces the file atomically and durably.
func (l *life) save() error {
	b, err := json.Marshal(&l.lifeRecord)
	if err != nil {
		return err
	}
	return vfs.ReplaceFile(l.fs, l.path, vfs.Seal(b))
}

// beat notes that the node runs. A long pause is a gap too, because a machine may be resumed from a snapshot.
func (l *life) beat(now time.Time, random *rand.Rand) error {
	before, at := l.history, max(now.UnixMicro(), l.Beat+1, l.began)
	if !l.beating || at-l.Beat > 3*beatEvery.Microseconds() {
		at += random.Int64N(beatStride)
		l.Gaps = append(slices.Clone(l.Gaps[max(len(l.Gaps)-maxGaps+1, 0):]), span{l.Beat, at, true})
	} else {
		at = l.Beat + max((at-l.Beat)/beatStride, 1)*beatStride
	}
	l.Beat = at
	if err := l.save(); err != nil {
		l.history = before
		return err
	}
	l.beating = true
	return nil
}

// lose notes that the folder is an older copy, which lacks a beat. Beats from that time are then no news any more.
func (l *life) lose(beat int64) error {
	l.Gaps = slices.DeleteFunc(slices.Clone(l.Gaps), func(g span) bool { return g.has(beat) })
	l.Lost, l.Relearn, l.Beat, l.beating = true, true, max(l.Beat, beat, l.began), false
	for _, at := range []int64{beat, l.Beat} {
		if g := l.gapBefore(at); g != nil {
			g.Strided = false
		}
	}
	l.Silent = l.Beat
	return l.save()
}

// lackLog notes that the folder has no log, and may have had one.
func (l *life) lackLog() error {
	if l.Relearn && l.Silent != 0 {
		return nil
	}
	l.Relearn, l.Silent = true, l.began
	return l.save()
}

// see notes a peer's beat, unless that peer has yet to learn that its folder is an older copy.
func (l *life) see(peer schema.UUID, h *history) {
	if !h.lacks(l.Seen[peer]) {
		l.Seen[peer] = h.Beat
	}
}
