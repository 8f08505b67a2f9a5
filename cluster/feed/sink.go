package feed

import (
	"context"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
)

// Sink takes the messages of one runner. It calls each callback once, on the machine's goroutine, unless it has been closed. After an error
// other than Busy, the runner closes the sink and opens it again.
type Sink interface {
	// Open connects. From then on, a sink that can do so must refuse the messages of all runners that have opened it earlier. A sink
	// with topics creates those that are missing, and reports all of them.
	Open(t Target, done func(Topics, error))
	// Send delivers messages in order. The runner sends one batch at a time.
	Send(batch []envelope.Message, done func(error))
	Close()
}

// Refusal is the error of a sink that will never take a batch. The runner then sends smaller batches, and pauses the feed if a single message
// is refused.
type Refusal struct{ Reason error }

// Error implements error.
func (r *Refusal) Error() string { return r.Reason.Error() }

// Busy is the error of a sink that works, but limits its rate. Wait is how long it wants no request, or 0 if it does not say.
type Busy struct {
	Reason error
	Wait   time.Duration
}

// Error implements error.
func (b *Busy) Error() string { return b.Reason.Error() }

// ErrForeign says that a topic has the messages of another cluster.
var ErrForeign = errors.New("a topic belongs to one cluster")

// Target describes a feed to its sink.
type Target struct {
	// Cluster is the id of the cluster.
	Cluster, Feed string
	// Topics lists the feed's topics. The first one is for the marks, and those for static columns come last.
	Topics []string
	// Known has the topics as the feed has last seen them.
	Known map[string]metadata.Topic
	// Claims lets the feed write into topics of another cluster. Unrecorded says that the feed has run before, but with a version that
	// did not record its topics.
	Claims, Unrecorded bool
}

// Topics is what a sink has found when it was opened. A sink without topics sets at most Remarks.
type Topics struct {
	Found map[string]metadata.Topic
	// Created lists the topics that were missing.
	Created []string
	// Remarks, unless nil, returns the present remarks of the open sink. It does not block, and any goroutine may call it.
	Remarks func() Remarks
}

// Remarks is what an operator should know about a sink that works.
type Remarks struct {
	// Warnings may have empty texts, which are left out.
	Warnings []string
	// Unchecked says which check the sink could not make, or is "".
	Unchecked string
}

// Connector opens a connection to a sink outside of the cluster. It blocks until it has one, or until ctx ends.
type Connector func(ctx context.Context, t Target) (Connection, Topics, error)

// Connection is an open connection to a sink. Its methods block, and are not called at the same time.
type Connection interface {
	Send(ctx context.Context, batch []envelope.Message) error
	Close()
}

// sinkTime is how long a sink may take to connect, or to confirm a batch.
const sinkTime = 30 * time.Second

// Outside makes a Sink of a Connector. The function "spawn" starts a goroutine, and "post" is Options.Post.
func Outside(connect Connector, spawn, post func(func())) Sink {
	return &outside{connect: connect, spawn: spawn, post: post}
}

type outside struct {
	connect     Connector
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
func (o *outside) Open(t Target, done func(Topics, error)) {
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
		var topics Topics
		connect := func(ctx context.Context) (err error) { c, topics, err = o.connect(ctx, t); return err }
		if within(connect, func(err error) { done(topics, err) }) != nil {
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
