package cluster

import (
	"fmt"
	"strconv"
	"strings"
)

// addLiveSettings replaces the settings of compaction, hints and connections that nodetool has changed.
func (n *Node) addLiveSettings(all map[string]string) {
	n.changed.Range(func(name, value any) bool {
		all[name.(string)] = value.(string)
		return true
	})
	h := n.Handoff()
	all["hinted_handoff_enabled"] = strconv.FormatBool(h.Running)
	all["hinted_handoff_disabled_datacenters"] = "[" + strings.Join(h.DisabledDCs, ", ") + "]"
	if h.WindowMS != n.opts.Handoff.WindowMS {
		all["max_hint_window"] = fmt.Sprint(h.WindowMS, "ms")
	}
	if count, err := n.ConcurrentCompactors(); err == nil {
		all["concurrent_compactors"] = strconv.Itoa(count)
	}
}

// noteSetting records the new value of a setting for system_views.settings.
func (n *Node) noteSetting(name string, value any, unit string) {
	n.changed.Store(name, fmt.Sprint(value)+unit)
}
