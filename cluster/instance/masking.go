package instance

import (
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/planner"
)

// maskingOf tells an operator's "dynamic_data_masking_enabled: false" from the default. Masks reach a node that lacks the setting by a
// restore, an import, or from the other nodes.
func maskingOf(cfg *config.Config) planner.Masking {
	switch {
	case cfg.Tables.Masking:
		return planner.MaskingOn
	case cfg.Given["dynamic_data_masking_enabled"] != "":
		return planner.MaskingOff
	}
	return planner.MaskingUnset
}
