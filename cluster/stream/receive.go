package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/sstable"
)

// fileTries is how often a file with a wrong checksum is asked for.
const fileTries = 3

// receiving is a session at its receiver.
type receiving struct {
	*tracker
	control *link
	data    []*link
}

// Pull copies data from another node. It calls committed with the index of each table whose files have become live, so
// that another try can leave it out.
func (s *Service) Pull(ctx context.Context, from netip.AddrPort, host schema.UUID, plan Plan, wants []Want, committed func(i int)) (err error) {
	if !s.opts.Engine.HasFiles() {
		return ErrNoFiles
	}
	id := s.opts.NewID()
	var links []*link
	for i := range 1 + s.opts.Connections {
		c, err := s.opts.Dial(ctx, from, host)
		if err != nil {
			return err
		}
		l := &link{rw: c}
		defer l.keepAlive(s.opts.KeepAlive)()
		hangUp := func() { _ = c.Close() }
		defer hangUp()
		defer context.AfterFunc(ctx, hangUp)()
		a, err := l.ask(&message{Kind: kindInit, Plan: plan, Session: id, Control: i == 0}, nil)
		if err != nil {
			return err
		}
		if a.NoFiles {
			return ErrNoFiles
		}
		links = append(links, l)
	}
	s.mu.Lock()
	r := &receiving{s.trackLocked(id, plan, from, false), links[0], links[1:]}
	s.mu.Unlock()
	if err = r.run(ctx, wants, committed); err != nil && ctx.Err() == nil {
		_ = r.control.send(failed(err)) // for the sender's log; closing the connection ends the session anyway
	}
	r.ended(err)
	return err
}

func (r *receiving) run(ctx context.Context, wants []Want, committed func(i int)) error {
	tables := make([]*storage.Incoming, len(wants))
	for i, w := range wants {
		var err error
		if tables[i], err = r.opts.Engine.Incoming(w.Table); err != nil {
			return err
		}
		defer tables[i].Close()
	}
	a, err := r.control.ask(&message{Kind: kindPrepare, Wants: wants}, nil)
	if err != nil {
		return err
	}
	if len(a.Parts) != len(wants) {
		return errMalformed
	}
	need := r.prepared(a.Parts)
	for _, in := range tables {
		room, err := in.Room()
		if err != nil {
			return err
		}
		if need > max(room, 0) {
			return fmt.Errorf("the stream has %d bytes, but the disk has room for only %d", need, room)
		}
	}
	for i, in := range tables {
		if len(a.Parts[i]) == 0 {
			continue
		}
		if err := r.table(in, i, a.Parts[i]); err != nil || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), err)
		}
		if err := in.Commit(ctx); err != nil {
			return err
		}
		committed(i)
	}
	_, err = r.control.ask(&message{Kind: kindComplete}, nil)
	return err
}

// table receives the files of a table, one at a time on each data connection.
func (r *receiving) table(in *storage.Incoming, table int, parts []storage.Part) error {
	var group errgroup.Group
	var next atomic.Int64
	for _, l := range r.data {
		group.Go(func() error {
			for i := int(next.Add(1) - 1); i < len(parts); i = int(next.Add(1) - 1) {
				if err := r.file(l, in, parts[i], &message{Kind: kindFile, Table: table, File: i, Indexes: true}); err != nil {
					next.Store(int64(len(parts)))
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

func (r *receiving) file(l *link, in *storage.Incoming, p storage.Part, q *message) error {
	err := errChecksum
	for try := 0; try < fileTries && errors.Is(err, errChecksum); try++ {
		err = in.Receive(p, func(sink sstable.Sink) error {
			_, err := l.ask(q, func(component string, offset int64, b []byte) error {
				r.moved(len(b))
				return sink(component, offset, b)
			})
			return err
		})
	}
	if err != nil {
		return err
	}
	r.update(func(p *Progress) { p.FilesDone++ })
	_, err = l.ask(&message{Kind: kindReceived, Table: q.Table, File: q.File}, nil)
	return err
}
