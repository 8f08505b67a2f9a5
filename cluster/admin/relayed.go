package admin

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/audit"
)

// This file lists what may go through the relay (see relay.go). Whatever it does not list is refused, so a new verb is refused too.

// heavyVerbs read or rewrite whole tables. They are relayed, and nodetool runs them on one group of nodes at a time.
var heavyVerbs = []*Spec{
	CleanupVerb.Spec, CompactVerb.Spec, ForceCompactVerb.Spec, GarbageCollectVerb.Spec, UpgradeSSTablesVerb.Spec, RecompressSSTablesVerb.Spec,
	ReencryptVerb.Spec, VerifyVerb.Spec, RebuildIndexVerb.Spec, RepairVerb.Spec, RebuildVerb.Spec,
}

// relayedReports change nothing. They are relayed, like all harmless verbs.
var relayedReports = []*Spec{
	LargestPartitionsVerb.Spec, CheckTablesVerb.Spec, ClientStatsVerb.Spec, QueriesVerb.Spec, GetSSTablesVerb.Spec, RangeKeySampleVerb.Spec, ProfileLoadVerb.Spec,
	ListSamplingVerb.Spec, EstimateCompressionVerb.Spec, EncryptionStatusVerb.Spec, GetAuditLogVerb.Spec, GetFullQueryLogVerb.Spec,
	GetAuthCacheConfigVerb.Spec, CIDRFilteringStatsVerb.Spec, MigrationStatusVerb.Spec, LayoutVerb.Spec, SnapshotSSTablesVerb.Spec,
	UndoPastVerb.Spec,
}

// relayedChanges are the other verbs that are relayed. None of them takes a node out of service, or changes the ring.
var relayedChanges = []*Spec{
	FlushVerb.Spec, SnapshotVerb.Spec, ClearSnapshotVerb.Spec, HoldSnapshotVerb.Spec, NoteBackupVerb.Spec, RestoreVerb.Spec, ImportVerb.Spec,
	UndoCopyVerb.Spec,

	SetSettingVerb.Spec, SetTimeoutVerb.Spec, SetCompactionThroughputVerb.Spec, SetConcurrentCompactorsVerb.Spec, SetStreamThroughputVerb.Spec,
	SetCompactionThresholdVerb.Spec, SetGuardrailsConfigVerb.Spec, SetTraceProbabilityVerb.Spec, SetLoggingLevelVerb.Spec,
	EnableOldProtocolVersionsVerb.Spec, DisableOldProtocolVersionsVerb.Spec, EnableBinaryVerb.Spec, AcceptClockVerb.Spec,
	EnableAutoCompactionVerb.Spec, DisableAutoCompactionVerb.Spec, StopVerb.Spec, PauseAutoRepairVerb.Spec, ResumeAutoRepairVerb.Spec,

	EnableHandoffVerb.Spec, DisableHandoffVerb.Spec, PauseHandoffVerb.Spec, ResumeHandoffVerb.Spec, EnableHintsForDCVerb.Spec,
	DisableHintsForDCVerb.Spec, SetMaxHintWindowVerb.Spec, SetHintedHandoffThrottleKBVerb.Spec, TruncateHintsVerb.Spec, ReplayBatchLogVerb.Spec,

	EnableAuditLogVerb.Spec, DisableAuditLogVerb.Spec, EnableFullQueryLogVerb.Spec, DisableFullQueryLogVerb.Spec, ResetFullQueryLogVerb.Spec,
	StopSamplingVerb.Spec, ClearClientHistoryVerb.Spec, DisconnectVerb.Spec,

	ReloadSSLVerb.Spec, ReloadEncryptionVerb.Spec, ReloadSeedsVerb.Spec, ReloadCIDRGroupsCacheVerb.Spec, SetAuthCacheConfigVerb.Spec,
	InvalidateKeyCacheVerb.Spec, InvalidateRowCacheVerb.Spec, InvalidateRolesCacheVerb.Spec, InvalidateCredentialsCacheVerb.Spec,
	InvalidatePermissionsCacheVerb.Spec, InvalidateNetworkPermissionsCacheVerb.Spec, InvalidateCIDRPermissionsCacheVerb.Spec,
}

// Heavy reports whether the verb reads or rewrites whole tables.
func (s *Spec) Heavy() bool { return slices.Contains(heavyVerbs, s) }

// RelayedReport reports whether the verb is relayed and changes nothing.
func (s *Spec) RelayedReport() bool { return s.Harmless() || slices.Contains(relayedReports, s) }

// Relayed reports whether the verb may be called through another node.
func (s *Spec) Relayed() bool {
	return s.RelayedReport() || s.Heavy() || slices.Contains(relayedChanges, s)
}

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
