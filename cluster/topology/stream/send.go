package stream

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/transfer"
)

// maxSending is how many sessions may hold this node's SSTables for sending at once.
const maxSending = 4

// lingerTime is how long a sender waits for the receiver to close a connection that has failed.
const lingerTime = 2 * time.Second

var (
	errBusy   = errors.New("the node sends to enough others already")
	errClosed = errors.New("the session has ended")
)

// sending is the sender's state of one session.
type sending struct {
	*tracker
	plan Plan
	ctx  context.Context //nolint:containedctx // it ends with the session
	stop context.CancelFunc
	// This lock guards the field "tables". It is read-locked while a file is being sent, and write-locked while that field is changed.
	files longlock.Mutex
	// The slice "tables" has an element for each wanted table: the table's files, or nil if the table was dropped. The slice itself is
	// non-nil exactly while the session counts towards the limit maxSending.
	tables []*transfer.Outgoing
}

// Conn is the sender's end of a connection.
type Conn struct {
	service *Service
	from    netip.AddrPort
	link    link
	session *sending
	control bool
}

// Accept returns the sender's end of a connection from another node.
func (s *Service) Accept(from netip.AddrPort, rw io.ReadWriter) *Conn {
	return &Conn{service: s, from: from, link: link{rw: rw}}
}

// Serve answers the requests on a socket until the connection breaks or ctx ends. It then closes the socket.
func (s *Service) Serve(ctx context.Context, from netip.AddrPort, socket net.Conn) {
	c := s.Accept(from, socket)
	defer c.Close()
	defer c.link.keepAlive(s.opts.KeepAlive)()
	hangUp := func() { _ = socket.Close() }
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()
	for c.Answer(ctx) == nil {
	}
	// Read the remaining requests before closing. A socket that is closed with unread data is reset, and the receiver may then miss why
	// the session has failed.
	c.Close()
	_ = socket.SetReadDeadline(time.Now().Add(lingerTime))
	_, _ = io.Copy(io.Discard, socket)
}

// Close ends the session if this is its control connection.
func (c *Conn) Close() {
	if c.control {
		c.service.end(c.session, errors.New("the receiver closed the connection"))
	}
}

// Answer reads one request and answers it. After an error the connection is useless.
func (c *Conn) Answer(ctx context.Context) error {
	q, err := c.link.receive(nil)
	if err != nil {
		return err
	}
	a := &message{Kind: q.Kind, Table: q.Table, File: q.File}
	switch {
	case (q.Kind == kindInit) != (c.session == nil):
		err = errMalformed
	case q.Kind == kindInit:
		if a.NoFiles = !c.service.opts.Engine.HasFiles(); !a.NoFiles {
			err = c.init(ctx, q)
		}
	case q.Kind == kindPrepare:
		a.Parts, err = c.prepare(q.Wants)
	case q.Kind == kindFile:
		err = c.file(q.Table, q.File)
	case q.Kind == kindReceived:
		c.session.update(func(p *operations.StreamProgress) { p.FilesDone++ })
	case q.Kind == kindComplete:
		c.service.end(c.session, nil)
	case q.Kind == kindFailed:
		c.service.end(c.session, &q.Failure)
		return &q.Failure
	default:
		err = errMalformed
	}
	if err == nil {
		return c.link.send(a)
	}
	if c.session != nil {
		c.service.end(c.session, err)
	}
	return errors.Join(err, c.link.send(failed(err)))
}

func failed(err error) *message {
	return &message{Kind: kindFailed, Failure: Failure{err.Error(), Retryable(err)}}
}

func (c *Conn) init(ctx context.Context, q *message) error {
	s := c.service
	if err := s.opts.Admit(ctx, q.Plan); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.sending[q.Session]
	switch {
	case !q.Control && known != nil && known.peer == c.from:
		c.session = known
		return nil
	case !q.Control || known != nil:
		return errClosed
	}
	x := &sending{tracker: s.trackLocked(q.Session, q.Plan, c.from, true), plan: q.Plan}
	x.ctx, x.stop = context.WithCancel(ctx)
	s.sending[q.Session], c.session, c.control = x, x, true
	return nil
}

// takeSlot waits until this session may hold files for sending. It gives up after one keep-alive period, because the receiver should then
// rather try another sender.
func (c *Conn) takeSlot() error {
	select {
	case c.service.slots <- struct{}{}:
		return nil
	// Try to take a free slot first, without a timeout. In the simulator the keep-alive period is 0, so the select below could choose the
	// timeout although a slot is free.
	default:
	}
	select {
	case c.service.slots <- struct{}{}:
		return nil
	case <-time.After(c.link.period):
		return errBusy
	case <-c.session.ctx.Done():
		return errClosed
	}
}

func (c *Conn) prepare(wants []Want) ([][]transfer.Part, error) {
	x, o := c.session, &c.service.opts
	x.files.Lock()
	defer x.files.Unlock()
	if x.tables != nil || x.ctx.Err() != nil {
		return nil, errClosed
	}
	if err := c.takeSlot(); err != nil {
		return nil, err
	}
	x.tables = make([]*transfer.Outgoing, len(wants))
	parts := make([][]transfer.Part, len(wants))
	for i, w := range wants {
		out, err := o.Engine.Transfers().Outgoing(x.ctx, w.Table, w.Ranges, !o.NoEntire, w.Largest)
		if errors.Is(err, storage.ErrUnknownTable) {
			continue
		}
		if err != nil {
			return nil, err
		}
		x.tables[i], parts[i] = out, out.Parts
		// Check whether this node has lost any of the wanted rows. The check comes after the files were listed, so that it also finds a
		// loss that happened just before.
		if o.Whole != nil {
			if err := o.Whole(w); err != nil {
				return nil, err
			}
		}
	}
	x.prepared(parts)
	return parts, nil
}

func (c *Conn) file(table, file int) error {
	s, x := c.service, c.session
	if err := s.opts.Admit(x.ctx, x.plan); err != nil {
		return err
	}
	x.files.RLock()
	defer x.files.RUnlock()
	if table < 0 || table >= len(x.tables) || x.tables[table] == nil || file < 0 || file >= len(x.tables[table].Parts) {
		return errClosed
	}
	limits := s.limits[Outbound : InterDC+1]
	if x.tables[table].Parts[file].Whole {
		limits = s.limits[EntireOutbound : EntireInterDC+1]
	}
	if !s.opts.Remote(c.from) {
		limits = limits[:1]
	}
	return x.tables[table].Send(file, func(component string, offset int64, b []byte) error {
		for at := 0; at == 0 || at < len(b); at += maxPiece {
			piece := b[at:min(at+maxPiece, len(b))]
			for _, l := range limits {
				if err := l.Wait(x.ctx, int64(len(piece))); err != nil {
					return err
				}
			}
			if err := c.link.sendPiece(component, offset+int64(at), piece); err != nil {
				return err
			}
			x.moved(len(piece))
		}
		return nil
	})
}

// end ends a session, releases its files, and lets a waiting session send. Only the first call counts.
func (s *Service) end(x *sending, err error) {
	s.mu.Lock()
	first := s.sending[x.id] == x
	if first {
		delete(s.sending, x.id)
	}
	s.mu.Unlock()
	if !first {
		return
	}
	x.stop()
	x.ended(err)
	x.files.Lock()
	defer x.files.Unlock()
	for _, t := range x.tables {
		if t != nil {
			t.Release()
		}
	}
	if x.tables != nil {
		<-s.slots
	}
	x.tables = nil
}
