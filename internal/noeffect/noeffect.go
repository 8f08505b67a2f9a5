// Package noeffect lists the options and flags that Helenus accepts but does not obey. The warnings, the help of the commands and the
// manual all take their words from this list. Its test fails for an option, a setting or a flag that the product neither reads nor lists.
//
// The settings of cassandra.yaml that Helenus does not declare at all are listed in cluster/instance/config/ignored.txt.
package noeffect

import (
	"slices"
	"strings"
)

// Item is something that has no effect, always or in some cases.
type Item struct {
	// Name is the name of an option of CQL, or a command with its flag or argument, such as "nodetool import -c". For FindFlag, it may
	// list several flags with commas, and end with a word in capitals if they take a value.
	Name string
	// When narrows the item to some cases, such as "above 9". It is empty if the item never has an effect.
	When string
	// Why says what Helenus does instead.
	Why string
}

// sameOutput is the reason of the flags that choose a kind of output.
const sameOutput = "the tool has only one kind of output"

// All lists the items in the order of the manual.
var All = []Item{
	{"additional_write_policy", "", "it concerns transient replicas, and each write goes to all replicas"},
	{"max_index_interval", "", "index summaries are never thinned out, and memory_limit bounds their memory"},
	{"log_all", "", "nodetool compactionhistory lists the compactions"},
	{"parallelize_output_shards", "", "each compaction writes its shards one after the other"},
	{"only_purge_repaired_tombstones", "on scheduled repairs", "they mark no SSTable as repaired, so this table keeps its tombstones " +
		"until you run an incremental nodetool repair. Without the option, tombstone_gc makes tombstones wait for any repair"},
	{"base_shard_count", "above 65536", "compactions use 65536"},
	{"chunk_length_in_kb", "above 65536", "SSTables get chunks of 16 KiB. The unit of the option is KiB"},
	{"lz4_high_compressor_level", "above 9", "level 9 already tries every match"},
	{"memtable", "", "there is only one kind of memtable"},

	{"nodetool bootstrap -f", "", "resuming is always safe"},
	{"nodetool import -c", "", "an import always empties the table's row cache, which would otherwise hide the new rows"},
	{"nodetool import -niv", "", "indexes are always built from the imported rows"},
	{"nodetool listsnapshots -e", "", "there are no ephemeral snapshots"},
	{"nodetool relocatesstables -j", "", "no SSTable belongs on a particular disk"},
	{"nodetool repair -os", "", "a row is always sent by one replica only"},
	{"nodetool repair -skip-paxos", "", "a repair always leaves conditional writes alone"},
	{"nodetool scrub -n", "", "a scrub keeps values that do not fit their types, and nodetool verify -e finds them"},
	{"nodetool stop INDEX_BUILD", "", "DROP INDEX stops the build of an index"},
	{"nodetool stop VALIDATION", "", "nodetool repair_admin cancel stops a repair"},
	{"nodetool stop VERIFY", "", "a verification stops when you interrupt nodetool verify"},
	{"nodetool stop VIEW_BUILD", "", "DROP MATERIALIZED VIEW stops the build of a view"},
	{"nodetool version -v", "", "the node tells only its release, and helenus version describes the program"},

	{"cassandra -H", "", "there is no Java heap"},
	{"cassandra -E", "", "there is no JVM"},
	{"cqlsh --browser", "", "HELP prints its texts in the shell"},
	{"cqlsh --coverage", "", "it measures Python code"},
	{"cqlsh --encoding", "", "the output is always UTF-8"},
	{"nc -4", "", "the container image's nc -z tries both versions of IP"},
	{"nc -n", "", "the container image's nc -z also accepts names"},

	{"sstableloader -f, --conf-path FILE", "", "the rows are written as CQL, which needs no settings of a node"},
	{"sstableloader -sp, --storage-port, -ssp, --ssl-storage-port PORT", "", "the rows go to the port for clients"},
	{"sstableloader -t, --throttle, --throttle-mib, -idct, --inter-dc-throttle, --inter-dc-throttle-mib RATE", "", "nothing is streamed, and --rate limits the load"},
	{"sstableloader -v, --verbose, --no-progress, --debug", "", sameOutput},
	{"sstablemetadata -c, --colors, -u, --unicode", "", sameOutput},
	{"sstablemetadata -s, --scan", "", "sstablepartitions finds the largest partitions"},
	{"sstablescrub -m, --manifest-check", "", "there is no separate check of the levels"},
	{"sstablescrub -n, --no-validate", "", "a scrub keeps values that do not fit their types"},
	{"sstablescrub -v, --verbose, --debug", "", sameOutput},
	{"sstablesplit --debug", "", sameOutput},
	{"sstableutil -v, --verbose, -d, --debug", "", sameOutput},
	{"sstableverify -e, --extended", "", "every byte is always checked"},
	{"sstableverify -f, --force", "", "the tool only reads, so it needs no confirmation"},
	{"sstableverify -v, --verbose, --debug", "", sameOutput},
}

// Find returns the item with the given name, or nil.
func Find(name string) *Item {
	if i := slices.IndexFunc(All, func(x Item) bool { return x.Name == name }); i >= 0 {
		return &All[i]
	}
	return nil
}

// FindFlag returns the item that lists a flag of a program without subcommands, or nil. It also reports whether the flag takes a value.
func FindFlag(program, flag string) (item *Item, takesValue bool) {
	for i, x := range All {
		words := strings.Fields(strings.ReplaceAll(x.Name, ",", ""))
		if words[0] == program && strings.HasPrefix(flag, "-") && slices.Contains(words, flag) {
			return &All[i], !strings.HasPrefix(words[len(words)-1], "-")
		}
	}
	return nil, false
}

// Help returns the item's description without its name, for the help of a command.
func (x *Item) Help() string {
	if x.When == "" {
		return "has no effect: " + x.Why
	}
	return "has no effect " + x.When + ": " + x.Why
}

// Warning returns the sentence for a user who has asked for the item.
func (x *Item) Warning() string { return x.Name + " " + x.Help() }
