// Package metadatacmd implements `helenus metadata`, which works on a stopped node's metadata log.
package metadatacmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/cql/schema"
)

// Command holds the tools for the metadata log of a stopped node.
func Command() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "metadata",
		Short: "Inspect or recover the cluster metadata of a stopped node",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.Usage(cmd, fmt.Errorf("say what to do"))
		},
	}
	cmd.PersistentFlags().StringVar(&dir, "data-dir", "helenus-data", "folder of the node")
	add := func(name, short, long string, run func(cmd *cobra.Command, l *node.MetadataLog) error) *cobra.Command {
		sub := &cobra.Command{Use: name, Short: short, Long: long, Args: cobra.NoArgs}
		sub.RunE = func(cmd *cobra.Command, _ []string) error {
			fsys, err := keyflags.StoppedNodeFS(cmd, nil, dir)
			if err != nil {
				return err
			}
			l, err := node.OpenMetadataLog(fsys, dir)
			if err != nil {
				return err
			}
			return errors.Join(run(cmd, l), l.Close())
		}
		keyflags.Add(sub)
		cmd.AddCommand(sub)
		return sub
	}
	add("dump", "Print cluster, nodes and schema as JSON", "", func(cmd *cobra.Command, l *node.MetadataLog) error {
		return dumpMetadata(cmd.OutOrStdout(), l)
	})
	add("log", "Print the latest changes, a line each", "", func(cmd *cobra.Command, l *node.MetadataLog) error {
		return printMetadataLog(cmd.OutOrStdout(), l)
	})
	var sure bool
	recovery := add("recover", "Make this node the only metadata voter, after a majority of voters is lost for good",
		"Make this node the only metadata voter, after a majority of voters is lost for good.\n\nNodes that can be started again are not lost: start "+
			"them instead. Do this on one node only, the one with the\ngreatest epoch (helenus metadata dump); the others follow it once they reach it. Data "+
			"are not touched.",
		func(cmd *cobra.Command, l *node.MetadataLog) error {
			if !sure {
				return cli.Usage(cmd, errors.New("say --yes when the nodes that are missing are lost for good"))
			}
			if err := l.Recover(); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "Node %s begins the metadata log anew at epoch %d. Start it, then the others.\n", l.Host, l.State.Epoch)
			return err
		})
	recovery.Flags().BoolVar(&sure, "yes", false, "the missing nodes are lost for good, and this is done on no other node")
	return cmd
}

func dumpMetadata(w io.Writer, l *node.MetadataLog) error {
	s := l.State
	type node struct {
		ID        schema.UUID `json:"host_id"`
		Internode string      `json:"internode"`
		Native    string      `json:"native"`
		DC        string      `json:"dc"`
		Rack      string      `json:"rack"`
		Tokens    int         `json:"tokens"`
		Votes     bool        `json:"votes"`
	}
	out := struct {
		Host          schema.UUID         `json:"host_id"`
		Cluster       metadata.Cluster    `json:"cluster"`
		Epoch         uint64              `json:"epoch"`
		Generation    uint64              `json:"generation"`
		Nodes         []node              `json:"nodes"`
		SchemaVersion schema.UUID         `json:"schema_version"`
		Tables        map[string][]string `json:"tables"` // by keyspace
	}{Host: l.Host, Cluster: s.Cluster, Epoch: s.Epoch, Generation: s.Generation, SchemaVersion: s.Schema.Version, Tables: map[string][]string{}}
	for _, n := range s.Topology.Nodes() {
		out.Nodes = append(out.Nodes, node{n.ID, n.Internode.String(), n.Native.String(), n.DC, n.Rack, len(n.Tokens), l.Votes(n.ID)})
	}
	for name := range s.Schema.Keyspaces.All() {
		if !schema.IsSystem(name) {
			out.Tables[name] = []string{}
		}
	}
	for _, t := range s.Schema.ByID.All() {
		if list, ok := out.Tables[t.Keyspace]; ok {
			out.Tables[t.Keyspace] = append(list, t.Name)
		}
	}
	for _, list := range out.Tables {
		slices.Sort(list)
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(&out)
}

func printMetadataLog(w io.Writer, l *node.MetadataLog) error {
	for i := range l.Entries {
		e := &l.Entries[i]
		what := "members of the log"
		if e.Command != nil {
			what = e.Command.String()
		}
		state := "not known to be agreed on"
		switch {
		case e.Outcome.Refused != "":
			state = "refused: " + e.Outcome.Refused
		case e.Agreed && e.Outcome.Epoch > 0:
			state = fmt.Sprintf("epoch %d", e.Outcome.Epoch)
		case e.Agreed:
			state = "agreed on"
		}
		if _, err := fmt.Fprintf(w, "%6d  term %-4d %-40s %s\n", e.Index, e.Term, what, state); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, "%d entries behind the last snapshot, which they lead to epoch %d\n", len(l.Entries), l.State.Epoch)
	return err
}
