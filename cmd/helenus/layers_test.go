package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/helenusdb/helenus"

// importedAnywhere lists the helpers that every package may import.
const importedAnywhere = "cql/errorcount cql/tuning cql/unsynced internal/backoff internal/cgroup internal/dialer internal/immutable internal/invariant internal/longlock " +
	"internal/cost internal/event internal/fair internal/percore internal/pulse internal/ram internal/redact internal/sliceutil internal/wake internal/keylock internal/throttle " +
	"internal/binread internal/noeffect internal/shellword internal/vint"

// allowedImports lists which other packages of this module each package may import. A package without a row fails TestImports.
var allowedImports = map[string]string{
	".": "cluster/admin cluster/instance cluster/instance/config cluster/instance/keysource cluster/operations storage/vfs",

	"cluster/admin":         "cluster/operations cql cql/audit cql/certs cql/schema cql/statements cql/token storage/cdc storage/undo",
	"cluster/admin/history": "cql cql/statements storage/smallfile storage/vfs",
	"cluster/admin/report": "cluster/admin cluster/admin/history cluster/antientropy/tableevents cluster/internal/internode " +
		"cluster/internal/lifetime cluster/internal/localdata cluster/internal/needs cluster/internal/ringview cluster/messaging " +
		"cluster/metadata cluster/operations cluster/operations/checkup cluster/operations/metrics cluster/operations/stuck " +
		"cluster/operations/system cluster/peers/clock cluster/peers/gossip cluster/ring cql cql/schema cql/statements cql/token " +
		"internal/latency storage storage/cdc storage/compaction storage/disks storage/sstable storage/table storage/vfs",
	"cluster/admin/largest":  "cluster/admin cluster/operations cql/schema storage/request storage/sstable storage/table",
	"cluster/admin/sampling": "cluster/admin cluster/operations cql/schema storage/request storage/sampler",

	"cluster/antientropy/hint": "cluster/messaging cql/schema storage/format storage/vfs",
	"cluster/antientropy/hint/hintpart": "cluster/antientropy/hint cluster/internal/internode cluster/internal/needs " +
		"cluster/internal/ringview cluster/messaging/loop cluster/operations cluster/operations/metrics cluster/operations/system " +
		"cluster/peers/clock cluster/requests/coordinator cluster/requests/replica cluster/ring cql/schema storage/format storage/vfs",
	"cluster/antientropy/refill": "cluster/antientropy/repair cluster/requests/coordinator cluster/ring cql/schema cql/token storage " +
		"storage/compaction storage/request storage/row storage/smallfile storage/vfs",
	"cluster/antientropy/refill/refillpart": "cluster/operations/checkup cluster/operations/metrics cluster/antientropy/refill " +
		"cluster/antientropy/repair/repairpart cluster/internal/internode cluster/internal/lifetime cluster/internal/localdata " +
		"cluster/internal/needs cluster/internal/ringview cluster/messaging cluster/metadata cluster/requests/coordinator " +
		"cluster/requests/paxos/ballots cluster/ring cluster/antientropy/tableevents cluster/antientropy/tableevents/peerevents " +
		"cluster/topology/handover cluster/topology/mover cluster/topology/stream cql/schema cql/token storage storage/compaction " +
		"storage/row storage/snapshot storage/vfs",
	"cluster/antientropy/repair": "cluster/messaging cluster/requests/coordinator cluster/operations/stuck cluster/ring cql/schema " +
		"cql/token storage/answer storage/merge storage/request storage/row",
	"cluster/antientropy/repair/autorepair": "cluster/ring cql/schema cql/token storage/compaction storage/merge storage/row",
	"cluster/antientropy/repair/repairpart": "cluster/antientropy/repair cluster/antientropy/repair/autorepair " +
		"cluster/antientropy/tableevents cluster/feed cluster/internal/internode cluster/internal/lifetime cluster/internal/localdata " +
		"cluster/internal/needs cluster/internal/ringview cluster/messaging cluster/messaging/loop cluster/metadata cluster/operations " +
		"cluster/operations/checkup cluster/peers/clock cluster/requests/coordinator cluster/requests/replica cluster/ring cql " +
		"cql/schema cql/token storage storage/arrivals storage/compaction storage/request storage/row storage/table storage/vfs",

	"cluster/feed": "cluster/feed/envelope cluster/messaging cluster/metadata cluster/operations cluster/requests/coordinator " +
		"cluster/ring cql cql/schema cql/types storage/answer storage/merge storage/notice storage/request storage/row",
	"cluster/feed/envelope": "cql/schema cql/types storage/request storage/row",
	"cluster/feed/feedpart": "cluster/feed cluster/internal/internode cluster/internal/lifetime cluster/internal/needs " +
		"cluster/internal/ringview cluster/messaging/loop cluster/metadata cluster/operations cluster/peers/clock " +
		"cluster/peers/health/healthpart cluster/requests/coordinator cluster/ring cluster/tables/schemachange " +
		"cluster/topology/membership cql cql/schema cql/token storage storage/format",

	"cluster/instance": "cluster/admin cluster/admin/history cluster/admin/report cluster/antientropy/hint cluster/feed " +
		"cluster/feed/feedpart cluster/instance/config cluster/instance/console cluster/instance/insight cluster/instance/keysource " +
		"cluster/instance/lastbackup cluster/instance/outside cluster/instance/rehearsal cluster/instance/secret cluster/instance/sinks " +
		"cluster/messaging cluster/messaging/faultnet cluster/metadata cluster/migration cluster/node cluster/operations " +
		"cluster/operations/checkup cluster/operations/metrics cluster/operations/system cluster/peers/seeds cluster/requests/clients " +
		"cluster/topology/stream cql cql/audit cql/auth cql/certs cql/guardrail cql/intercept cql/schema cql/server cql/statements " +
		"cql/token cql/wire internal/hugepage internal/latency internal/socket planner/access planner/exec planner/function " +
		"planner/session storage storage/archive storage/cdc storage/commitlog storage/crypt storage/format storage/reading " +
		"storage/savedcache storage/sstable storage/vfs",
	"cluster/instance/config": "cluster/admin/largest cluster/instance/keysource cluster/instance/outside cluster/instance/protections cluster/instance/sinks " +
		"cluster/node cql cql/audit cql/auth cql/guardrail cql/schema cql/wire internal/textfile storage storage/commitlog storage/vfs",
	"cluster/instance/console": "cluster/admin cluster/instance/insight cluster/operations cluster/operations/metrics cql cql/client " +
		"cql/client/remote cql/client/script cql/statements cql/types cql/wire parser/complete planner/session",
	"cluster/instance/insight": "cluster/admin cluster/admin/history cluster/admin/largest cluster/admin/report cluster/node " +
		"cluster/operations cql cql/schema cql/server cql/statements parser planner/impact storage/smallfile storage/vfs",
	"cluster/instance/keysource":   "cluster/instance/outside cluster/instance/secret cql/certs storage/crypt",
	"cluster/instance/lastbackup":  "cluster/admin cluster/operations storage/smallfile storage/vfs",
	"cluster/instance/localring":   "cluster/instance cluster/instance/config cluster/messaging/faultnet storage/vfs",
	"cluster/instance/outside":     "",
	"cluster/instance/protections": "storage/smallfile storage/vfs",
	"cluster/instance/logqueue":    "",
	"cluster/instance/rehearsal":   "",
	"cluster/instance/secret":      "cluster/instance/outside internal/textfile",
	"cluster/instance/sinks":       "cluster/feed cluster/feed/envelope cluster/instance/secret cql/certs",
	"cluster/instance/testdb": "cluster/instance cluster/instance/config cluster/instance/localring cluster/tables/rewind cql/intercept " +
		"cql/server",
	"cluster/instance/testdb/cqlfiles": "cluster/instance/testdb cql cql/client/remote cql/client/script cql/wire",

	"cluster/internal/internode": "cluster/messaging cluster/peers/gossip cluster/ring cql",
	"cluster/internal/lifetime":  "internal/workers",
	"cluster/internal/localdata": "cluster/internal/needs cluster/internal/ringview cluster/metadata cluster/operations " +
		"cluster/operations/system cluster/peers/clock cql cql/schema storage storage/compaction storage/request storage/snapshot " +
		"storage/table storage/vfs",
	"cluster/messaging/loop": "cluster/messaging",
	"cluster/internal/needs": "",
	"cluster/internal/ringview": "cluster/internal/internode cluster/internal/lifetime cluster/internal/needs cluster/metadata " +
		"cluster/operations cluster/peers/seeds cluster/ring cql cql/schema cql/token storage/format",

	"cluster/messaging":          "cql cql/certs internal/latency internal/socket internal/workers",
	"cluster/messaging/faultnet": "",

	"cluster/metadata": "cluster/messaging cluster/messaging/loop cluster/ring cql/schema cql/token cql/types storage/archive " +
		"storage/commitlog storage/format storage/smallfile storage/vfs",
	"cluster/tables/schemachange": "cluster/antientropy/repair cluster/internal/lifetime cluster/internal/localdata " +
		"cluster/internal/needs cluster/internal/ringview cluster/messaging cluster/metadata cluster/operations cluster/peers/clock " +
		"cluster/peers/health cluster/peers/health/healthpart cluster/requests/coordinator cluster/requests/migrationbar " +
		"cluster/requests/transaction cluster/ring cql cql/schema storage storage/format",

	"cluster/migration": "cluster/messaging cluster/metadata cluster/migration/foreign cluster/migration/origin cluster/operations " +
		"cluster/ring cql cql/schema cql/token cql/types parser planner planner/exec storage/merge storage/request storage/row " +
		"storage/smallfile storage/snapshot storage/vfs",
	"cluster/migration/foreign": "cluster/operations/system cluster/ring cql/auth cql/portable cql/schema cql/token cql/types storage/commitlog " +
		"storage/folder storage/offline storage/row storage/snapshot storage/sstable storage/transfer storage/vfs",
	"cluster/requests/migrationbar": "cluster/internal/needs cluster/internal/ringview cluster/metadata cluster/operations cql " +
		"cql/schema storage/request",
	"cluster/migration/migrationpart": "cluster/internal/internode cluster/internal/lifetime cluster/internal/needs " +
		"cluster/internal/ringview cluster/messaging cluster/metadata cluster/requests/migrationbar cluster/peers/clock " +
		"cluster/requests/coordinator cluster/requests/replica cluster/ring cluster/tables/truncation cql cql/schema storage/format " +
		"storage/request storage/row",
	"cluster/migration/origin": "cluster/operations cluster/ring cql cql/certs cql/schema cql/token cql/types internal/socket planner " +
		"planner/exec storage/request storage/row",

	"cluster/node": "cluster/admin cluster/admin/largest cluster/admin/report cluster/admin/sampling cluster/antientropy/hint " +
		"cluster/antientropy/hint/hintpart cluster/antientropy/refill cluster/antientropy/refill/refillpart " +
		"cluster/antientropy/repair/repairpart cluster/antientropy/tableevents cluster/antientropy/tableevents/peerevents cluster/feed " +
		"cluster/feed/feedpart cluster/internal/internode cluster/internal/lifetime cluster/internal/localdata " +
		"cluster/internal/ringview cluster/messaging cluster/messaging/loop cluster/metadata cluster/migration/foreign " +
		"cluster/migration/migrationpart cluster/operations cluster/operations/system cluster/peers/clock cluster/peers/clock/clockpart " +
		"cluster/peers/gossip cluster/peers/gossip/gossippart cluster/peers/health cluster/peers/health/healthpart " +
		"cluster/requests/clients cluster/requests/coordinator cluster/requests/migrationbar cluster/requests/paxos/ballots " +
		"cluster/requests/proxy cluster/requests/replica cluster/requests/tracing cluster/requests/transaction " +
		"cluster/requests/transaction/transactionpart cluster/ring cluster/tables/atrest cluster/tables/rewind " +
		"cluster/tables/schemachange cluster/tables/tableops cluster/tables/truncation cluster/tables/viewbuild " +
		"cluster/tables/viewcheck cluster/topology/founding cluster/topology/membership cluster/topology/mover cluster/topology/stream " +
		"cql cql/schema cql/token internal/alarm planner/exec storage storage/archive storage/compaction storage/crypt storage/disks " +
		"storage/folder storage/format storage/logfolder storage/manifest storage/notice storage/offline storage/request storage/reserve storage/row " +
		"storage/smallfile storage/snapshot storage/sstable storage/stall storage/vfs",

	"cluster/peers/clock": "cluster/messaging cql/schema storage/smallfile storage/vfs",
	"cluster/peers/clock/clockpart": "cluster/internal/internode cluster/messaging/loop cluster/internal/needs cluster/internal/ringview " +
		"cluster/peers/clock cluster/ring storage/vfs",
	"cluster/peers/gossip": "cluster/messaging",
	"cluster/peers/gossip/gossippart": "cluster/internal/internode cluster/internal/lifetime cluster/internal/localdata " +
		"cluster/internal/needs cluster/internal/ringview cluster/messaging cluster/metadata cluster/operations cluster/peers/clock " +
		"cluster/peers/gossip cluster/ring cql cql/guardrail cql/token storage/format storage/row",
	"cluster/peers/health": "cluster/messaging cluster/metadata cql storage/stall",
	"cluster/peers/health/healthpart": "cluster/operations/checkup cluster/operations/metrics cluster/internal/internode " +
		"cluster/internal/lifetime cluster/internal/needs cluster/internal/ringview cluster/metadata cluster/peers/health " +
		"cluster/requests/coordinator cluster/ring cql cql/schema storage/request storage/stall",
	"cluster/peers/seeds": "",

	"cluster/requests/clients": "cluster/internal/internode cluster/internal/lifetime cluster/internal/needs cluster/internal/ringview " +
		"cluster/messaging cluster/messaging/loop cluster/metadata cluster/operations cluster/peers/gossip " +
		"cluster/peers/gossip/gossippart cluster/ring cql/schema",
	"cluster/requests/coordinator": "cluster/messaging cluster/requests/paxos cluster/requests/paxos/hidden cluster/operations/stuck cluster/ring " +
		"cql cql/schema cql/token cql/types internal/latency storage/answer storage/merge storage/request storage/row",
	"cluster/requests/paxos": "cql/schema",
	"cluster/requests/paxos/ballots": "cluster/internal/lifetime cluster/internal/localdata cluster/internal/needs " +
		"cluster/internal/ringview cluster/metadata cluster/requests/coordinator cluster/requests/replica cluster/ring " +
		"cluster/antientropy/tableevents cql/schema cql/token storage",
	"cluster/requests/paxos/hidden": "cql/schema cql/types storage/request storage/row",
	"cluster/requests/proxy": "cluster/internal/localdata cluster/internal/needs cluster/internal/ringview cluster/metadata " +
		"cluster/operations cluster/operations/metrics cluster/operations/system cluster/peers/health/healthpart " +
		"cluster/requests/coordinator cluster/requests/migrationbar cluster/requests/tracing cluster/requests/transaction cluster/ring " +
		"cql cql/schema cql/token internal/latency planner/exec storage storage/request storage/row storage/sstable",
	"cluster/requests/replica": "cluster/antientropy/hint cluster/antientropy/refill cluster/antientropy/repair cluster/messaging " +
		"cluster/peers/clock cluster/requests/coordinator cluster/requests/paxos cluster/operations/stuck cluster/requests/transaction " +
		"cluster/ring cluster/antientropy/tableevents cql cql/schema cql/token storage storage/answer storage/cdc storage/reading " +
		"storage/request storage/row storage/sampler storage/sstable",
	"cluster/operations/stuck": "cql/schema storage/request",
	"cluster/requests/tracing": "cluster/messaging cluster/requests/coordinator cql/schema cql/token cql/types storage/request storage/row",
	"cluster/requests/transaction": "cluster/antientropy/refill cluster/messaging cluster/requests/coordinator cluster/requests/paxos " +
		"cluster/operations/stuck cluster/ring cql cql/schema cql/token storage storage/answer storage/merge storage/request storage/row",
	"cluster/requests/transaction/transactionpart": "cluster/operations/metrics cluster/antientropy/hint/hintpart cluster/antientropy/repair " +
		"cluster/internal/lifetime cluster/internal/needs cluster/internal/ringview cluster/metadata cluster/requests/coordinator " +
		"cluster/requests/replica cluster/requests/transaction cql/schema cql/token storage/request",

	"cluster/ring": "cql cql/schema cql/token",

	"cluster/tables/atrest": "cluster/operations cluster/operations/checkup cluster/operations/metrics storage/crypt storage/disks " +
		"storage/folder storage/smallfile storage/vfs",
	"cluster/tables/rewind": "cluster/feed cluster/feed/feedpart cluster/internal/needs cluster/internal/ringview cluster/metadata " +
		"cluster/tables/schemachange cluster/requests/coordinator cluster/requests/replica cluster/antientropy/tableevents " +
		"cluster/tables/viewbuild cql/schema storage",
	"cluster/antientropy/tableevents": "cluster/antientropy/repair/autorepair cluster/peers/clock cluster/requests/coordinator cluster/ring " +
		"cql/schema cql/token storage storage/answer storage/archive storage/request storage/row storage/vfs",
	"cluster/antientropy/tableevents/peerevents": "cluster/internal/localdata cluster/internal/needs cluster/internal/ringview " +
		"cluster/requests/coordinator cluster/requests/replica cluster/ring cluster/antientropy/tableevents cql/schema cql/token",
	"cluster/operations":         "cluster/ring cql/schema cql/token",
	"cluster/operations/checkup": "cluster/operations cluster/operations/stuck cluster/ring cql cql/guardrail",
	"cluster/operations/metrics": "cluster/operations cql/schema internal/latency storage/table",
	"cluster/operations/system": "cluster/operations cluster/peers/gossip cql cql/schema cql/statements cql/token cql/types " +
		"storage/compaction storage/index/sai storage/request storage/row",
	"cluster/tables/tableops": "cluster/operations/metrics storage/undo " +
		"cluster/antientropy/refill cluster/antientropy/refill/refillpart cluster/antientropy/repair/repairpart " +
		"cluster/antientropy/tableevents cluster/feed cluster/internal/lifetime cluster/internal/localdata cluster/internal/needs " +
		"cluster/internal/ringview cluster/metadata cluster/migration/foreign cluster/operations cluster/operations/checkup " +
		"cluster/peers/clock cluster/peers/gossip/gossippart cluster/requests/coordinator cluster/requests/migrationbar " +
		"cluster/requests/replica cluster/ring cluster/tables/atrest cluster/tables/schemachange cluster/tables/viewbuild " +
		"cluster/topology/handover cluster/topology/membership cluster/topology/mover cql cql/schema cql/token storage storage/archive " +
		"storage/cdc storage/compaction storage/disks storage/folder storage/manifest storage/row storage/snapshot storage/sstable " +
		"storage/table storage/transfer storage/vfs",
	"cluster/tables/truncation": "cluster/internal/internode cluster/internal/lifetime cluster/internal/localdata cluster/internal/needs " +
		"cluster/internal/ringview cluster/messaging cluster/metadata cluster/requests/migrationbar cluster/requests/coordinator " +
		"cluster/requests/replica cluster/ring cluster/antientropy/tableevents cql cql/schema storage storage/manifest",
	"cluster/tables/viewbuild": "cluster/operations/system cluster/internal/lifetime cluster/internal/localdata cluster/internal/needs " +
		"cluster/internal/ringview cluster/metadata cluster/peers/clock cluster/requests/proxy cluster/ring cql cql/schema cql/token storage " +
		"storage/request storage/row",
	"cluster/tables/viewcheck": "cluster/antientropy/refill cluster/antientropy/tableevents cluster/internal/internode " +
		"cluster/internal/lifetime cluster/internal/needs cluster/internal/ringview cluster/messaging cluster/operations " +
		"cluster/operations/checkup cluster/operations/metrics cluster/peers/clock cluster/requests/coordinator " +
		"cluster/requests/replica cluster/ring cql cql/schema cql/token storage storage/compaction storage/request storage/row " +
		"storage/viewdiff",
	"cluster/topology/founding": "cluster/antientropy/repair cluster/internal/internode cluster/internal/lifetime " +
		"cluster/internal/needs cluster/internal/ringview cluster/metadata cluster/peers/clock cluster/requests/coordinator cql/schema " +
		"cql/token storage",

	"cluster/topology/handover": "cluster/antientropy/repair cluster/antientropy/repair/autorepair cluster/metadata cluster/operations " +
		"cluster/requests/coordinator cluster/ring cql/schema cql/token storage",
	"cluster/topology/membership": "cluster/antientropy/hint cluster/antientropy/refill cluster/antientropy/repair " +
		"cluster/internal/internode cluster/internal/lifetime cluster/internal/localdata cluster/internal/needs " +
		"cluster/internal/ringview cluster/messaging cluster/messaging/loop cluster/metadata cluster/operations cluster/peers/clock " +
		"cluster/peers/gossip cluster/requests/coordinator cluster/requests/replica cluster/ring cluster/topology/handover " +
		"cluster/topology/mover cluster/topology/stream cql/schema cql/token storage storage/vfs",
	"cluster/topology/mover": "cluster/antientropy/refill cluster/antientropy/repair cluster/messaging cluster/metadata " +
		"cluster/requests/coordinator cluster/ring cluster/topology/stream cql/schema cql/token storage storage/request " +
		"storage/snapshot storage/vfs",
	"cluster/topology/stream": "cluster/operations cql/schema cql/token storage storage/sstable storage/transfer",

	"cmd/helenus": "cluster/instance cluster/instance/outside cmd/helenus/internal/backupcmd cmd/helenus/internal/benchcmd " +
		"cmd/helenus/internal/bulkcmd cmd/helenus/internal/ccmhomecmd cmd/helenus/internal/cli cmd/helenus/internal/clientmemory " +
		"cmd/helenus/internal/cqlshcmd cmd/helenus/internal/decryptcmd cmd/helenus/internal/democmd cmd/helenus/internal/diagnosecmd " +
		"cmd/helenus/internal/feedcmd cmd/helenus/internal/fqlcmd cmd/helenus/internal/hashcmd cmd/helenus/internal/importcmd " +
		"cmd/helenus/internal/keyflags cmd/helenus/internal/keygencmd cmd/helenus/internal/metadatacmd cmd/helenus/internal/migratecmd " +
		"cmd/helenus/internal/nodetoolcmd cmd/helenus/internal/orphans cmd/helenus/internal/probe cmd/helenus/internal/schemacmd " +
		"cmd/helenus/internal/settingscmd cmd/helenus/internal/shrinkcmd cmd/helenus/internal/sstablecmd cmd/helenus/internal/startcmd " +
		"cmd/helenus/internal/testservercmd cmd/helenus/internal/tokenscmd cql storage/format",
	"cmd/helenus/backup": "cluster/admin cluster/migration/foreign cluster/operations cluster/operations/system cluster/ring " +
		"cmd/helenus/backup/objectstore cmd/helenus/nodetool cql cql/auth cql/schema cql/token cql/types internal/progressbar " +
		"storage/compaction storage/crypt storage/folder storage/merge storage/row storage/sstable storage/undo storage/vfs",
	"cmd/helenus/backup/objectstore": "cmd/helenus/internal/awskeys storage/vfs",
	"cmd/helenus/fql":                "cql cql/audit cql/client cql/types cql/wire",
	"cmd/helenus/internal/awskeys":   "",
	"cmd/helenus/internal/backupcmd": "cluster/instance/keysource cluster/migration/foreign cmd/helenus/backup cmd/helenus/backup/objectstore " +
		"cmd/helenus/internal/cli cmd/helenus/internal/connect internal/progressbar",
	"cmd/helenus/internal/benchcmd": "cmd/helenus/internal/cli cql cql/bench",
	"cmd/helenus/internal/bulk": "cmd/helenus/internal/bulk/clause cmd/helenus/internal/bulk/parquetfile cmd/helenus/internal/bulk/rowfile " +
		"cmd/helenus/internal/bulk/tableio cmd/helenus/internal/bulk/tablewatch cmd/helenus/internal/bulk/valuetext cql cql/client " +
		"cql/client/remote cql/client/script cql/schema cql/types cql/wire internal/progressbar storage/vfs",
	"cmd/helenus/internal/bulk/clause":      "cql cql/client/script",
	"cmd/helenus/internal/bulk/csvtext":     "",
	"cmd/helenus/internal/bulk/parquetfile": "cmd/helenus/internal/bulk/valuetext cql/types cql/wire",
	"cmd/helenus/internal/bulk/rowfile": "cmd/helenus/internal/bulk/csvtext cmd/helenus/internal/bulk/parquetfile " +
		"cmd/helenus/internal/bulk/valuetext cql/client/script cql/types cql/wire internal/textfile",
	"cmd/helenus/internal/bulk/tableio":    "cql cql/client cql/client/remote cql/wire",
	"cmd/helenus/internal/bulk/tablewatch": "cmd/helenus/internal/bulk/tableio cql cql/client/remote cql/types cql/wire",
	"cmd/helenus/internal/bulk/valuetext":  "cql/client/display cql/types",
	"cmd/helenus/internal/bulkcmd": "cmd/helenus/internal/bulk cmd/helenus/internal/bulk/clause cmd/helenus/internal/bulk/csvtext " +
		"cmd/helenus/internal/bulk/parquetfile cmd/helenus/internal/bulk/rowfile cmd/helenus/internal/bulk/valuetext cmd/helenus/internal/cli " +
		"cmd/helenus/internal/clientmemory cmd/helenus/internal/connect cql/client/script internal/progressbar",
	"cmd/helenus/internal/ccmhomecmd":   "cql",
	"cmd/helenus/internal/cli":          "cluster/instance/config cql storage/vfs",
	"cmd/helenus/internal/clientmemory": "",
	"cmd/helenus/internal/connect":      "cmd/helenus/backup cmd/helenus/internal/cli cmd/helenus/nodetool cql cql/certs cql/client cql/client/remote",
	"cmd/helenus/internal/cqlsh": "cmd/helenus/internal/cqlsh/csvcopy cql cql/certs cql/client cql/client/display cql/client/remote " +
		"cql/client/script cql/portable cql/types cql/wire internal/textfile parser parser/complete",
	"cmd/helenus/internal/cqlsh/csvcopy": "cmd/helenus/internal/bulk/csvtext cmd/helenus/internal/bulk/tableio " +
		"cmd/helenus/internal/bulk/valuetext cql cql/client/display cql/client/remote cql/client/script cql/types cql/wire",
	"cmd/helenus/internal/cqlshcmd":   "cmd/helenus/internal/cli cmd/helenus/internal/cqlsh",
	"cmd/helenus/internal/decryptcmd": "cmd/helenus/internal/cli cmd/helenus/internal/keyflags storage/vfs",
	"cmd/helenus/internal/democmd": "cluster/admin cluster/instance cluster/instance/config cluster/instance/localring cmd/helenus/internal/cli " +
		"cmd/helenus/internal/backupcmd cmd/helenus/internal/bulkcmd cmd/helenus/internal/cqlsh cmd/helenus/internal/image " +
		"cmd/helenus/internal/startcmd cql cql/client cql/wire storage/undo storage/vfs",
	"cmd/helenus/internal/diagnosecmd": "cluster/admin cluster/instance/insight cmd/helenus/backup cmd/helenus/internal/cli " +
		"cmd/helenus/internal/connect cmd/helenus/internal/keyflags cmd/helenus/nodetool storage/crypt storage/vfs",
	"cmd/helenus/internal/feedcmd": "cluster/admin cluster/operations cmd/helenus/backup cmd/helenus/internal/cli " +
		"cmd/helenus/internal/connect cmd/helenus/nodetool",
	"cmd/helenus/internal/firststart": "cluster/instance cluster/instance/secret cluster/metadata cluster/node cmd/helenus/internal/cqlsh " +
		"cql internal/textfile storage/vfs",
	"cmd/helenus/internal/fqlcmd":  "cmd/helenus/fql cmd/helenus/internal/cli cmd/helenus/internal/connect cmd/helenus/internal/keyflags",
	"cmd/helenus/internal/hashcmd": "cmd/helenus/internal/cli cql/auth",
	"cmd/helenus/internal/image": "cluster/instance cluster/instance/config cluster/instance/protections cluster/node " +
		"cmd/helenus/internal/firststart cmd/helenus/internal/volume storage/vfs",
	"cmd/helenus/internal/importcmd": "cluster/instance cluster/instance/config cluster/migration cluster/migration/foreign cluster/node " +
		"cmd/helenus/internal/cli cmd/helenus/internal/startcmd cql/schema internal/progressbar storage/vfs",
	"cmd/helenus/internal/kafka": "cluster/feed cluster/feed/envelope cluster/instance/sinks cluster/metadata cmd/helenus/internal/awskeys " +
		"cql/token",
	"cmd/helenus/internal/keyflags":  "cluster/instance/config cluster/instance/keysource cql/audit storage/crypt storage/vfs",
	"cmd/helenus/internal/keygencmd": "storage/crypt storage/vfs",
	"cmd/helenus/internal/management": "cluster/admin cluster/admin/report cluster/metadata cluster/operations cluster/ring cql " +
		"cql/certs storage/vfs",
	"cmd/helenus/internal/metadatacmd": "cluster/metadata cluster/node cmd/helenus/internal/cli cmd/helenus/internal/keyflags cql/schema",
	"cmd/helenus/internal/migratecmd": "cluster/admin cluster/migration cluster/migration/foreign cluster/operations cmd/helenus/backup " +
		"cmd/helenus/internal/cli cmd/helenus/internal/connect cmd/helenus/internal/importcmd cmd/helenus/nodetool cql/certs " +
		"internal/progressbar storage/vfs",
	"cmd/helenus/internal/nodetoolcmd":   "cmd/helenus/internal/cli cmd/helenus/internal/image cmd/helenus/nodetool",
	"cmd/helenus/internal/orphans":       "",
	"cmd/helenus/internal/probe":         "cmd/helenus/internal/cli cql/certs",
	"cmd/helenus/internal/schemacmd":     "cmd/helenus/internal/cli cmd/helenus/internal/schemaconvert internal/textfile",
	"cmd/helenus/internal/schemaconvert": "cql/client/script cql/portable cql/schema cql/token parser planner",
	"cmd/helenus/internal/settingscmd":   "cluster/instance/config cmd/helenus/internal/startcmd",
	"cmd/helenus/internal/shrinkcmd": "cluster/admin cluster/metadata cluster/operations cmd/helenus/internal/cli cmd/helenus/nodetool " +
		"cql/schema internal/progressbar",
	"cmd/helenus/internal/sstablecmd": "cluster/instance cluster/instance/config cluster/node cmd/helenus/internal/cli " +
		"cmd/helenus/internal/connect cmd/helenus/internal/image cmd/helenus/internal/keyflags cmd/helenus/internal/startcmd cmd/helenus/loader " +
		"cmd/helenus/nodetool cql cql/schema internal/progressbar storage/crypt storage/disks storage/format storage/folder storage/manifest storage/offline " +
		"storage/request storage/sstable storage/vfs",
	"cmd/helenus/internal/startcmd": "cluster/admin cluster/instance cluster/instance/config cluster/instance/logqueue " +
		"cluster/instance/protections cluster/metadata cmd/helenus/internal/cli cmd/helenus/internal/firststart cmd/helenus/internal/image " +
		"cmd/helenus/internal/kafka cmd/helenus/internal/management cmd/helenus/internal/probe cmd/helenus/internal/volume cql " +
		"internal/testutil/faults storage storage/vfs",
	"cmd/helenus/internal/testserver": "cluster/instance cluster/instance/config cluster/instance/localring cluster/instance/testdb " +
		"cluster/instance/testdb/cqlfiles cmd/helenus/internal/cqlsh cql cql/intercept storage/vfs",
	"cmd/helenus/internal/testservercmd": "cmd/helenus/internal/testserver",
	"cmd/helenus/internal/tokenscmd":     "cmd/helenus/internal/cli cql/token",
	"cmd/helenus/internal/volume": "cluster/instance/config cluster/migration/foreign cluster/node storage/logfolder " +
		"storage/manifest storage/smallfile storage/vfs",
	"cmd/helenus/loader": "cluster/node cmd/helenus/internal/bulk/tableio cql cql/client cql/client/remote cql/schema cql/types " +
		"cql/wire storage/merge storage/request storage/row storage/sstable storage/vfs",
	"cmd/helenus/nodetool": "cluster/admin cluster/operations cql cql/audit cql/certs cql/guardrail cql/types internal/progressbar " +
		"internal/textfile",

	"cql":                  "",
	"cql/audit":            "cql cql/wire",
	"cql/auth":             "cql cql/types",
	"cql/bench":            "cql cql/types cql/wire",
	"cql/certs":            "internal/textfile",
	"cql/client":           "cql cql/wire",
	"cql/client/display":   "cql/types",
	"cql/client/remote":    "cql cql/client cql/client/display cql/types cql/wire",
	"cql/client/script":    "cql internal/textfile",
	"cql/errorcount":       "cql",
	"cql/guardrail":        "cql cql/schema",
	"cql/intercept":        "cql cql/schema",
	"cql/internal/lexicon": "",
	"cql/portable":         "cql/client/script cql/schema cql/types",
	"cql/schema":           "cql cql/internal/lexicon cql/types",
	"cql/unsynced":         "cql",
	"cql/server":           "cql cql/wire internal/socket internal/workers",
	"cql/statements":       "cql/schema cql/types",
	"cql/token":            "",
	"cql/tuning":           "cql",
	"cql/types":            "cql",
	"cql/wire":             "cql cql/types",

	"helenustest": "cluster/instance cluster/instance/config cluster/instance/localring cluster/instance/testdb " +
		"cluster/instance/testdb/cqlfiles cql/intercept",

	"internal/alarm":   "",
	"internal/backoff": "",
	"internal/binread": "",
	"internal/cgroup":  "",
	"internal/cost":    "",
	"internal/dialer":  "",
	"internal/event":   "",
	"internal/fair":    "cql internal/socket",
	"internal/harness": "internal/memnet",
	"internal/harness/site": "cluster/admin cluster/instance cluster/instance/config cluster/instance/localring cmd/helenus/nodetool " +
		"cql/client internal/harness internal/testutil/spareport",
	"internal/harness/stray":         "internal/harness storage/manifest storage/smallfile storage/vfs",
	"internal/hugepage":              "",
	"internal/immutable":             "",
	"internal/invariant":             "",
	"internal/keylock":               "",
	"internal/latency":               "",
	"internal/longlock":              "",
	"internal/memnet":                "",
	"internal/noeffect":              "",
	"internal/percore":               "",
	"internal/progressbar":           "",
	"internal/pulse":                 "",
	"internal/ram":                   "cql",
	"internal/redact":                "",
	"internal/shellword":             "",
	"internal/sliceutil":             "",
	"internal/socket":                "",
	"internal/testutil/cputime":      "",
	"internal/testutil/faults":       "internal/testutil/sicknet storage/vfs",
	"internal/testutil/linearizable": "",
	"internal/testutil/serializable": "",
	"internal/testutil/sicknet":      "",
	"internal/testutil/simring": "cluster/operations/system cluster/antientropy/hint cluster/antientropy/refill " +
		"cluster/antientropy/repair/autorepair cluster/feed cluster/messaging cluster/metadata cluster/peers/clock " +
		"cluster/requests/coordinator cluster/requests/paxos cluster/requests/replica cluster/requests/transaction cluster/ring " +
		"cluster/antientropy/tableevents cluster/topology/mover cluster/topology/stream cql cql/schema cql/token cql/types " +
		"internal/testutil/linearizable internal/testutil/serializable internal/testutil/simulator storage storage/answer " +
		"storage/compaction storage/reading storage/request storage/row",
	"internal/testutil/simulator": "cluster/messaging internal/harness storage/vfs",
	"internal/testutil/spareport": "internal/harness",
	"internal/textfile":           "",
	"internal/throttle":           "",
	"internal/vint":               "",
	"internal/wake":               "",
	"internal/workers":            "",

	"parser":          "cql parser/ast",
	"parser/ast":      "cql",
	"parser/complete": "cql cql/client/remote cql/client/script cql/types parser",

	"planner":        "cql cql/auth cql/guardrail cql/schema cql/token cql/types parser/ast planner/function storage/request storage/row",
	"planner/access": "cql cql/auth cql/schema cql/statements cql/token cql/types internal/latency parser parser/ast planner planner/exec",
	"planner/exec": "cql cql/guardrail cql/schema cql/token cql/types internal/latency planner planner/function storage/request " +
		"storage/row",
	"planner/function":             "cql cql/schema cql/types planner/internal/java planner/internal/java/syntax",
	"planner/impact":               "cql/schema cql/statements cql/types parser planner",
	"planner/internal/java":        "cql cql/types planner/internal/java/syntax",
	"planner/internal/java/syntax": "",
	"planner/session": "cql cql/audit cql/auth cql/guardrail cql/intercept cql/schema cql/server cql/statements cql/token cql/wire " +
		"internal/latency parser parser/ast planner planner/access planner/exec planner/function planner/impact storage/request",

	"storage": "cql cql/guardrail cql/schema cql/token storage/archive storage/arrivals storage/cdc storage/commitlog storage/compaction " +
		"storage/counterid storage/folder storage/format storage/index/legacy storage/index/legacy/pruning storage/index/sai/build " +
		"storage/internal/background storage/internal/cache storage/internal/intent storage/internal/materialized storage/manifest storage/merge " +
		"storage/notice storage/reading storage/request storage/row storage/sampler storage/savedcache storage/smallfile storage/snapshot " +
		"storage/sstable storage/table storage/transfer storage/undo storage/vfs storage/viewdiff",
	"storage/answer": "cql/schema cql/token storage/merge storage/request storage/row",
	"storage/archive": "cql/schema storage/commitlog storage/crypt storage/format storage/internal/background storage/notice " +
		"storage/request storage/row storage/vfs",
	"storage/arrivals":   "cql/schema cql/token storage/compaction storage/row storage/smallfile storage/table storage/vfs",
	"storage/cdc":        "cql/schema cql/types storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/commitlog":  "storage/format storage/vfs",
	"storage/compaction": "cql/guardrail cql/schema cql/token storage/merge storage/row storage/sstable storage/vfs",
	"storage/counterid":  "cql/schema cql/token storage/smallfile storage/vfs",
	"storage/crypt":      "storage/vfs",
	"storage/disks":      "storage/smallfile storage/sstable storage/vfs",
	"storage/folder": "cql/schema storage/commitlog storage/crypt storage/format storage/internal/background storage/manifest " +
		"storage/smallfile storage/sstable storage/vfs",
	"storage/format":               "storage/smallfile storage/vfs",
	"storage/index":                "cql/schema cql/token cql/types storage/row",
	"storage/index/legacy":         "cql/schema cql/token cql/types storage/index storage/internal/slab storage/request storage/row",
	"storage/index/legacy/pruning": "cql/schema storage/compaction storage/index/legacy storage/table",
	"storage/index/sai": "cql/schema cql/token cql/types storage/index storage/index/legacy storage/index/vector storage/internal/cache " +
		"storage/internal/slab storage/request storage/row storage/sstable storage/vfs",
	"storage/index/sai/build": "cql/schema cql/token storage/compaction storage/index/sai storage/internal/background storage/request " +
		"storage/row storage/sstable storage/table",
	"storage/index/vector":          "storage/internal/prefetch",
	"storage/internal/background":   "storage/commitlog",
	"storage/internal/cache":        "storage/internal/prefetch",
	"storage/internal/columnar":     "",
	"storage/internal/enginetest":   "cql/schema cql/token cql/types storage storage/request storage/row",
	"storage/internal/fastlz4":      "",
	"storage/internal/intent":       "cql/schema storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/internal/interval":     "",
	"storage/viewdiff":              "cql/schema cql/token storage/internal/materialized storage/request storage/row",
	"storage/internal/materialized": "cql cql/schema cql/token storage/request storage/row",
	"storage/internal/memtable":     "cql/schema cql/token cql/types storage/internal/slab storage/request storage/row",
	"storage/internal/prefetch":     "",
	"storage/internal/rowcache":     "cql/schema cql/token storage/row",
	"storage/internal/slab":         "storage/internal/prefetch",
	"storage/internal/tabletest": "cql/schema cql/token cql/types storage/folder storage/internal/background storage/manifest " +
		"storage/request storage/row storage/table storage/vfs",
	"storage/logfolder": "storage/archive storage/commitlog storage/manifest storage/offline storage/smallfile storage/vfs",
	"storage/manifest": "cql/schema storage/commitlog storage/compaction storage/format storage/row storage/smallfile storage/sstable " +
		"storage/vfs",
	"storage/merge":  "cql/schema cql/token storage/row",
	"storage/notice": "cql/schema storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/offline": "cql/schema cql/types storage/commitlog storage/compaction storage/counterid storage/folder storage/format " +
		"storage/internal/memtable storage/manifest storage/merge storage/notice storage/request storage/row storage/snapshot storage/sstable " +
		"storage/table storage/vfs",
	"storage/reading": "cql cql/guardrail cql/schema cql/token internal/latency storage/answer storage/compaction storage/index " +
		"storage/index/legacy storage/index/sai storage/index/sai/build storage/internal/interval storage/internal/rowcache storage/manifest " +
		"storage/merge storage/request storage/row storage/sampler storage/sstable storage/table",
	"storage/request": "cql cql/schema cql/token cql/types storage/row",
	"storage/reserve": "storage/vfs",
	"storage/row":     "cql/schema cql/token cql/types",
	"storage/sampler": "cql/schema",
	"storage/savedcache": "cql/schema storage/commitlog storage/folder storage/internal/cache storage/internal/rowcache storage/manifest " +
		"storage/reading storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/smallfile": "storage/vfs",
	"storage/snapshot": "cql/schema cql/token cql/types storage/commitlog storage/folder storage/internal/memtable storage/manifest " +
		"storage/merge storage/request storage/row storage/smallfile storage/sstable storage/table storage/vfs",
	"storage/sstable": "cql/guardrail cql/schema cql/token cql/types storage/crypt storage/internal/cache storage/internal/columnar " +
		"storage/internal/fastlz4 storage/internal/prefetch storage/row storage/vfs",
	"storage/stall": "storage/vfs",
	"storage/table": "cql/guardrail cql/schema cql/token cql/types internal/latency storage/commitlog storage/compaction storage/folder " +
		"storage/index storage/index/legacy storage/index/sai storage/internal/background storage/internal/cache storage/internal/interval " +
		"storage/internal/memtable storage/manifest storage/merge storage/request storage/row storage/sstable storage/vfs",
	"storage/transfer": "cql/schema cql/token storage/commitlog storage/disks storage/folder storage/manifest storage/merge " +
		"storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/undo": "cql/schema cql/token storage/commitlog storage/folder storage/internal/memtable storage/request storage/row " +
		"storage/sstable storage/table storage/vfs",
	"storage/vfs": "",
}

