package instance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/seeds"
	"github.com/helenusdb/helenus/cluster/requests/clients"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/planner/function"
	"github.com/helenusdb/helenus/planner/session"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/savedcache"
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

// NodeOptions converts cfg to the options of a node.Node.
func NodeOptions(cfg *config.Config, f *Options, b *Budget, native netip.AddrPort, log *slog.Logger) (*node.Options, error) {
	o, err := localOptions(cfg, f, b, native, log)
	if err != nil {
		return nil, err
	}
	return o, f.addPeers(cfg, b, o)
}

// addPeers opens the port for other nodes, unless the node runs alone.
func (f *Options) addPeers(cfg *config.Config, b *Budget, o *node.Options) (err error) {
	if len(cfg.Seeds) == 0 && cfg.ReplaceAddress == "" && !isMember(o) {
		return f.lookOut(cfg, o)
	}
	if o.Peers, err = f.listenForPeers(cfg, o.Internode, o.Log); err != nil {
		return err
	}
	b.boundPeers(o.Peers)
	return nil
}

// startOptions is localOptions for a node that is to serve clients. It adds the protections of the last start to cfg.
func startOptions(cfg *config.Config, f *Options, b *Budget, native netip.AddrPort, log *slog.Logger) (*node.Options, error) {
	o, err := localOptions(cfg, f, b, native, log)
	if err != nil {
		return nil, err
	}
	return o, protect(cfg, f, o, native.Addr())
}

// localOptions returns the options of a node without those for its peers. It gets the keys, but opens no port and changes no file.
func localOptions(cfg *config.Config, f *Options, b *Budget, native netip.AddrPort, log *slog.Logger) (*node.Options, error) {
	partitioner, err := token.ByClass(cfg.Partitioner)
	if err != nil {
		return nil, ConfigError{err}
	}
	known, err := Resolve(cmp.Or(cfg.BroadcastAddress, cfg.ListenAddress), cfg.StoragePort)
	if err != nil {
		return nil, ConfigError{err}
	}
	at, err := Resolve(cfg.ListenAddress, cfg.StoragePort)
	if err != nil {
		return nil, ConfigError{err}
	}
	if known.Addr().IsUnspecified() && (len(cfg.Seeds) > 0 || cfg.ReplaceAddress != "") { // peers could not connect to a wildcard address
		return nil, ConfigError{fmt.Errorf("listen_address cannot be a wildcard address (%s)! Set broadcast_address", known.Addr())}
	}
	advertised := native
	if cfg.BroadcastRPCAddress != "" || native.Addr().IsUnspecified() {
		if advertised, err = Resolve(cmp.Or(cfg.BroadcastRPCAddress, cfg.BroadcastAddress, Outward()), int(native.Port())); err != nil {
			return nil, ConfigError{err}
		}
	}
	var files vfs.FS = vfs.OS{}
	if cfg.DiskAccessMode != "auto" {
		files = vfs.Buffered{FS: files}
	}
	o := &node.Options{
		FS: files, Dir: cfg.DataDir, DirOption: f.name("data-dir"), Storage: storageOptions(cfg, b),
		ClusterName: cfg.ClusterName, DC: cfg.DC, Rack: cfg.Rack, NumTokens: cfg.NumTokens, TokensForRF: cfg.TokensForRF, InitialTokens: cfg.InitialToken,
		Partitioner: partitioner, Internode: known, Native: advertised, Listen: at, Snitch: cfg.Snitch,
		Log: log, Tuning: maps.Clone(cfg.Tuning),
	}
	if o.Storage.Sync = syncMode(cfg, f); o.Storage.Sync == storage.SyncPeriodic && !f.Memory {
		log.Warn("With commitlog_sync: periodic, a power cut can lose the acknowledged writes of the last " + cfg.CommitlogSyncPeriod.String() +
			". Set commitlog_sync: batch to keep them")
	}
	o.NoViewSchedule = !cfg.Internode.AutoRepair
	o.ScanCores = int(max(b.work/longReadCost, 1)) + 1
	o.KeepTokens, o.FailWrites, o.HasInitFiles = f.KeepTokens, f.FailWrites, f.HasInitFiles
	o.Storage.Compaction.AllowAggressive = f.AggressiveExpiration
	o.RackUnknown, o.RackNamed = cfg.RackUnknown(), cfg.RackNamed
	o.TopPartitions = cfg.TopPartitions
	o.Tables, o.TraceTTL = cfg.Tables, cfg.Clients.TraceTTL
	o.Storage.Guardrails = guardrail.New(cfg.Guardrails, log)
	for s, timeout := range tuning.TimeoutFields(&o.Timeouts) {
		*timeout = cfg.Tuning.Duration(s)
	}
	s := &cfg.Streaming
	o.Streams = stream.Settings{NoEntire: !s.Entire, Connections: s.Connections, KeepAlive: s.KeepAlive}
	o.Streams.Throughput = b.streamBytes
	if !s.JoinRing && len(cfg.Seeds) == 0 {
		return nil, ConfigError{errors.New("join_ring: false needs the seeds of a cluster")}
	}
	if cfg.StableName != "" && len(cfg.Seeds) == 0 {
		return nil, ConfigError{errors.New("stable_name needs the seeds of a cluster")}
	}
	if cfg.StayInDefaultRack && cfg.StableName == "" {
		return nil, ConfigError{errors.New("stay_in_default_rack needs a stable_name")}
	}
	switch {
	case f.FS != nil:
		o.FS, o.Dir = f.FS, "data"
	case f.Memory:
		// A node without a data folder writes no commit log, because it could never replay that log.
		o.FS, o.Dir = vfs.NewMem(), ""
	}
	if o.Wall = f.Wall; f.Disk != nil {
		o.FS = f.Disk(o.FS)
	}
	if err := encryptFiles(cfg, o); err != nil {
		return nil, ConfigError{err}
	}
	if o.Dir != "" {
		o.Disks = node.DiskOptions{More: cfg.MoreDataDirs, DiskPolicy: node.Policy(cfg.DiskPolicy), CommitPolicy: node.Policy(cfg.CommitPolicy)}
		o.Disks.Probe = f.FS == nil
	}
	if c := cfg.CDC; c.Enabled && o.Dir == "" {
		log.Warn("cdc_enabled has no effect: a node in memory captures no changes")
	} else if c.Enabled {
		o.Storage.CDC = &cdc.Options{Dir: c.Dir, Space: c.Bytes, Overwrite: !c.BlockWrites}
	}
	if err := o.ResolvePaths(); err != nil {
		return nil, ConfigError{err}
	}
	return o, nil
}

