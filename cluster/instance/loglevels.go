package instance

import (
	"fmt"
	"log/slog"
	"maps"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

// The levels that slog has no names for.
const (
	levelTrace = slog.LevelDebug - 4
	levelOff   = slog.LevelError + 4
)

// levelNames maps the level names that nodetool setlogginglevel accepts to slog levels. An unknown name means DEBUG, as in Cassandra.
var levelNames = map[string]slog.Level{
	"ALL": levelTrace, "TRACE": levelTrace, "DEBUG": slog.LevelDebug, "INFO": slog.LevelInfo, "WARN": slog.LevelWarn, "ERROR": slog.LevelError,
	"OFF": levelOff,
}

// rootLogger names the logger whose level is the default.
const rootLogger = "ROOT"

// logLevels holds the default log level, and the levels that override it for parts of the server. The parts are named after Cassandra's
// packages.
type logLevels struct {
	least atomic.Int64 // the lowest level of any logger; records below it are not built

	mu    sync.RWMutex // guards the rest
	names map[string]string
}

func newLogLevels() *logLevels {
	l := &logLevels{}
	l.reset()
	return l
}

func (l *logLevels) reset() {
	l.names = map[string]string{rootLogger: "INFO"}
	l.least.Store(int64(slog.LevelInfo))
}

// This method returns the level of each logger for which a level is set, keyed by the logger's name.
func (l *logLevels) all() map[string]string {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return maps.Clone(l.names)
}

// maxLoggers is the maximum number of loggers for which a level can be set.
const maxLoggers = 1000

// This method sets the level of a logger. An empty logger name resets all loggers to the default level.
func (l *logLevels) set(logger, level string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if logger == "" {
		l.reset()
		return nil
	}
	if _, ok := levelNames[level]; !ok {
		level = "DEBUG"
	}
	if _, known := l.names[logger]; !known && len(l.names) >= maxLoggers {
		return fmt.Errorf("%d loggers have a level already: reset them by setlogginglevel without arguments", maxLoggers)
	}
	l.names[logger] = level
	least := levelOff
	for _, name := range l.names {
		least = min(least, levelNames[name])
	}
	l.least.Store(int64(least))
	return nil
}

// cassandraPackages maps Helenus packages to the Cassandra package names that operators use.
var cassandraPackages = map[string]string{
	"cluster/node": "service", "cluster/admin/report": "service", "cluster/antientropy/hint/hintpart": "service",
	"cluster/antientropy/refill/refillpart": "service", "cluster/antientropy/repair/repairpart": "service",
	"cluster/feed/feedpart":     "service",
	"cluster/topology/founding": "service", "cluster/tables/schemachange": "service", "cluster/peers/clock/clockpart": "service",
	"cluster/peers/gossip/gossippart": "service", "cluster/peers/health/healthpart": "service", "cluster/requests/clients": "service",
	"cluster/requests/coordinator": "service", "cluster/requests/paxos/ballots": "service", "cluster/requests/proxy": "service",
	"cluster/requests/replica": "service", "cluster/requests/transaction/transactionpart": "service", "cluster/tables/rewind": "service",
	"cluster/tables/tableops": "service", "cluster/tables/truncation": "service", "cluster/tables/viewbuild": "service",
	"cluster/topology/membership": "service",
	"cluster/admin":               "tools", "cluster/peers/gossip": "gms", "cluster/antientropy/hint": "hints",
	"cluster/messaging": "net", "cluster/metadata": "schema", "cluster/ring": "locator", "cql/auth": "auth",
	"cql/server": "transport", "planner/session": "cql3", "planner/exec": "cql3", "storage": "db", "storage/commitlog": "db.commitlog",
	"storage/compaction": "db.compaction", "storage/index/legacy": "index", "storage/sstable": "io.sstable",
	"storage/archive": "db", "storage/internal/background": "db", "storage/folder": "db", "storage/index/sai/build": "db", "storage/manifest": "db",
	"storage/counterid": "db", "storage/logfolder": "db.commitlog", "storage/offline": "db", "storage/stall": "db", "storage/undo": "db",
	"storage/notice": "db", "storage/reading": "db", "storage/savedcache": "db", "storage/snapshot": "db", "storage/table": "db", "storage/transfer": "db",
}

const (
	ourPackages      = "github.com/helenusdb/helenus/"
	cassandraPackage = "org.apache.cassandra"
)

// This method reports whether a record with the given level should be logged. The program counter pc identifies the code that created the
// record.
func (l *logLevels) allows(level slog.Level, pc uintptr) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	name, logger := l.names[rootLogger], ""
	if len(l.names) > 1 {
		logger = loggerOf(pc)
	}
	for logger != "" {
		if set, ok := l.names[logger]; ok {
			name = set
			break
		}
		logger = logger[:max(strings.LastIndexByte(logger, '.'), 0)]
	}
	return level >= levelNames[name]
}

// loggerOf returns the Cassandra package name for the code at pc.
func loggerOf(pc uintptr) string {
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	path, ok := strings.CutPrefix(frame.Function, ourPackages)
	if !ok {
		return cassandraPackage
	}
	slash := strings.LastIndexByte(path, '/') + 1
	name, _, _ := strings.Cut(path[slash:], ".")
	if p := cassandraPackages[path[:slash]+name]; p != "" {
		return cassandraPackage + "." + p
	}
	return cassandraPackage
}
