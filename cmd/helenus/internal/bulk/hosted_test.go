package bulk

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// readFrame returns the next frame of version 4 with its header, or nil at the end.
func readFrame(c net.Conn) []byte {
	frame := make([]byte, 9)
	if _, err := io.ReadFull(c, frame); err != nil {
		return nil
	}
	frame = append(frame, make([]byte, binary.BigEndian.Uint32(frame[5:]))...)
	if _, err := io.ReadFull(c, frame[9:]); err != nil {
		return nil
	}
	return frame
}

// host puts a front before the node that acts as a hosted service. The callback returns the code of a refusal, or 0 to pass a request on.
func (b *bed) host(s *Server, decide func(op wire.Opcode, body []byte) cql.ErrorCode) {
	deciding := make(chan struct{}, 1) // a wait for a mutex would stop the virtual time
	serve := func(client, node net.Conn) {
		defer client.Close()
		defer node.Close()
		for frame := readFrame(client); frame != nil; frame = readFrame(client) {
			deciding <- struct{}{}
			code := decide(wire.Opcode(frame[4]), frame[9:])
			if <-deciding; code == 0 {
				node.Write(frame)
				client.Write(readFrame(node))
				continue
			}
			// The zeros stand for the details that the errors have.
			body := append(binary.BigEndian.AppendUint32(nil, uint32(code)), "\x00\x07refused"...)
			body = append(body, make([]byte, 15)...)
			client.Write(append(binary.BigEndian.AppendUint32([]byte{0x84, 0, frame[2], frame[3], 0}, uint32(len(body))), body...))
		}
	}
	s.Targets = s.Targets[:1]
	s.Targets[0].Client.Version = cql.V4
	s.Targets[0].Connect = func(context.Context) (net.Conn, error) {
		node, err := harness.Dial(b.T, b.Nodes[0].Address().String())
		if err != nil {
			return nil, err
		}
		near, far := net.Pipe()
		go serve(far, node)
		return near, nil
	}
}

func TestLoadAdaptsToThrottling(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, l list<int>)")
		b.write("a.csv", "k,l\n"+numbered(600, func(i int) string { return fmt.Sprintf("%d,[%d]", i/2, i%2) }))
		for _, perSecond := range []int{0, 10} {
			l, limit, writes := b.load("t", "a.csv"), rate.NewLimiter(rate.Limit(perSecond), perSecond), 0
			b.host(&l.Server, func(op wire.Opcode, _ []byte) cql.ErrorCode {
				if op == wire.OpExecute {
					if writes++; !limit.Allow() {
						return cql.CodeWriteTimeout
					}
				}
				return 0
			})
			if got := b.outcome(l); perSecond == 0 && !strings.Contains(got, "--rate") || perSecond > 0 && (got != "" || writes > 2000) {
				t.Errorf("%d writes at %d a second: %s", writes, perSecond, got)
			}
		}
		if got := strings.Count(b.json("SELECT JSON l FROM k.t"), "[1]"); got != 300 {
			t.Errorf("%d keys have their later row", got)
		}
	})
}

func TestRetryOfListDoesNotOvertake(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, l list<text>)")
		b.write("a.csv", "k,l\n1,[earlier]\n1,[later]\n")
		l, failures := b.load("t", "a.csv"), 0
		b.host(&l.Server, func(_ wire.Opcode, body []byte) cql.ErrorCode {
			if failures < 2 && bytes.Contains(body, []byte("earlier")) {
				failures++
				return cql.CodeWriteTimeout
			}
			return 0
		})
		if got := b.outcome(l) + b.json("SELECT JSON l FROM k.t"); got != `{"l": ["later"]}` {
			t.Error(got)
		}
	})
}

func TestCreateWaitsForTheTable(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.write("a.csv", "k\n1\n")
		l, ready := b.load("t", "a.csv"), time.Now().Add(creationTime+20*time.Second)
		l.Key = "k"
		b.host(&l.Server, func(_ wire.Opcode, body []byte) cql.ErrorCode {
			if bytes.Contains(body, []byte("k.t")) && !bytes.Contains(body, []byte("CREATE")) && time.Now().Before(ready) {
				return cql.CodeInvalid
			}
			return 0
		})
		first := b.outcome(l)
		if got := b.outcome(l) + b.json("SELECT JSON * FROM k.t"); !strings.Contains(first, "same command") || got != `{"k": 1}` {
			t.Error(first, got)
		}
	})
}

func TestUnloadTriesSmallerPages(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY)")
		b.write("in.csv", "k\n"+numbered(200, func(i int) string { return fmt.Sprint(i) }))
		b.outcome(b.load("t", "in.csv"))
		for _, code := range []cql.ErrorCode{cql.CodeReadTimeout, cql.CodeReadFailure} {
			for _, most := range []uint32{0, 10} {
				u := b.unload("t", "a.csv")
				u.Query, u.Overwrite = "SELECT k FROM k.t", true
				b.host(&u.Server, func(op wire.Opcode, body []byte) cql.ErrorCode {
					// The consistency level and the flags stand between the text and the size of the page.
					if _, rest, found := bytes.Cut(body, []byte(u.Query)); found && op == wire.OpQuery && binary.BigEndian.Uint32(rest[3:]) > most {
						return code
					}
					return 0
				})
				if rows, err := u.Run(harness.Context(t)); (err == nil) != (most > 0) || err == nil && rows != 200 {
					t.Error(code, most, rows, err)
				}
			}
		}
	})
}

// TestFailingFilterIsTestedRowByRow lets the server fail each scan that filters, as Cassandra does for a rare condition among many tombstones.
func TestFailingFilterIsTestedRowByRow(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const definition = " (p int, c int, s int STATIC, v int, PRIMARY KEY (p, c))"
		b.run("CREATE TABLE k.t"+definition, "CREATE TABLE k.u"+definition, "INSERT INTO k.t (p, s) VALUES (-1, 1)")
		for c := range 200 {
			b.run(fmt.Sprintf("INSERT INTO k.t (p, c, v) VALUES (%d, %d, %d)", c%2, c, c%50))
		}
		c, d := b.copy("t", "u", ""), b.diff("t", "u", "")
		deletion, update, keyed := b.edit("t", "f", "", "v = 7"), b.edit("t", "g", "s = 2", "s = 1"), b.edit("t", "h", "", "c = 8")
		c.Where, d.Where = deletion.Where, deletion.Where
		for _, s := range []*Server{&c.From, &d.From, &d.To, &deletion.Server, &update.Server, &keyed.Server} {
			b.host(s, func(op wire.Opcode, body []byte) cql.ErrorCode {
				if op == wire.OpQuery && bytes.Contains(body, []byte("ALLOW FILTERING")) {
					return cql.CodeReadFailure
				}
				return 0
			})
		}
		b.differs(d, Differences{Listed: 4})
		b.counts(c, 4, 0)
		b.differs(d, Differences{})
		b.counts(deletion, 4, 0)
		b.counts(update, 1, 0)
		b.fails(keyed, "refused")
		b.shows("SELECT JSON count(v) AS n, sum(s) AS s FROM k.t", `{"n": 196, "s": 2}`)
	})
}
