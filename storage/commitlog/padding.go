package commitlog

import "hash/crc32"

// Padding is for a file system in which an append changes all bytes of the file's last block, as one that encrypts does. An append during a
// sync could then leave a mix of the block's two versions on the disk, and a power cut would take the acknowledged records in that block. So
// the log fills the block with one more record before each sync. The zero value adds no records.
type Padding struct {
	// Block returns the number of the file's bytes in a block, which is even. It returns 0 while the files need no padding.
	Block func() int
	// Body returns a body that means nothing to the log's readers. It must have the given size in bytes, or one byte less. Least is the
	// smallest size that it can be given.
	Body  func(size int) []byte
	Least int
}

// padLocked makes sure that no later record goes into a block with the records so far. It reports whether it has appended a record for that.
func (l *Log) padLocked() bool {
	p := &l.opts.Padding
	if p.Block == nil || l.seq == l.taken || l.pos == segmentHeader {
		return false
	}
	block := p.Block()
	if block == 0 {
		return false
	}
	// The bytes that align the next record may lie in the next block, because no checksum covers them.
	end := (l.pos + recordHeader + p.Least + block - 1) / block * block
	if align(end) > l.opts.SegmentSize {
		l.cut = true
		return false
	}
	body := p.Body(end - l.pos - recordHeader)
	l.padded = l.seq
	l.unnoticed += align(end) - l.pos
	l.bufferLocked([][]byte{body}, len(body), crc32.Checksum(body, castagnoli))
	return true
}

// LastAppended is like LastSequence, but passes over padding that this Log has added.
func (l *Log) LastAppended() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.padded != 0 && l.padded == l.seq-1 {
		return l.padded - 1
	}
	return l.seq - 1
}
