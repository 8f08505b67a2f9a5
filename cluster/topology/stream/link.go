package stream

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/transfer"
)

// A frame consists of a 9-byte header and a payload. The header holds the frame's kind (1 byte), the payload's length (4 bytes) and a
// CRC32C (4 bytes). The checksum covers the kind, the length and the payload. Numbers are little-endian.
const (
	frameKeepAlive byte = iota
	frameMessage        // a message in JSON
	framePiece          // an 8-byte offset, a 1-byte name length, the SSTable component's name, and then the file's bytes

	frameHeader = 9
	maxPiece    = 256 << 10
	maxFrame    = 64 << 20
	// A connection counts as dead after silentPeriods keep-alive periods without progress.
	silentPeriods = 4
)

// These are the kinds of message. An answer has the same kind as its request, or the kind FAILED.
const (
	kindInit    = "INIT"
	kindPrepare = "PREPARE"
	// kindFile asks for a file. The pieces of the file are sent before the answer.
	kindFile     = "FILE"
	kindReceived = "RECEIVED"
	kindComplete = "COMPLETE"
	kindFailed   = "FAILED"
)

// message is a request or an answer. Each kind uses a few of the fields.
type message struct {
	Kind    string      `json:"kind"`
	Plan    Plan        `json:"plan,omitzero"`
	Session schema.UUID `json:"session,omitzero"`
	Control bool        `json:"control,omitempty"`
	NoFiles bool        `json:"no_files,omitempty"`
	Wants   []Want      `json:"wants,omitempty"`
	// Parts lists the files for each entry of Wants.
	Parts [][]transfer.Part `json:"parts,omitempty"`
	// Table and File identify the file Parts[Table][File].
	Table int `json:"table,omitempty"`
	File  int `json:"file,omitempty"`
	// Indexes is set in each request for a file. Without it, release 0.5.0 would leave out the SSTable's index file.
	Indexes bool    `json:"indexes,omitempty"`
	Failure Failure `json:"failure,omitzero"`
}

var (
	errChecksum  = errors.New("a frame of the stream has a wrong checksum")
	errMalformed = errors.New("malformed stream")
)

func checksum(parts ...[]byte) (sum uint32) {
	for _, b := range parts {
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), b)
	}
	return sum
}

// link reads and writes the frames of a connection. Only one goroutine may read, but several may write.
type link struct {
	rw io.ReadWriter
	// socket is rw as a net.Conn, or nil if rw does not support deadlines.
	socket  net.Conn
	period  time.Duration
	buf     []byte
	writing sync.Mutex // keeps the frames of several goroutines apart
}

// keepAlive sends keep-alive frames until stop is called, and makes reads and writes time out if the other node stays silent. Close the
// connection before calling stop.
func (l *link) keepAlive(period time.Duration) (stop func()) {
	socket, ok := l.rw.(net.Conn)
	if !ok {
		return func() {}
	}
	l.socket, l.period = socket, period
	end := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			// Send at least once a second, because the other node may be configured with a shorter period.
			case <-time.After(min(period, time.Second)):
				if l.write(frameKeepAlive, nil, nil) != nil {
					// Close the connection, because half a frame may have been sent.
					_ = socket.Close()
					return
				}
			case <-end:
				return
			}
		}
	})
	return func() {
		close(end)
		running.Wait()
	}
}

// write sends a frame whose payload is "head" followed by "body". The slice "body" is not copied.
func (l *link) write(kind byte, head, body []byte) error {
	b := binary.LittleEndian.AppendUint32([]byte{kind}, uint32(len(head)+len(body)))
	b = append(binary.LittleEndian.AppendUint32(b, checksum(b, head, body)), head...)
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.socket != nil {
		// An error is ignored, because the write itself fails if the socket is closed.
		_ = l.socket.SetWriteDeadline(time.Now().Add(silentPeriods * l.period))
	}
	buffers := net.Buffers{b}
	if len(body) > 0 {
		buffers = append(buffers, body)
	}
	_, err := buffers.WriteTo(l.rw)
	return err
}

func (l *link) send(m *message) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return l.write(frameMessage, b, nil)
}

func (l *link) sendPiece(component string, offset int64, b []byte) error {
	head := append(binary.LittleEndian.AppendUint64(nil, uint64(offset)), byte(len(component)))
	return l.write(framePiece, append(head, component...), b)
}

// read returns the next frame. The payload is valid until the next call. The frame's kind is returned even if the error is errChecksum.
func (l *link) read() (kind byte, payload []byte, err error) {
	if l.socket != nil {
		// An error is ignored, because the read itself fails if the socket is closed.
		_ = l.socket.SetReadDeadline(time.Now().Add(silentPeriods * l.period))
	}
	var h [frameHeader]byte
	if _, err := io.ReadFull(l.rw, h[:]); err != nil {
		return 0, nil, err
	}
	size := binary.LittleEndian.Uint32(h[1:])
	if size > maxFrame {
		return 0, nil, errMalformed
	}
	// Memory grows with the bytes that arrive, not with the announced size.
	for l.buf = l.buf[:0]; len(l.buf) < int(size); {
		at, more := len(l.buf), min(int(size)-len(l.buf), 2*maxPiece)
		l.buf = slices.Grow(l.buf, more)[:at+more]
		if _, err := io.ReadFull(l.rw, l.buf[at:]); err != nil {
			return 0, nil, err
		}
	}
	if checksum(h[:5], l.buf) != binary.LittleEndian.Uint32(h[5:]) {
		return h[0], nil, errChecksum
	}
	return h[0], l.buf, nil
}

// receive returns the next message. File contents that arrive before the message are passed to the callback "sink". If such contents are
// damaged, receive still reads up to the message and then returns errChecksum, so that the connection stays usable.
func (l *link) receive(sink func(component string, offset int64, b []byte) error) (*message, error) {
	var damaged error
	for {
		kind, b, err := l.read()
		switch {
		case errors.Is(err, errChecksum) && kind == framePiece:
			damaged = err
		case errors.Is(err, errChecksum):
			return nil, errMalformed
		case err != nil:
			return nil, err
		case kind == frameKeepAlive:
		case kind == frameMessage:
			m := new(message)
			if json.Unmarshal(b, m) != nil {
				return nil, errMalformed
			}
			return m, damaged
		case kind != framePiece || sink == nil || len(b) < 9 || len(b) < 9+int(b[8]):
			return nil, errMalformed
		default:
			end := 9 + int(b[8])
			if err := sink(string(b[9:end]), int64(binary.LittleEndian.Uint64(b)), b[end:]); err != nil {
				return nil, err
			}
		}
	}
}

// ask sends a request and returns its answer.
func (l *link) ask(q *message, sink func(component string, offset int64, b []byte) error) (*message, error) {
	if err := l.send(q); err != nil {
		return nil, err
	}
	return l.answer(q, sink)
}

// answer reads the answer to the request q. Answers come in order, so q must be the oldest request that has not been answered.
func (l *link) answer(q *message, sink func(component string, offset int64, b []byte) error) (*message, error) {
	a, err := l.receive(sink)
	switch {
	case err != nil:
		return nil, err
	case a.Kind == kindFailed:
		return nil, &a.Failure
	case a.Kind != q.Kind || a.Table != q.Table || a.File != q.File:
		return nil, errMalformed
	}
	return a, nil
}