// lookOut keeps a node from creating a second cluster by accident. A node that has no seeds and an empty data folder may be a former
// member that has lost its folder. The other members would then be trying to reach this node, so lookOut briefly listens for them. A node
// at the default address 127.0.0.1 skips this wait.
func (f *Options) lookOut(cfg *config.Config, o *node.Options) error {
	if f.NewCluster || o.Dir == "" || o.Internode.Addr() == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || o.Internode.Addr().IsUnspecified() {
		return nil
	}
	// An error is ignored here, because node.Open reports it later.
	if vacant, _ := node.Vacant(o.FS, o.Dir); !vacant {
		return nil
	}
	// If the port cannot be opened, the check is skipped, because a node that runs alone does not need the port.
	if p, err := f.listenForPeers(cfg, o.Internode, o.Log); err == nil {
		return node.Lookout(o, p)
	}
	return nil
}

// isMember is called for a node without seeds. It reports whether the node's data folder belongs to a member of a cluster. If the node's
// current address is one that the other members cannot reach, isMember logs a warning and returns false.
func isMember(o *node.Options) bool {
	if o.Dir == "" {
		return false
	}
	was, member := node.Registered(o.FS, o.Dir)
	if now := o.Internode.Addr(); member && (now.IsUnspecified() || now.IsLoopback() && !was.Addr().IsLoopback()) {
		o.Log.Warn("This node is a member of a cluster, but the others cannot reach its address, so it speaks with none of them: set listen_address",
			slog.Any("address", now))
		return false
	}
	return member
}

