package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/progressbar"
)

// rig is a cluster in virtual time. Its first node must stay up.
type rig struct {
	*site.Site
	conn  *client.Conn
	admin string
	// bare makes the next node join without its data.
	bare bool
}

func startRig(t *testing.T, nodes int, settings string) *rig {
	r := new(rig)
	r.Site = site.Start(t, nodes, "num_tokens: 4\nauto_repair: false\nhinted_handoff_enabled: false\n"+settings, func(o *localring.Options) {
		set := o.Set
		o.Alone, o.Set = false, func(c *config.Config) error {
			if err := set(c); err != nil || !r.bare {
				return err
			}
			c.AutoBootstrap = false
			return nil
		}
	})
	r.conn, r.admin = r.Login("cassandra"), fmt.Sprint(r.Nodes[0].Host(), ":", r.Nodes[0].AdminPort())
	time.Sleep(5 * time.Second) // the nodes become voters
	return r
}

func (r *rig) must(err error) {
	if r.T.Helper(); err != nil {
		r.T.Fatal(err)
	}
}

func (r *rig) refuses(err error, text string) {
	if r.T.Helper(); err == nil || !strings.Contains(err.Error(), text) {
		r.T.Fatalf("%v, want an error with %q", err, text)
	}
}

func (r *rig) try(cl cql.Consistency, text string) (rows int, err error) {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cl}}
	res, err := r.conn.Do(wire.OpQuery, q.Append(nil, r.conn.Version()))
	return len(res.Rows), err
}

func (r *rig) expect(want int, cl cql.Consistency, text string) {
	r.T.Helper()
	if got, err := r.try(cl, text); err != nil || got != want {
		r.T.Fatalf("%s at %v: %d rows, want %d: %v", text, cl, got, want, err)
	}
}

func keyspace(name string, copies int) string {
	return fmt.Sprintf("CREATE KEYSPACE %s WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", name, copies)
}

func (r *rig) newStore() Store { return r.storeIn(r.T.TempDir()) }

func (r *rig) storeIn(dir string) Store {
	s, err := objectstore.Open(dir, objectstore.Options{})
	r.must(err)
	return s
}

func (r *rig) connect() *Cluster {
	c, err := Connect(harness.Context(r.T), []string{r.admin}, nodetool.Access{}, true)
	r.must(err)
	return c
}

func quiet() *Report { return &Report{Out: progressbar.New(new(strings.Builder), progressbar.Bytes)} }

func (r *rig) backUp(s Store, name string, keyspaces ...string) *Manifest {
	m, err := Create(harness.Context(r.T), r.connect(), s, Options{Name: name, Keyspaces: keyspaces, Jobs: 1, Report: quiet()})
	r.must(err)
	return m
}

func (r *rig) restore(s Store, m *Manifest, o RestoreOptions) error {
	o.Jobs, o.TempDir, o.Report = 1, r.T.TempDir(), quiet()
	return Restore(harness.Context(r.T), r.connect(), s, m, o)
}
