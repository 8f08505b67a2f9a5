package sweep

import (
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/smallfile"
)

// kind is a kind of file that a node writes.
type kind struct {
	name string
	// pattern matches the end of the file's path, as in path.Match.
	pattern string
	// ring says that a single node has no such file.
	ring bool
	// scene is the part of the workload that writes such a file.
	scene scene
	// beyond, unless empty, says why no scene writes such a file.
	beyond string
	// spared, unless empty, says why the sweep of damage leaves such a file alone.
	spared string
}

const onlyForUndo = "only a copy of an earlier time depends on it; TestUndoModel in storage damages it"

// kinds lists every kind of file that a node writes through its vfs.FS. The first pattern that matches counts.
var kinds = withSmallFiles([]kind{
	{name: "format", pattern: smallfile.Format.Name},
	{name: "lock", pattern: "*.lock", beyond: "it is empty, and only a real file system has it"},
	{name: "reserve", pattern: "room.reserve"},
	{name: "metadata", pattern: "metadata.log"},
	{name: "life", pattern: smallfile.Life.Name, ring: true},
	{name: "clock", pattern: smallfile.Clock.Name},
	{name: "heartbeat", pattern: "node.heartbeat", ring: true, scene: loss},
	{name: "repairs-paused", pattern: "repairs-paused", ring: true},
	{name: "hints", pattern: "hints/*", ring: true},
	{name: "undo-marks", pattern: "marks-*.journal", beyond: onlyForUndo},
	{name: "undo-log", pattern: "undo/commitlog-*.log", beyond: onlyForUndo},
	{name: "undo-sstable", pattern: "undo/n?-*", beyond: onlyForUndo},
	{name: "commitlog", pattern: "commitlog-*.log"},
	{name: "archived", pattern: "archived.journal"},
	{name: "manifest", pattern: "manifest.journal"},
	{name: "run", pattern: "run.journal"},
	{name: "compactions", pattern: "compactions.journal"},
	{name: "longest-ttl", pattern: smallfile.LongestTTLs.Name},
	{name: "arrivals", pattern: smallfile.Arrivals.Name, beyond: "only a stop after a scheduled repair writes it; TestSavedBaselines in storage damages it"},
	{name: "known-damage", pattern: smallfile.DamagedSSTables.Name, beyond: "only a damaged SSTable has it written; TestKnownDamage in storage damages it"},
	{name: "key-cache", pattern: "keys.cache"},
	{name: "row-cache", pattern: "rows.cache"},
	{name: "cdc-changes", pattern: "changes-*.log"},
	{name: "cdc-checkpoint", pattern: "checkpoint.journal"},
	{name: "feed-queues", pattern: "queues.journal", scene: feeds},
	{name: "feed-notices", pattern: "notices-*.journal", beyond: "it takes many thousand writes; TestLostNoticesOrderScan in storage damages it"},
	{name: "snapshot-manifest", pattern: smallfile.SnapshotManifest.Path("snapshots/*")},
	{name: "snapshot-schema", pattern: "snapshots/*/schema.cql"},
	{name: "snapshot-sstable", pattern: "snapshots/*/n?-*"},
	{name: "snapshot-pending", pattern: smallfile.PendingSnapshot.Name, spared: "it exists only during a snapshot; TestInterruptedSnapshot in storage tears it"},
	{name: "unused", pattern: "unused/*/*", beyond: "it holds links that the node never reads; TestSettingAsideSurvivesCrashes in storage writes it"},
	{name: "damaged", pattern: "damaged/*", ring: true, scene: loss},
	{name: "backup", pattern: "backups/*", scene: folders},
	{name: "staged", pattern: "staging/*/*/*", beyond: "a restore verifies it, and sends it again"},
	{name: "staging-mark", pattern: "staging/*/*", beyond: "it is empty, and a restore without it only sends a table again"},
	{name: "Data", pattern: "*-Data.db"},
	{name: "Index", pattern: "*-Index.db"},
	{name: "Summary", pattern: "*-Summary.db"},
	{name: "Filter", pattern: "*-Filter.db"},
	{name: "Statistics", pattern: "*-Statistics.db"},
	{name: "CompressionInfo", pattern: "*-CompressionInfo.db"},
	{name: "CRC", pattern: "*-CRC.db"},
	{name: "Digest", pattern: "*-Digest.crc32"},
	{name: "TOC", pattern: "*-TOC.txt"},
	{name: "Checksums", pattern: "*-Checksums.db"},
	{name: "Attached", pattern: "*-Attached.db"},
	{name: "lost-rows", pattern: "lost-rows.*", ring: true, scene: loss},
	{name: "receipt", pattern: "streamed.tmp/*", beyond: "it is empty, and a move without it only streams a table again"},
	{name: "origin-login", pattern: smallfile.OriginLogin.Name, beyond: "it needs a second cluster; TestLogins in integration/migration damages it"},
	{name: "waiting", pattern: "waiting-*.journal*", scene: oldSchema, spared: "a single node can only say that its writes are lost"},
	{name: "restored", pattern: "restored.journal", scene: archive},
	{name: "restore-mark", pattern: smallfile.RestoreMark.Name, scene: restore},
	{name: "directories", pattern: smallfile.Directories.Name, scene: folders},
	{name: "rewrite", pattern: ".helenus-rewrite", scene: rekey, spared: "nothing reads it before it has been synced and renamed"},
	{name: "reencrypt-mark", pattern: "reencrypt.pending", scene: rekey, spared: "it is empty"},
	{name: "permit", pattern: smallfile.PlainPermit.Name, scene: rekey, spared: "only a start reads it; TestPlainFilesAreNotBelieved damages it"},
	{name: "away-mark", pattern: "disk.away", beyond: "it is empty; TestRotationWhileDiskIsAway in integration/encryption has it"},
	{name: "stand-in-label", pattern: "standin.*", beyond: "it is empty; TestDiskComesBack in integration/encryption has it"},
	{name: "protections", pattern: smallfile.Protections.Name, beyond: "a start rewrites it, and needs it only if a security setting is empty or missing"},
	{name: "last-backup", pattern: smallfile.LastBackup.Name, beyond: "only helenus backup has it written; TestRecord in cluster/instance/lastbackup damages it"},
	{name: "init-record", pattern: smallfile.InitRecord.Name, beyond: "only the images write it, and it only decides on a warning"},
	{name: "history", pattern: "history-*.journal", spared: "its loss is not announced; TestDamage in cluster/admin/history damages it"},
	{name: "home", pattern: smallfile.Home.Name, scene: folders},
	{name: "log-place", pattern: smallfile.LogPlace.Name, scene: folders},
	{name: "log-mark", pattern: smallfile.LogMark.Name, scene: folders},
})

