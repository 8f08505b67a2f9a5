package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
)

// spiller answers a query such as "reply 100" with so many bytes, most of them from a file. The first word may also be "fail" or "panic".
// Other queries go to an echo.
type spiller struct {
	echoConn
	// closedFiles receives a value for each file that is closed.
	closedFiles chan struct{}
	// unreadable makes the files fail after their content.
	unreadable bool
}

func (s *spiller) NewConn(*Conn) ConnHandler { return s }

func (s *spiller) Serve(r *Request) {
	var q wire.Query
	_ = q.Decode(r.Body, r.Version) // the tests send valid queries
	verb, number, _ := strings.Cut(string(q.Text), " ")
	size, err := strconv.Atoi(number)
	if err != nil {
		s.echoConn.Serve(r)
		return
	}
	r.Go(patient, func() {
		body := noise(size)
		buf := append(r.Begin(), body[:10]...)
		file, _ := r.Spill() // these files never fail
		_, _ = io.WriteString(file, body[10:])
		switch verb {
		case "fail":
			r.Error(cql.Invalidf("as asked"))
		case "panic":
			panic("as asked")
		default:
			r.AddWarning("late")
			r.Reply(wire.OpResult, buf)
		}
	})
}

type spillFile struct {
	bytes.Buffer
	of *spiller
}

func (f *spillFile) Read(p []byte) (int, error) {
	if f.of.unreadable && f.Len() <= wire.MaxPayload {
		return iotest.ErrReader(errors.New("as asked")).Read(p)
	}
	return f.Buffer.Read(p)
}

func (f *spillFile) Close() error {
	f.of.closedFiles <- struct{}{}
	return nil
}

func startSpiller(t *testing.T, unreadable bool) (*spiller, string) {
	s := &spiller{echoConn: echoConn{h: new(echo)}, closedFiles: make(chan struct{}, 100), unreadable: unreadable}
	_, addr := start(t, Options{Handler: s, Limits: Limits{Memory: ram.NewPool(64 << 20)}, Scratch: func(int64) (io.ReadWriteCloser, error) {
		return &spillFile{of: s}, nil
	}})
	return s, addr
}

// TestAnswersFromFiles sends such answers between ordinary ones, in each format.
func TestAnswersFromFiles(t *testing.T) {
	s, addr := startSpiller(t, false)
	for _, m := range modes() {
		t.Run(fmt.Sprintf("%s %s", m.v, m.comp), func(t *testing.T) {
			c := connect(t, addr, m.v, m.comp)
			const overhead = wire.HeaderSize + 8 // with the warning
			sizes := []int{20, wire.MaxPayload - overhead, wire.MaxPayload - overhead + 1, 2*wire.MaxPayload - overhead, 1 << 20}
			for i, size := range sizes {
				c.add(int16(i), wire.OpQuery, 0, queryBody(c.v, fmt.Sprint("reply ", size)))
				c.add(int16(100+i), wire.OpQuery, 0, queryBody(c.v, "go"))
			}
			c.flush()
			for range 2 * len(sizes) {
				e, want := c.read(), "go"
				if e.Stream < 100 {
					want = noise(sizes[e.Stream])
					<-s.closedFiles
					if warned := e.Flags&wire.FlagWarning != 0; warned != (c.v >= cql.V4) {
						t.Errorf("stream %d has the flags %v", e.Stream, e.Flags)
					}
				}
				if !bytes.HasSuffix(e.Body, []byte(want)) || len(e.Body) > len(want)+8 {
					t.Errorf("stream %d has %d wrong bytes", e.Stream, len(e.Body))
				}
			}
			c.wantAlive()
		})
	}
}

// TestFilesOfUnsentAnswers checks that a file is closed however its request ends. The test hangs otherwise.
func TestFilesOfUnsentAnswers(t *testing.T) {
	s, addr := startSpiller(t, false)
	c := connect(t, addr, cql.V5, wire.NoCompression)
	c.query(1, "fail 300000")
	c.wantError(1, cql.CodeInvalid, "as asked")
	<-s.closedFiles
	c.query(2, "panic 300000")
	c.wantError(2, cql.CodeServer, "")
	<-s.closedFiles
	c.query(3, "reply 20000000")
	if _, err := c.net.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	_ = c.net.Close()
	<-s.closedFiles

	s, addr = startSpiller(t, true)
	c = connect(t, addr, cql.V4, wire.NoCompression)
	c.query(1, "reply 1000000")
	c.wantClosed()
	<-s.closedFiles
}
