package main

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/helenusdb/helenus"

// floors lists, for each package, what it may import of ours (ARCHITECTURE.md shows the picture). Everyone may import
// cql/backoff, cql/invariant, cql/lists, cql/percore, cql/persistent, cql/ram, cql/tuning, cql/wake, internal/dialer and
// internal/longlock. A package without a row here fails the test: give it its floor before its code.
var floors = map[string]string{
	".": "cluster/admin cluster/instance cluster/instance/config storage/vfs cluster/instance/keysource",

	"internal/harness/site": "cluster/admin cluster/instance cluster/instance/config cluster/localring cluster/spareport cmd/helenus/nodetool " +
		"cql/client internal/harness",

	"helenustest": "cluster/instance cluster/instance/config cluster/localring",

	"cmd/helenus": "cluster cluster/admin cluster/foreign cluster/instance cluster/instance/config cluster/localring cluster/metadata " +
		"cluster/migration cmd/helenus/fql cmd/helenus/internal/backup cmd/helenus/internal/cqlsh cmd/helenus/internal/loader " +
		"cmd/helenus/internal/management cmd/helenus/internal/progressbar cmd/helenus/nodetool cql cql/auth cql/bench cql/certs " +
		"cql/client cql/schema cql/textfile cql/token cql/wire storage storage/disks storage/faults storage/format " +
		"storage/manifest storage/offline storage/request storage/sstable storage/vfs " +
		"cluster/instance/keysource cluster/instance/secret cql/audit storage/crypt cmd/helenus/internal/kafka",
	"cmd/helenus/internal/kafka":      "cluster/feed cluster/feed/envelope cluster/instance/sinks cql/token",
	"cmd/helenus/internal/management": "cluster cluster/admin cluster/ring cql cql/certs storage/vfs",
	"cmd/helenus/internal/cqlsh": "cmd/helenus/internal/cqlsh/csvcopy cql cql/certs cql/client cql/client/display cql/client/remote cql/client/script " +
		"cql/textfile cql/types cql/wire parser/complete",
	"cmd/helenus/internal/cqlsh/csvcopy": "cql cql/client cql/client/display cql/client/remote cql/client/script cql/types cql/wire",
	"cmd/helenus/fql":                    "cql cql/audit cql/client cql/types cql/wire",
	"cmd/helenus/internal/loader":        "cql cql/client cql/schema cql/types cql/wire storage/merge storage/request storage/row storage/sstable",
	"cmd/helenus/internal/backup": "cluster cluster/admin cluster/foreign cluster/ring cluster/system cmd/helenus/internal/progressbar cmd/helenus/nodetool " +
		"cql/schema cql/token storage/folder storage/merge storage/row storage/sstable storage/vfs storage/crypt",
	"cmd/helenus/nodetool":             "cluster/admin cmd/helenus/internal/progressbar cql cql/audit cql/certs cql/guardrail cql/textfile cql/types",
	"cmd/helenus/internal/progressbar": "",

	"cluster/localring": "cluster/faultnet cluster/instance cluster/instance/config storage/vfs",
	"cluster/instance": "cluster cluster/admin cluster/checkup cluster/faultnet cluster/hint cluster/instance/config cluster/instance/console " +
		"cluster/internal/seeds cluster/messaging cluster/metadata cluster/metrics cluster/migration cluster/stream cluster/system cql/audit cql/auth " +
		"cql/certs cql/guardrail cql/latency cql/schema cql/server cql/textfile cql/token cql/wire planner/access planner/exec " +
		"planner/function planner/session storage storage/cdc storage/format storage/reading storage/savedcache storage/sstable " +
		"storage/vfs cluster/instance/keysource cluster/instance/secret cql/private storage/crypt cluster/feed cluster/instance/sinks",
	"cluster/instance/console": "cluster/admin cluster/metrics cql cql/client cql/client/remote cql/client/script cql/types cql/wire parser/complete " +
		"planner/session",
	"cluster/instance/config": "cluster cql cql/audit cql/auth cql/guardrail cql/schema cql/textfile storage storage/commitlog " +
		"cluster/instance/keysource cluster/instance/sinks",
	"cluster/instance/sinks": "cluster/feed cluster/feed/envelope cluster/instance/secret cql/certs",
	"cluster/migration": "cluster cluster/admin cluster/foreign cluster/internal/origin cluster/metadata cluster/ring cql cql/schema cql/token " +
		"cql/types parser planner planner/exec storage/merge storage/request storage/row storage/vfs",
	"cluster/internal/origin": "cluster/admin cluster/ring cql cql/schema cql/socket cql/token cql/types planner planner/exec storage/request " +
		"storage/row",
	"cluster": "cluster/admin cluster/checkup cluster/foreign cluster/hint cluster/internal/autorepair cluster/internal/clock " +
		"cluster/internal/coordinator cluster/internal/gossip cluster/internal/loop cluster/internal/mover " +
		"cluster/internal/refill cluster/internal/replica cluster/internal/sampling cluster/internal/stuck " +
		"cluster/internal/tableevents cluster/internal/tracing cluster/internal/transaction cluster/messaging cluster/metadata " +
		"cluster/metrics cluster/ring cluster/stream cluster/system cql cql/guardrail cql/latency cql/schema cql/token cql/types " +
		"cql/workers planner/exec storage storage/archive storage/arrivals storage/cdc storage/compaction storage/disks " +
		"storage/folder storage/format storage/manifest storage/request storage/reserve storage/row storage/sampler " +
		"storage/snapshot storage/sstable storage/table storage/transfer storage/vfs cluster/internal/atrest storage/crypt " +
		"cluster/feed storage/notice",
	"cluster/feed": "cluster/admin cluster/feed/envelope cluster/internal/coordinator cluster/messaging cluster/metadata cluster/ring cql cql/private " +
		"cql/schema cql/types storage/answer storage/merge storage/notice storage/request storage/row",
	"cluster/feed/envelope": "cql/schema cql/types storage/request storage/row",
	"cluster/foreign": "cluster/ring cluster/system cql/schema cql/token cql/types storage/commitlog storage/folder storage/offline " +
		"storage/sstable storage/transfer storage/vfs",
	"cluster/instance/keysource": "cluster/instance/secret cql/certs storage/crypt",
	"cluster/instance/secret":    "cql/textfile",
	"cluster/internal/atrest":    "cluster/admin storage/crypt storage/disks storage/vfs",
	"cluster/checkup":            "cluster/admin cluster/internal/stuck cluster/ring cql cql/guardrail",
	"cluster/internal/sampling":  "cluster/admin cql/schema storage/request storage/sampler cql/private",
	"cluster/internal/tracing":   "cluster/internal/coordinator cluster/messaging cql/schema cql/token cql/types storage/request storage/row",
	"cluster/internal/tableevents": "cluster/internal/autorepair cluster/internal/clock cluster/internal/coordinator cluster/internal/replica cluster/ring " +
		"cql/schema cql/token storage storage/answer storage/request storage/row",
	"cluster/internal/autorepair": "cluster/ring cql/schema cql/token",
	"cluster/internal/mover": "cluster/internal/coordinator cluster/internal/refill cluster/messaging cluster/metadata cluster/ring cluster/stream " +
		"cql/schema cql/token storage storage/vfs",
	"cluster/internal/replica": "cluster/hint cluster/internal/coordinator cluster/internal/paxos cluster/internal/refill cluster/internal/stuck " +
		"cluster/internal/transaction cluster/messaging cluster/ring cql cql/schema cql/token storage storage/answer storage/cdc " +
		"storage/reading storage/request storage/row storage/sstable",
	"cluster/internal/transaction": "cluster/internal/coordinator cluster/internal/paxos cluster/internal/refill cluster/internal/stuck cluster/messaging " +
		"cluster/ring cql cql/schema cql/token storage storage/answer storage/merge storage/request storage/row",
	"cluster/internal/refill": "cluster/internal/coordinator cluster/ring cql/schema cql/token storage storage/request storage/vfs",
	"cluster/internal/clock":  "cluster/messaging cql/schema storage/vfs",
	"cluster/hint":            "cluster/messaging cql/schema storage/format storage/vfs",
	"cluster/internal/coordinator": "cluster/internal/paxos cluster/internal/stuck cluster/messaging cluster/ring cql cql/latency cql/schema cql/token " +
		"storage/answer storage/merge storage/request storage/row",
	"cluster/internal/stuck": "cql/schema storage/request cql/private",
	"cluster/metrics":        "cluster/admin cql/latency cql/schema storage/table",
	"cluster/system": "cluster/admin cluster/internal/gossip cluster/stream cql cql/schema cql/token cql/types storage/attached " +
		"storage/compaction storage/request storage/row",
	"cluster/admin":              "cql cql/audit cql/schema storage/cdc",
	"cluster/stream":             "cql/schema cql/token storage storage/compaction storage/sstable storage/transfer",
	"cluster/metadata":           "cluster/internal/loop cluster/messaging cluster/ring cql/schema cql/token storage/commitlog storage/format storage/vfs",
	"cluster/internal/loop":      "cluster/messaging",
	"cluster/internal/simulator": "internal/harness cluster/messaging storage/vfs",
	"cluster/internal/seeds":     "",
	"cluster/linear":             "",
	"cluster/serial":             "",
	"cluster/internal/gossip":    "cluster/messaging",
	"cluster/messaging":          "cql cql/certs cql/latency cql/socket cql/workers",
	"cluster/faultnet":           "",
	"cluster/spareport":          "",
	"cluster/internal/paxos":     "cql/schema",
	"cluster/ring":               "cql cql/schema cql/token",

	"planner/session": "cql cql/audit cql/guardrail cql/latency cql/schema cql/server cql/token cql/wire parser parser/ast planner " +
		"planner/access planner/exec planner/function storage/request cql/private",
	"planner/access":               "cql cql/auth cql/latency cql/schema cql/token cql/types parser parser/ast planner planner/exec",
	"planner/exec":                 "cql cql/guardrail cql/latency cql/schema cql/token cql/types planner planner/function storage/request storage/row",
	"planner":                      "cql cql/auth cql/guardrail cql/schema cql/token cql/types parser/ast planner/function storage/request storage/row",
	"planner/function":             "cql cql/schema cql/types planner/internal/java planner/internal/java/syntax",
	"planner/internal/java":        "cql cql/types planner/internal/java/syntax",
	"planner/internal/java/syntax": "",

	"parser/complete": "cql cql/client/remote cql/client/script cql/types parser",
	"parser":          "cql parser/ast",
	"parser/ast":      "cql",

	"storage/faults": "storage/vfs",
	"storage": "cql cql/guardrail cql/schema cql/token storage/archive storage/arrivals storage/cdc storage/commitlog storage/compaction " +
		"storage/folder storage/format storage/internal/background storage/internal/cache storage/internal/index " +
		"storage/internal/indexing storage/internal/materialized storage/internal/memtable storage/manifest storage/merge " +
		"storage/reading storage/request storage/row storage/sampler storage/savedcache storage/snapshot storage/sstable " +
		"storage/table storage/transfer storage/vfs storage/notice",
	"storage/transfer": "cql/schema cql/token storage/commitlog storage/disks storage/folder storage/internal/background storage/manifest " +
		"storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/offline": "cql/schema cql/types storage/compaction storage/folder storage/format storage/manifest storage/merge storage/row " +
		"storage/snapshot storage/sstable storage/table storage/vfs",
	"storage/snapshot": "cql/schema cql/token cql/types storage/commitlog storage/compaction storage/folder storage/internal/background " +
		"storage/internal/memtable storage/manifest storage/merge storage/request storage/row storage/sstable storage/table " +
		"storage/vfs",
	"storage/savedcache": "cql/schema storage/commitlog storage/folder storage/internal/cache storage/internal/rowcache storage/manifest " +
		"storage/reading storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/archive": "cql/schema storage/commitlog storage/format storage/internal/background storage/notice storage/request storage/row storage/vfs",
	"storage/reading": "cql cql/guardrail cql/latency cql/schema cql/token storage/answer storage/attached storage/compaction " +
		"storage/internal/index storage/internal/indexing storage/internal/interval storage/internal/rowcache storage/manifest " +
		"storage/merge storage/request storage/row storage/sampler storage/sstable storage/table cql/private",
	"storage/arrivals": "cql/schema cql/token storage/compaction storage/table storage/vfs",
	"storage/internal/indexing": "cql/schema cql/token storage/attached storage/compaction storage/internal/background storage/request storage/row " +
		"storage/sstable storage/table",
	"storage/internal/tabletest": "cql/schema cql/token cql/types storage/folder storage/internal/background storage/manifest storage/request storage/row " +
		"storage/table storage/vfs",
	"storage/table": "cql/guardrail cql/latency cql/schema cql/token cql/types storage/attached storage/commitlog storage/compaction " +
		"storage/folder storage/internal/background storage/internal/cache storage/internal/index storage/internal/interval " +
		"storage/internal/memtable storage/manifest storage/request storage/row storage/sstable storage/vfs",
	"storage/folder":              "cql/schema storage/commitlog storage/format storage/internal/background storage/manifest storage/sstable storage/vfs",
	"storage/manifest":            "cql/schema storage/commitlog storage/compaction storage/format storage/row storage/sstable storage/vfs",
	"storage/internal/background": "storage/commitlog",
	"storage/compaction":          "cql/guardrail cql/schema cql/token storage/merge storage/row storage/sstable storage/vfs",
	"storage/attached": "cql/schema cql/token cql/types storage/internal/cache storage/internal/index storage/internal/slab storage/request " +
		"storage/row storage/sstable storage/vector storage/vfs",
	"storage/vector":                "storage/internal/prefetch",
	"storage/internal/index":        "cql/schema cql/token cql/types storage/internal/slab storage/request storage/row",
	"storage/internal/materialized": "cql cql/schema cql/token storage/request storage/row",
	"storage/internal/rowcache":     "cql/schema cql/token storage/row",
	"storage/cdc":                   "cql/schema cql/types storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/notice":                "cql/schema storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/disks":                 "storage/sstable storage/vfs",
	"storage/crypt":                 "storage/vfs",
	"storage/reserve":               "storage/vfs",
	"storage/sampler":               "cql/schema",
	"storage/answer":                "cql/schema cql/token storage/merge storage/request storage/row",
	"storage/merge":                 "cql/schema cql/token storage/row",
	"storage/internal/memtable":     "cql/schema cql/token cql/types storage/internal/slab storage/request storage/row",
	"storage/sstable": "cql/guardrail cql/schema cql/token cql/types storage/internal/cache storage/internal/prefetch storage/row storage/vfs " +
		"storage/crypt",
	"storage/internal/cache":    "storage/internal/prefetch",
	"storage/internal/interval": "",
	"storage/internal/slab":     "storage/internal/prefetch",
	"storage/cputime":           "",
	"storage/internal/prefetch": "",
	"storage/commitlog":         "storage/format storage/vfs",
	"storage/format":            "storage/vfs",
	"storage/vfs":               "",
	"storage/request":           "cql cql/schema cql/token cql/types storage/row",
	"storage/row":               "cql/schema cql/token cql/types",

	"cql/bench":            "cql cql/types cql/wire",
	"cql/client/remote":    "cql cql/client cql/client/display cql/types cql/wire",
	"cql/client/display":   "cql/types",
	"cql/client/script":    "cql cql/textfile",
	"cql/server":           "cql cql/socket cql/wire cql/workers",
	"cql/audit":            "cql cql/wire",
	"cql/client":           "cql cql/wire",
	"cql/wire":             "cql cql/types",
	"cql/auth":             "cql cql/types",
	"cql/certs":            "cql/textfile",
	"cql/guardrail":        "cql cql/schema cql/private",
	"cql/schema":           "cql cql/internal/lexicon cql/types",
	"cql/internal/lexicon": "",
	"cql/types":            "cql",
	"cql/ram":              "cql",
	"cql/private":          "",
	"cql/latency":          "",
	"cql/socket":           "",
	"cql/percore":          "",
	"cql/persistent":       "",
	"cql/workers":          "",
	"cql/token":            "",
	"cql/backoff":          "",
	"cql/lists":            "",
	"cql/wake":             "",
	"cql/tuning":           "",
	"cql/invariant":        "",
	"cql/textfile":         "",
	"cql":                  "",

	"internal/harness":  "internal/memnet",
	"internal/memnet":   "",
	"internal/dialer":   "",
	"internal/longlock": "",
}

