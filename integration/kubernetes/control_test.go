//go:build kubernetes && linux

package kubernetes

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

const (
	chart = "../../docs/chart"
	// inDefault begins the paths of the objects in the one namespace that the tests use.
	inDefault = "/api/v1/namespaces/default/"
)

// control is a control plane.
type control struct {
	t               *testing.T
	dir, url, token string
	http            *http.Client
}

// startControl starts etcd and the API server on loopback.
func startControl(t *testing.T) *control {
	port, etcd := spareport.Number(t), "http://127.0.0.1:"+spareport.Number(t)
	c := &control{t: t, dir: t.TempDir(), url: "https://127.0.0.1:" + port, token: rand.Text(), http: &http.Client{
		Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	}}
	_, key := selfSigned(t)
	keyFile, peer := c.write("accounts.key", key), "http://127.0.0.1:"+spareport.Number(t)
	c.write("kubeconfig", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"clusters": [{"name": "test", "cluster": {"server": %q, "insecure-skip-tls-verify": true}}], "users": [{"name": "test", "user": {"token": %q}}],
		"contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}`, c.url, c.token))
	c.daemon("etcd", "--data-dir", c.dir+"/etcd", "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", peer,
		"--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	c.daemon("kube-apiserver", "--etcd-servers", etcd, "--cert-dir", c.dir, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port", port,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24", "--authorization-mode=RBAC", "--anonymous-auth=false",
		"--token-auth-file", c.write("tokens", c.token+",test,test,system:masters\n"),
		"--service-account-issuer=test", "--service-account-key-file", keyFile, "--service-account-signing-key-file", keyFile,
		"--disable-admission-plugins=ServiceAccount,TaintNodesByCondition", "--feature-gates=PodTopologyLabelsAdmission=true")
	await(t, "the API server", func() error { return c.call("GET", inDefault, nil, nil) })
	return c
}

// selfSigned returns a certificate and its key in PEM.
func selfSigned(t *testing.T) (certificate, key string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	template := &x509.Certificate{NotAfter: time.Now().AddDate(0, 0, 1), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	check(t, err)
	secret, err := x509.MarshalECPrivateKey(private)
	check(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret}))
}

func (c *control) write(name, text string) (path string) {
	path = filepath.Join(c.dir, name)
	check(c.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (c *control) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.dir+"/kubeconfig", "HOME="+c.dir)
	return cmd
}

// daemon runs a program until the test ends.
func (c *control) daemon(name string, args ...string) {
	log, err := os.Create(filepath.Join(c.dir, filepath.Base(name)+".log"))
	check(c.t, err)
	defer log.Close()
	cmd := c.command(name, args...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(c.t, cmd.Start())
	c.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		showOnFailure(c.t, log.Name(), 3)
	})
}

// showOnFailure prints the last lines of a log if the test has failed.
func showOnFailure(t *testing.T, path string, count int) {
	if text, _ := os.ReadFile(path); t.Failed() {
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		t.Logf("%s:\n%s", filepath.Base(path), strings.Join(lines[max(len(lines)-count, 0):], "\n"))
	}
}

// run runs helm or kubectl. The line is split at blanks.
func (c *control) run(line string, more ...string) string {
	c.t.Helper()
	out, err := c.try(line, more...)
	check(c.t, err)
	return out
}

func (c *control) try(line string, more ...string) (string, error) {
	words := strings.Fields(line)
	return output(c.command(words[0], append(words[1:], more...)...))
}

// object is JSON for the API server.
type object = map[string]any

// call sends a request to the API server. body and result may be nil.
func (c *control) call(method, path string, body, result any) error {
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body) // it consists of maps, lists and scalars
	}
	r, err := http.NewRequest(method, c.url+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+c.token)
	if r.Header.Set("Content-Type", "application/json"); method == "PATCH" {
		r.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if text, err = io.ReadAll(answer.Body); err == nil && answer.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s", method, path, text)
	}
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(text, result)
}
