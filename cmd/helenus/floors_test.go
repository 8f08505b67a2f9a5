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
	"cql":                           "",
	"cql/backoff":                   "",
	"cql/lists":                     "",
	"cql/wake":                      "",
	"cql/invariant":                 "",
	"cql/tuning":                    "",
	"cql/token":                     "",
	"cql/textfile":                  "",
	"cql/latency":                   "",
	"cql/ram":                       "cql",
	"cql/persistent":                "",
	"cql/workers":                   "",
	"cql/socket":                    "",
	"cql/types":                     "cql",
	"cql/internal/lexicon":          "",
	"cql/schema":                    "cql cql/internal/lexicon cql/types",
	"cql/wire":                      "cql cql/types",
	"cql/auth":                      "cql cql/types",
	"cql/guardrail":                 "cql cql/schema",
	"cql/client":                    "cql cql/wire",
	"cmd/helenus/fql":               "cql cql/audit cql/client cql/types cql/wire",
	"cql/audit":                     "cql cql/wire",
	"cql/certs":                     "cql/textfile",
	"cql/server":                    "cql cql/workers cql/socket cql/wire",
	"planner/session":               "cql cql/audit cql/guardrail cql/latency cql/schema cql/server cql/token cql/wire parser parser/ast planner planner/access planner/exec planner/function storage/request",
	"parser/ast":                    "cql",
	"parser":                        "cql parser/ast",
	"planner/internal/java/syntax":  "",
	"planner/internal/java":         "cql cql/types planner/internal/java/syntax",
	"planner/function":              "cql cql/schema cql/token cql/types planner/internal/java planner/internal/java/syntax storage/request",
	"planner":                       "cql cql/auth cql/guardrail cql/schema cql/token cql/types parser/ast planner/function storage/request storage/row",
	"planner/access":                "cql cql/auth cql/latency cql/schema cql/token cql/types parser parser/ast planner planner/exec",
	"planner/exec":                  "cql cql/guardrail cql/latency cql/schema cql/token cql/types parser/ast planner planner/function storage/request storage/row",
	"storage/row":                   "cql/schema cql/token cql/types",
	"storage/request":               "cql cql/schema cql/token cql/types storage/row",
	"storage/vfs":                   "",
	"storage/format":                "storage/vfs",
	"storage/reserve":               "storage/vfs",
	"storage/commitlog":             "storage/format storage/vfs",
	"storage/internal/prefetch":     "",
	"storage/internal/interval":     "",
	"storage/internal/slab":         "storage/internal/prefetch",
	"storage/sampler":               "cql/schema",
	"storage/disks":                 "storage/sstable storage/vfs",
	"storage/cdc":                   "cql/schema cql/types storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage/internal/cache":        "storage/internal/prefetch",
	"storage/sstable":               "cql/guardrail cql/schema cql/token cql/types storage/internal/cache storage/internal/prefetch storage/row storage/vfs",
	"storage/merge":                 "cql/schema cql/token storage/row",
	"storage/internal/rowcache":     "cql/schema cql/token storage/row",
	"storage/compaction":            "cql/guardrail cql/schema cql/token storage/merge storage/row storage/sstable storage/vfs",
	"storage/internal/memtable":     "cql/schema cql/token cql/types storage/request storage/row storage/internal/slab",
	"storage/internal/materialized": "cql cql/schema cql/token storage/request storage/row",
	"storage/internal/index":        "cql/schema cql/token cql/types storage/request storage/row storage/internal/slab",
	"storage/vector":                "storage/internal/prefetch",
	"storage/attached":              "cql/schema cql/token cql/types storage/internal/cache storage/internal/index storage/request storage/row storage/internal/slab storage/sstable storage/vector storage/vfs",
	"storage/answer":                "cql/schema cql/token storage/merge storage/request storage/row",
	"storage/internal/background":   "storage/commitlog",
	"storage/manifest":              "cql/schema storage/commitlog storage/compaction storage/format storage/row storage/sstable storage/vfs",
	"storage/cputime":               "",
	"storage/folder":                "cql/schema storage/internal/background storage/commitlog storage/format storage/manifest storage/sstable storage/vfs",
	"storage/table":                 "cql/guardrail cql/latency cql/schema cql/token cql/types storage/attached storage/internal/background storage/internal/cache storage/commitlog storage/compaction storage/folder storage/internal/index storage/internal/interval storage/manifest storage/internal/memtable storage/request storage/row storage/sstable storage/vfs",
	"storage/internal/tabletest":    "cql/schema cql/token cql/types storage/internal/background storage/folder storage/manifest storage/request storage/row storage/table storage/vfs",
	"storage/arrivals":              "cql/schema cql/token storage/compaction storage/table storage/vfs",
	"storage/internal/indexing":     "cql/schema cql/token storage/attached storage/internal/background storage/compaction storage/request storage/row storage/sstable storage/table",
	"storage/reading":               "cql cql/guardrail cql/latency cql/schema cql/token storage/answer storage/attached storage/compaction storage/internal/index storage/internal/indexing storage/internal/interval storage/manifest storage/merge storage/request storage/row storage/internal/rowcache storage/sampler storage/sstable storage/table",
	"storage/transfer":              "cql/schema cql/token storage/internal/background storage/commitlog storage/disks storage/folder storage/internal/index storage/manifest storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/snapshot":              "cql/schema cql/token cql/types storage/internal/background storage/commitlog storage/compaction storage/folder storage/manifest storage/internal/memtable storage/merge storage/request storage/row storage/sstable storage/table storage/vfs",
	"storage/savedcache":            "cql/schema storage/internal/cache storage/commitlog storage/folder storage/manifest storage/reading storage/request storage/row storage/internal/rowcache storage/sstable storage/table storage/vfs",
	"storage/offline":               "cql/schema cql/types storage/compaction storage/folder storage/format storage/manifest storage/merge storage/row storage/snapshot storage/sstable storage/table storage/vfs",
	"storage/archive":               "cql/schema storage/internal/background storage/commitlog storage/format storage/request storage/row storage/vfs",
	"storage":                       "cql cql/guardrail cql/schema cql/token storage/archive storage/arrivals storage/internal/background storage/internal/cache storage/cdc storage/commitlog storage/compaction storage/folder storage/format storage/internal/index storage/internal/indexing storage/manifest storage/internal/materialized storage/internal/memtable storage/merge storage/reading storage/request storage/row storage/sampler storage/savedcache storage/snapshot storage/sstable storage/table storage/transfer storage/vfs",
	"cluster/ring":                  "cql cql/schema cql/token",
	"cluster/faultnet":              "",
	"cluster/linear":                "",
	"cluster/serial":                "",
	"cluster/spareport":             "",
	"cluster/internal/gossip":       "cluster/messaging",
	"cluster/messaging":             "cql cql/socket cql/certs cql/latency",
	"cluster/metadata":              "cluster/internal/loop cluster/messaging cluster/ring cql/schema cql/token storage/commitlog storage/format storage/vfs",
	"cluster/hint":                  "cluster/messaging cql/schema storage/format storage/vfs",
	"cluster/internal/clock":        "cluster/messaging cql/schema storage/vfs",
	"cluster/internal/loop":         "cluster/messaging",
	"cluster/internal/paxos":        "cql/schema",
	"cluster/internal/simulator":    "cluster/messaging storage/vfs",
	"cluster/internal/refill":       "cluster/internal/coordinator cluster/ring cql/schema cql/token storage storage/request storage/vfs",
	"cluster/internal/transaction":  "cluster/internal/stuck cluster/internal/coordinator cluster/messaging cluster/internal/paxos cluster/internal/refill cluster/ring cql cql/schema cql/token storage storage/answer storage/merge storage/request storage/row",
	"cluster/internal/replica":      "cluster/internal/stuck storage/cdc cluster/internal/coordinator cluster/hint cluster/messaging cluster/internal/paxos cluster/internal/refill cluster/ring cluster/internal/transaction cql cql/schema cql/token storage storage/answer storage/request storage/row storage/sstable storage/reading",
	"cluster/internal/stuck":        "cql/schema storage/request",
	"cluster/internal/coordinator":  "cluster/internal/stuck cql cql/latency cql/schema cql/token cluster/messaging cluster/internal/paxos cluster/ring storage/answer storage/merge storage/request storage/row",
	"cluster/internal/autorepair":   "cluster/ring cql/schema cql/token",
	"cluster/stream":                "cql/schema cql/token storage storage/compaction storage/sstable storage/transfer",
	"cluster/internal/mover":        "cluster/internal/coordinator cluster/messaging cluster/metadata cluster/internal/refill cluster/ring cluster/stream cql/schema cql/token storage storage/compaction storage/request storage/vfs",
	"cluster/system":                "cluster/admin cluster/internal/gossip cluster/stream storage/attached storage/compaction cql cql/schema cql/token cql/types storage/request storage/row",
	"cluster/metrics":               "cluster/admin cluster/system cql/latency cql/schema storage/cdc storage/compaction storage/table",
	"cluster/admin":                 "cql cql/audit cql/schema storage/cdc",
	"cluster/checkup":               "cluster/admin cluster/ring cluster/internal/stuck cql cql/guardrail",
	"cluster/internal/sampling":     "cluster/admin cql/schema storage/request storage/sampler",
	"cluster/internal/tracing":      "cluster/internal/coordinator cluster/messaging cql/schema cql/token cql/types storage/request storage/row",
	"cluster/internal/tableevents":  "cluster/internal/clock cluster/internal/coordinator cluster/internal/replica cluster/ring cluster/internal/autorepair cql/schema cql/token storage storage/answer storage/request storage/row",
	"cluster": "cluster/internal/stuck cluster/checkup cluster/internal/clock cluster/metrics cluster/internal/sampling cluster/internal/tableevents cluster/internal/tracing cql cql/workers cql/guardrail cql/latency cql/schema cql/token cql/types storage/cdc storage/disks storage/reserve storage/sampler " +
		"cluster/admin cluster/internal/coordinator cluster/internal/gossip cluster/hint cluster/internal/loop cluster/messaging cluster/metadata cluster/internal/mover cluster/internal/refill cluster/internal/replica cluster/ring cluster/stream cluster/system cluster/internal/transaction cluster/internal/autorepair " +
		"planner/exec " +
		"storage storage/answer storage/commitlog storage/compaction storage/format storage/request storage/row storage/sstable storage/vfs storage/archive storage/arrivals storage/folder storage/manifest storage/offline storage/snapshot storage/table storage/transfer",
	"cmd/helenus":                 "cluster cluster/admin cluster/metadata cmd/helenus/internal/backup cql/bench cluster/instance/config cmd/helenus/internal/cqlsh storage/faults cmd/helenus/fql cluster/instance cmd/helenus/internal/loader cluster/localring cmd/helenus/internal/management cluster/migration cmd/helenus/nodetool cmd/helenus/internal/progressbar cql cql/auth cql/certs cql/client cql/schema cql/textfile cql/token cql/wire parser planner storage storage/disks storage/format storage/request storage/sstable storage/vfs storage/manifest storage/offline",
	"storage/faults":              "storage/vfs",
	"cluster/instance":            "cluster cluster/admin cluster/faultnet cluster/checkup cluster/hint cluster/messaging cluster/metadata cluster/metrics cluster/stream cluster/system cluster/instance/config cluster/instance/console cluster/migration cql cql/audit cql/auth cql/certs cql/guardrail cql/latency cql/schema cql/server planner/session cql/textfile cql/token cql/wire planner/access planner/exec planner/function storage storage/cdc storage/format storage/vfs storage/reading storage/savedcache storage/sstable",
	".":                           "cluster/instance/config cluster/instance storage/vfs",
	"helenustest":                 "cluster/instance/config cluster/instance cluster/localring",
	"cluster/localring":           "cluster/faultnet cluster/instance/config cluster/instance storage/vfs",
	"cluster/instance/console":    "cluster/admin cluster/metrics parser/complete cql/client/remote cql/client/script cql cql/client planner/session cql/types cql/wire",
	"cluster/instance/config":     "cql cql/audit cql/auth cql/guardrail cql/schema cql/textfile",
	"cmd/helenus/nodetool":        "cluster/admin cmd/helenus/internal/progressbar cql cql/audit cql/certs cql/guardrail cql/textfile cql/types",
	"cmd/helenus/internal/backup": "cluster cluster/admin cluster/ring cluster/system cmd/helenus/nodetool cmd/helenus/internal/progressbar cql/schema cql/token storage/merge storage/row storage/sstable storage/vfs storage/folder",
	"cmd/helenus/internal/loader": "cql cql/client cql/schema cql/types cql/wire storage/merge storage/request storage/row storage/sstable",
	"cql/bench":                   "cql cql/types cql/wire",

	"cmd/helenus/internal/management":    "cluster cluster/admin cluster/ring cql cql/certs storage/vfs",
	"cluster/migration":                  "cluster cluster/admin cluster/metadata cluster/ring cluster/internal/origin cql cql/schema cql/token cql/types parser planner planner/exec storage/merge storage/request storage/row storage/vfs",
	"cluster/internal/origin":            "cluster/admin cluster/ring cql cql/schema cql/socket cql/token cql/types planner planner/exec storage/request storage/row",
	"cmd/helenus/internal/progressbar":   "",
	"cmd/helenus/internal/cqlsh":         "parser/complete cmd/helenus/internal/cqlsh/csvcopy cql/client/display cql/client/remote cql/client/script cql cql/certs cql/client cql/textfile cql/types cql/wire",
	"parser/complete":                    "cql/client/remote cql/client/script cql cql/types parser",
	"cmd/helenus/internal/cqlsh/csvcopy": "cql/client/display cql/client/remote cql/client/script cql cql/client cql/textfile cql/types cql/wire",
	"cql/client/remote":                  "cql/client/display cql cql/client cql/types cql/wire",
	"cql/client/display":                 "cql/types",
	"cql/client/script":                  "cql cql/textfile",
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
