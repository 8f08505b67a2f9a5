package server

import (
	"io"
	"log/slog"

	"github.com/helenusdb/helenus/cql/wire"
)

const (
	// An answer may go on in a file once it takes more than 1/spillPart of Limits.Memory.
	spillPart = 4
	// tailMemory is what an answer in a file counts against Limits.Memory until it is sent. It covers the buffers of the file and of
	// wire.Output.Stream, and it bounds the number of such files.
	tailMemory = 1 << 20
)

// tail is the end of an answer in a file.
type tail struct {
	file io.ReadWriteCloser
	size int
}

// Write implements io.Writer.
func (t *tail) Write(p []byte) (int, error) {
	n, err := t.file.Write(p)
	t.size += n
	return n, err
}

// ShouldSpill reports whether an answer that would take so many bytes of memory had better go on in a file.
func (r *Request) ShouldSpill(memory int) bool {
	return memory > r.conn.memory.Limit()/spillPart && r.moved && r.conn.srv.scratch != nil
}

// Spill returns a file for the rest of the answer's body, which follows the buffer that Reply gets. Begin, DropAnswer and the end of the
// request discard the file. ShouldSpill must have returned true.
//
// Spill fails if the disk has no room for an answer as large as Limits.Memory. The answer's chances are then no worse in memory.
func (r *Request) Spill() (io.Writer, error) {
	file, err := r.conn.srv.scratch(int64(r.conn.memory.Limit()))
	if err != nil {
		return nil, err
	}
	r.tail = &tail{file: file}
	return r.tail, nil
}

func (r *Request) dropTail() {
	if r.tail != nil {
		_ = r.tail.file.Close() // nobody needs its content
		r.tail = nil
	}
}

// writeWithTail writes an answer that ends in a file, and reports whether the socket has taken it. The caller holds c.socket.
func (c *Conn) writeWithTail(out *wire.Output) bool {
	taken := true
	err := out.Stream(func(piece []byte) bool {
		taken = c.writeBytes(c.unsent(piece))
		return taken
	})
	if err != nil { // the protocol cannot take back a message that has begun
		c.srv.log.Error("A large answer cannot be read back, so its connection is closed", slog.String("client", c.remote.String()), slog.Any("reason", err))
		c.Close()
	}
	return taken && err == nil
}
