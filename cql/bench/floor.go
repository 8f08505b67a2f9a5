package bench

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// ServeFloor serves this package's workloads with the least work that any server could do. It stores nothing, answers every EXECUTE with
// fixed bytes (VOID for a write, one row for a read), and batches its replies. A benchmark against it therefore shows the overhead of the
// client, the loopback interface and Go's network stack. It returns when the listener is closed.
func ServeFloor(l net.Listener, valueBytes int) error {
	row := floorRow(valueBytes)
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		go serveFloor(c, row)
	}
}

// floorRow is a RESULT of one row without metadata: pk, ck and v.
func floorRow(valueBytes int) []byte {
	b := wire.AppendInt(nil, 2) // rows
	b = wire.AppendInt(b, 4)    // no metadata
	b = wire.AppendInt(b, 3)
	b = wire.AppendInt(b, 1)
	b = wire.AppendBytes(b, make([]byte, 8))
	b = wire.AppendBytes(b, make([]byte, 8))
	return wire.AppendBytes(b, make([]byte, valueBytes))
}

func serveFloor(c net.Conn, row []byte) {
	defer c.Close()
	r, w := bufio.NewReaderSize(c, 64<<10), bufio.NewWriterSize(c, 64<<10)
	void := wire.AppendInt(nil, 1)
	var h [headerBytes]byte
	var body []byte
	for {
		if _, err := io.ReadFull(r, h[:]); err != nil {
			return
		}
		n := int(binary.BigEndian.Uint32(h[5:]))
		if h[0] != byte(cql.V4) || n > maxReply {
			return
		}
		if cap(body) < n {
			body = make([]byte, n)
		}
		body = body[:n]
		if _, err := io.ReadFull(r, body); err != nil {
			return
		}
		op, answer := wire.OpResult, void
		switch wire.Opcode(h[4]) {
		case wire.OpExecute:
			// floorPrepared gives each prepared SELECT an id that begins with r, so this request is a read.
			if body[2] == 'r' {
				answer = row
			}
		case wire.OpQuery:
			if bytes.HasPrefix(body[4:], []byte("SELECT *")) {
				answer = floorSystem(body, c.LocalAddr())
			} else if bytes.HasPrefix(body[4:], []byte("SELECT")) {
				answer = row
			}
		case wire.OpOptions:
			op, answer = wire.OpSupported, wire.AppendSupported(nil)
		case wire.OpStartup, wire.OpRegister:
			op, answer = wire.OpReady, nil
		case wire.OpPrepare:
			answer = floorPrepared(body)
		}
		h[0] |= 0x80
		h[4] = byte(op)
		binary.BigEndian.PutUint32(h[5:], uint32(len(answer)))
		_, _ = w.Write(h[:])
		_, _ = w.Write(answer)
		if r.Buffered() < headerBytes && w.Flush() != nil {
			return
		}
	}
}

// floorPrepared answers PREPARE with an id that starts with r for a SELECT and with w for anything else. It describes the statement's bind
// markers as the first columns of the benchmark's table.
func floorPrepared(body []byte) []byte {
	columns := []wire.ColumnSpec{{Name: "pk", Type: types.TBigint}, {Name: "ck", Type: types.TBigint}, {Name: "v", Type: types.TBlob}}
	p := wire.Prepared{ID: []byte("w-floor"), Variables: wire.NewMetadata(columns[:min(bytes.Count(body[4:], []byte("?")), len(columns))])}
	if bytes.HasPrefix(body[4:], []byte("SELECT")) {
		p.ID[0], p.Result = 'r', wire.NewMetadata(columns)
	}
	return wire.AppendPrepared(nil, cql.V4, &p)
}

// floorSystem answers the queries that a driver sends when it connects. It returns one row for system.local, and no rows for other tables.
func floorSystem(body []byte, at net.Addr) []byte {
	columns := []wire.ColumnSpec{{Name: "rpc_address", Type: types.TInet}, {Name: "host_id", Type: types.TUUID},
		{Name: "release_version", Type: types.TText}, {Name: "rack", Type: types.TText}}
	b := wire.AppendRowsMetadata(wire.AppendInt(nil, int32(wire.KindRows)), cql.V4, wire.NewMetadata(columns), wire.RowsOptions{})
	if !bytes.Contains(body, []byte("system.local")) {
		return wire.AppendInt(b, 0)
	}
	b = wire.AppendBytes(wire.AppendInt(b, 1), at.(*net.TCPAddr).AddrPort().Addr().Unmap().AsSlice())
	return wire.AppendBytes(wire.AppendBytes(wire.AppendBytes(b, bytes.Repeat([]byte{1}, 16)), []byte("5.0.6")), []byte("rack1"))
}
