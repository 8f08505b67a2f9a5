package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

func identity(t *testing.T) string {
	t.Helper()
	text, err := start.Identity()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// encryptedNode starts a node with client_encryption_options.
func encryptedNode(t *testing.T, options string) *start.Node {
	t.Helper()
	t.Setenv("HELENUS_CLIENT_ENCRYPTION_OPTIONS", "{enabled: true, "+options+"}")
	n, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	})
	return n
}

// encryptedSession opens a session. trusted is the server's certificate, or "" for an unencrypted connection; own is
// the client's, or "" for none.
func encryptedSession(t *testing.T, n *start.Node, version int, trusted, own string) (*gocql.Session, error) {
	t.Helper()
	host, port, err := net.SplitHostPort(n.Address)
	if err != nil {
		t.Fatal(err)
	}
	c := gocql.NewCluster(host)
	c.Port, _ = strconv.Atoi(port)
	c.ProtoVersion, c.ConnectTimeout, c.Timeout, c.Logger = version, 5*time.Second, 10*time.Second, gocql.NewLogger(gocql.LogLevelNone)
	if trusted != "" {
		o := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
		o.RootCAs.AppendCertsFromPEM([]byte(trusted))
		if own != "" {
			cert, err := tls.X509KeyPair([]byte(own), []byte(own))
			if err != nil {
				t.Fatal(err)
			}
			o.Certificates = []tls.Certificate{cert}
		}
		c.SslOpts = &gocql.SslOptions{Config: o, EnableHostVerification: true}
	}
	return c.CreateSession()
}

// TestEncryption writes and reads large values on many encrypted connections at once, with both framings of the
// protocol (before v5, and v5).
func TestEncryption(t *testing.T) {
	store := identity(t)
	n := encryptedNode(t, fmt.Sprintf("keystore: %q", store))
	harness.Await(t, "the log says that the port is encrypted", func() bool { return strings.Contains(n.Log(), "(encrypted)...") })
	for _, version := range []int{4, 5} {
		s, err := encryptedSession(t, n, version, store, "")
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{
			"CREATE KEYSPACE IF NOT EXISTS secure WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
			"CREATE TABLE IF NOT EXISTS secure.t (k int PRIMARY KEY, v text)",
		} {
			if err := s.Query(text).Exec(); err != nil {
				t.Fatal(err)
			}
		}
		var wg sync.WaitGroup
		for k := range 200 {
			wg.Go(func() {
				var got string
				want := strings.Repeat(strconv.Itoa(k)+",", 1+k*k)
				err := s.Query("INSERT INTO secure.t (k, v) VALUES (?, ?)", k, want).Exec()
				if err == nil {
					err = s.Query("SELECT v FROM secure.t WHERE k = ?", k).Scan(&got)
				}
				if err != nil || got != want {
					t.Errorf("v%d: %d of %d bytes, %v", version, len(got), len(want), err)
				}
			})
		}
		wg.Wait()
		var protocol string
		if err := s.Query("SELECT ssl_protocol FROM system_views.clients LIMIT 1").Scan(&protocol); err != nil || protocol != "TLSv1.3" {
			t.Errorf("system_views.clients says %q, %v", protocol, err)
		}
		s.Close()
	}
	if s, err := encryptedSession(t, n, 4, "", ""); err == nil {
		s.Close()
		t.Error("a plain connection is taken")
	}
	if s, err := encryptedSession(t, n, 4, identity(t), ""); err == nil {
		s.Close()
		t.Error("the client trusts another server")
	}
}

// TestOptionalEncryption checks that each client may choose encryption or not, and that the server loads a changed
// certificate without a restart.
func TestOptionalEncryption(t *testing.T) {
	file, first := filepath.Join(t.TempDir(), "store.pem"), identity(t)
	if err := os.WriteFile(file, []byte(first), 0o600); err != nil {
		t.Fatal(err)
	}
	n := encryptedNode(t, "optional: true, keystore: "+file)
	for _, trusted := range []string{"", first} {
		s, err := encryptedSession(t, n, 5, trusted, "")
		if err != nil {
			t.Fatal(err)
		}
		s.Close()
	}
	second := identity(t)
	if err := os.WriteFile(file, []byte(second), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.AwaitSuccess(t, func() error {
		s, err := encryptedSession(t, n, 5, second, "")
		if err != nil {
			return fmt.Errorf("the new certificate is not shown: %w", err)
		}
		s.Close()
		return nil
	})
}

// TestClientCertificates checks that only clients with a trusted certificate can connect.
func TestClientCertificates(t *testing.T) {
	store, friend := identity(t), identity(t)
	n := encryptedNode(t, fmt.Sprintf("keystore: %q, truststore: %q, require_client_auth: true", store, friend))
	for _, c := range []struct {
		own string
		ok  bool
	}{{friend, true}, {"", false}, {identity(t), false}} {
		s, err := encryptedSession(t, n, 5, store, c.own)
		if err == nil {
			s.Close()
		}
		if (err == nil) != c.ok {
			t.Errorf("with a certificate %v, let in should be %v: %v", c.own != "", c.ok, err)
		}
	}
}
