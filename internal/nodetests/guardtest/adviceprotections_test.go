package guardtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
)

// protectionSituations are about settings, keys and certificates. The parameter is the address that startVault has returned.
func protectionSituations(vault string) []situation {
	const year = 365 * 24 * time.Hour
	return []situation{
		{"the first password", []string{"still has the password"}, func(t *testing.T) *operator {
			return newOperator(t, "a b c", threeReplicas, "superuser_password", "", "authenticator", "PasswordAuthenticator")
		}},
		{"no role", []string{"has no role"}, func(t *testing.T) *operator {
			o := newOperator(t, "a b c", threeReplicas)
			o.run("TRUNCATE system_auth.roles")
			return o
		}},
		{"no protections", []string{"Clients need no login", "Every client may do everything", "Whoever reaches the port"}, func(t *testing.T) *operator {
			o := newOperator(t, "a b c", threeReplicas, "superuser_password", "", "authorizer", "", "internode_secret_file", "")
			o.remedies["Set superuser_password_file"] = func(string) {
				o.password = "my own"
				o.change("superuser_password_file", o.save("", o.password))
			}
			o.remedies["Set authorizer: CassandraAuthorizer"] = func(string) { o.change("authorizer", "CassandraAuthorizer") }
			o.remedies[twoRounds] = o.addSecret
			return o
		}},
		{"periodic syncs", []string{"commitlog_sync is periodic"}, func(t *testing.T) *operator {
			o := newOperator(t, "a b c", threeReplicas, "commitlog_sync", "periodic")
			o.remedies["Set commitlog_sync: batch, and restart"] = func(string) { o.change("commitlog_sync", "batch") }
			return o
		}},
		{"another setting on one node", []string{"Give all nodes the same value"}, func(t *testing.T) *operator {
			o := newOperator(t, "a b c", threeReplicas)
			o.startAgain(o.machines[1].stop(), "auto_snapshot", "false")
			o.remedies["Give all nodes the same value"] = func(string) { o.change() }
			return o
		}},
		{"two versions", []string{"Finish the upgrade"}, func(t *testing.T) *operator {
			o, version := hireOperator(t), "1.0.0"
			o.adjust = func(_ *machine, _ *config.Config, options *instance.Options) { options.Version = version }
			o.found("a b c", threeReplicas)
			version = "1.0.1"
			o.startAgain(o.machines[1].stop())
			o.remedies["Finish the upgrade"] = func(string) { o.change() }
			return o
		}},
		{"a key on one node", []string{"New files are plain", "Some files are still plain"}, func(t *testing.T) *operator {
			o := newOperator(t, "a b c", threeReplicas)
			o.machines[0].tool("--all-nodes", "flush")
			o.startAgain(o.machines[1].stop(), "encryption_at_rest", o.key)
			o.remedies["Give each node a key in encryption_at_rest"] = func(string) { o.usual["encryption_at_rest"] = o.key }
			return o
		}},
		{"keys without a secret", []string{"on their way between nodes"}, func(t *testing.T) *operator {
			o := hireOperator(t, "internode_secret_file", "")
			o.usual["encryption_at_rest"] = o.key
			o.remedies[twoRounds] = o.addSecret
			return o.found("a b c", threeReplicas)
		}},
		{"a lost key", []string{"would not start now"}, func(t *testing.T) *operator {
			key := secretFile(t)
			o := newOperator(t, "a b c", threeReplicas, "encryption_at_rest", "{keys: [{file: "+key+"}]}")
			o.machines[0].tool("--all-nodes", "flush")
			must(t, os.Remove(key))
			time.Sleep(time.Minute)
			o.remedies["name a new one, and run nodetool reloadencryption --lost-key"] = func(string) {
				o.usual["encryption_at_rest"] = "{keys: [{file: " + o.save("", strings.Repeat("6b", 32)) + "}]}"
				o.machines[0].tool("--all-nodes", "reloadencryption", "--lost-key")
				o.change() // the nodes do start
			}
			return o
		}},
		{"a certificate that ends", []string{"Nobody will be able to connect"}, func(t *testing.T) *operator {
			o := hireOperator(t)
			file := o.save("", selfSigned(t, 24*time.Hour))
			o.usual["client_encryption_options"] = "{enabled: true, optional: true, keystore: " + file + "}"
			o.remedies["Replace the file"] = func(string) { o.save(file, selfSigned(t, year)) }
			return o.found("a b c", threeReplicas)
		}},
		{"a certificate that peers refuse", []string{"does not accept the node's own certificate"}, func(t *testing.T) *operator {
			o, trusted := hireOperator(t, "internode_secret_file", ""), selfSigned(t, year)
			file := o.save("", trusted)
			o.usual["server_encryption_options"] = "{internode_encryption: all, require_client_auth: true, keystore: " + file + ", truststore: " + o.save("", trusted) + "}"
			o.found("a b c", threeReplicas)
			o.save(file, selfSigned(t, year))
			o.machines[0].tool("reloadssl")
			time.Sleep(time.Minute)
			o.remedies["Correct that before the node stops"] = func(string) {
				o.save(file, trusted)
				o.change()
			}
			return o
		}},
		{"a token that ends", []string{"will soon be unable to start"}, func(t *testing.T) *operator {
			o := hireOperator(t)
			file := o.save("", "ending")
			o.usual["encryption_at_rest"] = fmt.Sprintf("{keys: [{vault: {address: %q, transit_key: k, token_file: %s}}]}", vault, file)
			o.remedies["put a periodic one into the file"] = func(string) { o.save(file, "periodic") }
			return o.found("a b c", threeReplicas)
		}},
	}
}

const twoRounds = "Restart each node with internode_secret_file and internode_secret_optional: true, and then once more without"

func (o *operator) addSecret(string) {
	o.change("internode_secret_file", secretFile(o.T), "internode_secret_optional", "true")
	delete(o.usual, "internode_secret_optional")
	o.change()
}

// save writes a file, and returns its path. With the path "", the file is a new one.
func (o *operator) save(name, text string) string {
	if name == "" {
		name = filepath.Join(o.TempDir(), "file")
	}
	must(o.T, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// selfSigned returns a new certificate and its key as PEM.
func selfSigned(t *testing.T, valid time.Duration) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "node"}, NotAfter: time.Now().Add(valid), IsCA: true, BasicConstraintsValid: true}
	public, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return string(slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
}

// startVault starts a mock of Vault that renews only the token "periodic", and returns its address. Call it outside of a bubble.
func startVault(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var data struct{ Plaintext, Ciphertext string }
		_ = json.NewDecoder(r.Body).Decode(&data) // some requests have no body
		switch {
		case strings.Contains(r.URL.Path, "/transit/"):
			fmt.Fprintf(w, `{"data": {"ciphertext": "vault:v1:%s", "plaintext": %q}}`, data.Plaintext, strings.TrimPrefix(data.Ciphertext, "vault:v1:"))
		case path.Base(r.URL.Path) == "lookup-self":
			fmt.Fprint(w, `{"data": {"ttl": 60, "creation_ttl": 3600}}`)
		case r.Header.Get("X-Vault-Token") == "periodic":
			fmt.Fprint(w, `{"auth": {"lease_duration": 3600}}`)
		default:
			http.Error(w, `{"errors": ["denied"]}`, http.StatusForbidden)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}