// withSmallFiles adds a kind for each small file that the list does not describe. So a new small file is swept as soon as it is declared.
func withSmallFiles(list []kind) []kind {
	for _, f := range smallfile.All {
		describes := func(k kind) bool {
			base := path.Base(k.pattern)
			matches, _ := path.Match(base, f.Name)
			return matches && base != "*"
		}
		if !slices.ContainsFunc(list, describes) {
			list = append(list, kind{name: f.Name, pattern: f.Name})
		}
	}
	return list
}

// kindOf returns the kind of a file, or nil. A file that is written under a temporary name has the kind of its final one.
func kindOf(name string) *kind {
	found, known := kindByName.Load(name)
	if !known {
		found = matchKind(name)
		kindByName.Store(name, found)
	}
	return found.(*kind)
}

// kindByName keeps the results of matchKind, because the rigs ask for a file's kind at each of its reads and writes.
var kindByName sync.Map

func matchKind(name string) *kind {
	name = strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(name, ".copy"), ".new"), ".tmp")
	parts := strings.Split(name, "/")
	for i, k := range kinds {
		tail := parts[max(len(parts)-1-strings.Count(k.pattern, "/"), 0):]
		if ok, _ := path.Match(k.pattern, path.Join(tail...)); ok {
			return &kinds[i]
		}
	}
	return nil
}

// written reports whether the workload makes a rig write this kind of file.
func (k *kind) written(r *rig) bool {
	return k.beyond == "" && k.scene == r.scene && (!k.ring || len(r.nodes) > 1)
}

// TestKinds checks the list against the workload: the first node writes each kind of file, and no node any other.
func TestKinds(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	eachSize(t, func(t *testing.T, nodes int) { // in the other scenes a sweep fails if it finds no file
		r := newRig(t, nodes)
		r.prepare()
		r.must(r.work())
		r.settle()
		for _, k := range kinds {
			if _, ok := r.nodes[0].wrote.Load(k.name); !ok && k.written(r) {
				t.Errorf("the workload writes no file of the kind %s", k.name)
			}
		}
	})
}
