package instance_test

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// container is a node with the default cluster name, whose address and seeds can change at each start.
type container struct {
	t    *testing.T
	disk vfs.FS
	host string
	run  *instance.Instance
	stop func()
}

func runContainer(t *testing.T, at int, seeds ...int) *container {
	c := &container{t: t, disk: vfs.NewMem()}
	c.start(at, seeds...)
	return c
}

func (c *container) start(at int, seeds ...int) {
	cfg, network := config.Default(), harness.Network(c.t)
	c.host = localring.Host(at)
	cfg.RPCAddress, cfg.ListenAddress, cfg.AdminForAllUsers = c.host, c.host, true
	for _, seed := range seeds {
		cfg.Seeds = append(cfg.Seeds, localring.Host(seed))
	}
	budget, err := instance.Share(cfg, 3)
	check(c.t, err)
	o := &instance.Options{Memory: true, FS: c.disk, Listen: network.Listen, Dial: network.Dial, AdminAddress: c.host, AdminPort: admin.DefaultPort}
	run, err := instance.Launch(c.t.Context(), cfg, o, &budget, slog.New(slog.DiscardHandler))
	check(c.t, err)
	c.run, c.stop = run, sync.OnceFunc(func() { _, _ = run.Finish(), run.Close() })
	c.t.Cleanup(c.stop)
	check(c.t, run.Accept())
}

func (c *container) query(statements ...string) {
	conn, err := client.Dial(harness.Context(c.t), c.host+":9042", client.Options{})
	check(c.t, err)
	defer conn.Close()
	for _, text := range statements {
		_, err = conn.Query(text)
		check(c.t, err)
	}
}

func (c *container) fill() { c.query(createKeyspace, createTable, "INSERT INTO ks.t (k) VALUES (1)") }

// failure waits long enough for all calls between the nodes, and returns the error with which the node has stopped, if any.
func (c *container) failure() error {
	select {
	case err := <-c.run.Failed():
		return err
	case <-time.After(15 * time.Second):
		return nil
	}
}

// serves checks that the node stays up in a ring of the given size, and that status and checkup name the given namesake or none.
func (c *container) serves(members int, namesake string) {
	c.t.Helper()
	check(c.t, c.failure())
	var table, warnings, checkup strings.Builder
	nodetool.Run(harness.Context(c.t), []string{"-h", c.host, "status"}, &table, &warnings)
	nodetool.Run(harness.Context(c.t), []string{"-h", c.host, "checkup"}, &checkup, &checkup)
	if strings.Count(table.String(), "127.0.0.") != members {
		c.t.Errorf("the status of %s does not name exactly %d nodes: %s", c.host, members, &table)
	}
	for _, text := range []string{warnings.String(), checkup.String()} {
		if strings.Contains(text, namesake+":7000 belongs to another cluster") != (namesake != "") {
			c.t.Errorf("%s should report %q: %s", c.host, namesake, text)
		}
	}
}

func TestNewcomerWithCorrectedSeeds(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		first, newcomer := runContainer(t, 1, 1), runContainer(t, 2, 2)
		first.fill()
		newcomer.query(createKeyspace) // an unused node would join
		newcomer.stop()
		newcomer.start(2, 1)
		first.serves(1, "caller 127.0.0.2")
		newcomer.serves(1, "seed 127.0.0.1")
		newcomer.stop()
		runContainer(t, 2, 1)
		first.serves(2, "")
	})
}

func TestUnrelatedNodeAtFormerAddress(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a := runContainer(t, 1, 1)
		a.stop()
		b := runContainer(t, 1, 1)
		a.start(2, 2)
		b.serves(1, "")
		a.serves(1, "")
	})
}

func TestUnrelatedNodeAtSeedAddress(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		seed, member := runContainer(t, 1, 1), runContainer(t, 2, 1)
		seed.stop()
		seed.start(3, 3)
		member.serves(2, "")
		runContainer(t, 1, 1).serves(1, "caller 127.0.0.2")
		member.serves(2, "seed 127.0.0.1")
	})
}

func TestSameSeedsTwoClusters(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		first := runContainer(t, 1, 1, 2)
		first.query(createKeyspace) // an unused node would join
		first.stop()
		second := runContainer(t, 2, 1, 2)
		second.fill()
		first.start(1, 1, 2)
		first.serves(1, "seed 127.0.0.2")
		second.serves(1, "seed 127.0.0.1")
	})
}

// TestMemberComesBackEmpty lets a member without its disk found a cluster while its peer is down. Only rows keep it up when the peer calls.
func TestMemberComesBackEmpty(t *testing.T) {
	for _, rows := range []bool{false, true} {
		t.Run(fmt.Sprint("rows=", rows), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				seed, peer := runContainer(t, 1, 1), runContainer(t, 2, 1)
				seed.stop()
				peer.stop()
				if seed = runContainer(t, 1, 1); rows {
					seed.fill()
					peer.start(2, 1)
					seed.serves(1, "caller 127.0.0.2")
					return
				}
				seed.query(createKeyspace, createTable)
				peer.start(2, 1)
				contains(t, seed.failure(), "--replace-address 127.0.0.1")
			})
		})
	}
}
