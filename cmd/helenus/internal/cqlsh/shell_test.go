package cqlsh

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/helenustest"
	"github.com/helenusdb/helenus/internal/harness"
)

const keyspace = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"

// user runs cqlsh in a home folder of its own.
type user struct {
	*testing.T
	db *helenustest.Cluster
}

func newUser(t *testing.T, with ...helenustest.Option) user {
	home := t.TempDir()
	t.Chdir(home)
	u := user{t, helenustest.Start(t, with...)}
	host, port, _ := net.SplitHostPort(u.db.Address())
	for name, value := range map[string]string{"HOME": home, "USERPROFILE": home, "CQLSH_HOST": host, "CQLSH_PORT": port, "TZ": ""} {
		t.Setenv(name, value)
	}
	return u
}

func (u user) write(name, text string) {
	u.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		u.Fatal(err)
	}
}

// expect runs cqlsh, and returns its output. That must have the texts in their order.
func (u user) expect(in io.Reader, args []string, code int, wants ...string) string {
	u.Helper()
	var out bytes.Buffer
	got := Run(u.Context(), append([]string{"--request-timeout=60", "--connect-timeout=60"}, args...), in, &out, &out)
	rest, found := out.String(), true
	for i := 0; i < len(wants) && found; i++ {
		_, rest, found = strings.Cut(rest, wants[i])
	}
	if got != code || !found {
		u.Errorf("cqlsh %q: exit code %d, want %d and %q in:\n%.3000s", args, got, code, wants, &out)
	}
	return out.String()
}

func (u user) run(statements string, code int, wants ...string) string {
	u.Helper()
	return u.expect(strings.NewReader(""), []string{"-e", statements}, code, wants...)
}

func utf16(text string) string {
	text, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	return text
}

func TestScriptsAsPeopleSaveThem(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, v text)", 0)
	const text = "-- it's a test\nCONSISTENCY ALL\nTRUNCATE k.t;\nINSERT INTO k.t (k, v) -- one row\nVALUES (1, 'café');\nSELECT v FROM k.t;"
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	for _, saved := range []string{text, "\ufeff" + crlf, strings.ReplaceAll(text, "\n", "\r"), utf16(crlf)} {
		u.write("a.cql", saved)
		u.expect(nil, []string{"-f", "a.cql"}, 0, "set to ALL", " café\n")
		u.expect(strings.NewReader(saved), nil, 0, "set to ALL", " café\n")
		u.run("SOURCE 'a.cql'", 0, "set to ALL", " café\n")
	}
	u.expect(strings.NewReader("USE k; /* todo\nDROP TABLE t;\n"), nil, exitFailed, "in line 1 a comment is not closed")
	u.expect(strings.NewReader(strings.ReplaceAll(text, "é", "\xe9")), nil, exitFailed, "Line 5 is not UTF-8")
	u.run("SELECT v FROM k.t; SELECT 'a", exitFailed, "a quote (') is not closed")
	u.run("SELECT v FROM k.t -- no semicolon", 0, "(0 rows)")
	u.write("self.cql", "SOURCE 'self.cql'")
	u.run("SOURCE 'self.cql'", 0, "source each other")
	u.run("CAPTURE 'out'; SELECT v FROM k.t; CAPTURE OFF; SELECT k FROM k.t", 0, "Now capturing", "\n k\n")
	if captured, err := os.ReadFile("out"); string(captured) != "\n v\n---\n\n\n(0 rows)\n" {
		t.Errorf("captured %q, %v", captured, err)
	}
}

