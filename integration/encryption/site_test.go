package encryption

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// marker is part of every key, value and column name that the tests write.
const marker = "xyzzy"

const createTable = "CREATE TABLE shop.items (k text PRIMARY KEY, " + marker + "_column text) WITH compression = {'enabled': false}"

// site is a folder with one node and its operator's files. All commands run in that folder.
type site struct {
	*testing.T
	dir, admin string
	node       *start.Node // nil while the node is down
	// data is the value of --data-dir. If it is "", cassandra.yaml names the data directories.
	data string
	// rows is the number of rows that were written.
	rows int
}

func newSite(t *testing.T) *site {
	s := &site{T: t, dir: t.TempDir(), admin: spareport.Number(t)}
	s.data = s.path("data")
	t.Cleanup(func() {
		if s.node != nil {
			s.kill()
		}
	})
	s.helenus("keygen node.key")
	s.configure("[{file: " + s.path("node.key") + "}]")
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// configure writes a cassandra.yaml with the given list of keys, and with further lines.
func (s *site) configure(keys string, lines ...string) {
	s.must(os.WriteFile(s.path("cassandra.yaml"), []byte("encryption_at_rest: {keys: "+keys+"}\n"+strings.Join(lines, "\n")), 0o600))
}

func (s *site) tryStart() error {
	node, err := start.In(s.data, "HELENUS_CONFIG="+s.path("cassandra.yaml"), "HELENUS_ADMIN_PORT="+s.admin)
	if err == nil {
		s.node = node
	}
	return err
}

func (s *site) start() {
	s.Helper()
	s.must(s.tryStart())
}

// kill kills the node, and returns its log.
func (s *site) kill() string {
	node := s.node
	s.node = nil
	s.must(node.Kill())
	return node.Log()
}

// run runs a command in the site's folder. It returns the output, and an error that includes the output.
func (s *site) run(cmd *exec.Cmd) (string, error) {
	cmd.Dir = s.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%v: %w\n%s", cmd.Args, err, out)
	}
	return string(out), err
}

// try runs the program with the words of a line. A word with a star stands for the files that it matches.
func (s *site) try(line string) (string, error) {
	var args []string
	for word := range strings.FieldsSeq(strings.NewReplacer("nodetool", "nodetool -p "+s.admin, "HOST", "--host 127.0.0.1:"+s.admin).Replace(line)) {
		if matches, _ := filepath.Glob(s.path(word)); strings.Contains(word, "*") {
			args = append(args, matches...)
		} else {
			args = append(args, word)
		}
	}
	cmd, err := start.Command(args...)
	s.must(err)
	return s.run(cmd)
}

// helenus runs the program, which must succeed and print each of the given texts.
func (s *site) helenus(line string, texts ...string) string {
	s.Helper()
	out, err := s.try(line)
	s.must(err)
	s.contains(out, texts...)
	return out
}

// refuses runs the program, which must fail and print each of the given texts.
func (s *site) refuses(line string, texts ...string) {
	s.Helper()
	out, err := s.try(line)
	if s.contains(out, texts...); err == nil {
		s.Fatalf("%s succeeds:\n%s", line, out)
	}
}

func (s *site) contains(out string, texts ...string) {
	s.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			s.Fatalf("%q is missing from:\n%s", text, out)
		}
	}
}

// query runs statements on a server, and returns the number of rows that the last one gives.
func (s *site) query(address string, statements ...string) (rows int) {
	s.Helper()
	c, err := client.Dial(context.Background(), address, client.Options{})
	s.must(err)
	defer c.Close()
	for _, text := range statements {
		result, err := c.Query(text)
		s.must(err)
		rows = len(result.Rows)
	}
	return rows
}

// createSchema creates the table shop.items on a server.
func (s *site) createSchema(address string) {
	s.query(address, "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", createTable)
}

func value(i int) string { return fmt.Sprint(marker, " value ", strings.Repeat("v", i%300), i) }

// write adds rows, and creates the table before the first of them.
func (s *site) write(rows int) {
	s.Helper()
	if s.rows == 0 {
		s.createSchema(s.node.Address)
	}
	var statements []string
	for range rows {
		s.rows++
		statements = append(statements, fmt.Sprintf("INSERT INTO shop.items (k, %s_column) VALUES ('%[1]s key %d', '%s')", marker, s.rows, value(s.rows)))
	}
	s.query(s.node.Address, statements...)
}

// checkRows fails the test unless a server has exactly the rows that were written.
func (s *site) checkRows(address string) {
	s.Helper()
	s.checkRowsAfter(address, 0)
}

// checkRowsAfter is checkRows for a table from which the given number of first rows were truncated.
func (s *site) checkRowsAfter(address string, truncated int) {
	s.Helper()
	for _, i := range []int{truncated + 1, (truncated + s.rows) / 2, s.rows} {
		if s.query(address, fmt.Sprintf("SELECT k FROM shop.items WHERE k = '%s key %d' AND %[1]s_column = '%[3]s' ALLOW FILTERING", marker, i, value(i))) != 1 {
			s.Fatalf("row %d is missing or wrong", i)
		}
	}
	if got := s.query(address, "SELECT k FROM shop.items"); got != s.rows-truncated {
		s.Fatalf("the table has %d of %d rows", got, s.rows-truncated)
	}
}

// contents returns the files below a folder of the site, by their names within that folder.
func (s *site) contents(dir string) map[string][]byte {
	all, folder := map[string][]byte{}, os.DirFS(s.path(dir))
	s.must(fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name], err = fs.ReadFile(folder, name)
		}
		return err
	}))
	return all
}

// checkHidden fails the test if a file below one of the folders shows the marker.
func (s *site) checkHidden(dirs ...string) {
	s.Helper()
	for _, dir := range dirs {
		for name, content := range s.contents(dir) {
			if bytes.Contains(content, []byte(marker)) {
				s.Errorf("%s/%s shows the marker", dir, name)
			}
		}
	}
}