// listenForPeers opens the port for other nodes, and returns the options for talking to them. The parameter "own" is the address by which
// other nodes know this node.
func (f *Options) listenForPeers(cfg *config.Config, own netip.AddrPort, log *slog.Logger) (*node.PeerOptions, error) {
	p := &node.PeerOptions{
		Dial: f.Dial, StableName: cfg.StableName, StayInDefaultRack: cfg.StayInDefaultRack,
		JoinWithoutData: !cfg.AutoBootstrap, PhiConvictThreshold: cfg.PhiConvictThreshold, Hints: hintOptions(&cfg.Internode.Hints, cfg.Tuning),
		NoHintsFor: cfg.Internode.Hints.DisabledDCs, NoSchedule: !cfg.Internode.AutoRepair, StayOutside: !cfg.Streaming.JoinRing, EnterLater: true,
	}
	if err := connections(&cfg.Internode, p, log); err != nil {
		return nil, ConfigError{err}
	}
	p.Limits.ConnectTimeout, p.Limits.UserTimeout = cfg.Tuning.Duration(tuning.ConnectTimeout), cfg.Tuning.Duration(tuning.UserTimeout)
	list := seeds.New(own, net.DefaultResolver.LookupNetIP, log)
	if err := list.Set(cfg.Seeds); err != nil {
		return nil, ConfigError{err}
	}
	if p.SeedSource, p.SeedsByName, p.NamedSeeds, p.Rejoins = list, list.HasNames(), list.Named, f.Rejoins; !f.NewCluster {
		p.Listen = list.ListenTime()
	}
	if cfg.ReplaceAddress != "" {
		var err error
		if p.Replace, err = peerAddress(cfg.ReplaceAddress, cfg.StoragePort); err != nil {
			return nil, ConfigError{fmt.Errorf("replace_address_first_boot %q: %w", cfg.ReplaceAddress, err)}
		}
	}
	at, err := Resolve(cfg.ListenAddress, cfg.StoragePort)
	if err != nil {
		return nil, ConfigError{err}
	}
	p.Listener, err = f.listen(at.String(), "internode-port", "internode-address")
	if err != nil || !cfg.ListenOnBroadcast || at.Addr() == own.Addr() || at.Addr().IsUnspecified() {
		return p, err
	}
	second, err := f.listen(own.String(), "internode-port", "internode-address")
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen_on_broadcast_address: %w", err), p.Listener.Close())
	}
	p.Listener = listenOnBoth(p.Listener, second)
	return p, nil
}

// peerAddress resolves a peer given as host or host:port.
func peerAddress(s string, port int) (netip.AddrPort, error) {
	x, err := seeds.Parse(s, port)
	if err != nil {
		return netip.AddrPort{}, err
	}
	return Resolve(x.Host, int(x.Port))
}

// hintOptions converts the hint settings. "No throttle" is 0 in the settings and negative in the options.
func hintOptions(h *config.Hints, v tuning.Values) hint.Options {
	o := hint.Options{
		Dir: h.Dir, Window: v.Duration(tuning.HintWindow), FlushPeriod: h.FlushPeriod, FileBytes: h.FileBytes, MaxBytes: h.PerHostBytes,
		Throttle: v.Of(tuning.HintThrottle), Disabled: !v.On(tuning.HintedHandoff),
	}
	o.Throttle = cmp.Or(o.Throttle, -1)
	return o
}

// syncMode returns the mode of the commit log. A node in memory has nothing to gain from waiting for a sync, so it waits only if asked to.
func syncMode(cfg *config.Config, f *Options) storage.SyncMode {
	if f.Memory && cfg.Given["commitlog_sync"] == "" {
		return storage.SyncPeriodic
	}
	return map[string]storage.SyncMode{"periodic": storage.SyncPeriodic, "batch": storage.SyncBatch, "group": storage.SyncGroup}[cfg.CommitlogSync]
}

func storageOptions(cfg *config.Config, b *Budget) storage.Options {
	return storage.Options{
		CommitLogDir: cfg.CommitlogDir, SyncPeriod: cfg.CommitlogSyncPeriod, GroupWindow: cfg.CommitlogGroupWindow,
		SegmentSize: int(cfg.CommitlogSegmentBytes), MaxMutation: int(cfg.MaxMutationBytes), LogSpace: b.logSpace, ShortSegment: int(b.logSegment),
		MemtableSpace: b.memtables, CleanupThreshold: cfg.MemtableCleanupThreshold, FlushWriters: b.flushWriters,
		ColumnIndexSize: int(max(cfg.Tuning.Of(tuning.ColumnIndexSize), 0)), CacheSize: b.cache, RowCacheSize: cfg.RowCacheBytes, Compaction: compactionOptions(cfg, b),
		SSTableMemory: b.sstables, FileCache: b.fileCache,
		SavedCaches: savedcache.Options{Dir: cfg.SavedCachesDir, KeyPeriod: cfg.KeyCacheSavePeriod, RowPeriod: cfg.RowCacheSavePeriod},
		Memory:      ram.NewPool(b.work).PacedBy(b.pace),
		Archive:     archiver(&cfg.Archiving),
		Undo:        undo.Options{MaxBytes: b.history},
		Tombstones:  reading.TombstoneLimits{Warn: int64(max(cfg.TombstonesWarn, 0)), Fail: int64(cfg.TombstoneFailure())},

		Compatibility: format.ModeNamed(cfg.StorageCompatibilityMode), RestoreDespiteGaps: cfg.Archiving.DespiteGaps,
	}
}

