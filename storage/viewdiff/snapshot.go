package viewdiff

import (
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/internal/materialized"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Snapshot is a node's data of a base table and its view at one moment, within some token ranges. It is for one goroutine.
type Snapshot struct {
	*Pair
	Ranges token.Ranges
	// Now is the time that decides which data have expired, in Unix seconds.
	Now int64
	// Read reads the data of either table.
	Read func(context.Context, *request.Read) row.Iterator
	// Pace lets the scans give way to clients. It may be nil.
	Pace *fair.Task
	// Release lets go of the data. Call it once.
	Release func()
}

// scan calls f with each view row that follows from the data of t, and with its hash.
func (s *Snapshot) scan(ctx context.Context, t *schema.Table, f func(r *materialized.Shown, hash uint64) error) error {
	var encoded []byte
	for _, r := range s.Ranges {
		it := s.Read(ctx, &request.Read{Table: t, Range: request.Between(r), Now: s.Now, BypassCache: true})
		err := s.each(it, t, s.Now, func(r *materialized.Shown) error {
			if err := s.Pace.Step(ctx); err != nil {
				return err
			}
			encoded = s.appendRow(encoded[:0], r)
			hash, _ := token.Hash128(encoded, 0)
			return f(r, uint64(hash))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Sketch reads both tables, and returns the sketch of their rows.
func (s *Snapshot) Sketch(ctx context.Context) (*Sketch, error) {
	sketch := new(Sketch)
	add := func(t *schema.Table, sign uint64) error {
		return s.scan(ctx, t, func(_ *materialized.Shown, hash uint64) error {
			sketch.add(hash, sign)
			return nil
		})
	}
	if err := add(s.Base, ofBase); err != nil {
		return nil, err
	}
	return sketch, add(s.View, ofView)
}

// maxKeyBytes limits the size of the keys that Find returns.
const maxKeyBytes = 4 << 20

var errManyKeys = errors.New("too many keys")

// Find returns the keys of the snapshot's rows that have the given hashes. If they are too large, it returns some of them and false.
func (s *Snapshot) Find(ctx context.Context, u Unmatched) (keys []Key, all bool, err error) {
	size := 0
	find := func(t *schema.Table, hashes []uint64) error {
		if len(hashes) == 0 {
			return nil
		}
		hashes = slices.Sorted(slices.Values(hashes))
		return s.scan(ctx, t, func(r *materialized.Shown, hash uint64) error {
			if _, wanted := slices.BinarySearch(hashes, hash); !wanted {
				return nil
			}
			key := Key(sliceutil.Map(r.Key, func(value []byte) []byte { return append([]byte{}, value...) }))
			if keys, size = append(keys, key), size+len(key.String()); size > maxKeyBytes {
				return errManyKeys
			}
			return nil
		})
	}
	if err = find(s.Base, u.Base); err == nil {
		err = find(s.View, u.View)
	}
	if errors.Is(err, errManyKeys) {
		return keys, false, nil
	}
	return keys, true, err
}
