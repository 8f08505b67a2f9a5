package messaging

import (
	"net"
	"time"
)

// These constants bound a connection's read buffer, in bytes. The buffer grows when reads fill it, and shrinks after calmReads small reads
// in a row.
const (
	minReadBuffer = 4 << 10
	maxReadBuffer = 256 << 10
	calmReads     = 1 << 10
)

// maxChunk bounds an allocation shared by several bodies, because retaining one body retains them all.
const maxChunk = 16 << 10

// reader takes messages from a connection. It belongs to one goroutine.
type reader struct {
	m   *Messenger
	net net.Conn
	dec decoder
	buf []byte
	// buf[r:w] holds the bytes that were read but not yet decoded.
	r, w int
	calm int // number of consecutive reads that used little of buf
	// This flag is set while the connection has a read deadline.
	timed bool

	now int64 // the time of the last read
	// This is how long the socket went unread before the last read.
	away time.Duration
	way  transit

	// chunk is the unused rest of the allocation that small bodies share.
	chunk []byte
	msg   message
}

func (m *Messenger) newReader(c *link) reader {
	dec := decoder{maxMessage: m.limits.MaxMessage}
	return reader{m: m, net: c, dec: dec, buf: make([]byte, minReadBuffer), now: m.clock()}
}

// This method returns the next message, or nil if the caller must first call reader.fill. The message struct is valid only until the next
// call, but the bytes of its body stay valid.
func (r *reader) next() (*message, error) {
	m, n, err := r.dec.next(r.buf[r.r:r.w])
	r.r += n
	if err != nil {
		if err == errMore { //nolint:errorlint // it is never wrapped, and ends each read
			err = nil
		}
		return nil, err
	}
	if m.size == 0 {
		m.body = nil
	} else if !m.owned {
		m.body = r.own(m.body)
	}
	r.msg = m
	return &r.msg, nil
}

// This method copies a message body out of the read buffer, into memory that is never reused. The small bodies of one frame share one
// allocation.
func (r *reader) own(b []byte) []byte {
	if len(b) > len(r.chunk) {
		if len(b) > maxChunk/4 {
			return append([]byte(nil), b...)
		}
		r.chunk = make([]byte, min(maxChunk, len(b)+len(r.dec.frame)))
	}
	n := copy(r.chunk, b)
	own := r.chunk[:n:n]
	r.chunk = r.chunk[n:]
	return own
}

// fill reads at least one more byte from the connection into the buffer.
func (r *reader) fill() error {
	r.chunk = nil
	r.makeRoom()
	// A partly received large message holds capacity, so its next part must arrive within a deadline.
	if r.dec.within || r.timed {
		var until time.Time
		if r.timed = r.dec.within; r.timed {
			until = time.Now().Add(r.m.stall)
		}
		if err := r.net.SetReadDeadline(until); err != nil {
			return err
		}
	}
	last, asked := r.now, r.m.clock()
	n, err := r.net.Read(r.buf[r.w:])
	if n == 0 {
		return err
	}
	r.w += n
	r.now = r.m.clock()
	// Work out for how long the socket went unread. If the read returned at once, the data may have been waiting since the previous read.
	// Data may also have been waiting while the whole process was paused, which shows as a delay of the Messenger's periodic timer.
	r.away = 0
	if r.now-asked < int64(time.Millisecond) {
		r.away = time.Duration(asked - last)
	}
	r.away = max(r.away, time.Duration(r.now-r.m.ticked.Load())-2*tick)
	return nil
}

// makeRoom ensures that buf has free space after w and can hold the next frame.
func (r *reader) makeRoom() {
	have, size := r.w-r.r, len(r.buf)
	switch {
	case r.w == size && size < maxReadBuffer:
		size *= 4
	case r.w < size/8:
		if r.calm++; r.calm >= calmReads && size > minReadBuffer {
			size /= 4
		}
	default:
		r.calm = 0
	}
	if have > 0 {
		size = max(size, r.dec.need)
	}
	if size != len(r.buf) {
		r.calm = 0
		r.buf, r.r, r.w = append(make([]byte, 0, size), r.buf[r.r:r.w]...)[:size], 0, have
	} else if r.r > 0 {
		copy(r.buf, r.buf[r.r:r.w])
		r.r, r.w = 0, have
	}
}

// This method returns how long the current frame waited before it was read.
func (r *reader) late() time.Duration { return r.way.late(r.dec.clock, r.now, r.away) }
