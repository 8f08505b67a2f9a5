package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// shape is a kind of workload. Its size measures the data around an operation, such as the table, the partition or the collection.
type shape struct {
	name string
	size int
	// own says that size measures the operation itself, and not the data around it. The growth of its cost is then reported per element.
	own bool
	// workers is the number of operations under way; 0 means 32.
	workers int
	// prepare makes the data and returns the operation.
	prepare func(s *subject) operation
}

// operation gets the number of the operations before it.
type operation func(i int) error

// subject is a shape of one size on one server. It keeps the first error of its preparation.
type subject struct {
	*target
	n        int
	keyspace string
	trusted  *tls.Config
	via      *gocql.Session // for the operations
	err      error
	done     atomic.Int64
	run      operation
	cpu      []float64
	rate     []float64
}

// text puts the subject's keyspace in place of @.
func (s *subject) text(statement string) string {
	return strings.ReplaceAll(statement, "@", s.keyspace)
}

func (s *subject) create(statement string) {
	if s.err == nil {
		s.err = s.define(s.text(statement))
	}
}

func (s *subject) load(count int, statement string, values func(i int) []any) {
	if s.err == nil {
		s.err = s.fill(count, s.text(statement), values)
	}
}

// reconnect gives the operations a session of their own.
func (s *subject) reconnect(change func(*gocql.ClusterConfig)) {
	if driver, err := s.connect(change); err == nil {
		s.via = driver
	} else {
		s.err = err
	}
}

func (s *subject) flush() {
	if s.err == nil {
		s.err = s.nodetool("flush", s.keyspace)
	}
}

// asks returns an operation whose answer has so many rows.
func (s *subject) asks(rows int, statement string, values func(i int) []any) operation {
	text := s.text(statement)
	return func(i int) error { return expect(rows, s.via.Query(text, values(i)...)) }
}

const shapeSettings = `auto_snapshot: false
materialized_views_enabled: true
user_defined_functions_enabled: true
batch_size_warn_threshold: 10000KiB
batch_size_fail_threshold: 10000KiB
unlogged_batch_across_partitions_warn_threshold: 10000
tombstone_warn_threshold: 100000
read_request_timeout: 60s
write_request_timeout: 60s
counter_write_request_timeout: 60s
native_transport_timeout: 60s
client_encryption_options:
  enabled: true
  optional: true
  ssl_context_factory:
    class_name: org.apache.cassandra.security.PEMBasedSslContextFactory
  keystore: %s
`

// runShapes measures each shape on Helenus, on another Helenus at ten times its size, and on Cassandra.
func runShapes(bin, dir string) error {
	identity, err := start.Identity()
	keystore := filepath.Join(dir, "node.pem")
	if err = errors.Join(err, os.WriteFile(keystore, []byte(identity), 0o600)); err != nil {
		return err
	}
	trusted := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1", MinVersion: tls.VersionTLS12}
	trusted.RootCAs.AppendCertsFromPEM([]byte(identity))
	settings := fmt.Sprintf(shapeSettings, keystore)
	var targets []*target
	for _, name := range []string{"helenus", "tenfold"} {
		t, err := launchHelenus(name, bin, dir, settings)
		if err != nil {
			return err
		}
		defer t.stop()
		targets = append(targets, t)
	}
	if cassandra, why := launchCassandra(settings); cassandra != nil {
		defer cassandra.stop()
		if _, err := cassandra.measure(bin, dir, "mixed", *warmup); err != nil {
			return err
		}
		targets = append(targets, cassandra)
	} else {
		fmt.Printf("Cassandra is absent: %s\n", why)
	}
	for _, t := range targets {
		if t.driver, err = t.connect(); err != nil {
			return err
		}
		defer t.driver.Close()
	}
	fmt.Printf("%-22s %8s %10s %10s %10s %6s %6s\n", "shape", "size", "us", "tenfold", "Cassandra", "ratio", "rate")
	for i := range shapes {
		if s := &shapes[i]; wanted(s.name) {
			if err := s.measure(targets, trusted); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	return nil
}

// measure prints a line: the processor time of an operation, its growth, Cassandra's time, and the ratios of both
// servers' times and rates.
func (sh *shape) measure(targets []*target, trusted *tls.Config) error {
	var subjects []*subject
	for _, t := range targets {
		s := &subject{target: t, n: sh.size, keyspace: strings.ReplaceAll(sh.name, "-", "_") + "_shape", trusted: trusted, via: t.driver}
		if t.name == "tenfold" {
			s.n *= 10
		}
		s.create(createKeyspace("@"))
		if s.run = sh.prepare(s); s.err != nil {
			return s.err
		}
		subjects = append(subjects, s)
	}
	for round := -1; round < *rounds; round++ {
		for _, s := range subjects {
			if err := s.turn(targets, cmp.Or(sh.workers, 32), round < 0); err != nil {
				return err
			}
		}
	}
	ours := subjects[0]
	growth := median(subjects[1].cpu) / median(ours.cpu)
	if sh.own {
		growth /= 10
	}
	fmt.Printf("%-22s %8d %10.1f %10.2f", sh.name, sh.size, median(ours.cpu), growth)
	for _, s := range subjects[2:] {
		fmt.Printf(" %10.1f %6.2f %6.1f", median(s.cpu), median(ours.cpu)/median(s.cpu), median(ours.rate)/median(s.rate))
	}
	fmt.Println()
	for _, s := range subjects {
		if s.create("DROP KEYSPACE @"); s.via != s.driver {
			s.via.Close()
		}
		if s.err != nil {
			return s.err
		}
	}
	return nil
}

// turn runs one round on the subject, or warms it up.
func (s *subject) turn(all []*target, workers int, warming bool) error {
	duration := time.Duration(*seconds) * time.Second
	if warming {
		if duration /= 4; s.name == "cassandra" {
			duration = time.Duration(*warmup) * time.Second / 8
		}
	}
	if err := s.awaitRest(all); err != nil {
		return err
	}
	f, err := s.drive(workers, duration, func() error { return s.run(int(s.done.Add(1) - 1)) })
	if !warming {
		s.cpu, s.rate = append(s.cpu, f.CPU), append(s.rate, f.PerSecond)
	}
	return err
}
