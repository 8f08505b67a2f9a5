package applications

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/machine"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// cluster is a ring with default settings, in which every node holds every row.
type cluster struct {
	*start.Ring
	// wires has an entry for each node, which is connected only if the nodes run on simulated machines.
	wires []machine.Wires
}

// startCluster starts nodes from this build, or from a program that was built with the tag "faults" if "simulated" names one.
func startCluster(nodes int, simulated string) (_ *cluster, err error) {
	c := &cluster{wires: make([]machine.Wires, nodes)}
	if simulated == "" {
		c.Ring, err = start.NewRing(nodes)
		return c, err
	}
	c.Ring, err = start.NewPreparedRing(simulated, nodes, func(node int, cmd *exec.Cmd) (started func(), err error) {
		host := cmd.Args[slices.Index(cmd.Args, "--listen-address")+1]
		c.wires[node], started, err = machine.Connect(cmd, faults.Order{Address: host})
		return started, err
	})
	return c, err
}

func (c *cluster) stop() error {
	err := c.Stop()
	for _, w := range c.wires {
		w.Close()
	}
	return err
}

// fill creates the tables, and writes the shelves to all nodes.
func (c *cluster) fill(ctx context.Context, shelves []shelf) error {
	config := gocql.NewCluster(c.Host(0))
	config.Consistency, config.Timeout, config.Logger = gocql.All, harness.Patience, gocql.NewLogger(gocql.LogLevelNone)
	s, err := config.CreateSession()
	if err != nil {
		return err
	}
	defer start.CloseSession(s)
	for _, text := range []string{
		fmt.Sprintf("CREATE KEYSPACE app WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", len(c.Nodes)),
		"CREATE TABLE app.shelves (k int, c int, v blob, PRIMARY KEY (k, c))",
		"CREATE TABLE app.registers (k int PRIMARY KEY, v int)",
		"CREATE TABLE app.counters (k int PRIMARY KEY, n counter)",
		"CREATE TABLE app.lists (k int PRIMARY KEY, l list<int>)",
	} {
		if err := s.Query(text).ExecContext(ctx); err != nil {
			return err
		}
	}
	var writes errgroup.Group
	writes.SetLimit(4)
	write := func(keys []int, batchSize int, text string, values ...any) {
		for chunk := range slices.Chunk(keys, batchSize) {
			writes.Go(func() error {
				return persist(ctx, func() error {
					batch := s.Batch(gocql.UnloggedBatch)
					for _, key := range chunk {
						batch.Query(text, append([]any{key}, values...)...)
					}
					return batch.ExecContext(ctx)
				})
			})
		}
	}
	for _, x := range shelves {
		write(x.deleted, 500, "DELETE FROM app.shelves WHERE c = ? AND k = ?", x.key)
		write(x.live, max(1, 4000/x.rowBytes), "INSERT INTO app.shelves (c, k, v) VALUES (?, ?, ?)", x.key, make([]byte, x.rowBytes))
	}
	return writes.Wait()
}

// persist repeats an idempotent attempt until it succeeds, or until it has failed for so long that it must be stuck.
func persist(ctx context.Context, attempt func() error) error {
	for begun := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		if err := attempt(); err == nil || ctx.Err() != nil || time.Since(begun) > harness.Patience {
			return err
		}
	}
}
