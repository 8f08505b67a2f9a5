//go:build pebble

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/integration/tables"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// helenusEngine is Helenus's storage engine. It starts with a commit log in periodic mode, which acknowledges writes at
// once, and is reopened in batch mode for the durable puts.
type helenusEngine struct {
	*storage.Engine
	dir       string
	sizes     sizes
	kv, wideT *schema.Table
}

func openHelenus(dir string, s sizes) (engine, error) {
	e := &helenusEngine{
		dir: dir, sizes: s,
		kv: tables.New("bench", "kv", tables.Column{Name: "k", Kind: schema.PartitionKey, Type: types.TBlob},
			tables.Column{Name: "v", Kind: schema.Regular, Type: types.TBlob}),
		wideT: tables.New("bench", "wide", tables.Column{Name: "p", Kind: schema.PartitionKey, Type: types.TBlob},
			tables.Column{Name: "c", Kind: schema.Clustering, Type: types.TBigint}, tables.Column{Name: "v", Kind: schema.Regular, Type: types.TBlob}),
	}
	return e, e.start(storage.SyncPeriodic)
}

func (e *helenusEngine) start(mode storage.SyncMode) (err error) {
	e.Engine, err = storage.Open(e.dir, storage.Options{
		Sync: mode, MemtableSpace: int64(e.sizes.MemtableMiB) << 20, CacheSize: int64(e.sizes.CacheMiB) << 20,
		Compaction: storage.CompactionOptions{Throughput: -1},
	})
	if err != nil {
		return err
	}
	_, err = e.Replay(tables.Snapshot(e.kv, e.wideT))
	return err
}

func (e *helenusEngine) durable() error {
	if err := e.Close(); err != nil {
		return err
	}
	return e.start(storage.SyncBatch)
}

type helenusSession struct {
	e          *helenusEngine
	b          request.Builder
	ms         [1]request.Mutation
	ck         [8]byte
	clustering [1][]byte
	keys       [1][]byte
	read       request.Read
	out        []byte
}

func (e *helenusEngine) session() session {
	s := &helenusSession{e: e}
	s.clustering[0] = s.ck[:]
	s.read = request.Read{Table: e.kv, Keys: s.keys[:], Now: time.Now().Unix()}
	return s
}

var widePartition = []byte("the wide one")

// write writes a row whose last column has this id and value.
func (s *helenusSession) write(id schema.ColumnID, value []byte) error {
	now := time.Now().UnixMicro()
	s.b.Liveness(row.Liveness{Timestamp: now, Expiry: row.NoLocal})
	s.b.Cell(row.Cell{Column: id, Value: value, Timestamp: now, Local: row.NoLocal})
	s.ms[0] = s.b.Mutation()
	c, err := s.e.Apply(s.ms[:])
	if err != nil {
		return err
	}
	return c.Wait()
}

func (s *helenusSession) put(key, value []byte, _ bool) error {
	s.b.Reset(s.e.kv, key, token.Murmur3{}.Token(key))
	s.b.Row(nil)
	return s.write(2, value)
}

func (s *helenusSession) putWide(clustering uint64, value []byte) error {
	binary.BigEndian.PutUint64(s.ck[:], clustering)
	s.b.Reset(s.e.wideT, widePartition, token.Murmur3{}.Token(widePartition))
	s.b.Row(s.clustering[:])
	return s.write(3, value)
}

func (s *helenusSession) get(key []byte) (bool, error) {
	s.keys[0] = key
	it, err := s.e.Read(context.Background(), &s.read)
	if err != nil {
		return false, err
	}
	live := row.LiveFilter(it, s.read.Table, s.read.Now)
	found := false
	if live.NextPartition() {
		if r := live.NextRow(); r != nil {
			c := r.Cell(2)
			found = c != nil
			if found {
				s.out = append(s.out[:0], c.Value...)
			}
		}
	}
	err = live.Err()
	live.Close()
	return found, err
}

func (e *helenusEngine) iterate(r *request.Read, id schema.ColumnID) (n int, err error) {
	it, err := e.Read(context.Background(), r)
	if err != nil {
		return 0, err
	}
	live := row.LiveFilter(it, r.Table, time.Now().Unix())
	defer live.Close()
	bytes := 0
	for live.NextPartition() {
		for x := live.NextRow(); x != nil; x = live.NextRow() {
			bytes += len(x.Cell(id).Value)
			n++
		}
	}
	if bytes == 0 {
		return 0, errors.Join(errors.New("no values"), live.Err())
	}
	return n, live.Err()
}

func (e *helenusEngine) scan() (int, error) {
	open := request.KeyBound{Open: true}
	return e.iterate(&request.Read{Table: e.kv, Range: request.KeyRange{Start: open, End: open}, Now: time.Now().Unix()}, 2)
}

func (e *helenusEngine) wide() (int, error) {
	return e.iterate(&request.Read{Table: e.wideT, Keys: [][]byte{widePartition}, Now: time.Now().Unix()}, 3)
}

func (e *helenusEngine) settle() error {
	if err := e.Flush(context.Background()); err != nil {
		return err
	}
	m := e.Compactions()
	for quiet := 0; quiet < 3; time.Sleep(20 * time.Millisecond) {
		if len(m.Running()) > 0 || m.Pending(e.kv.ID)+m.Pending(e.wideT.ID) > 0 {
			quiet = 0
		} else {
			quiet++
		}
	}
	return nil
}

func (e *helenusEngine) compact() error {
	ctx := context.Background()
	return errors.Join(e.Compactions().Major(ctx, e.kv.ID, false), e.Compactions().Major(ctx, e.wideT.ID, false), e.settle())
}

func (e *helenusEngine) close() error { return e.Close() }
