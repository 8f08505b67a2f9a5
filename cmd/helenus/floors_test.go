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
// cql/backoff, cql/invariant, cql/lists, cql/persistent, cql/ram, cql/tuning and cql/wake. A package without a row here fails the
// test: give it its floor before its code.
var floors = map[string]string{
	"cql":                     "",
	"cql/backoff":             "",
	"cql/lists":               "",
	"cql/wake":                "",
	"cql/invariant":           "",
	"cql/tuning":              "",
	"cql/token":               "",
	"cql/textfile":            "",
	"cql/latency":             "",
	"cql/ram":                 "cql",
	"cql/persistent":          "",
	"cql/crew":                "",
	"cql/socket":              "",
	"cql/types":               "cql",
	"cql/lexicon":             "",
	"cql/schema":              "cql cql/lexicon cql/types",
	"cql/wire":                "cql cql/types",
	"cql/auth":                "cql cql/types",
	"cql/guardrail":           "cql cql/schema",
	"cql/client":              "cql cql/wire",
	"cmd/helenus/fql":         "cql cql/audit cql/client cql/types cql/wire",
	"cql/audit":               "cql cql/wire",
	"cql/certs":               "cql/textfile",
	"cql/server":              "cql cql/crew cql/socket cql/wire",
	"cql/session":             "cql cql/audit cql/guardrail cql/latency cql/schema cql/server cql/token cql/wire parser parser/ast planner planner/access planner/exec planner/function storage/request",
	"parser/ast":              "cql",
	"parser":                  "cql parser/ast",
	"planner/java/syntax":     "",
	"planner/java":            "cql cql/types planner/java/syntax",
	"planner/function":        "cql cql/schema cql/token cql/types planner/java planner/java/syntax storage/request",
	"planner":                 "cql cql/auth cql/guardrail cql/schema cql/token cql/types parser/ast planner/function storage/request storage/row",
	"planner/access":          "cql cql/auth cql/latency cql/schema cql/token cql/types parser parser/ast planner planner/exec",
	"planner/exec":            "cql cql/guardrail cql/latency cql/schema cql/token cql/types parser/ast planner planner/function storage/request storage/row",
	"storage/row":             "cql/schema cql/token cql/types",
	"storage/request":         "cql cql/schema cql/token cql/types storage/row",
	"storage/vfs":             "",
	"storage/format":          "storage/vfs",
	"storage/reserve":         "storage/vfs",
	"storage/commitlog":       "storage/format storage/vfs",
	"storage/prefetch":        "",
	"storage/interval":        "",
	"storage/slab":            "storage/prefetch",
	"storage/sampler":         "cql/schema",
	"storage/disks":           "storage/sstable storage/vfs",
	"storage/cdc":             "cql/schema cql/types storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/cache":           "storage/prefetch",
	"storage/sstable":         "cql/guardrail cql/schema cql/token cql/types storage/cache storage/prefetch storage/row storage/vfs",
	"storage/merge":           "cql/schema cql/token storage/row",
	"storage/rowcache":        "cql/schema cql/token storage/row",
	"storage/compaction":      "cql/guardrail cql/schema cql/token storage/merge storage/row storage/sstable storage/vfs",
	"storage/memtable":        "cql/schema cql/token cql/types storage/request storage/row storage/slab",
	"storage/materialized":    "cql cql/schema cql/token storage/request storage/row",
	"storage/index":           "cql/schema cql/token cql/types storage/request storage/row storage/slab",
	"storage/vector":          "storage/prefetch",
	"storage/attached":        "cql/schema cql/token cql/types storage/cache storage/index storage/request storage/row storage/slab storage/sstable storage/vector storage/vfs",
	"storage/answer":          "cql/schema cql/token storage/merge storage/request storage/row",
	"storage/background":      "storage/commitlog",
	"storage/manifest":        "cql/schema storage/commitlog storage/compaction storage/format storage/row storage/sstable storage/vfs",
	"storage/cputime":         "",
	"storage/folder":          "cql/schema storage/background storage/commitlog storage/format storage/manifest storage/sstable storage/vfs",
	"storage/table":           "cql/guardrail cql/latency cql/schema cql/token cql/types storage/attached storage/background storage/cache storage/commitlog storage/compaction storage/folder storage/index storage/interval storage/manifest storage/memtable storage/request storage/row storage/sstable storage/vfs",
	"storage/table/tabletest": "cql/schema cql/token cql/types storage/background storage/folder storage/manifest storage/request storage/row storage/table storage/vfs",
	"storage/arrivals":        "cql/schema cql/token storage/compaction storage/table storage/vfs",
	"storage/indexing":        "cql/schema cql/token storage/attached storage/background storage/compaction storage/request storage/row storage/sstable storage/table",
	"storage/reading":         "cql cql/guardrail cql/latency cql/schema cql/token storage/answer storage/attached storage/compaction storage/index storage/indexing storage/interval storage/manifest storage/merge storage/request storage/row storage/rowcache storage/sampler storage/sstable storage/table",
	"storage/transfer":        "cql/schema cql/token storage/background storage/commitlog storage/disks storage/folder storage/index storage/manifest storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/snapshot":        "cql/schema cql/token cql/types storage/background storage/commitlog storage/compaction storage/folder storage/manifest storage/memtable storage/merge storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/savedcache":      "cql/schema storage/cache storage/commitlog storage/folder storage/manifest storage/reading storage/request storage/row storage/rowcache storage/sstable storage/table storage/vfs",
	"storage/offline":         "cql/schema cql/types storage/compaction storage/folder storage/format storage/manifest storage/merge storage/row storage/snapshot storage/sstable storage/table storage/vfs",
	"storage/archive":         "cql/schema storage/background storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage":                 "cql cql/guardrail cql/schema cql/token storage/archive storage/arrivals storage/background storage/cache storage/cdc storage/commitlog storage/compaction storage/folder storage/format storage/index storage/indexing storage/manifest storage/materialized storage/memtable storage/merge storage/reading storage/request storage/row storage/sampler storage/savedcache storage/snapshot storage/sstable storage/table storage/transfer storage/vfs",
	"cluster/ring":            "cql cql/schema cql/token",
	"cluster/cable":           "",
	"cluster/linear":          "",
	"cluster/serial":          "",
	"cluster/spareport":       "",
	"cluster/gossip":          "cluster/messaging",
	"cluster/messaging":       "cql cql/socket cql/certs cql/latency",
	"cluster/metadata":        "cluster/loop cluster/messaging cluster/ring cql/schema cql/token storage/commitlog storage/format storage/vfs",
	"cluster/hint":            "cluster/messaging cql/schema storage/format storage/vfs",
	"cluster/clock":           "cluster/messaging cql/schema storage/vfs",
	"cluster/loop":            "cluster/messaging",
	"cluster/paxos":           "cql/schema",
	"cluster/simulator":       "cluster/messaging storage/vfs",
	"cluster/refill":          "cluster/coordinator cluster/ring cql/schema cql/token storage storage/request storage/vfs",
	"cluster/transaction":     "cluster/stuck cluster/coordinator cluster/messaging cluster/paxos cluster/refill cluster/ring cql cql/schema cql/token storage storage/answer storage/merge storage/request storage/row",
	"cluster/replica":         "cluster/stuck storage/cdc cluster/coordinator cluster/hint cluster/messaging cluster/paxos cluster/refill cluster/ring cluster/transaction cql cql/schema cql/token storage storage/answer storage/request storage/row storage/sstable storage/reading",
	"cluster/stuck":           "cql/schema storage/request",
	"cluster/coordinator":     "cluster/stuck cql cql/latency cql/schema cql/token cluster/messaging cluster/paxos cluster/ring storage/answer storage/merge storage/request storage/row",
	"cluster/upkeep":          "cluster/ring cql/schema cql/token",
	"cluster/stream":          "cql/schema cql/token storage storage/compaction storage/sstable storage/transfer",
	"cluster/mover":           "cluster/coordinator cluster/messaging cluster/metadata cluster/refill cluster/ring cluster/stream cql/schema cql/token storage storage/compaction storage/request storage/vfs",
	"cluster/system":          "cluster/admin cluster/gossip cluster/stream storage/attached storage/compaction cql cql/schema cql/token cql/types storage/request storage/row",
	"cluster/metrics":         "cluster/admin cluster/system cql/latency cql/schema storage/cdc storage/compaction storage/table",
	"cluster/admin":           "cql cql/audit cql/schema storage/cdc",
	"cluster/checkup":         "cluster/admin cluster/ring cluster/stuck cql cql/guardrail",
	"cluster/sampling":        "cluster/admin cql/schema storage/request storage/sampler",
	"cluster/tracing":         "cluster/coordinator cluster/messaging cql/schema cql/token cql/types storage/request storage/row",
	"cluster/tableevents":     "cluster/clock cluster/coordinator cluster/replica cluster/ring cluster/upkeep cql/schema cql/token storage storage/answer storage/request storage/row",
	"cluster": "cluster/stuck cluster/checkup cluster/clock cluster/metrics cluster/sampling cluster/tableevents cluster/tracing cql cql/crew cql/guardrail cql/latency cql/schema cql/token cql/types storage/cdc storage/disks storage/reserve storage/sampler " +
		"cluster/admin cluster/coordinator cluster/gossip cluster/hint cluster/loop cluster/messaging cluster/metadata cluster/mover cluster/refill cluster/replica cluster/ring cluster/stream cluster/system cluster/transaction cluster/upkeep " +
		"planner/exec " +
		"storage storage/answer storage/commitlog storage/compaction storage/format storage/request storage/row storage/sstable storage/vfs storage/archive storage/arrivals storage/folder storage/manifest storage/offline storage/snapshot storage/table storage/transfer",
	"cmd/helenus":           "cluster cluster/admin cluster/metadata cmd/helenus/backup cmd/helenus/bench cmd/helenus/config cmd/helenus/cqlsh cmd/helenus/faults cmd/helenus/fql cmd/helenus/instance cmd/helenus/loader cmd/helenus/localring cmd/helenus/management cmd/helenus/migration cmd/helenus/nodetool cmd/helenus/progressbar cql cql/auth cql/certs cql/client cql/schema cql/textfile cql/token cql/wire parser planner storage storage/disks storage/format storage/request storage/sstable storage/vfs storage/manifest storage/offline",
	"cmd/helenus/faults":    "storage/vfs",
	"cmd/helenus/instance":  "cluster cluster/admin cluster/cable cluster/checkup cluster/hint cluster/messaging cluster/metadata cluster/metrics cluster/stream cluster/system cmd/helenus/config cmd/helenus/console cmd/helenus/migration cql cql/audit cql/auth cql/certs cql/guardrail cql/latency cql/schema cql/server cql/session cql/textfile cql/token cql/wire planner/access planner/exec planner/function storage storage/cdc storage/format storage/vfs storage/reading storage/savedcache storage/sstable",
	".":                     "cmd/helenus/config cmd/helenus/instance storage/vfs",
	"helenustest":           "cmd/helenus/config cmd/helenus/instance cmd/helenus/localring",
	"cmd/helenus/localring": "cluster/cable cmd/helenus/config cmd/helenus/instance storage/vfs",
	"cmd/helenus/console":   "cluster/admin cluster/metrics cmd/helenus/cqlsh/complete cmd/helenus/cqlsh/remote cmd/helenus/cqlsh/script cql cql/client cql/session cql/types cql/wire",
	"cmd/helenus/config":    "cql cql/audit cql/auth cql/guardrail cql/schema cql/textfile",
	"cmd/helenus/nodetool":  "cluster/admin cmd/helenus/progressbar cql cql/audit cql/certs cql/guardrail cql/textfile cql/types",
	"cmd/helenus/backup":    "cluster cluster/admin cluster/ring cluster/system cmd/helenus/nodetool cmd/helenus/progressbar cql/schema cql/token storage/merge storage/row storage/sstable storage/vfs storage/folder",
	"cmd/helenus/loader":    "cql cql/client cql/schema cql/types cql/wire storage/merge storage/request storage/row storage/sstable",
	"cmd/helenus/bench":     "cql cql/types cql/wire",

	"cmd/helenus/management":     "cluster cluster/admin cluster/ring cql cql/certs storage/vfs",
	"cmd/helenus/migration":      "cluster cluster/admin cluster/metadata cluster/ring cmd/helenus/origin cql cql/schema cql/token cql/types parser planner planner/exec storage/merge storage/request storage/row storage/vfs",
	"cmd/helenus/origin":         "cluster/admin cluster/ring cql cql/schema cql/socket cql/token cql/types planner planner/exec storage/request storage/row",
	"cmd/helenus/progressbar":    "",
	"cmd/helenus/cqlsh":          "cmd/helenus/cqlsh/complete cmd/helenus/cqlsh/csvcopy cmd/helenus/cqlsh/display cmd/helenus/cqlsh/remote cmd/helenus/cqlsh/script cql cql/certs cql/client cql/textfile cql/types cql/wire",
	"cmd/helenus/cqlsh/complete": "cmd/helenus/cqlsh/remote cmd/helenus/cqlsh/script cql cql/types parser",
	"cmd/helenus/cqlsh/csvcopy":  "cmd/helenus/cqlsh/display cmd/helenus/cqlsh/remote cmd/helenus/cqlsh/script cql cql/client cql/textfile cql/types cql/wire",
	"cmd/helenus/cqlsh/remote":   "cmd/helenus/cqlsh/display cql cql/client cql/types cql/wire",
	"cmd/helenus/cqlsh/display":  "cql/types",
	"cmd/helenus/cqlsh/script":   "cql cql/textfile",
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
			if ok && !slices.Contains(strings.Fields(allowed+" cql/backoff cql/invariant cql/lists cql/wake cql/persistent cql/ram cql/tuning"), ours) {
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
	order, parents := []string{"."}, []string{}
	for _, line := range strings.Split(list, "\n")[1:] {
		depth := (len(line)-len(strings.TrimLeft(line, " ")))/2 - 2
		parents = append(parents[:depth], strings.Fields(line)[0])
		order = append(order, strings.Join(parents, "/"))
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
