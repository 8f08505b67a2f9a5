package transfer

import (
	"context"
	"fmt"
	"path"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
)

// Adoption reports what the engine did at startup with the SSTables that an operator had put into the folders of tables.
type Adoption struct {
	// Taken has one element for each SSTable that was adopted. The element is the table that received the SSTable.
	Taken []*schema.Table
	// ToRefresh lists the tables whose new SSTables were not adopted, because they would change materialized views that other nodes may
	// hold. The caller must import them later with Refresh.
	ToRefresh []*schema.Table
	// Left holds the reasons why other SSTables could not be adopted. Those SSTables stay where they are.
	Left []error
}

// Refresh imports the SSTables that an operator put into the table's own folder and returns their number. After an
// error none was imported. Source: nodetool refresh.
func (tr *Service) Refresh(ctx context.Context, table schema.UUID) (int, error) {
	st, end, err := tr.begin(ctx, table)
	if err != nil {
		return 0, err
	}
	defer end()
	fresh, err := st.UnknownSSTables()
	if err == nil {
		err = st.CheckNames()
	}
	if err != nil || len(fresh) == 0 {
		return 0, err
	}
	return tr.take(ctx, st, st.Dir, fresh, ImportOptions{})
}

// Adopt imports the SSTables that were put into table folders before the node started. An SSTable is left where it is if it cannot be
// imported, or if the callback "admit" returns an error for the SSTable's table.
func (tr *Service) Adopt(stats *Adoption, admit func(*schema.Table) error) {
	for st := range tr.tables.All().Values() {
		if st.Tidy {
			continue
		}
		fresh, err := st.UnknownSSTables()
		if err != nil {
			stats.Left = append(stats.Left, fmt.Errorf("%s: %w", st.Dir, err))
			continue
		}
		if err := st.CheckNames(); err != nil {
			stats.Left = append(stats.Left, err)
		}
		if len(fresh) == 0 {
			continue
		}
		if err := admit(st.Schema()); err != nil && tr.root.KnowsOwnSSTables() {
			stats.Left = append(stats.Left, fmt.Errorf("%s: %w", st.Dir, err))
			continue
		}
		if t := st.Schema(); !tr.root.Restored && tr.needsRewrite(t) {
			stats.ToRefresh = append(stats.ToRefresh, t)
			continue
		}
		var list []manifest.Written
		for _, d := range fresh {
			// Like Cassandra at its start, keep level and repair state, and do not read every byte.
			w, err := tr.examine(st.Schema(), st.Dir, d, ImportOptions{KeepLevel: true, KeepRepaired: true, NoVerify: true})
			if err != nil {
				stats.Left = append(stats.Left, fmt.Errorf("%s: %w", path.Join(st.Dir, d.String()), err))
				continue
			}
			list = append(list, w)
		}
		if len(list) == 0 {
			continue
		}
		if err := tr.takeExamined(context.Background(), st, st.Dir, list, false, func() bool { return true }); err != nil {
			stats.Left = append(stats.Left, fmt.Errorf("%s: %w", st.Dir, err))
			continue
		}
		for range list {
			stats.Taken = append(stats.Taken, st.Schema())
		}
	}
}
