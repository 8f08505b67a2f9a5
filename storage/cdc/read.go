package cdc

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"sort"
)

// These errors say that the requested position cannot be read, or that a file of the log is damaged.
var (
	ErrGone    = errors.New("changes after this position were released or overwritten")
	ErrAhead   = errors.New("this node has no such position")
	ErrDamaged = errors.New("the log of changes is damaged")
)

const (
	sumDigits  = 8
	headDigits = sumDigits + 16
	frameSize  = headDigits + 1
)

func appendLine(dst []byte, c change) []byte {
	start := len(dst)
	dst = append(append(fmt.Appendf(dst, "%0*x", headDigits, c.position), c.body...), '\n')
	hex.Encode(dst[start:], binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(dst[start+sumDigits:])))
	return dst
}

func parseLine(line []byte) (c change, ok bool) {
	if len(line) < frameSize {
		return c, false
	}
	var head [headDigits / 2]byte
	_, err := hex.Decode(head[:], line[:headDigits])
	c = change{binary.BigEndian.Uint64(head[sumDigits/2:]), line[headDigits : len(line)-1]}
	return c, err == nil && binary.BigEndian.Uint32(head[:]) == crc32.ChecksumIEEE(line[sumDigits:])
}

// scan calls f for each change in a segment, starting at the given offset. It returns the offset after the last valid change.
func (l *Log) scan(s segment, offset int64, f func(position uint64, body []byte) error) (int64, error) {
	file, err := l.fs.Open(l.path(s))
	if err != nil {
		return offset, err
	}
	defer func() { _ = file.Close() }() // only read
	for r := bufio.NewReaderSize(io.NewSectionReader(file, offset, s.size-offset), 64<<10); offset < s.size; {
		line, err := r.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return offset, err
		}
		c, ok := parseLine(line)
		if !ok {
			return offset, fmt.Errorf("%w: %s, offset %d", ErrDamaged, l.path(s), offset)
		}
		if err := f(c.position, c.body); err != nil {
			return offset, err
		}
		offset += int64(len(line))
	}
	return offset, nil
}

// Cursor reads changes in order. For one goroutine.
type Cursor struct {
	log   *Log
	after uint64
	read  segment // the part of the current segment that has been read
}

// Cursor returns a cursor that reads the changes which follow the given position. The position 0 selects all changes that the log still
// has.
func (l *Log) Cursor(after uint64) *Cursor {
	if after == 0 {
		after = l.Status().Released
	}
	return &Cursor{log: l, after: after}
}

// Read calls f for each change up to the present end. The returned channel is closed when new changes arrive.
func (c *Cursor) Read(f func(position uint64, body []byte) error) (<-chan struct{}, error) {
	l := c.log
	l.mu.Lock()
	last, grown := l.last, l.grown
	l.mu.Unlock()
	if c.after > last {
		return nil, fmt.Errorf("%w: the last one is %d", ErrAhead, last)
	}
	for c.after < last {
		l.mu.Lock()
		i := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].after > c.after })
		s := l.segments[max(i-1, 0)]
		l.mu.Unlock()
		if s.after != c.read.after {
			c.read = segment{after: s.after}
		}
		if i == 0 || c.read.size == s.size { // the position is too old, or the next segment was deleted
			return nil, ErrGone
		}
		var err error
		c.read.size, err = l.scan(s, c.read.size, func(position uint64, body []byte) error {
			if position <= c.after {
				return nil
			}
			c.after = position
			return f(position, body)
		})
		if errors.Is(err, fs.ErrNotExist) {
			err = ErrGone
		}
		if err != nil {
			return nil, err
		}
	}
	return grown, nil
}
