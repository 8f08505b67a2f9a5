package main

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"strings"
	"time"

	"software.sslmate.com/src/go-pkcs12"
)

// This file has the variables, files and commands of the Cassandra modules of Testcontainers.

const quickStart = "-Dcassandra.skip_wait_for_gossip_to_settle=0 -Dcassandra.initial_token=0"

// moduleVariables are the environment variables that the Cassandra modules of Testcontainers for Java, Go and Python set.
var moduleVariables = []string{
	"CASSANDRA_SNITCH=GossipingPropertyFileSnitch", "JVM_OPTS=" + quickStart, "HEAP_NEWSIZE=128M", "MAX_HEAP_SIZE=1024M",
	"CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch", "CASSANDRA_DC=datacenter1",
}

// copiedFile is a cassandra.yaml that was copied out of another container, with that one's addresses.
const copiedFile = `cluster_name: Copied
num_tokens: 16
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: 127.9.9.9}]}]
listen_address: 127.9.9.9
broadcast_address: 127.9.9.9
rpc_address: 0.0.0.0
broadcast_rpc_address: 127.9.9.9
endpoint_snitch: SimpleSnitch
`

const (
	settingsFile = "/etc/cassandra/cassandra.yaml"
	version      = "SELECT release_version FROM system.local"
)

// listens is the command by which the modules look for a port inside of the container.
func listens(port, hex string) []string {
	return []string{"/bin/sh", "-c", "true && (cat /proc/net/tcp* | awk '{print $2}' | grep -i ':0*" + hex + "') && nc -vz -w 1 localhost " + port +
		" && /bin/bash -c '</dev/tcp/localhost/" + port + "'"}
}

func javaModule(e *engine) error {
	c, err := e.run(spec{env: moduleVariables, files: map[string]string{settingsFile: copiedFile}})
	if err != nil {
		return err
	}
	cqlsh := func(args ...string) []string {
		return append([]string{"cqlsh", "-u", "cassandra", "-p", "cassandra"}, args...)
	}
	err = errors.Join(c.await("", cqlsh("-e", version)...), put(c.root, "init.cql", script), c.prints("", cqlsh("-f", "init.cql")...),
		driver{}.expect(written, "written"), driver{}.expect(local, "Copied data_center:datacenter1"), put(c.root, "init.cql", "CREATE NOTHING;"))
	if _, failure := c.exec(cqlsh("-f", "init.cql")...); failure == nil {
		err = errors.Join(err, errors.New("a script with an error does not fail"))
	}
	return err
}

func javaModuleWithTLS(e *engine) error {
	id, err := newIdentity()
	if err != nil {
		return err
	}
	c, err := e.run(spec{env: moduleVariables, files: map[string]string{
		settingsFile: copiedFile + "authenticator: PasswordAuthenticator\nclient_encryption_options: {enabled: true, require_client_auth: true, " +
			"keystore: /etc/cassandra/keystore.p12, keystore_password: cassandra, truststore: /etc/cassandra/keystore.p12, truststore_password: cassandra}\n",
		"/etc/cassandra/keystore.p12": id.store, "ssl/user_cert.pem": id.certificate, "ssl/user_key.pem": id.key,
		"/root/.cassandra/cqlshrc": "[ssl]\ncertfile = ssl/user_cert.pem\nusercert = ssl/user_cert.pem\nuserkey = ssl/user_key.pem\n" +
			"[connection]\nfactory = cqlshlib.ssl.ssl_transport_factory",
	}})
	if err != nil {
		return err
	}
	return errors.Join(c.await("", "cqlsh", "--ssl", "-u", "cassandra", "-p", "cassandra", "-e", version),
		driver{tls: id.client, user: "cassandra", password: "cassandra"}.expect(local, "Copied"), driver{user: "cassandra", password: "cassandra"}.refused())
}

