package storage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestViewsAreMended draws histories that may break each limit of views. A comparison must find each difference that the model sees, and
// none in a view that is within its limits. After a rebuild with writes in between, the view must equal the model.
func TestViewsAreMended(t *testing.T) {
	rebuilds, histories := map[string]int{}, 0
	for seed := range harness.Seeds(t, harness.ByTier(4, 10, 500)) {
		h := newViewHistory(t, seed, seed%4 != 0)
		for i := range 60 {
			if h.step(); i%6 != 5 {
				continue
			}
			if h.unruly && h.r.IntN(4) == 0 {
				h.loseSSTable()
			}
			for _, v := range h.base.Views {
				found := h.differs(v)
				if text := h.difference(h.e, v); text != "" && !found || found && !h.unruly {
					t.Fatalf("%s\nThe comparison of %s says %t. %s", strings.Join(h.log, "\n"), v.Name, found, text)
				}
				if found {
					rebuilds[v.Name]++
					h.rebuild(v)
				}
			}
		}
		errorsOf(t, h.e.Close())
		histories++
	}
	t.Logf("%d histories with the rebuilds %v", histories, rebuilds)
}

// differs compares a view with its table as a check does.
func (h *viewHistory) differs(view *schema.Table) bool {
	ctx, now := h.t.Context(), h.now.Load()
	s, err := h.e.SnapshotView(ctx, view.ID, token.Union(token.Murmur3{}, token.Range{}), now)
	errorsOf(h.t, err)
	defer s.Release()
	sketch, err := s.Sketch(ctx)
	errorsOf(h.t, err)
	unmatched, _ := sketch.List()
	keys, _, err := s.Find(ctx, unmatched)
	if errorsOf(h.t, err); len(keys) != len(unmatched.Base)+len(unmatched.View) {
		h.t.Fatalf("%d keys are found for %v", len(keys), unmatched)
	}
	for _, key := range keys {
		d, err := s.Compare(key, now, func(r *request.Read) (row.Iterator, error) { return h.e.Read(ctx, r) })
		if errorsOf(h.t, err); len(d) == 0 {
			h.t.Fatalf("%s\nThe row %v of %s differs only in the snapshot", strings.Join(h.log, "\n"), key, view.Name)
		}
	}
	return len(keys) > 0
}

// rebuild rebuilds a view, with a write and a flush before the build.
func (h *viewHistory) rebuild(view *schema.Table) {
	h.note("rebuild %s", view.Name)
	errorsOf(h.t, h.e.ReplaceView(h.t.Context(), view.ID, func(ctx context.Context) error {
		if h.r.IntN(2) == 0 {
			errorsOf(h.t, h.write())
			mustFlush(h.t, h.e)
		}
		return h.e.BuildView(ctx, view.ID)
	}))
	if text := h.difference(h.e, view); text != "" || h.differs(view) {
		h.t.Fatalf("%s\nThe view %s differs after its rebuild. %s", strings.Join(h.log, "\n"), view.Name, text)
	}
}

// loseSSTable removes an SSTable of the table or of a view.
func (h *viewHistory) loseSSTable() {
	st := h.e.tables.Get(h.tables[h.r.IntN(len(h.tables))].ID)
	if files := st.Current().Files(); len(files) > 0 && !h.crowded {
		h.note("lose an SSTable of %s", st.Schema().Name)
		errorsOf(h.t, h.e.tables.Exchange(st, []string{files[h.r.IntN(len(files))].Descriptor().String()}, nil, nil))
	}
}

// TestReplaceViewKeepsOldDataAfterFailure ends a rebuild by an error, and by a major compaction that needs the view's SSTables.
func TestReplaceViewKeepsOldDataAfterFailure(t *testing.T) {
	h := newViewHistory(t, 1, false)
	defer func() { errorsOf(t, h.e.Close()) }()
	view := h.base.Views[0]
	for len(h.read(h.e, view)) == 0 {
		errorsOf(t, h.write())
	}
	want, failed, compacted := project(view, h.read(h.e, view)), errors.New("failed"), make(chan error, 1)
	for _, fill := range []func(context.Context) error{
		func(context.Context) error { return failed },
		func(ctx context.Context) error {
			go func() { compacted <- h.e.Compactions().Major(t.Context(), view.ID, false) }()
			<-ctx.Done()
			return failed
		},
	} {
		if err := h.e.ReplaceView(t.Context(), view.ID, fill); !errors.Is(err, failed) {
			t.Errorf("the rebuild ends with %v", err)
		}
		if got := project(view, h.read(h.e, view)); !slices.Equal(got, want) {
			t.Errorf("the view has %v, and not %v", got, want)
		}
	}
	errorsOf(t, <-compacted)
}