// TestImports checks each import against allowedImports. It walks the tree in this process: a test that asked the go command
// would be cached and stay green when an import is added.
func TestImports(t *testing.T) {
	root := filepath.Join("..", "..")
	seen := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		if d.IsDir() {
			if name := d.Name(); rel != "." && (strings.HasPrefix(name, ".") || name == "testdata" || name == "node_modules") || rel == "integration" || rel == "packaging" {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		pkg := filepath.ToSlash(filepath.Dir(rel))
		allowed, ok := allowedImports[pkg]
		if !ok {
			if !seen[pkg] {
				t.Errorf("package %s has no row in allowedImports", pkg)
			}
			seen[pkg] = true
			return nil
		}
		seen[pkg] = true
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, imp := range f.Imports {
			name, err := strconv.Unquote(imp.Path.Value)
			if err != nil {
				return err
			}
			ours, ok := strings.CutPrefix(name, module+"/")
			if ok && !slices.Contains(strings.Fields(allowed+" "+importedAnywhere), ours) {
				t.Errorf("%s imports %s, which allowedImports does not list for %s", rel, ours, pkg)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestLayers checks that each layer imports only the layers below it. The package cql has the errors that all layers share, so it
// lies below the helpers in internal. Packages that serve tests may import any layer.
func TestLayers(t *testing.T) {
	order := []string{"cmd", ".", "helenustest", "cluster", "planner", "parser", "storage", "cql", "internal"}
	layerOf := func(pkg string) int {
		if pkg == "cql" {
			return len(order)
		}
		top, _, _ := strings.Cut(pkg, "/")
		return slices.Index(order, top)
	}
	for pkg, allowed := range allowedImports {
		if strings.HasPrefix(pkg, "internal/harness") || strings.HasPrefix(pkg, "internal/testutil/") {
			continue
		}
		for imported := range strings.FieldsSeq(allowed) {
			if layerOf(pkg) < 0 || layerOf(imported) < layerOf(pkg) {
				t.Errorf("%s may import %s, whose layer is not below its own", pkg, imported)
			}
		}
	}
}

// architectureRows returns the rows of the table in a section of ARCHITECTURE.md. Each has its text, the name in its first cell, and its last cell.
func architectureRows(t *testing.T, heading string) [][]string {
	page, err := os.ReadFile("../../ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	return regexp.MustCompile("(?m)^\\| `([\\w/]+)` .*\\|(.*)\\|").FindAllStringSubmatch(section, -1)
}

// architecture returns the rows of the table in a section of ARCHITECTURE.md: the last cell of each row, by the name in its first cell.
func architecture(t *testing.T, heading string) map[string]string {
	rows := map[string]string{}
	for _, row := range architectureRows(t, heading) {
		rows["cluster/"+row[1]] = strings.TrimSpace(row[2])
	}
	return rows
}

func isBelowNode(pkg string) bool {
	return strings.HasPrefix(pkg, "cluster/") && pkg != "cluster/node" && !strings.HasPrefix(pkg, "cluster/instance")
}

// TestFoldersOfCluster checks that ARCHITECTURE.md lists each folder of cluster with its packages, and that only cluster/instance stands
// above the node.
func TestFoldersOfCluster(t *testing.T) {
	const most = 16
	if entries, err := os.ReadDir("../../cluster"); err != nil || len(entries) > most {
		t.Errorf("cluster has %d entries, at most %d are allowed: %v", len(entries), most, err)
	}
	inside := map[string]string{}
	for _, pkg := range slices.Sorted(maps.Keys(allowedImports)) {
		path := strings.Split(pkg, "/")
		if path[0] != "cluster" {
			continue
		}
		folder := "cluster/" + path[1]
		if len(path) == 2 {
			inside[folder] = "" // the packages are sorted, so a folder's own package comes first
		} else if len(path) == 3 {
			inside[folder] = strings.TrimPrefix(inside[folder]+", `"+path[2]+"`", ", ")
		}
		for imported := range strings.FieldsSeq(allowedImports[pkg]) {
			if !strings.HasPrefix(pkg, "cluster/instance") && strings.HasPrefix(imported, "cluster/") && !isBelowNode(imported) {
				t.Errorf("%s may import %s, so it belongs in cluster/instance", pkg, imported)
			}
		}
	}
	if listed := architecture(t, "The folders of cluster"); !maps.Equal(listed, inside) {
		t.Errorf("ARCHITECTURE.md lists the folders\n%q\nbut the tree has\n%q", listed, inside)
	}
}

// TestImportsBetweenFolders counts the pairs of folders of cluster in which the lower folder imports the upper one. The order of the folders
// is that of the table in ARCHITECTURE.md.
func TestImportsBetweenFolders(t *testing.T) {
	const most = 8
	var order []string
	for _, row := range architectureRows(t, "The folders of cluster") {
		order = append(order, row[1])
	}
	// The depth of a package outside cluster is -1.
	depthOf := func(pkg string) int {
		inner, _ := strings.CutPrefix(pkg, "cluster/")
		if inner == pkg {
			return -1
		}
		folder, _, _ := strings.Cut(inner, "/")
		return slices.Index(order, folder)
	}
	upwards := map[string]bool{}
	for pkg, allowed := range allowedImports {
		for imported := range strings.FieldsSeq(allowed) {
			from, to := depthOf(pkg), depthOf(imported)
			if to < 0 || to >= from {
				continue
			}
			upwards[order[from]+" imports "+order[to]] = true
			if order[to] == "admin" {
				t.Errorf("%s may import %s: move what it needs to cluster/operations", pkg, imported)
			}
		}
	}
	pairs := slices.Sorted(maps.Keys(upwards))
	t.Logf("upwards: %q", pairs)
	if len(pairs) > most {
		t.Errorf("%d imports run upwards, and at most %d may", len(pairs), most)
	}
}

// TestPartsAreListed checks that below the node only parts import a part, and that the table in ARCHITECTURE.md names each part together
// with the parts that it may import.
func TestPartsAreListed(t *testing.T) {
	listed := architecture(t, "The parts of a node")
	for pkg, allowed := range allowedImports {
		var uses []string
		for imported := range strings.FieldsSeq(allowed) {
			if _, isPart := listed[imported]; isPart {
				uses = append(uses, "`"+filepath.Base(imported)+"`")
			}
		}
		slices.Sort(uses)
		got, isPart := listed[pkg]
		switch takesOptions := strings.Contains(allowed, "cluster/internal/needs") && !strings.HasPrefix(pkg, "cluster/internal/"); {
		case isPart && got != strings.Join(uses, ", "), takesOptions && !isPart:
			t.Errorf("ARCHITECTURE.md must list the part %s as using %v", pkg, uses)
		case uses != nil && (!isPart && isBelowNode(pkg) || pkg == "cluster/admin/report"):
			t.Errorf("%s may import the parts %v", pkg, uses)
		}
	}
	for name := range listed {
		if _, ok := allowedImports[name]; !ok {
			t.Errorf("ARCHITECTURE.md lists the part %s, which does not exist", name)
		}
	}
}

// TestNodeOnlyAssembles keeps the parts of a node from growing back into the package node, around a struct that they all share.
func TestNodeOnlyAssembles(t *testing.T) {
	const most = 40
	files := parsePackage(t, "cluster/node")
	if len(files) > most {
		t.Errorf("the package node has %d files, at most %d are allowed: move a concern to a part", len(files), most)
	}
	for name, fields := range structsOf(files) {
		for _, f := range fields {
			if embedded := strings.TrimPrefix(types.ExprString(f.Type), "*"); f.Names == nil && (embedded == "core" || embedded == "Node") {
				t.Errorf("%s embeds %s, in place of naming what it needs", name, embedded)
			}
		}
	}
}

// TestPartsGetAllOptions finds a forgotten option, such as a flag, whose zero value needs.All cannot tell from a given one.
func TestPartsGetAllOptions(t *testing.T) {
	want := map[string]int{}
	for pkg, allowed := range allowedImports {
		if !strings.Contains(allowed, "cluster/internal/needs") {
			continue
		}
		for name, fields := range structsOf(parsePackage(t, pkg)) {
			if strings.HasSuffix(name, "Options") {
				want[filepath.Base(pkg)+"."+name] = (&ast.FieldList{List: fields}).NumFields()
			}
		}
	}
	for _, f := range parsePackage(t, "cluster/node") {
		for n := range ast.Preorder(f) {
			if given, ok := n.(*ast.CompositeLit); ok && given.Type != nil {
				if name := types.ExprString(given.Type); len(given.Elts) < want[name] {
					t.Errorf("the node sets %d of the %d fields of %s", len(given.Elts), want[name], name)
				}
			}
		}
	}
}

// parsePackage returns the files of a package that are not tests.
func parsePackage(t *testing.T, pkg string) (files []*ast.File) {
	names, _ := filepath.Glob(filepath.Join("..", "..", pkg, "*.go"))
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	if files == nil {
		t.Fatalf("the package %s has no files", pkg)
	}
	return files
}

// structsOf returns the fields of each named struct type.
func structsOf(files []*ast.File) map[string][]*ast.Field {
	all := map[string][]*ast.Field{}
	for _, f := range files {
		for n := range ast.Preorder(f) {
			if named, ok := n.(*ast.TypeSpec); ok {
				if s, ok := named.Type.(*ast.StructType); ok {
					all[named.Name.Name] = s.Fields.List
				}
			}
		}
	}
	return all
}
