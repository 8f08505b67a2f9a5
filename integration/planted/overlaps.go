package main

import (
	"regexp"
	"strings"
)

// overlap is a fault that showed when two operations met on one node. Its edits take the fix out, and the sweep over pairs must notice.
type overlap struct {
	name string
	// pair names the cases in the sample of TestPairs that must fail. It has a pattern for each operation, with a slash between the two.
	pair string
	// symptom is a pattern for the failure that users saw. A test that fails in another way has not found the fault.
	symptom string
	edits   []edit
}

const (
	backupTool    = "cmd/helenus/backup/"
	snapshots     = "storage/snapshot/"
	obsoleteFiles = "storage/table/obsolete.go"
	importer      = "storage/transfer/import.go"
)

var overlaps = []overlap{
	{"overlap: clearsnapshot takes a table out of a running backup", "backup/clearsnapshot", `after a restore of the backup the table has \{true map\[\]\}`, []edit{
		{snapshots + "hold.go", "return h.until[tag].After(time.Now())", "return false"},
		{snapshots + "list.go", "Context(), strings.ToLower(tag))", `Context(), "clear "+tag)`},
		{backupTool + "inventory.go", "if m.Inventory == nil {", "if m != nil {"},
	}},
	{"overlap: two snapshots with one tag damage each other", "snapshot/snapshot", `the snapshot has the tables \[u?\]`, []edit{
		{snapshots + "snapshot.go", "defer end()\n\tfor _, id := range tables {", "end()\n\tfor _, id := range tables {"},
	}},
	{"overlap: a change of another keyspace makes a backup fail", "backup/change-other-keyspace", "the schema or the ring changed during each of 5 snapshots", []edit{
		{backupTool + "create.go", "!before.same(after, m.Keyspaces) ||", "!before.same(after, m.Keyspaces) || c.layout().Epoch != m.Epoch ||"},
	}},
	{"overlap: DROP INDEX removes the folder of its empty table", "drop-index-of-empty-table/write", `nodetool flush ks: .*/t-\w+/nb-.*(no such file|does not exist)`, []edit{
		{obsoleteFiles, "o.root.RemoveDropped(dir)", "_ = o.root.FS.RemoveDir(dir)"},
	}},
	{"overlap: DROP INDEX removes the folder of a new index", "drop-index/recreate-index", `nodetool flush ks: .*/\.by_g/nb-.*(no such file|does not exist)`, []edit{
		{obsoleteFiles, "o.root.RemoveEmpty(dir)", "_ = o.root.FS.RemoveDir(dir)"},
	}},
	{"overlap: an import misses a view that is created meanwhile", "import/create-view", "afterwards w equals its table: it has", []edit{
		{importer, "if !viewsReady() {", "if false {"},
		{importer, "publish := func(", "began := st.Schema()\npublish := func("},
		{importer, "tr.host.Bringing(st.Schema())", "tr.host.Bringing(began)"},
		{"cluster/tables/viewbuild/viewbuilder.go", "for _, id := range vb.opts.Cluster.WithViews(t.ID)[1:] {", "for _, v := range t.Views {\nid := v.ID"},
	}},
	{"overlap: a statement that meets a DROP gets an internal error", "drop-table/(truncate|write)", "(truncate|write) fails without a clear reason", []edit{
		{"cluster/internal/localdata/tables.go", "case err == nil || !system.Stored(t) ||", "case t != nil || !system.Stored(t) ||"},
	}},
}

// takeOut runs the cases of the pair without the fix. by names the test if it failed with the symptom.
func (o *overlap) takeOut(b *builder) (out, by string, err error) {
	pattern := "^TestPairs$/^" + strings.ReplaceAll(o.pair, "/", "$/^") + "$"
	out, failed, err := testEdited(b, o.name, "./internal/nodetests/sweep", pattern, "HELENUS_SWEEP=")
	if failed && regexp.MustCompile(o.symptom).MatchString(out) {
		by = "TestPairs"
	}
	return out, by, err
}
