package admin

import "github.com/helenusdb/helenus/cluster/operations"

// These admin operations (verbs) manage encryption at rest. Their handlers come from Options.Extra, because only the server can read its
// settings again.
var (
	EncryptionStatusVerb = declare[Nothing, operations.EncryptionStatus]("encryptionstatus", lasting|relayedReport)
	ReloadEncryptionVerb = declare[ReloadEncryption, Nothing]("reloadencryption", logged|lasting|undrained|relayed).
				offered("Read encryption_at_rest again; new files get its first key")
	ReencryptVerb = declare[Nothing, operations.EncryptionStatus]("reencrypt", logged|detached|undrained|heavy)
)

// ReloadEncryption holds the arguments of reloadencryption.
type ReloadEncryption struct {
	LostKey bool `json:"lost_key,omitempty" flag:"--lost-key" help:"Move the files of a lost key to the first key, with the data keys in the node's memory"`
}
