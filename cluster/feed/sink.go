package feed

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
)

// Sink takes the messages of one runner. It calls each callback once, on the machine's goroutine, unless it has been closed. After an error,
// the runner closes the sink, opens it again, and reads the rows anew.
type Sink interface {
	// Open connects. From then on, a sink that can do so must refuse the messages of all runners that have opened it earlier.
	Open(done func(error))
	// Send delivers messages in order. The runner sends one batch at a time.
	Send(batch []envelope.Message, done func(error))
	Close()
}

// Refusal is the error of a sink that will never take a message. The feed pauses then.
type Refusal struct {
	Message *envelope.Message
	Reason  error
}

// Error implements error.
func (r *Refusal) Error() string { return r.Reason.Error() }

// Target describes a feed to a Connector.
type Target struct {
	// Cluster is the id of the cluster.
	Cluster, Feed string
}

// Connector opens a connection to a sink outside of the cluster. It blocks until it has one, or until ctx ends.
type Connector func(ctx context.Context, t Target) (Connection, error)

// Connection is an open connection to a sink. Its methods block, and are not called at the same time.
type Connection interface {
	Send(ctx context.Context, batch []envelope.Message) error
	Close()
}

// sinkTime is how long a sink may take to connect, or to confirm a batch.
const sinkTime = 30 * time.Second

// Outside makes a Sink of a Connector. The function "spawn" starts a goroutine, and "post" is Options.Post.
func Outside(connect Connector, t Target, spawn, post func(func())) Sink {
	return &outside{connect: connect, target: t, spawn: spawn, post: post}
}

type outside struct {
	connect     Connector
	target      Target
	spawn, post func(func())
	// session is nil while the sink is closed.
	session *session
}

// session is the goroutine that owns one Connection.
type session struct {
	// sends has room for the one batch that is under way.
	sends  chan send
	cancel context.CancelFunc
}

type send struct {
	batch []envelope.Message
	done  func(error)
}

// Open implements Sink.
func (o *outside) Open(done func(error)) {
	ctx, cancel := context.WithCancel(context.Background())
	s := &session{make(chan send, 1), cancel}
	o.session = s
	within := func(work func(context.Context) error, done func(error)) error {
		limited, stop := context.WithTimeout(ctx, sinkTime)
		defer stop()
		err := work(limited)
		o.post(func() {
			if o.session == s {
				done(err)
			}
		})
		return err
	}
	o.spawn(func() {
		var c Connection
		if within(func(ctx context.Context) (err error) { c, err = o.connect(ctx, o.target); return err }, done) != nil {
			return
		}
		defer c.Close()
		for x := range s.sends {
			_ = within(func(ctx context.Context) error { return c.Send(ctx, x.batch) }, x.done) // the callback gets the error
		}
	})
}

// Send implements Sink.
func (o *outside) Send(batch []envelope.Message, done func(error)) {
	o.session.sends <- send{batch, done}
}

// Close implements Sink.
func (o *outside) Close() {
	if s := o.session; s != nil {
		o.session = nil
		s.cancel()
		close(s.sends)
	}
}
