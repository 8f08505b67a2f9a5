package checkup

import (
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
)

// encryptionCheck is the name of a check that runs only in a cluster that uses encryption at rest.
const encryptionCheck = "encryption"

// usesEncryption reports whether any node encrypts its files. Other clusters may encrypt their volumes instead, which no node can see.
func usesEncryption(c *Cluster) bool {
	return slices.ContainsFunc(c.answered(), func(n Node) bool { return n.Facts.Encryption.Key != "" })
}

func encryption(c *Cluster) []operations.Finding {
	return slices.Concat(
		c.onNodes(func(f *Facts) bool { return f.Encryption.Key == "" && !f.InMemory },
			"New files are plain on %s, although other nodes encrypt theirs.", "Give each node a key in encryption_at_rest.", "nodetool --all-nodes reloadencryption"),
		c.onNodes(func(f *Facts) bool { return f.Encryption.Plain > 0 },
			"Some files are still plain on %s.", "Rewrite them. The command names the copies that it leaves, such as snapshots, and how to be rid of them.",
			"nodetool --all-nodes reencrypt"),
		c.onNodes(func(f *Facts) bool { return f.PlainTraffic },
			"Rows can reach or leave %s unencrypted, on their way between nodes.", addSecret, ""),
	)
}
