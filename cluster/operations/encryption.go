package operations

import "github.com/helenusdb/helenus/storage/smallfile"

// AwayMark is the name of an empty file that a node leaves in a data directory whose disk is not mounted.
var AwayMark = smallfile.AwayMark

// AwayWarning says that the files of a data directory could not be counted, and what ends that state.
func AwayWarning(dir string) string {
	return "The disk of " + dir + " is away, and its files may need any earlier key. Before you mount it again, stop the node, and copy the " +
		"keyspaces' folders from the mount point onto the disk. If an empty disk has replaced it for good, delete the file " + AwayMark + " there."
}

// EncryptionStatus is the answer to encryptionstatus and to reencrypt.
type EncryptionStatus struct {
	// Key is the name of the key that new files get, or "" if they are plain.
	Key string `json:"key"`
	// Reencrypting says that nodetool reencrypt has begun and is not finished.
	Reencrypting bool `json:"reencrypting"`
	// Keys has an entry for each key that a file needs, and one for the plain files if there are any.
	Keys []KeyUse `json:"keys"`
	// Away lists the data directories whose disks have failed or are not mounted. Keys does not cover their files.
	Away []string `json:"away,omitempty"`
	// BackupKeys names the keys with which helenus backup has encrypted backups of this node.
	BackupKeys []string `json:"backup_keys,omitempty"`
}

// KeyUse counts the files that have one key.
type KeyUse struct {
	// Key is "" for the plain files.
	Key string `json:"key"`
	// Stale says that new files get another key.
	Stale bool  `json:"stale"`
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Lost says that the key is gone, and that only the running node can still open the files.
	Lost bool `json:"lost,omitempty"`
	// Copies counts those of the files that nodetool reencrypt leaves alone, such as snapshots. Folders names some of their folders, or
	// the files themselves where a folder must not be removed.
	Copies  int      `json:"copies"`
	Folders []string `json:"folders,omitempty"`
	// Undo counts those of the copies that the undo window keeps. The node deletes them itself, so Folders leaves them out.
	Undo int `json:"undo,omitempty"`
}

// Encryption is the state of a node's encryption at rest, as of the last count of its files. Nodes of different versions exchange this
// struct, so a field must never change its name or meaning.
type Encryption struct {
	// Key is the name of the key that new files get, or "" if they are plain.
	Key string `json:"key,omitempty"`
	// Plain counts the plain files while new files are encrypted. OtherKeys counts the encrypted files that have another key than new ones.
	Plain     int `json:"plain,omitempty"`
	OtherKeys int `json:"other_keys,omitempty"`
}
