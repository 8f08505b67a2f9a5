package audit

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// A file of the full query log begins with queryMagic. In the notation of the native protocol, each record is:
//
//	[int] length of the fields, [int] their CRC-32C
//	[long] Unix microseconds, [byte] protocol version, [byte] opcode, [string] category, [string] keyspace
//	[short] n, n * [long string] texts of the prepared statements, in the order of their use
//	the body of the request
const (
	queryMagic  = "helenus fql 1\n"
	headerBytes = 8
	// maxRecord limits the size of a record, in bytes. Without a limit, a small batch that executes a long prepared statement many times
	// would make a huge record.
	maxRecord = 64 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Request is a QUERY, EXECUTE or BATCH that has succeeded.
type Request struct {
	At                 time.Time
	Version            cql.Version
	Opcode             wire.Opcode
	Category, Keyspace string
	Prepared           []string
	Body               []byte
}

// QueryLog is a full query log. It is safe for concurrent use.
type QueryLog struct{ *queue }

// ErrNoFolder says that log_dir is not set.
var ErrNoFolder = errors.New("you might have forgotten to specify a directory to save logs")

// OpenQueryLog starts a full query log. The files of earlier logs in the same folder are kept.
func OpenQueryLog(o Options, env Env) (*QueryLog, error) {
	if o["log_dir"] == "" {
		return nil, ErrNoFolder
	}
	q, err := (&files{env: env, o: o, dir: o["log_dir"], prefix: queryPrefix, suffix: ".fql", head: queryMagic}).start()
	if err != nil {
		return nil, err
	}
	return &QueryLog{q}, nil
}

// RemoveQueryLog deletes the files of a full query log, and no others.
func RemoveQueryLog(dir string) error {
	paths, err := list(dir, queryPrefix)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, p := range paths {
		err = errors.Join(err, os.Remove(p))
	}
	return err
}

// Add records a request. It copies what it needs.
func (l *QueryLog) Add(r *Request) {
	size := int64(len(r.Body)) + 1<<10
	for _, text := range r.Prepared {
		size += 4 + int64(len(text))
	}
	if size > maxRecord {
		l.lose()
	} else if l.begin() {
		l.buf = r.append(l.buf)
		l.end()
	}
}

func (r *Request) append(b []byte) []byte {
	start := len(b)
	b = append(wire.AppendLong(wire.AppendLong(b, 0), r.At.UnixMicro()), byte(r.Version), byte(r.Opcode))
	b = wire.AppendShort(wire.AppendString(wire.AppendString(b, r.Category), r.Keyspace), uint16(len(r.Prepared)))
	for _, text := range r.Prepared {
		b = wire.AppendLongString(b, text)
	}
	b = append(b, r.Body...)
	fields := b[start+headerBytes:]
	binary.BigEndian.PutUint32(b[start:], uint32(len(fields)))
	binary.BigEndian.PutUint32(b[start+4:], crc32.Checksum(fields, castagnoli))
	return b
}
