package vfs

import "slices"

// This file has what a sync does to a file of a Mem. Under a Faulty, the sync lasts as long as the call of the hook.

// noteLocked records an unsynced write, or a truncation if the data are nil.
func (f *memNode) noteLocked(off int64, data []byte) {
	f.dirty = append(f.dirty, memMutation{off, data, f.changes})
	f.changes++
}

// beginSync returns the number of changes that a sync covers if it begins now.
func (f *memNode) beginSync() (covered int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changes
}

// endSync makes the given number of first changes durable. Later ones stay unsynced, but tear the sectors that the sync was writing: Linux
// lets a process change a page while the device reads it.
func (f *memNode) endSync(covered int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := 0
	for ; n < len(f.dirty) && f.dirty[n].number < covered; n++ {
		if w := f.dirty[n]; w.data == nil {
			f.synced = resize(f.synced, w.off)
		} else {
			f.synced = overwrite(f.synced, w.off, w.data)
		}
	}
	for _, late := range f.dirty[n:] {
		f.tearLocked(late, f.dirty[:n])
	}
	f.dirty = slices.Clone(f.dirty[n:])
}

// tearLocked puts the first half of a late write's bytes into each sector of the disk that one of the synced writes has also changed.
func (f *memNode) tearLocked(late memMutation, synced []memMutation) {
	for at, end := late.off, late.off+int64(len(late.data)); at < end; {
		start := at / sector * sector
		next := min(start+sector, end)
		touches := func(w memMutation) bool {
			return w.data != nil && w.off < start+sector && start < w.off+int64(len(w.data))
		}
		if at < int64(len(f.synced)) && slices.ContainsFunc(synced, touches) {
			copy(f.synced[at:], late.data[at-late.off:][:(next-at)/2])
		}
		at = next
	}
}

// failSync makes the unsynced writes count as synced, although they are not on the disk.
func (f *memNode) failSync() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dirty = slices.DeleteFunc(f.dirty, func(w memMutation) bool { return w.data != nil })
}
