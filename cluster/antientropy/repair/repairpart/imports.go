package repairpart

import (
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
)

// RepairImported repairs a table that has materialized views, unless that has been done since its last import of SSTables. Every replica of
// the table derives view rows from its own data. So a stale replica produces stale view rows, and only a repair of that replica removes them.
// The need for the repair is stored on disk (see package tableevents), so it survives failures and restarts.
func (rs *Service) RepairImported(t *schema.Table) error {
	known := rs.opts.Events.Records()
	brought := known.Millis(tableevents.Imported, t.ID)
	if len(t.Views) == 0 || !rs.opts.Cluster.HasPeers() || brought <= known.Millis(tableevents.ImportRepaired, t.ID) {
		return nil
	}
	if err := rs.repairTable(t); err != nil {
		return err
	}
	return rs.opts.Events.Note(tableevents.ImportRepaired, brought, t.ID)
}
