package main

import (
	"testing"

	"github.com/helenusdb/helenus/integration/clients/check"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestGoClients runs the checks of the two clients that need only Go, and says which clients were not run.
func TestGoClients(t *testing.T) {
	s, err := serve("", false)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
	}()
	for i, c := range clients() {
		if i >= 2 {
			t.Logf("%s was not run: it is installed and run by make clients", c.name)
			continue
		}
		for _, version := range c.versions {
			for _, compression := range c.compressions(version) {
				results, err := s.run(c, check.Want{Host: s.hosts, Port: s.port, Version: version, Compression: compression, Nodes: s.nodes})
				for _, r := range complete(results, err) {
					if r.State != check.OK && r.State != check.Cannot {
						t.Errorf("%s %s %s: %s: %s", c.name, versionName(version), orDefault(compression), r.Name, r.Reason)
					}
				}
			}
		}
	}
}

// TestGoClientsOnRing runs the same checks against three nodes, one of which is killed during the run.
func TestGoClientsOnRing(t *testing.T) {
	harness.Tier3(t)
	s, err := serve("", true)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
	}()
	for _, c := range clients()[:2] {
		results, err := s.run(c, check.Want{Host: s.hosts, Port: s.port, Nodes: s.nodes})
		for _, r := range complete(results, err) {
			if r.State == check.Failed {
				t.Errorf("%s: %s: %s: %s", c.name, r.Name, r.State, r.Reason)
			}
		}
	}
}
