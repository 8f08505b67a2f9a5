package admin

import (
	"time"

	"github.com/helenusdb/helenus/cql/audit"
)

// These admin operations (verbs) concern the server process that runs the node. The node does not implement them, so their handlers come
// from Options.Extra.
var (
	ClientStatsVerb         = declare[Nothing, ClientStats]("clientstats", relayedReport)
	ClearClientHistoryVerb  = declare[Nothing, Nothing]("clearclienthistory", logged|relayed)
	GetSeedsVerb            = declare[Nothing, Seeds]("getseeds", harmless)
	ReloadSeedsVerb         = declare[Nothing, Seeds]("reloadseeds", relayed)
	GCStatsVerb             = declare[Nothing, GCStats]("gcstats", harmless)
	StopDaemonVerb          = declare[Nothing, Nothing]("stopdaemon", logged)
	GetGuardrailsConfigVerb = declare[Nothing, Guardrails]("getguardrailsconfig", harmless)
	SetGuardrailsConfigVerb = declare[Guardrails, Nothing]("setguardrailsconfig", logged|relayed)
	GetTraceProbabilityVerb = declare[Nothing, Probability]("gettraceprobability", harmless)
	SetTraceProbabilityVerb = declare[Probability, Nothing]("settraceprobability", logged|relayed)
	EnableAuditLogVerb      = declare[audit.Options, Nothing]("enableauditlog", logged|relayed)
	DisableAuditLogVerb     = declare[Nothing, Nothing]("disableauditlog", logged|relayed).offered("Disable the audit log")
	GetAuditLogVerb         = declare[Nothing, audit.Options]("getauditlog", relayedReport)
	EnableFullQueryLogVerb  = declare[audit.Options, Nothing]("enablefullquerylog", logged|relayed)
	DisableFullQueryLogVerb = declare[Nothing, Nothing]("disablefullquerylog", logged|relayed).offered("Disable the full query log")
	GetFullQueryLogVerb     = declare[Nothing, audit.Options]("getfullquerylog", relayedReport)
	ResetFullQueryLogVerb   = declare[Nothing, Nothing]("resetfullquerylog", logged|relayed).offered("Stop the full query log and delete its files")
)

// ClientStats is the answer to clientstats.
type ClientStats struct {
	Clients []Client     `json:"clients"`
	Seen    []SeenClient `json:"by_protocol"`
}

// Client describes a client's connection. Cipher and Protocol are the connection's TLS cipher suite and TLS version.
type Client struct {
	Address  string            `json:"address"`
	Cipher   string            `json:"cipher"`
	Protocol string            `json:"protocol"`
	Version  int32             `json:"version"`
	User     string            `json:"user"`
	Keyspace string            `json:"keyspace"`
	Requests int64             `json:"requests"`
	Options  map[string]string `json:"options"`
}

// SeenClient records when an address last connected with a given protocol version.
type SeenClient struct {
	Version string    `json:"protocol_version"`
	Address string    `json:"address"`
	At      time.Time `json:"last_seen"`
}

// Seeds is the answer to getseeds and reloadseeds: the seeds other than this node.
type Seeds struct {
	Seeds []string `json:"seeds"`
}

// GCStats is the answer to gcstats: the pauses of the garbage collector since the last call, in milliseconds.
type GCStats struct {
	Interval    float64 `json:"interval_ms"`
	Max         float64 `json:"max_gc_elapsed_ms"`
	Total       float64 `json:"total_gc_elapsed_ms"`
	Deviation   float64 `json:"stdev_gc_elapsed_ms"`
	Reclaimed   uint64  `json:"gc_reclaimed_bytes"`
	Collections uint32  `json:"collections"`
}

// Guardrails holds the values of guardrails by their names in cassandra.yaml.
type Guardrails struct {
	Settings map[string]string `json:"settings"`
}

// Probability is the share of requests that are traced.
type Probability struct {
	Value float64 `json:"probability"`
}
