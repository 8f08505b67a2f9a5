package admin

// These admin operations (verbs) manage encryption at rest. Their handlers come from Options.Extra, because only the server can read its
// settings again.
var (
	EncryptionStatusVerb = declare[Nothing, EncryptionStatus]("encryptionstatus", lasting)
	ReloadEncryptionVerb = declare[Nothing, Nothing]("reloadencryption", logged|lasting|undrained).
				offered("Read encryption_at_rest again; new files get its first key")
	ReencryptVerb = declare[Nothing, EncryptionStatus]("reencrypt", logged|detached|undrained)
)

// EncryptionStatus is the answer to encryptionstatus and to reencrypt.
type EncryptionStatus struct {
	// Key is the name of the key that new files get, or "" if they are plain.
	Key string `json:"key"`
	// Reencrypting says that nodetool reencrypt has begun and is not finished.
	Reencrypting bool `json:"reencrypting"`
	// Keys has an entry for each key that a file needs, and one for the plain files if there are any.
	Keys []KeyUse `json:"keys"`
}

// KeyUse counts the files that have one key.
type KeyUse struct {
	// Key is "" for the plain files.
	Key string `json:"key"`
	// Stale says that new files get another key.
	Stale bool  `json:"stale"`
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Copies counts those of the files that nodetool reencrypt leaves alone, such as snapshots. Folders names some of their folders.
	Copies  int      `json:"copies"`
	Folders []string `json:"folders,omitempty"`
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
