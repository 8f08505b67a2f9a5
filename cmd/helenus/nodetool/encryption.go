package nodetool

import (
	"cmp"
	"context"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

func encryptionStatus(ctx context.Context, c *call) error {
	return show(ctx, c, admin.EncryptionStatusVerb, admin.Nothing{}, c.printEncryption)
}

func reencrypt(ctx context.Context, c *call) error {
	return show(ctx, c, admin.ReencryptVerb, admin.Nothing{}, c.printEncryption)
}

// shownPlaces limits how many places of copies are printed for each key.
const shownPlaces = 10

// printEncryption prints the files of each key, and says what the operator must do before an older key can go.
func (c *call) printEncryption(s operations.EncryptionStatus) {
	c.printf("New files: %s\n", cmp.Or(s.Key, "plain"))
	stale := len(s.Away) > 0
	for _, k := range s.Keys {
		c.printf("%s: %d files, %s\n", cmp.Or(k.Key, "plain"), k.Files, size(k.Bytes))
		if stale = stale || k.Stale; k.Stale && k.Files > k.Copies {
			c.printf("  nodetool reencrypt rewrites %d of them.\n", k.Files-k.Copies)
		}
		if k.Lost {
			c.printf("  This key is lost. Do not stop the node before they are rewritten.\n")
		}
		if k.Stale && k.Undo > 0 {
			c.printf("  %d of them belong to the undo window, and go when they expire. To give them up now, start once with undo_window: 0s.\n", k.Undo)
		}
		if others := k.Copies - k.Undo; k.Stale && others > 0 {
			shown := k.Folders[:min(len(k.Folders), shownPlaces)]
			c.printf("  %d of them are snapshots or other copies, which stay as they are until you remove them. Look in %s\n", others, strings.Join(shown, ", "))
			if len(shown) < len(k.Folders) {
				c.printf("  nodetool encryptionstatus -F json names more of these places.\n")
			}
		}
	}
	for _, dir := range s.Away {
		c.printf("%s\n", operations.AwayWarning(dir))
	}
	if len(s.BackupKeys) > 0 {
		c.printf("Backups were encrypted with %s. Keep each key as long as its backups.\n", strings.Join(s.BackupKeys, ", "))
	}
	if s.Reencrypting {
		c.printf("nodetool reencrypt is not finished.\n")
	}
	if !stale && s.Key == "" {
		c.printf("No file in the node's folders needs a key.\n")
	} else if !stale {
		c.printf("No file in the node's folders is plain or needs another key.\n")
	}
}
