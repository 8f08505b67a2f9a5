// Package tokenscmd implements `helenus tokens`, which computes the tokens for the nodes of a new cluster.
package tokenscmd

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Limits of helenus tokens.
const (
	maxPlannedNodes  = 1000
	maxPlannedTokens = 32 << 10
)

// Command returns the command `helenus tokens`.
func Command() *cobra.Command {
	var nodes, tokens, rf int
	var racks []int
	var class string
	cmd := &cobra.Command{Use: "tokens", Short: "Print values of initial_token for a new data center", Args: cobra.NoArgs}
	f := cmd.Flags()
	f.IntVarP(&nodes, "nodes", "n", 0, "number of nodes")
	f.IntVarP(&tokens, "tokens", "t", 16, "tokens of each node")
	f.IntVar(&rf, "rf", 3, "replication factor")
	f.IntSliceVar(&racks, "racks", nil, "number of nodes in each rack, such as 2,2,2 (default: one rack)")
	f.StringVarP(&class, "partitioner", "p", "Murmur3Partitioner", "partitioner")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if len(racks) == 0 {
			racks = []int{nodes}
		}
		sum := sliceutil.Sum(racks, func(n int) int { return n })
		p, err := token.ByClass(class)
		switch {
		case min(nodes, tokens, rf, slices.Min(racks)) < 1:
			err = errors.New("--nodes, --tokens, --rf and --racks must be at least 1")
		case nodes > maxPlannedNodes || tokens > maxPlannedTokens/nodes:
			err = fmt.Errorf("at most %d nodes and %d tokens in all can be planned", maxPlannedNodes, maxPlannedTokens)
		case sum != nodes || slices.Max(racks) > nodes:
			err = fmt.Errorf("the racks have %d nodes, not %d", sum, nodes)
		}
		if err != nil {
			return cli.Usage(cmd, err)
		}
		fmt.Fprintf(cmd.OutOrStdout(), "Generating tokens for %d nodes with %d vnodes each for replication factor %d and partitioner %s\n", nodes, tokens, rf, class)
		printTokens(cmd.OutOrStdout(), p, racks, nodes, tokens, rf)
		return nil
	}
	return cmd
}

// printTokens prints evenly spaced tokens for each node. If the number of racks equals the replication factor rf, each rack holds one
// replica of every row. The tokens are then spaced evenly within each rack. The tokens begin at a random point, so that two data centers
// do not get the same tokens.
func printTokens(out io.Writer, p token.Partitioner, racks []int, nodes, tokens, rf int) {
	start, node := p.Random(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))), 0
	for round := range slices.Max(racks) {
		for rack, size := range racks {
			if round >= size {
				continue
			}
			offset := (float64(node) + 0.5) / float64(nodes)
			if len(racks) == rf {
				offset = (float64(round)+0.5)/float64(size) + float64(rack)*rackShift
			}
			texts := make([]string, tokens)
			for i := range texts {
				texts[i] = p.Format(p.At(token.Range{Start: start, End: start}, (float64(i)+offset)/float64(tokens)))
			}
			fmt.Fprintf(out, "Node %d rack %d: [%s]\n", node, rack, strings.Join(texts, ", "))
			node++
		}
	}
}

// rackShift is the offset between the tokens of different racks, which keeps them from being equal. It is far less than the distance
// between two nodes.
const rackShift = 1e-9
