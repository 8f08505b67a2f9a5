package smallfile

import (
	"math"

	"github.com/helenusdb/helenus/storage/vfs"
)

// The small files of a node, in the order of the manual. Released versions have written them, so no name may change, and no limit may shrink.
var (
	// Format has the format version of a folder, and names the node that owns an external folder.
	Format = declare(File{
		Name: "helenus.format", Limit: 4 << 10, clipped: true, policy: refuse, Encryption: Never, Fresh: true,
		effect: "Delete the file, and the node writes it again.",
	})
	// Directories lists the other data directories in the first one. Older versions would read a checksum line as a directory.
	Directories = declare(File{
		Name: "data.directories", Limit: 1 << 20, clipped: true, seal: unsealed, policy: refuse, Encryption: Never,
		effect: "Delete the file, and start with all data directories mounted.",
	})
	// RestoreMark exists while a starting node is being restored from a snapshot. It is empty, or holds the snapshot's schema.
	RestoreMark = declare(File{
		Name: "restore.pending", Limit: 1 << 30, policy: refuse,
		effect: "To start without the schema of the restored snapshot, delete the file.",
	})
	// Protections names the security settings that were on at the last start. Most texts read as names, so only the checksum shows damage.
	Protections = declare(File{
		Name: "protections", Limit: 64 << 10, seal: alwaysSealed, policy: refuse, Encryption: Never, Fresh: true,
		effect: "A start needs the file only if a security setting is empty, or if no setting names the authenticator. Give the security settings.",
	})
	// PlainPermit lets an encrypted node believe its plain files. Its encryption authenticates it.
	PlainPermit = declare(File{
		Name: "plain.permit", Limit: 1 << 10, seal: unsealed, policy: refuse, Encryption: Unmanaged,
		effect: "A start needs the file only while an encrypted node has plain files. If those are yours, put the word `plain` after the keys for one start.",
	})
	// LostRows lists the token ranges in which the node has lost rows.
	LostRows = declare(File{
		Name: "lost-rows.json", Limit: math.MaxInt32, policy: assumeWorst,
		effect: "The node fetches all of its rows again, as [after a start from an old copy](#a-node-was-started-from-an-old-copy-of-its-folder).",
	})
	// Life records when the node and its peers ran. These times reveal a start from an older copy of a data folder.
	Life = declare(File{
		Name: "node.life", Limit: 4 << 20, clipped: true, policy: assumeWorst,
		effect: "The node fetches all of its rows again, as [after a start from an old copy](#a-node-was-started-from-an-old-copy-of-its-folder).",
	})
	// LongestTTLs has the longest TTL of each table with expiring values.
	LongestTTLs = declare(File{
		Name: "longest-ttl.json", Limit: 64 << 20, policy: assumeWorst,
		effect: "Until a table is truncated, its expired values are purged only after a repair, like tombstones.",
	})
	// SnapshotManifest completes the folder of a snapshot, and says when the snapshot expires.
	SnapshotManifest = declare(File{
		Name: "manifest.json", Limit: 64 << 20, policy: assumeWorst, Encryption: Once,
		effect: "The snapshot no longer expires. When you no longer need it, run `nodetool clearsnapshot`.",
	})
	// Arrivals preserves the baselines of scheduled repairs across a restart.
	Arrivals = declare(File{
		Name: "arrivals.json", Limit: 1 << 30, policy: forget,
		effect: "The next scheduled repair compares all data.",
	})
	// DamagedSSTables lists the live SSTables in which the node has found damage.
	DamagedSSTables = declare(File{
		Name: "damaged.json", Limit: 16 << 20, seal: alwaysSealed, policy: forget,
		effect: "`nodetool checkup` names a damaged SSTable only after the node has read it again.",
	})
	// CounterIDs has the ids under which the node leads counter increments.
	CounterIDs = declare(File{
		Name: "counter-ids.json", Limit: 1 << 30, seal: alwaysSealed, policy: forget,
		effect: "The node counts on under [new counter ids](production.md#counters). No count is lost.",
	})
	// Clock preserves the node's estimate of the time and its counter across a restart.
	Clock = declare(File{
		Name: "node.clock", Limit: 1 << 10, policy: forget,
		effect: "The start cannot notice a clock that has gone back, so check the clock.",
	})
	// Home lies in each external folder, such as that of the commit log, and has the path of the node's data folder.
	Home = declare(File{
		Name: "helenus.home", Limit: 64 << 10, seal: unsealed, policy: forget, Encryption: Never,
		effect: "The node writes the file again.",
	})
	// LogPlace says where the commit log is, and names the starts that have written it.
	LogPlace = declare(File{
		Name: "commitlog.place", Limit: 16 << 20, seal: alwaysSealed, policy: forget, Encryption: Never, Fresh: true,
		effect: "One start cannot check that the commit log is the node's own, or find it in another folder.",
	})
	// LogMark lies in the folder of the commit log, and names the same start as LogPlace.
	LogMark = declare(File{
		Name: vfs.LogMarkName, Limit: 64 << 10, seal: alwaysSealed, policy: forget, Encryption: Never,
		effect: "A killed node takes an emptied commit log for a missing one.",
	})
	// LastBackup has the time of the last complete backup, and the names of the keys of backups.
	LastBackup = declare(File{
		Name: "last.backup", Limit: 64 << 10, policy: forget, Encryption: Never,
		effect: "The age of the last backup is unknown until the next backup.",
	})
	// LastSettings has the settings that were last in force, so that the history can show what a restart has changed. It is JSON despite
	// its name.
	LastSettings = declare(File{
		Name: "history-settings.journal", Limit: 256 << 10, policy: forget,
		effect: "The history does not show which settings the restart has changed.",
	})
	// InitRecord names the init files that have run.
	InitRecord = declare(File{
		Name: "init.done", Limit: 16 << 20, seal: alwaysSealed, policy: forget, Encryption: Unmanaged,
		effect: "The node cannot tell which init files have run. It runs none of them again.",
	})
	// OriginLogin has the credentials for the origin of a live migration. Snapshots and backups do not include it.
	OriginLogin = declare(File{
		Name: "origin.login", Limit: 1 << 20, policy: forget,
		effect: "The node asks the other nodes for the login of the live migration. If none has it, run `helenus migrate mirror` again.",
	})
	// PendingSnapshot lists the folders of a snapshot that is being taken or cleared, so that a start after a crash can remove them.
	PendingSnapshot = declare(File{
		Name: "snapshot-*.pending", Limit: 64 << 20, seal: alwaysSealed, policy: forget,
		effect: "A part of an interrupted snapshot may stay. Remove it with `nodetool clearsnapshot`.",
	})
	// WaitingSize has the length of a journal of writes to a table that the schema lacks. Without it, a cut journal would look complete.
	WaitingSize = declare(File{
		Name: "waiting-*.journal.size", Limit: 1 << 10, policy: forget,
		effect: "The node cannot notice that the journal of the same name is cut short.",
	})
)
