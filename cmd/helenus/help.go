package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
)

// verbGroups are the headings of --help, with their verbs in order.
var verbGroups = []struct{ title, verbs string }{
	{"Run a node", "start demo test-server cassandra ccm-home"},
	{"Work with a running cluster", "cqlsh nodetool backup restore feed bench shrink diagnose"},
	{"Work on many rows", "unload load update delete copy diff revert"},
	{"Come from Cassandra", "import migrate schema"},
	{"Tools", "sstable fql metadata tokens hash-password keygen decrypt"},
	{"About this program", "settings version help"},
}

// examples holds the example command lines that --help shows. The key is the verb, or "" for the program itself.
var examples = map[string][]string{
	"":              {"start --data-dir data", "cqlsh -e 'DESCRIBE KEYSPACES'", "nodetool status", "demo"},
	"start":         {"start --memory --port 0 --ready-file ready", "start --config cassandra.yaml --memory-limit 2GB"},
	"cassandra":     {"cassandra -f -Dcassandra.logdir=logs"},
	"ccm-home":      {"ccm-home cassandra", "ccm-home ~/.ccm/repository/5.0.6"},
	"backup":        {"backup /mnt/backups --name monday", "backup list /mnt/backups"},
	"restore":       {"restore /mnt/backups --name monday --keyspace shop", "restore /mnt/backups --table shop.orders --as shop.orders_monday"},
	"unload":        {"unload shop.orders orders.parquet", "unload 'SELECT id, total FROM shop.orders' --format jsonl"},
	"load":          {"load shop.orders orders.csv.gz", "load shop.trips trips.parquet --create --key id"},
	"update":        {`update shop.orders eur.jsonl --set "currency = 'EUR'" --where 'currency IS NULL'`},
	"delete":        {`delete shop.orders gone.jsonl --where "status = 'void'" --dry-run`},
	"copy":          {"copy shop.orders shop.by_day --set 'day = to_date(at)'"},
	"diff":          {"diff shop.orders_old shop.orders wrong.jsonl --columns note"},
	"revert":        {"revert shop.orders wrong.jsonl"},
	"feed":          {"feed tail orders", "feed tail orders --until-now"},
	"diagnose":      {"diagnose", "diagnose report.zip --host 10.0.0.1 --admin-token-file token"},
	"shrink":        {"shrink 'db-%d.db-nodes.shop.svc.cluster.local' --keep 3 --admin-token-file token"},
	"import":        {"import /var/lib/cassandra/data --data-dir data"},
	"migrate":       {"migrate node1/data node2/data node3/data"},
	"sstable":       {"sstable dump data/shop/items-*/nb-1-big-Data.db", "sstable load backup/shop/items --nodes 10.0.0.1"},
	"schema":        {"schema convert described.cql"},
	"keygen":        {"keygen /etc/helenus/node.key"},
	"decrypt":       {"decrypt --key node.key data/shop/items-*/snapshots/monday items"},
	"hash-password": {"hash-password --environment-var PASSWORD"},
}

// arrange adds the groups of verbs and the examples to the help. It also makes an unknown subcommand an error, for each command that takes
// no other arguments.
func arrange(root *cobra.Command) {
	cobra.EnableCommandSorting = false
	root.InitDefaultHelpCmd()
	for _, g := range verbGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title + ":"})
		for verb := range strings.FieldsSeq(g.verbs) {
			if i := slices.IndexFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == verb }); i >= 0 {
				cmd := root.Commands()[i]
				root.RemoveCommand(cmd)
				cmd.GroupID = g.title
				root.AddCommand(cmd)
			}
		}
	}
	for _, cmd := range append([]*cobra.Command{root}, root.Commands()...) {
		if lines := examples[strings.TrimSpace(strings.TrimPrefix(cmd.CommandPath(), root.Name()))]; lines != nil {
			cmd.Example = "  helenus " + strings.Join(lines, "\n  helenus ")
		}
		if cmd.HasSubCommands() && !strings.Contains(cmd.Use, " ") {
			cmd.Args = knownVerb
			if !cmd.Runnable() {
				cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
			}
		}
	}
}

// knownVerb checks the arguments of a command that takes only subcommands. Any remaining argument gives an "unknown command" error.
func knownVerb(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	text := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	cmd.SuggestionsMinimumDistance = 2
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		text += "; did you mean " + strings.Join(near, " or ") + "?"
	}
	return cli.Usage(cmd, errors.New(text))
}