func TestCqlshrc(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k double PRIMARY KEY, v timestamp); INSERT INTO k.t (k, v) VALUES (1.23456, 0)", 0)
	port := os.Getenv("CQLSH_PORT")
	t.Setenv("CQLSH_PORT", "")
	u.write("rc", utf16("; mine\r\n[connection]\r\nPort: "+port+"\r\n[authentication]\r\nkeyspace = k\r\n[protocol]\r\nversion=3\r\n"+
		"[ui]\r\ncolor = off\r\ndouble_precision = 2\r\ntimezone = Asia/Tokyo\r\ntime_format = %d.%m.%Y #%H\r\n[copy-to:k.t]\r\ndelimiter = ;\r\n"))
	u.expect(nil, []string{"--cqlshrc", "rc", "--exec", "SHOW VERSION; SELECT * FROM t; COPY t (k, k) TO STDOUT"}, 0, "protocol v3]", " 1.23 | 01.01.1970 #09\n", "1.23456;1.23456")
	u.write("rc", "[connection]\nssl = perhaps")
	u.expect(nil, []string{"--cqlshrc", "rc"}, exitNoStart, "'perhaps' is not a valid value of ssl in [connection]")
	u.expect(nil, []string{"127.0.0.1", "cql"}, exitFailed, "'cql' is not a valid port number")
	u.expect(nil, []string{"--nothing"}, exitFailed, "usage: cqlsh", "--nothing")
}

func TestLogin(t *testing.T) {
	u := newUser(t, helenustest.Setting("authenticator", "PasswordAuthenticator"))
	u.run("SHOW HOST", exitNoStart, "Connection error: ('Unable to connect to any servers'", "Remote end requires authentication")
	u.expect(nil, []string{"-u", "cassandra", "-p", "wrong"}, exitNoStart, "AuthenticationFailed('Failed to authenticate to", "code=0100 [Bad credentials]")
	u.expect(nil, []string{"-ucassandra", "-pcassandra", "-e", "CREATE ROLE r WITH LOGIN = true AND PASSWORD = '%a#b;'; " + keyspace +
		"USE k; LOGIN r 'wrong'; LOGIN r '%a#b;'; CREATE TABLE t (k int PRIMARY KEY); DROP ROLE r"}, exitFailed, "can be insecure", "Bad credentials", "Only superusers")
	u.write("credentials", "[PlainTextAuthProvider]\nusername = r\npassword = %a#b;\n")
	u.expect(nil, []string{"--credentials", "credentials", "-e", "DESC k.t"}, 0, "CREATE TABLE k.t")
}

func TestTLS(t *testing.T) {
	dir := t.TempDir()
	issue := func(name string) string {
		public, private, _ := ed25519.GenerateKey(nil)
		c := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
		c.Subject.CommonName = name
		cert, _ := x509.CreateCertificate(nil, c, c, public, private)
		key, _ := x509.MarshalPKCS8PrivateKey(private)
		text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})) + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
		user{T: t}.write(dir+"/"+name, text)
		user{T: t}.write(dir+"/saved-"+name, "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"))
		return dir + "/" + name
	}
	u := newUser(t, helenustest.Setting("client_encryption_options",
		"{enabled: true, optional: false, require_client_auth: true, keystore: '"+issue("node")+"', truststore: '"+issue("client")+"'}"))
	args := []string{"--ssl", "--cqlshrc", "rc", "-e", "SHOW HOST"}
	u.write("rc", "[ssl]\nusercert = "+dir+"/saved-client\n")
	u.expect(nil, args, exitNoStart, "requires a valid certfile")
	t.Setenv("SSL_CERTFILE", dir+"/saved-node")
	u.expect(nil, args, 0, "Connected to")
	t.Setenv("SSL_CERTFILE", dir+"/client")
	u.expect(nil, args, exitNoStart, "unknown authority")
	t.Setenv("SSL_VALIDATE", "false")
	u.expect(nil, args, 0, "Connected to")
	u.run("SHOW HOST", exitNoStart, "Connection error")
}

// event is an input that does something when the shell has come to it.
type event func()

func (e event) Read([]byte) (int, error) {
	e()
	return 0, io.EOF
}

func TestServerRestarts(t *testing.T) {
	harness.Tier2(t)
	u := newUser(t)
	in := io.MultiReader(strings.NewReader(keyspace+"USE k; CREATE TABLE t (k int PRIMARY KEY);\n"), event(u.db.Node(0).Kill),
		strings.NewReader("SELECT * FROM t;\n"), event(u.db.Node(0).Revive), strings.NewReader("SELECT * FROM t;\n"))
	u.expect(in, nil, exitFailed, "<stdin>:3:NoHostAvailable", "(0 rows)")
}

