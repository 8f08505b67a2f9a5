package session

import (
	"context"
	"testing"
	"time"

	"github.com/datastax/go-cassandra-native-protocol/frame"
	"github.com/datastax/go-cassandra-native-protocol/message"
	"github.com/datastax/go-cassandra-native-protocol/primitive"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// deadNode is a node on which no operation ever finishes.
type deadNode struct {
	schemaOnly
	end chan struct{} // end of the test
}

func (n deadNode) Read(context.Context, *request.Read, cql.Consistency) (row.Iterator, error) {
	<-n.end
	return nil, context.Canceled
}

func (n deadNode) Write(context.Context, []request.Mutation, cql.WriteType, cql.Consistency) error {
	<-n.end
	return context.Canceled
}

func (n deadNode) CAS(context.Context, exec.CAS, cql.Consistency, cql.Consistency) (bool, error) {
	<-n.end
	return false, context.Canceled
}

func (n deadNode) Truncate(context.Context, *schema.Table) error {
	<-n.end
	return context.Canceled
}

func (n deadNode) ApplySchema(context.Context, func(*schema.Snapshot, *schema.Env) (schema.Result, error)) (schema.Result, error) {
	<-n.end
	return schema.Result{}, context.Canceled
}

func (deadNode) Timestamp(now int64) int64 { return now }

// connect serves h and opens a connection to it.
func connect(t *testing.T, h *Handler) (s *server.Server, send func(int, message.Message), receive func() (int, message.Message)) {
	s = server.New(server.Options{Handler: h})
	l, err := harness.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.Serve(l) }()
	conn, err := harness.Dial(t, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	codec := frame.NewCodec()
	send = func(stream int, m message.Message) {
		t.Helper()
		if err := codec.EncodeFrame(frame.NewFrame(primitive.ProtocolVersion4, int16(stream), m), conn); err != nil {
			t.Fatal(err)
		}
	}
	receive = func() (stream int, m message.Message) {
		t.Helper()
		_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
		f, err := codec.DecodeFrame(conn)
		if err != nil {
			t.Fatal(err)
		}
		return int(f.Header.StreamId), f.Body.Message
	}
	return s, send, receive
}

// TestDeadNode sends each kind of request to a node on which nothing finishes. Each must get an answer in time, with
// Cassandra's timeout error. The connection must remain usable, and the server must be able to shut down.
func TestDeadNode(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		snap := snapshot(t, "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
			"CREATE TABLE k.t (a int PRIMARY KEY, b int)", "CREATE TABLE k.c (a int PRIMARY KEY, b counter)")
		dead := deadNode{schemaOnly{snap: snap}, make(chan struct{})}
		defer close(dead.end)
		d := 20 * time.Millisecond
		h := New(Options{
			Backend: dead, Partitioner: token.Murmur3{}, Waits: func(bool) bool { return true },
			Timeouts: func() cql.Timeouts {
				return cql.Timeouts{Read: d, Range: d, Write: d, Counter: d, CAS: d, Truncate: d, Misc: d}
			},
		})
		s, send, receive := connect(t, h)
		send(0, message.NewStartup())
		receive()
		requests := []struct {
			text string
			code primitive.ErrorCode
		}{
			{"SELECT * FROM k.t WHERE a = 1", primitive.ErrorCodeReadTimeout},
			{"SELECT * FROM k.t", primitive.ErrorCodeReadTimeout},
			{"SELECT count(*) FROM k.t", primitive.ErrorCodeReadTimeout},
			{"INSERT INTO k.t (a, b) VALUES (1, 1)", primitive.ErrorCodeWriteTimeout},
			{"UPDATE k.c SET b = b + 1 WHERE a = 1", primitive.ErrorCodeWriteTimeout},
			{"UPDATE k.t SET b = 1 WHERE a = 1 IF b = 2", primitive.ErrorCodeWriteTimeout},
			{"BEGIN BATCH INSERT INTO k.t (a, b) VALUES (1, 1); INSERT INTO k.t (a, b) VALUES (2, 1); APPLY BATCH", primitive.ErrorCodeWriteTimeout},
			{"TRUNCATE k.t", primitive.ErrorCodeServerError},
			{"CREATE TABLE k.u (a int PRIMARY KEY)", primitive.ErrorCodeServerError},
			{"", primitive.ErrorCodeWriteTimeout}, // a batch
		}
		for i, x := range requests {
			if x.text == "" {
				send(i, &message.Batch{Type: primitive.BatchTypeLogged, Consistency: primitive.ConsistencyLevelOne, Children: []*message.BatchChild{{Query: "INSERT INTO k.t (a, b) VALUES (1, 1)"}}})
				continue
			}
			send(i, &message.Query{Query: x.text, Options: &message.QueryOptions{Consistency: primitive.ConsistencyLevelOne}})
		}
		for range requests {
			i, m := receive()
			if e, ok := m.(message.Error); !ok || e.GetErrorCode() != requests[i].code {
				t.Errorf("%s: %v", requests[i].text, m)
			}
		}
		send(0, &message.Prepare{Query: "SELECT * FROM k.t"})
		if _, m := receive(); m.GetOpCode() != primitive.OpCodeResult {
			t.Errorf("the connection is unusable afterwards: %v", m)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Errorf("the server does not end: %v", err)
		}
	})
}