func goModule(e *engine) error {
	c, err := e.run(spec{env: moduleVariables, files: map[string]string{
		settingsFile: copiedFile, "/init.cql": script, "/init.sh": "#!/bin/bash\nset -e\ncqlsh -e \"UPDATE k.t SET v = 'changed' WHERE id = 1;\"",
	}})
	if err != nil {
		return err
	}
	return errors.Join(c.await("", listens("9042", "2352")...), c.await("COMPLETED", "cqlsh", "-e", "SELECT bootstrapped FROM system.local"),
		c.prints("", "cqlsh", "-f", "/init.cql"), c.prints("", "/bin/sh", "/init.sh"), driver{}.expect(written, "changed"))
}

func goModuleWithTLS(e *engine) error {
	id, err := newIdentity()
	if err != nil {
		return err
	}
	c, err := e.run(spec{env: append([]string{"CASSANDRA_BROADCAST_RPC_ADDRESS=127.0.0.1"}, moduleVariables...), files: map[string]string{
		settingsFile: "native_transport_port_ssl: 9142\nclient_encryption_options: {enabled: true, optional: false, keystore_password: cassandra, " +
			"keystore: /etc/cassandra/certs/keystore.p12, store_type: PKCS12, protocol: TLS, algorithm: SunX509, " +
			"cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA]}\n",
		"/etc/cassandra/certs/keystore.p12": id.store,
	}})
	if err != nil {
		return err
	}
	return errors.Join(c.await("COMPLETED", "cqlsh", "-e", "SELECT bootstrapped FROM system.local"), c.await("", listens("9142", "23B6")...),
		driver{port: 9142, tls: id.client}.expect(local, "datacenter1"), driver{port: 9142}.refused())
}

func pythonModule(e *engine) error {
	c, err := e.run(spec{env: moduleVariables[1:]})
	if err != nil {
		return err
	}
	return errors.Join(c.until("the log", func() error {
		if !strings.Contains(c.logs(), "Startup complete") {
			return errors.New("the line is missing")
		}
		return nil
	}), driver{}.expect("SELECT data_center, tokens FROM system.local", "data_center:datacenter1 tokens:[0]"))
}

func nodeModule(e *engine) error {
	// Versions up to 10.21 set neither of these two variables.
	return errors.Join(nodeModuleWith(e), e.stopAll(), nodeModuleWith(e, "CASSANDRA_NUM_TOKENS=1", "JVM_EXTRA_OPTS="+quickStart))
}

func nodeModuleWith(e *engine, more ...string) error {
	c, err := e.run(spec{env: append([]string{
		"CASSANDRA_DC=west", "CASSANDRA_RACK=r2", "CASSANDRA_LISTEN_ADDRESS=auto", "CASSANDRA_BROADCAST_ADDRESS=auto", "CASSANDRA_RPC_ADDRESS=0.0.0.0",
		"CASSANDRA_USERNAME=ann", "CASSANDRA_PASSWORD=s3cret", "CASSANDRA_SNITCH=GossipingPropertyFileSnitch",
		"CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch",
	}, more...)})
	if err != nil {
		return err
	}
	return errors.Join(c.await("", "/bin/sh", "-c", `cqlsh -u ann -p s3cret -e "`+version+`;"`), c.await("", listens("9042", "2352")...),
		driver{}.expect(local, "data_center:west rack:r2"), driver{user: "ann", password: "s3cret"}.expect(local, "west"))
}

// identity is a self-signed certificate that both the node and its clients use.
type identity struct {
	store, certificate, key string
	client                  *tls.Config
}

func newIdentity() (*identity, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"localhost"}, IPAddresses: []net.IP{{127, 0, 0, 1}}, IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = "localhost"
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	store, err := pkcs12.Modern.Encode(key, certificate, nil, "cassandra")
	roots := x509.NewCertPool()
	roots.AddCert(certificate)
	text := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return &identity{string(store), text("CERTIFICATE", der), text("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)),
		&tls.Config{RootCAs: roots, ServerName: "localhost", Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}}, err
}