// TestFloors checks that packages import only downward. It walks the tree in this process: a test that asked the go command
// would be cached and stay green when an import is added.
func TestFloors(t *testing.T) {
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
			if name := d.Name(); rel != "." && (strings.HasPrefix(name, ".") || name == "testdata" || name == "node_modules") || rel == "integration" {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		pkg := filepath.ToSlash(filepath.Dir(rel))
		allowed, ok := floors[pkg]
		if !ok {
			if !seen[pkg] {
				t.Errorf("package %s has no floor: add it to the table and to ARCHITECTURE.md", pkg)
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
			if ok && !slices.Contains(strings.Fields(allowed+" cql/backoff cql/invariant cql/lists cql/wake cql/percore cql/persistent cql/ram cql/tuning internal/dialer internal/longlock"), ours) {
				t.Errorf("%s imports %s, which is not on a floor below %s", rel, ours, pkg)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestFloorsInArchitecture checks that the list in ARCHITECTURE.md has each package, above all that it may import.
func TestFloorsInArchitecture(t *testing.T) {
	page, err := os.ReadFile("../../ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(page), "\n    helenus ")
	list, _, _ = strings.Cut(list, "\n\n")
	order := []string{"."}
	for _, line := range strings.Split(list, "\n")[1:] {
		order = append(order, strings.Fields(line)[0])
	}
	for pkg, allowed := range floors {
		at := slices.Index(order, pkg)
		if at < 0 {
			t.Errorf("%s is not listed", pkg)
		}
		for below := range strings.FieldsSeq(allowed) {
			if slices.Index(order, below) < at {
				t.Errorf("%s stands above %s, which imports it", below, pkg)
			}
		}
	}
}

// TestNoCircleOfTopFolders checks that each top folder imports only the top folders below it. Only the harness for assembled
// nodes, which tests alone import, stands above cmd.
func TestNoCircleOfTopFolders(t *testing.T) {
	order := []string{"internal/harness/site", "cmd", ".", "helenustest", "cluster", "planner", "parser", "storage", "cql", "internal"}
	floorOf := func(pkg string) int {
		if at := slices.Index(order, pkg); at >= 0 {
			return at
		}
		top, _, _ := strings.Cut(pkg, "/")
		return slices.Index(order, top)
	}
	for pkg, allowed := range floors {
		for imported := range strings.FieldsSeq(allowed) {
			if floorOf(pkg) < 0 || floorOf(imported) < floorOf(pkg) {
				t.Errorf("%s may import %s, whose top folder is not below its own", pkg, imported)
			}
		}
	}
}
