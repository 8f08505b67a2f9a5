package loader

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/row"
)

// session is a connection with its prepared statements.
type session struct {
	conn     *client.Conn
	level    cql.Consistency
	prepared map[string][]byte
	caution  *caution // may be nil
}

// step is one action of a write job, such as executing a statement. It holds its own copies of the values.
type step func(*session) error

const (
	maxPrepared = 1000
	maxTries    = 8
)

func (s *session) work(jobs <-chan []step) error {
	for job := range jobs {
		for _, do := range job {
			if err := do(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// run executes a statement, and retries it while the cluster is busy. After a timeout, run retries only an idempotent statement.
func (s *session) run(text string, values [][]byte, timestamp int64, idempotent bool) (client.Result, error) {
	again := []cql.ErrorCode{cql.CodeUnprepared, cql.CodeOverloaded, cql.CodeUnavailable}
	if idempotent {
		again = append(again, cql.CodeReadTimeout, cql.CodeWriteTimeout)
	}
	pause := backoff.Pause{First: 100 * time.Millisecond, Most: time.Minute}
	for try := 0; ; try++ {
		res, err := s.execute(text, values, timestamp)
		if err == nil {
			return res, nil
		}
		if e, ok := errors.AsType[*cql.Error](err); !ok || try == maxTries-1 || !slices.Contains(again, e.Code) {
			return res, fmt.Errorf("%s: %w", text, err)
		}
		delete(s.prepared, text)
		time.Sleep(pause.Next())
	}
}

func (s *session) execute(text string, values [][]byte, timestamp int64) (client.Result, error) {
	if s.prepared[text] == nil {
		res, err := s.conn.Do(wire.OpPrepare, wire.AppendLongString(nil, text))
		if err != nil {
			return res, err
		}
		if len(s.prepared) == maxPrepared {
			clear(s.prepared)
		}
		s.prepared[text] = res.Prepared
	}
	body := wire.AppendShort(wire.AppendShortBytes(nil, s.prepared[text]), uint16(s.level))
	flags := len(body)
	body = wire.AppendShort(append(body, byte(wire.FlagValues)), uint16(len(values)))
	for _, v := range values {
		body = wire.AppendBytes(body, v)
	}
	if timestamp != row.NoTimestamp {
		body[flags] |= byte(wire.FlagTimestamp)
		body = wire.AppendLong(body, timestamp)
	}
	return s.conn.Do(wire.OpExecute, body)
}
