package admin

import (
	"encoding/json"
	"net/http"
	"strings"

	"github.com/helenusdb/helenus/cql/audit"
)

// This file says what may go through the relay (see relay.go). A verb is refused unless a flag of its declaration allows it.

// Heavy reports whether the verb reads or rewrites whole tables.
func (s *Spec) Heavy() bool { return s.traits&heavy != 0 }

// RelayedReport reports whether the verb is relayed and changes nothing.
func (s *Spec) RelayedReport() bool { return s.traits&(harmless|relayedReport) != 0 }

// Relayed reports whether the verb may be called through another node.
func (s *Spec) Relayed() bool { return s.RelayedReport() || s.traits&(heavy|relayed) != 0 }

// isRelayed reports whether a request is for a relayed verb, or for a file of a backup or of a restore.
func (s *Server) isRelayed(r *http.Request) bool {
	if name, isVerb := strings.CutPrefix(r.URL.Path, "/v1/"); isVerb {
		v, exists := s.verbs[name]
		return exists && v.Relayed()
	}
	return r.URL.Path == "/files/snapshot" || r.URL.Path == "/files/staged"
}

// mayNamePaths reports whether the arguments of a relayed verb name a file or a program of the node's machine, or cannot be checked.
func mayNamePaths(v *Spec, body []byte) bool {
	switch v {
	case CompactVerb.Spec:
		var a CompactArguments
		return json.Unmarshal(body, &a) != nil || a.UserDefined
	case ImportVerb.Spec:
		var a ImportArguments
		return json.Unmarshal(body, &a) != nil || len(a.Directories) > 0 || a.Refresh
	case EnableAuditLogVerb.Spec, EnableFullQueryLogVerb.Spec:
		var o audit.Options
		return json.Unmarshal(body, &o) != nil || o["log_dir"]+o["audit_logs_dir"]+o["archive_command"]+o[audit.AllowCommand] != ""
	}
	return false
}

// NodeGroupsVerb lists the nodes for nodetool --all-nodes. Its handler comes from Options.Extra.
var NodeGroupsVerb = declare[Nothing, NodeGroups]("nodegroups", harmless)

// NodeGroups divides the nodes into groups that may do heavy work at the same time. A group is a rack, or a single node.
type NodeGroups struct {
	Groups [][]Target `json:"groups"`
}

// Target is a node for which calls can be relayed.
type Target struct {
	// Address is the node's internode address. It includes the port only if another node has the same IP address.
	Address    string `json:"address"`
	HostID     string `json:"host_id"`
	DataCenter string `json:"data_center"`
	Rack       string `json:"rack"`
	Up         bool   `json:"up"`
}
