package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
)

// flood is the load of a careless client.
type flood struct {
	name string
	// depth is the number of requests under way in the smaller of two measurements.
	depth int
	// statement returns the text of the i-th request.
	statement func(i int) string
	// run, unless nil, replaces keepSending.
	run func(ctx context.Context, t *target, f flood, depth int, role string, answers *atomic.Int64) error
	// behind is true if the table's compaction must be behind.
	behind bool
}

func always(text string) func(int) string { return func(int) string { return text } }

var floods = []flood{
	{name: "scans", depth: 10, statement: always("SELECT * FROM n.big WHERE v = 'y' ALLOW FILTERING")},
	{name: "aggregates", depth: 10, statement: always("SELECT count(*), max(v) FROM n.big WHERE token(k) > 7000000000000000000")},
	{name: "batches", depth: 10, statement: func(i int) string { return batchOf("sink", i, 200) }},
	{name: "vectors", depth: 20, statement: func(i int) string { return "SELECT k FROM n.near ORDER BY v ANN OF " + vectorOf(-i) + " LIMIT 100" }},
	{name: "hot", depth: 100, statement: func(i int) string {
		return fmt.Sprintf([]string{"SELECT * FROM n.sink WHERE k = -1 AND c >= %d LIMIT 20", "UPDATE n.sink SET v = '' WHERE k = -1 AND c = %d"}[i%2], i%100)
	}},
	{name: "conditional", depth: 50, statement: func(i int) string { return fmt.Sprintf("UPDATE n.locks SET v = 1 WHERE k = %d IF v != 2", i) }},
	{name: "unread", depth: 10, statement: always("SELECT * FROM n.big"), run: neverRead},
	{name: "passwords", depth: 20, run: wrongPasswords},
	{name: "compaction", depth: 100, behind: true, statement: func(i int) string {
		return fmt.Sprintf("INSERT INTO n.slow (k, v) VALUES (%d, '%01000d')", i, 0)
	}},
}

func batchOf(table string, key, rows int) string {
	var b strings.Builder
	for c := range rows {
		fmt.Fprintf(&b, "INSERT INTO n.%s (k, c, v) VALUES (%d, %d, '%0200d');", table, key, c, 0)
	}
	return "BEGIN UNLOGGED BATCH " + b.String() + " APPLY BATCH"
}

func vectorOf(seed int) string {
	random, parts := rand.New(rand.NewPCG(uint64(seed), 0)), make([]string, 64)
	for i := range parts {
		parts[i] = fmt.Sprintf("%.3f", random.Float32())
	}
	return "[" + strings.Join(parts, ",") + "]"
}

func queryAt(level cql.Consistency, text string) client.Request {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level, PageSize: 5000}}
	return client.Request{Op: wire.OpQuery, Body: q.Append(nil, cql.V4)}
}

// login connects to the first node. It also returns the socket, for floods that do not decode their answers.
func (t *target) login(role, password string) (*client.Conn, net.Conn, error) {
	socket, err := net.DialTimeout("tcp", t.addr, 15*time.Second)
	if err != nil {
		return nil, nil, err
	}
	c, err := client.Start(context.Background(), socket, client.Options{User: role, Password: password, Timeout: 15 * time.Second})
	if err != nil {
		return nil, nil, err
	}
	return c, socket, socket.SetDeadline(time.Time{})
}

// as runs statements on a new connection of a role whose password is its name.
func (t *target) as(role string, statements ...string) error {
	c, _, err := t.login(role, role)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, text := range statements {
		if _, err := c.Send(queryAt(cql.One, text)); err != nil {
			return fmt.Errorf("%s: %.80s: %w", t.name, text, err)
		}
	}
	return nil
}

// during runs a flood for each of the roles, and returns their successful answers per second while "measure" has run.
func (t *target) during(f flood, depth int, roles []string, measure func()) (rates []float64, err error) {
	if f.run == nil {
		f.run = keepSending
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var clients errgroup.Group
	answers := make([]atomic.Int64, len(roles))
	for i, role := range roles {
		own := f
		own.statement = func(n int) string { return f.statement(i*depth + n) }
		clients.Go(func() error {
			if err := f.run(ctx, t, own, depth, role, &answers[i]); ctx.Err() == nil {
				return err
			}
			return nil
		})
	}
	time.Sleep(time.Second / 2)
	for i := range answers {
		answers[i].Store(0)
	}
	began := time.Now()
	measure()
	for i := range answers {
		rates = append(rates, float64(answers[i].Load())/time.Since(began).Seconds())
	}
	stop()
	if err := clients.Wait(); err != nil || f.behind {
		return rates, err
	}
	return rates, (&target{name: "the next flood"}).awaitRest([]*target{t})
}

// sendFirst opens a connection until ctx ends, and sends it a request on each of so many streams. It returns those requests.
func sendFirst(ctx context.Context, t *target, f flood, depth int, role string) (socket net.Conn, frames [][]byte, err error) {
	if _, socket, err = t.login(role, "app"); err != nil {
		return nil, nil, err
	}
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	for i := range depth {
		body := queryAt(cql.Quorum, f.statement(i)).Body
		head := []byte{byte(cql.V4), 0, byte(i >> 8), byte(i), byte(wire.OpQuery)}
		frames = append(frames, append(binary.BigEndian.AppendUint32(head, uint32(len(body))), body...))
	}
	_, err = socket.Write(slices.Concat(frames...))
	return socket, frames, err
}

// keepSending repeats each request as soon as it is answered.
func keepSending(ctx context.Context, t *target, f flood, depth int, role string, answers *atomic.Int64) error {
	socket, frames, err := sendFirst(ctx, t, f, depth, role)
	in, out := bufio.NewReaderSize(socket, 64<<10), bufio.NewWriterSize(socket, 64<<10)
	for head := make([]byte, wire.HeaderSize); err == nil; {
		if _, err = io.ReadFull(in, head); err != nil {
			break
		}
		if _, err = in.Discard(int(binary.BigEndian.Uint32(head[5:]))); wire.Opcode(head[4]) == wire.OpResult {
			answers.Add(1)
		}
		if _, _ = out.Write(frames[binary.BigEndian.Uint16(head[2:])]); err == nil && in.Buffered() == 0 {
			err = out.Flush() // it also returns the error of a Write
		}
	}
	return err
}

func neverRead(ctx context.Context, t *target, f flood, depth int, role string, _ *atomic.Int64) error {
	_, _, err := sendFirst(ctx, t, f, depth, role)
	return err
}

// wrongPasswords lets so many clients try an old password again and again. It counts the refusals.
func wrongPasswords(ctx context.Context, t *target, _ flood, depth int, _ string, refusals *atomic.Int64) error {
	var clients sync.WaitGroup
	for range depth {
		clients.Go(func() {
			for ctx.Err() == nil && t.as("old") != nil {
				refusals.Add(1)
			}
		})
	}
	clients.Wait()
	return errors.New("a wrong password was accepted")
}