// TestOtherServers has a server that speaks only v4, as Scylla does, one that never answers, and one that is no CQL server.
func TestOtherServers(t *testing.T) {
	u := newUser(t)
	listen := func(serve func(net.Conn)) []string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				serve(c)
				io.Copy(io.Discard, c)
				c.Close()
			}
		}()
		host, port, _ := net.SplitHostPort(l.Addr().String())
		return []string{host, port, "-e", "SHOW VERSION"}
	}
	u.expect(nil, listen(func(c net.Conn) {
		version := make([]byte, 1)
		if c.Read(version); version[0] > 4 {
			body := wire.AppendError(nil, cql.V4, cql.Protocolf("Invalid or unsupported protocol version: 5"))
			header := []byte{0x84, 0, 0, 0, byte(wire.OpError)} // a response of protocol 4 on stream 0
			c.Write(append(binary.BigEndian.AppendUint32(header, uint32(len(body))), body...))
		} else if node, err := net.Dial("tcp", u.db.Address()); err == nil {
			defer node.Close()
			go io.Copy(c, node)
			io.Copy(node, io.MultiReader(bytes.NewReader(version), c))
		}
	}), 0, "Native protocol v4]")
	u.expect(nil, append(listen(func(net.Conn) {}), "--connect-timeout=1"), exitNoStart, "Timed out creating connection (1 seconds)")
	u.expect(nil, listen(func(c net.Conn) { io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n") }), exitNoStart, "does not answer in the CQL protocol")
}

// TestTransaction runs one from a file, in which semicolons end its lines.
func TestTransaction(t *testing.T) {
	u := newUser(t, helenustest.Setting("cql_dialect", "6.0"))
	u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, n int) WITH transactional_mode = 'full'; "+
		"INSERT INTO k.t (k, n) VALUES (1, 100); INSERT INTO k.t (k, n) VALUES (2, 0)", 0)
	example, _, _ := strings.Cut(u.run("HELP TRANSACTION", 0), "The server needs")
	u.write("move.cql", "USE k;"+example+"SELECT n FROM t WHERE k = 2;")
	u.run("SOURCE 'move.cql'", 0, "x.n", "100", " 30\n")
}

// TestHelpExamples runs the indented lines of each topic about CQL. Those that name cql_dialect must need it.
func TestHelpExamples(t *testing.T) {
	file, err := os.ReadFile("helpcql.txt")
	if err != nil {
		t.Fatal(err)
	}
	topics := regexp.MustCompile(`(?m)^# (\w+)`).FindAllSubmatch(file, -1)
	if len(topics) == 0 {
		t.Fatal("no topics")
	}
	for _, dialect := range []string{"5.0", "6.0"} {
		u := newUser(t, helenustest.Setting("cql_dialect", dialect))
		u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, n int, name text, tags set<text>); CREATE INDEX by_name ON k.t (name) USING 'sai'", 0)
		for _, topic := range topics {
			name := string(topic[1])
			u.run("HELP", 0, "beyond Cassandra 5.0", name)
			text := u.run("HELP "+strings.ToLower(name), 0)
			example, _, _ := strings.Cut(text, "\n\n")
			switch {
			case dialect == "5.0" && strings.Contains(text, "cql_dialect"):
				u.run("USE k;"+example, 2, "needs cql_dialect")
			case name == "SERVICE_LEVEL": // this node has no logins, so each statement gets only as far as that check
				for line := range strings.Lines(strings.TrimSpace(example)) {
					u.run(line, 2, "have to be logged in")
				}
			case name != "TRANSACTION": // TestTransaction has its table
				u.run("USE k;"+example, 0)
			}
		}
		if dialect == "6.0" {
			u.run("COMMENT ON COLUMN k.t.n IS NULL; SELECT * FROM system_views.schema_comments", 0, "(0 rows)")
		}
	}
}