// compactionOptions converts the compaction settings. "No limit" is 0 in the settings and negative in the options.
func compactionOptions(cfg *config.Config, b *Budget) storage.CompactionOptions {
	o := storage.CompactionOptions{Throughput: b.compactionBytes, Concurrent: b.compactors, RowMemory: b.limit / mergePart, Paused: !cfg.AutoCompaction}
	o.Throughput, o.NoStripes = cmp.Or(o.Throughput, -1), !cfg.CompactionStripes
	return o
}

// reachEvents maps node events to protocol events.
var reachEvents = map[clients.Reach]wire.Event{
	clients.NewNode:     {Type: wire.TopologyChange, Change: wire.NewNode},
	clients.RemovedNode: {Type: wire.TopologyChange, Change: wire.RemovedNode},
	clients.MovedNode:   {Type: wire.TopologyChange, Change: wire.MovedNode},
	clients.NodeUp:      {Type: wire.StatusChange, Change: wire.NodeUp},
	clients.NodeDown:    {Type: wire.StatusChange, Change: wire.NodeDown},
}

// ensureLater creates the default role as soon as the replicas of system_auth answer. It does not check for a default password, because
// that was checked when the cluster was created.
func ensureLater(ctx context.Context, roles *access.Manager, log *slog.Logger) {
	for backoff.Sleep(ctx, time.Second) == nil {
		if done, err := roles.EnsureSuperuser(ctx, true); err != nil && ctx.Err() == nil {
			log.Error("The default role can't be created", slog.String("error", err.Error()))
			return
		} else if done {
			return
		}
	}
}

