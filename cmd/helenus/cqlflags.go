package main

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
)

// cqlFlags say how a tool reaches any CQL cluster.
type cqlFlags struct {
	// These fields are complete after read. Each node then has a port.
	nodes       []string
	client      client.Options
	consistency cql.Consistency
	rate        int

	level string
	port  int
	tls   tlsFlags
}

func (c *cqlFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVarP(&c.nodes, "nodes", "d", []string{"127.0.0.1"}, "nodes to connect to, HOST[:PORT],...")
	f.IntVarP(&c.port, "port", "p", 9042, "CQL port")
	f.StringVarP(&c.client.User, "username", "u", "", "role to log in as")
	f.StringVar(&c.client.Password, "password", "", "its password (default: HELENUS_PASSWORD)")
	c.tls.add(cmd)
	f.StringVar(&c.level, "consistency", "LOCAL_QUORUM", "consistency level")
	f.IntVar(&c.rate, "rate", 0, "rows per second; 0 is no limit")
}

// addPorts gives each node without a port that of --port.
func (c *cqlFlags) addPorts() {
	for i, host := range c.nodes {
		if _, _, err := net.SplitHostPort(host); err != nil {
			c.nodes[i] = net.JoinHostPort(strings.Trim(host, "[]"), strconv.Itoa(c.port))
		}
	}
}

// read checks the flags, and reads the password and the certificates. The tool wants the given number of connections, and allows "most".
func (c *cqlFlags) read(cmd *cobra.Command, connections, most int) (err error) {
	var ok bool
	if c.consistency, ok = cql.ParseConsistency(c.level); !ok {
		return usageError{fmt.Errorf("%q is no consistency level", c.level), cmd}
	}
	if len(c.nodes) == 0 || connections < 1 || connections > most || c.rate < 0 {
		return usageError{fmt.Errorf("expected a node, 1 to %d connections, and a rate from 0", most), cmd}
	}
	c.addPorts()
	c.client.Password = cmp.Or(c.client.Password, os.Getenv("HELENUS_PASSWORD"))
	c.client.TLS, err = c.tls.config(cmd)
	return err
}
