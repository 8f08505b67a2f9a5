package bulk

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// bed is a node in virtual time with the keyspace k, and a folder for files.
type bed struct {
	*site.Site
	conn *client.Conn
	dir  string
	said site.Log
	// user logs in with its name as its password, unless it is "".
	user string
	// hidesPieces makes the commands meet a server that does not show its stored rows, such as Cassandra.
	hidesPieces bool
}

// onBothServers runs a test with a node that shows its stored rows, and with one that does not.
func onBothServers(t *testing.T, test func(*testing.T, *bed)) {
	for _, hides := range []bool{false, true} {
		t.Run(fmt.Sprint("pieces are hidden: ", hides), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				b := newBed(t, 1)
				b.hidesPieces = hides
				test(t, b)
			})
		})
	}
}

func newBed(t *testing.T, nodes int) *bed { return newBedWith(t, nodes, "") }

func newBedWith(t *testing.T, nodes int, settings string, changes ...func(*localring.Options)) *bed {
	b := &bed{Site: site.Start(t, nodes, "num_tokens: 4\n"+settings, changes...), dir: t.TempDir()}
	b.conn = b.Login("cassandra")
	b.run(fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", nodes))
	return b
}

func (b *bed) run(statements ...string) client.Result {
	b.T.Helper()
	return b.Run(b.conn, statements...)
}

func (b *bed) must(err error) {
	b.T.Helper()
	if err != nil {
		b.T.Fatal(err, "\n", b.said.Tail(8))
	}
}

func (b *bed) server() Server {
	s := Server{Level: cql.Quorum, Jobs: 3, Memory: 4 << 20, Bar: progressbar.New(&b.said, progressbar.Count)}
	for _, n := range b.Nodes {
		host, port, _ := net.SplitHostPort(n.Address().String())
		s.Targets = append(s.Targets, remote.Target{Host: host, Port: port, Client: client.Options{User: b.user, Password: b.user}, RequestTimeout: time.Minute})
	}
	if b.hidesPieces {
		b.host(&s, func(_ wire.Opcode, body []byte) cql.ErrorCode {
			if bytes.Contains(body, []byte("system.stored")) || bytes.Contains(body, []byte("system.list_path")) {
				return cql.CodeInvalid
			}
			return 0
		})
	}
	return s
}

func (b *bed) unload(table, file string) *Unload {
	return &Unload{Server: b.server(), TableName: TableName{"k", table}, Format: rowfile.Format{}.Named(file), Scale: DecimalStrings, Destination: Destination{Path: b.path(file)}}
}

func (b *bed) load(table, file string) *Load {
	return &Load{
		Server: b.server(), TableName: TableName{"k", table}, Paths: []string{b.path(file)}, Read: rowfile.ReadOptions{Limit: 1 << 20},
		Rejects: b.path("rejects"), MaxRejects: -1,
	}
}

func (b *bed) path(file string) string { return filepath.Join(b.dir, file) }

func (b *bed) write(file, content string) {
	b.must(os.MkdirAll(filepath.Dir(b.path(file)), 0o777))
	b.must(os.WriteFile(b.path(file), []byte(content), 0o666))
}

// read returns the content of a file, or "" if it is missing.
func (b *bed) read(file string) string {
	content, _ := os.ReadFile(b.path(file))
	return string(content)
}

// json returns the rows of a SELECT JSON as the server prints them, sorted.
func (b *bed) json(query string) string {
	rows := sliceutil.Map(b.run(query).Rows, func(values [][]byte) string { return string(values[0]) })
	slices.Sort(rows)
	return strings.Join(rows, "\n")
}

// outcome runs a load, and returns its error and its rejected rows.
func (b *bed) outcome(l *Load) string {
	if _, err := l.Run(harness.Context(b.T)); err != nil {
		return err.Error()
	}
	return b.read("rejects")
}