// serveCQL creates the session handler that the transport serves. Its background tasks end with ctx.
func serveCQL(ctx context.Context, tasks *sync.WaitGroup, cfg *config.Config, f *Options, b *Budget, n *node.Node, native *nativeTransport) error {
	passwords, _ := cfg.Logins()
	rolesChanged := make(chan struct{}, 1)
	tasks.Go(func() { flushRoles(ctx, n, rolesChanged) })
	roles := access.New(access.Options{
		Backend: n.Backend(), Partitioner: n.Partitioner(), Passwords: passwords, Datacenter: cfg.DC, Log: native.log,
		Authorize: cfg.Authorizer == "CassandraAuthorizer", Settings: cfg.Access.WithCaches(cfg.Tuning), Datacenters: n.Datacenters,
		First: access.FirstRole{
			Name: cfg.Superuser.Name, Password: cfg.Superuser.Password, Exists: cfg.KeptLogins(), Alone: !n.HasPeers(),
			// In a cluster that was founded with a password, the founder creates the first role.
			Awaited: cfg.Protections.AwaitsRoles || (n.HasPeers() && n.Schemas.AuthFollowsRing()),
		},

		CIDRModeNamed: cfg.CIDRModeNamed, Locked: native.insight.RoleLocked, Changed: func() { wake.Up(rolesChanged) },
	})
	rails := &guardrails{Rails: native.controls.rails, node: n}
	settings := n.Settings.Tuning()
	rails.bind(settings)
	rails.checkDisks()
	tasks.Go(func() { rails.watchDisks(ctx) })
	native.controls.parts = append(native.controls.parts, rails, certificateFiles{native.certs, native.adminCerts, n},
		cidrGroups{roles}, queryControl{native}, newAuthCaches(roles, settings))
	sessions := session.New(session.Options{
		Access: roles, Backend: n.Backend(), Partitioner: n.Partitioner(), Migration: native.migration, Feeds: n.Feeds,
		Waits: func(write bool) bool {
			return write && n.Proxy.WritesSlowed() || n.HasPeers() || native.migration.Active()
		},
		SyncsWrites: syncMode(cfg, f) != storage.SyncPeriodic,
		Clock:       n.Clock().Request, Cold: n.Proxy.DiskWaits().Cold, Timeouts: n.Settings.Timeouts, NoUse: !cfg.UseStatementsEnabled, PreparedBytes: b.prepared, Guardrails: rails.Rails,
		ReadLimits: readLimits(&cfg.Clients, native.controls.self), SlowQuery: cfg.Logs.SlowQuery, Log: native.log,
		Scheduler: n.Scheduler(), RoleDropped: native.insight.RoleDropped, Known: native.insight.Known, Interceptor: f.Interceptor,
		UserFunctions: function.UserSettings(cfg.Functions), Dialect: cfg.Tables.Dialect,
		Masking: cfg.Tables.Masking, MaskingGiven: cfg.Given["dynamic_data_masking_enabled"] != "",
		BatchLimits: exec.BatchLimits{
			WarnBytes: int(cfg.BatchWarnBytes), FailBytes: int(cfg.BatchFailBytes), UnloggedPartitions: cfg.UnloggedBatchPartitions,
		},
		Overflow: map[string]exec.OverflowPolicy{
			"REJECT": exec.OverflowReject, "CAP": exec.OverflowCap, "CAP_NOWARN": exec.OverflowCapNoWarn,
		}[cfg.ExpirationOverflow],
		BlockFor: func(keyspace string, level cql.Consistency) int {
			if p := n.Backend().State().Placements.Of(keyspace); p != nil {
				return p.BlockFor(level, cfg.DC)
			}
			return 1
		},
		Trace: func(s session.TraceStart) session.Trace {
			return n.Proxy.NewTrace(s.Client, s.Request, s.Parameters)
		},
	})
	native.sessions, native.roles = sessions, roles
	n.Proxy.DiskWaits().OnStall(native.relieve)
	native.onlyV5.Store(!cfg.Tuning.On(tuning.OlderProtocols))
	settings.Watch(tuning.OlderProtocols, func(on int) { native.onlyV5.Store(on == 0) })
	native.options = server.Options{
		OnlyV5: &native.onlyV5, History: &native.history, MirrorPayloads: f.MirrorPayloads, Scratch: native.scratch,
		Handler: sessions, Scheduler: n.Scheduler(), FlushLog: n.FlushLog, Refusal: n.Health.Refusal, Failed: n.Health.Failed, Logger: native.log,
		Limits: server.Limits{
			MaxFrame: int(cfg.MaxFrameBytes), MaxBytes: b.requests, MaxLargeBytes: b.large, Memory: native.memory, MaxHandshakes: b.handshakes,
			MaxConnections: max(cfg.MaxConnections, 0), MaxConnectionsPerAddress: max(cfg.MaxConnectionsPerIP, 0), Descriptors: vfs.ProcessHandles(),
		},
	}
	limitClients(&native.options.Limits, &cfg.Clients)
	if err := startRecorders(ctx, tasks, cfg, f, sessions, native); err != nil {
		return err
	}
	if err := startLogins(ctx, tasks, cfg, f, roles, sessions, native); err != nil {
		return err
	}
	n.OnSchemaEvent(func(e schema.Event) {
		sessions.SchemaChanged(n.Schema())
		native.broadcast(&wire.Event{Type: wire.SchemaChange, Change: e.Change, Target: e.Target, Keyspace: e.Keyspace, Name: e.Name, ArgTypes: e.Args})
	})
	n.Clients.OnReach(func(address netip.AddrPort, r clients.Reach) {
		e := reachEvents[r]
		e.Address = address
		native.broadcast(&e)
	})
	facts := report.Facts{
		Settings: settingsInForce(cfg, b), Changed: native.controls.settings,
		Access:   func() system.Access { return accessFacts(roles, &cfg.Access) },
		Clients:  func() []system.Client { return clientFacts(native.clients()) },
		Prepared: func() []system.Prepared { return preparedFacts(sessions) },
		Metrics:  func() system.Metrics { return metricFacts(sessions) },
		Requests: native.requests, Queries: native.queries, Log: native.recent.all, Errors: native.recent.errors.Load,
		Statements: native.insight.OwnStatements,
	}
	if l := native.levels; l != nil {
		facts.LogLevels, facts.SetLogLevel = l.all, l.set
	}
	n.SetFacts(facts)
	n.Clients.SetNative(native)
	return nil
}
