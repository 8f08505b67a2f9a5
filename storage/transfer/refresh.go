package transfer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"syscall"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Adoption reports what the engine did at startup with the SSTables that an operator had put into the folders of tables.
type Adoption struct {
	// Taken has one element for each SSTable that was adopted. The element is the table that received the SSTable.
	Taken []*schema.Table
	// ToRefresh lists the tables whose new SSTables were not adopted, because they would change materialized views that other nodes may
	// hold. The caller must import them later with FinishAdoption.
	ToRefresh []*schema.Table
	// Left holds the reasons why other SSTables could not be adopted. Those SSTables are set aside.
	Left []error
}

// Refresh imports the SSTables that an operator put into the table's own folder and returns their number. After an
// error none was imported. Source: nodetool refresh.
func (tr *Service) Refresh(ctx context.Context, table schema.UUID) (int, error) {
	if st := tr.tables.Get(table); st != nil && tr.root.Manifest != nil {
		if err := st.CheckNotOverwritten(); err != nil {
			return 0, err
		}
	}
	return tr.refresh(ctx, table, ImportOptions{RefuseHidden: true})
}

// RefreshRestored is Refresh for a table that was created from the same snapshot as its SSTables.
func (tr *Service) RefreshRestored(ctx context.Context, table schema.UUID) (int, error) {
	return tr.refresh(ctx, table, ImportOptions{RefuseHidden: true, SameTable: true})
}

func (tr *Service) refresh(ctx context.Context, table schema.UUID, o ImportOptions) (int, error) {
	st, end, err := tr.begin(ctx, table)
	if err != nil {
		return 0, err
	}
	defer end()
	defer st.Claim()()
	// Otherwise the operator would still see such SSTables in the folder, and get neither their rows nor a word about them.
	st.FinishSettingAside()
	fresh, err := st.UnknownSSTables()
	if err == nil {
		err = st.CheckNames()
	}
	if err != nil || len(fresh) == 0 {
		return 0, err
	}
	return tr.take(ctx, st, st.Dir, fresh, o)
}

// FinishAdoption loads the SSTables of a table in Adoption.ToRefresh, and returns their number. It sets aside those that it cannot load,
// unless ctx has ended the start, or the system has denied access to them.
func (tr *Service) FinishAdoption(ctx context.Context, table schema.UUID) (int, error) {
	count, err := tr.refresh(ctx, table, ImportOptions{})
	if st := tr.tables.Get(table); st != nil && ctx.Err() == nil && !inaccessible(err) {
		st.SetUnlistedAside(folder.WhyNotLoaded)
	}
	return count, err
}

// inaccessible reports whether the operating system has refused to read or link a file. That says nothing against the file's content.
func inaccessible(err error) bool {
	_, ofSystem := errors.AsType[syscall.Errno](err)
	return ofSystem && !errors.Is(err, fs.ErrNotExist) && !vfs.IsFull(err)
}

// Adopt imports the SSTables that were put into table folders before the node started. An SSTable is set aside if it cannot be imported,
// or if the callback "admit" returns an error for the SSTable's table. If the system denies access to an SSTable, Adopt fails and leaves it
// for the next start, because the table would otherwise be served without its rows.
func (tr *Service) Adopt(stats *Adoption, admit func(*schema.Table) error) error {
	for st := range tr.tables.All().Values() {
		if st.Tidy {
			continue
		}
		postponed := tr.adopt(st, stats, admit)
		if i := slices.IndexFunc(stats.Left, inaccessible); i >= 0 {
			return fmt.Errorf("cannot load the SSTables that were copied into a table's folder: %w. Give the node's user access to them "+
				"and to the folder, or move them away", stats.Left[i])
		}
		if postponed {
			stats.ToRefresh = append(stats.ToRefresh, st.Schema())
		} else {
			st.SetUnlistedAside(folder.WhyNotLoaded)
		}
	}
	return nil
}

// adopt imports the unlisted SSTables of one table, or reports that they must wait for the views on other nodes.
func (tr *Service) adopt(st *table.Store, stats *Adoption, admit func(*schema.Table) error) (postponed bool) {
	leave := func(name string, err error) { stats.Left = append(stats.Left, fmt.Errorf("%s: %w", name, err)) }
	fresh, err := st.UnknownSSTables()
	if err != nil {
		leave(st.Dir, err)
		return false
	}
	if err := st.CheckNames(); err != nil {
		stats.Left = append(stats.Left, err)
	}
	if len(fresh) == 0 {
		return false
	}
	if err := admit(st.Schema()); err != nil && tr.root.KnowsOwnSSTables() {
		leave(st.Dir, err)
		return false
	}
	if !tr.root.Restored && tr.needsRewrite(st.Schema()) {
		return true
	}
	var list []manifest.Written
	for _, d := range fresh {
		// Like Cassandra at its start, keep level and repair state, and do not read every byte.
		w, err := tr.examine(st.Schema(), st.Dir, d, ImportOptions{KeepLevel: true, KeepRepaired: true, NoVerify: true, SameTable: tr.root.Restored})
		if err != nil {
			leave(path.Join(st.Dir, d.String()), err)
			continue
		}
		list = append(list, w)
	}
	// A part of the SSTables must not be loaded while the rest waits, because the rest may hold its tombstones.
	if len(list) == 0 || slices.ContainsFunc(stats.Left, inaccessible) {
		return false
	}
	if err := tr.takeExamined(context.Background(), st, st.Dir, list, false, func() bool { return true }); err != nil {
		leave(st.Dir, err)
		return false
	}
	for range list {
		stats.Taken = append(stats.Taken, st.Schema())
	}
	return false
}

// Leftovers returns the files in the folders of tables that the node does not use.
func (tr *Service) Leftovers() ([]folder.Leftover, error) {
	return tr.root.Leftovers(func(id schema.UUID) *folder.Folder {
		if st := tr.tables.Get(id); st != nil {
			return st.Folder
		}
		return nil
	})
}
