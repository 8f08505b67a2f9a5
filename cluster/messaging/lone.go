package messaging

import (
	"bytes"

	"github.com/helenusdb/helenus/internal/socket"
)

// maxLone is the size of the largest body that writeLone sends. Its caller holds a lock while the body is encoded and copied.
const maxLone = 4 << 10

// writeLone writes a message on the caller's goroutine, because starting a writer would wake another thread. The caller has checked that no
// earlier message is queued, and that no later one is likely to share the write. The method never waits for the disk or for the socket. It
// returns false if the message should be queued as usual.
func (m *Messenger) writeLone(c *link, o *outgoing) (w written, ok bool) {
	if c == nil || o.size > maxLone || !o.isFor(c) || (!o.verb.trait().stateless && !m.opts.LogFlushed()) {
		return w, false
	}
	conn, ok := c.Conn.(socket.Offerer)
	if !ok || !c.writing.TryLock() {
		return w, false
	}
	var rest []byte
	w, _ = m.encode(c, []outgoing{*o}, nil, func(frame []byte) (int, error) {
		rest = bytes.Clone(frame[conn.Offer(frame):])
		return len(frame), nil
	})
	if len(rest) == 0 {
		c.writing.Unlock()
	} else {
		m.finishLone(c, rest)
	}
	return w, true
}

// finishLone writes the rest of a frame on another goroutine, and then releases c.writing. So later messages cannot pass the frame.
func (m *Messenger) finishLone(c *link, rest []byte) {
	m.running.Go(func() {
		defer c.writing.Unlock()
		if _, err := c.Write(rest); err != nil {
			_ = c.Close() // the goroutine that reads from the connection cleans up
		}
	})
}
