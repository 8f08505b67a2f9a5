package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// ringCases has the uses that concern the addresses of nodes, by their tags.
var ringCases = map[string][]use{
	"small": {{"reconnected_node_stays_down_but_ready", losesAddress}, {"a blank address stays loopback", blankAddresses(false)}},
	"cassandra": {{"no_line_for_new_member", logsMembers}, {"second_start_listens_on_loopback", startsTwice}, {"copied_settings_split_the_ring", copiedSettings},
		{"import_advice_splits_a_ring", migratesRing}, {"a stop before the start", stopsEarly}},
	"bitnami": {{"blank_rpc_address_is_loopback", blankAddresses(true)}},
}

// member returns the variables of the node at 127.0.7.i, whose seed is the first one.
func member(i int) []string {
	address := fmt.Sprint("127.0.7.", i)
	return []string{"CASSANDRA_SEEDS=127.0.7.1", "CASSANDRA_LISTEN_ADDRESS=" + address, "CASSANDRA_RPC_ADDRESS=" + address}
}

// startPair starts a ring of two nodes, at 127.0.7.1 and 127.0.7.2, one after the other.
func startPair(e *engine, files map[string]string) (pair []*container, err error) {
	for i := range 2 {
		c, err := e.run(spec{env: append(member(i+1), fmt.Sprint("HELENUS_ADMIN_PORT=", 7199+i)), files: files})
		if err == nil {
			err = c.await("", "/ready-probe.sh")
		}
		if err != nil {
			return nil, err
		}
		pair = append(pair, c)
	}
	return pair, nil
}

func logsMembers(e *engine) error {
	pair, err := startPair(e, nil)
	for i, c := range pair {
		const line = "Node /127.0.7.%d:7000 is now part of the cluster"
		err = errors.Join(err, c.await("", "grep", fmt.Sprintf(line, 2-i), "/var/log/cassandra/system.log"))
		if strings.Contains(c.logs(), fmt.Sprintf(line, 1+i)) {
			err = errors.Join(err, errors.New("a node logs the line for itself"))
		}
	}
	return err
}

// losesAddress takes an address out of the loopback network, as an engine takes it from a container.
func losesAddress(e *engine) error {
	pair, err := startPair(e, nil)
	if err != nil {
		return err
	}
	route := func(verb string) error {
		return command("ip", "route", verb, "unreachable", "127.0.7.2", "table", "local")
	}
	if err := route("add"); err != nil {
		return err
	}
	err = pair[1].prints("lost the address 127.0.7.2", "sh", "-c", "! /ready-probe.sh")
	return errors.Join(err, route("del"), pair[1].await("", "/ready-probe.sh"))
}

// blankAddresses mounts a file without addresses into a container whose name stands for 127.0.0.7.
func blankAddresses(opens bool) func(*engine) error {
	return func(e *engine) error {
		s := spec{env: []string{"CASSANDRA_LISTEN_ADDRESS=", "CASSANDRA_RPC_ADDRESS="}, files: map[string]string{
			"/etc/hosts": "127.0.0.1 localhost\n127.0.0.7 container\n", "/bitnami/cassandra/conf/cassandra.yaml": "listen_address:\nrpc_address:\n",
		}}
		check := "not cql 'SHOW HOST'"
		if opens {
			s.env, check = nil, `gives 'SELECT JSON listen_address, rpc_address FROM system.local' '"127.0.0.7", "rpc_address": "127.0.0.7"'`
			s.files["/bitnami/cassandra/conf/cassandra.yaml"] += "seed_provider: container\n"
		}
		c, err := e.run(s)
		if err != nil {
			return err
		}
		if err := c.await("", "/ready-probe.sh"); err != nil {
			return err
		}
		return c.prints("", "bash", "-exc", helpers+"cqlsh -e 'SHOW HOST'\n"+check)
	}
}

// startsTwice stops the entry point's node, and starts the next one without the entry point.
func startsTwice(e *engine) error {
	c, err := e.run(spec{command: []string{"bash", "-c", "docker-entrypoint.sh cassandra -f & until /ready-probe.sh; do sleep 0.3; done; kill $!; wait; " +
		"touch /tmp/second; exec gosu cassandra cassandra -f"}})
	if err != nil {
		return err
	}
	return c.prints("", "bash", "-exc", helpers+"await test -e /tmp/second; ready; cql 'SHOW HOST'")
}

// copiedSettings gives both nodes the cassandra.yaml of a container that had the first one's address.
func copiedSettings(e *engine) error {
	pair, err := startPair(e, map[string]string{"/etc/cassandra/cassandra.yaml": "listen_address: 127.0.7.1\nbroadcast_address: 127.0.7.1\n"})
	if err != nil {
		return err
	}
	return pair[0].await("UN  127.0.7.2", "nodetool", "status")
}

// migratesRing follows the advice that the four nodes of a ring of Cassandra's print.
func migratesRing(e *engine) error {
	dir, err := os.MkdirTemp(e.dir, "ring-")
	const prepare = `cd "$0"; tar -xzf "$OLDPWD/../integration/ring/testdata/cassandra-four-nodes.tar.gz"
for n in 1 2 3 4; do mkdir -p old/$n; mv $n old/$n/data; done
mkdir secrets; echo 0123456789abcdef >secrets/admin-token; chmod 600 secrets/admin-token; chown -R 999:999 .`
	if err := errors.Join(err, command("sh", "-ec", prepare, dir)); err != nil {
		return err
	}
	var advice [][]string
	for i := 1; i <= 4; i++ {
		s := spec{
			env:     append(member(i), "HELENUS_MATERIALIZED_VIEWS_ENABLED=true"),
			volumes: map[string]string{"/var/lib/cassandra": fmt.Sprint(dir, "/old/", i), "/run/secrets": dir + "/secrets"},
		}
		refused, _ := e.finish(s)
		if advice = adviceLine.FindAllStringSubmatch(refused, -1); len(advice) != 2 {
			return errors.New("the node does not print two steps:\n" + refused)
		}
		// The containers share a network, so they cannot all listen at every address.
		s.env = append(s.env, strings.Fields(strings.Replace(advice[0][1], "0.0.0.0", fmt.Sprint("127.0.7.", i), 1))...)
		c, err := e.run(s)
		if err == nil {
			err = c.await("", "/ready-probe.sh")
		}
		if err != nil {
			return err
		}
	}
	out, err := e.finish(spec{
		volumes: map[string]string{"/old": dir + "/old", "/run/secrets": dir + "/secrets"},
		command: []string{"sh", "-c", strings.Replace(advice[1][1], "NODE", "127.0.7.2", 1)},
	})
	if err != nil || !strings.Contains(out, "rows are equal") {
		return errors.Join(errors.New(out), err)
	}
	return e.running[0].prints("4", "sh", "-c", "nodetool -h 127.0.7.1 status | grep -c ^UN")
}

// stopsEarly leaves a container in cassandra-env.sh, for the stop that follows each use.
func stopsEarly(e *engine) error {
	c, err := e.run(spec{files: map[string]string{"/etc/cassandra/cassandra-env.sh": "touch /tmp/waiting; sleep 600\n"}})
	if err != nil {
		return err
	}
	return c.await("", "test", "-e", "/tmp/waiting")
}
