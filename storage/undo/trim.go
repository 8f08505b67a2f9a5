package undo

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/wake"
)

// History gives way to data. A volume is crowded if less than 1/freePart of it is free. A large volume that other files have filled that
// far may still hold as much history as it has free space above leastFree bytes.
const (
	freePart  = 5
	leastFree = 4 << 30
)

// History is deleted by whole chapters, so a chapter must be a small part of it. A chapter ends after 1/chapterPart of the window, or when
// its log takes 1/chapterPart of the room. The other limits bound the log that a copy reads, and the memory for reading the marks.
const (
	chapterPart    = 4
	longestChapter = 6 * time.Hour
	largestChapter = 16 << 20
)

// Yielding returns how many bytes the history would give up on the volume of a folder, given the size of that volume. A volume of the same
// size is taken for the same volume. A nil Keeper has no history.
func (k *Keeper) Yielding(dir string, total int64) (bytes int64) {
	if k == nil {
		return 0
	}
	dataTotal, isLog := k.dataTotal.Load(), dir == k.host.LogDir
	if isLog || total == k.logTotal.Load() {
		bytes = k.logBytes.Load()
	}
	switch {
	case dir == k.host.Root.Dir || total == dataTotal:
		bytes += k.tableBytes.Load()
	case total < dataTotal && !isLog && strings.HasPrefix(dir, k.host.Root.Dir+"/"): // this is one of several data directories
		bytes += int64(float64(k.tableBytes.Load()) * float64(total) / float64(dataTotal))
	}
	return bytes
}

// NoteSpace tells the Keeper of a measurement of a volume, so that the history gives way sooner than at the next mark. It does not block.
// The Keeper may be nil.
func (k *Keeper) NoteSpace(free, total int64) {
	if k != nil && (free < total/freePart || k.belowLimit() < 0) && k.tableBytes.Load()+k.logBytes.Load() > 0 {
		wake.Up(k.trimDue)
	}
}

// room returns by how many bytes the history may grow on the more crowded volume. The result is negative if it must shrink. The result
// "known" is false if a volume cannot be measured.
func (k *Keeper) room() (bytes int64, known bool) {
	dataFree, dataTotal, dataErr := k.fs.Space(k.host.Root.Dir)
	logFree, logTotal, logErr := k.fs.Space(k.host.LogDir)
	if dataErr != nil || logErr != nil {
		return 0, false
	}
	k.dataTotal.Store(dataTotal)
	k.logTotal.Store(logTotal)
	above := func(free, total, kept int64) int64 { return max(free-total/freePart, (free-leastFree-kept)/2) }
	onData, onLog := k.Yielding(k.host.Root.Dir, dataTotal), k.Yielding(k.host.LogDir, logTotal)
	now := k.opts.Now()
	dataFree += k.lateOnData.update(now, dataFree, dataTotal, onData)
	logFree += k.lateOnLog.update(now, logFree, logTotal, onLog)
	return min(above(dataFree, dataTotal, onData), above(logFree, logTotal, onLog), k.belowLimit()), true
}

// belowLimit returns by how many bytes the kept files are smaller than Options.MaxBytes.
func (k *Keeper) belowLimit() int64 {
	return cmp.Or(k.opts.MaxBytes, math.MaxInt64) - k.tableBytes.Load() - k.logBytes.Load()
}

// Trim deletes the history that is older than the window, or whose room the data need. It also ends the open chapter when that is due.
func (k *Keeper) Trim() error {
	k.trimming.Lock()
	defer k.trimming.Unlock()
	err := errors.Join(k.removeChapters(k.drop(k.expired())), k.sweep())
	room, known := k.room()
	for known && room < 0 && k.giveWay() {
		err = errors.Join(err, k.removeChapters(k.drop(1)), k.sweep())
		room, known = k.room()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.paused = k.paused && (!known || room < 0)
	if c := k.open; c != nil {
		long := c.until-c.from >= min(k.opts.Window/chapterPart, longestChapter).Microseconds()
		large := known && c.logged > (room+k.logBytes.Load())/chapterPart
		if long || large || c.size-c.opening > max(largestChapter, c.opening) {
			k.open = nil
		}
	}
	return err
}

// expired returns how many of the oldest chapters lie before the window. That includes those which a wrong clock has dated too late.
func (k *Keeper) expired() int {
	limit, now := k.opts.Expiry().Add(-k.opts.Window-Slack).UnixMicro(), k.opts.Now().UnixMicro()
	k.mu.Lock()
	defer k.mu.Unlock()
	count := 0
	for i, c := range k.chapters {
		switch {
		case c.until < limit && c != k.open:
			count = i + 1
		case c.until <= now: // it lies in the window, and keeps the later ones that a wrong clock has dated too early
			return count
		}
	}
	return count
}

// giveWay notes a lack of room, and reports whether there is more to delete. With its last chapter, the history pauses.
func (k *Keeper) giveWay() bool {
	now := k.opts.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	more := len(k.chapters) > 0 || !k.paused
	k.gaveWay, k.paused = now, len(k.chapters) <= 1
	k.unswept = k.unswept || more
	return more
}

// drop forgets at most n of the oldest chapters, and returns them.
func (k *Keeper) drop(n int) []*chapter {
	k.mu.Lock()
	defer k.mu.Unlock()
	n = min(n, len(k.chapters))
	gone := slices.Clone(k.chapters[:n])
	k.chapters = slices.Delete(k.chapters, 0, n)
	for _, c := range gone {
		c.dropped, k.unswept = true, true
		if c == k.open {
			k.open = nil
		}
	}
	return gone
}
