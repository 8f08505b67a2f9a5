package nodetool

import (
	"cmp"
	"context"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
)

func encryptionStatus(ctx context.Context, c *call) error {
	return show(ctx, c, admin.EncryptionStatusVerb, admin.Nothing{}, c.printEncryption)
}

func reencrypt(ctx context.Context, c *call) error {
	return show(ctx, c, admin.ReencryptVerb, admin.Nothing{}, c.printEncryption)
}

// printEncryption prints the files of each key, and says what the operator must do before an older key can go.
func (c *call) printEncryption(s admin.EncryptionStatus) {
	c.printf("New files: %s\n", cmp.Or(s.Key, "plain"))
	stale := false
	for _, k := range s.Keys {
		c.printf("%s: %d files, %s\n", cmp.Or(k.Key, "plain"), k.Files, size(k.Bytes))
		if stale = stale || k.Stale; k.Stale && k.Files > k.Copies {
			c.printf("  nodetool reencrypt rewrites %d of them.\n", k.Files-k.Copies)
		}
		if k.Stale && k.Copies > 0 {
			c.printf("  %d of them are snapshots or other copies, which stay as they are until you remove them. Look in %s\n", k.Copies, strings.Join(k.Folders, ", "))
		}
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
