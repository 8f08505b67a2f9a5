// Package connect has the flags with which a tool reaches a cluster: its CQL ports, its admin ports, and TLS.
package connect

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
)

// CQLFlags say how a tool reaches any CQL cluster.
type CQLFlags struct {
	// These fields are complete after Read. Each node then has a port.
	Nodes       []string
	Client      client.Options
	Consistency cql.Consistency
	Rate        int

	level string
	port  int
	tls   TLSFlags
}

// Add gives a command the flags.
func (c *CQLFlags) Add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVarP(&c.Nodes, "nodes", "d", []string{"127.0.0.1"}, "nodes to connect to, HOST[:PORT],...")
	f.IntVarP(&c.port, "port", "p", 9042, "CQL port")
	f.StringVarP(&c.Client.User, "username", "u", "", "role to log in as")
	f.StringVar(&c.Client.Password, "password", "", "its password (default: HELENUS_PASSWORD)")
	c.tls.Add(cmd)
	f.StringVar(&c.level, "consistency", "LOCAL_QUORUM", "consistency level")
	f.IntVar(&c.Rate, "rate", 0, "rows per second; 0 is no limit")
}

// AddPorts gives each node without a port that of --port.
func (c *CQLFlags) AddPorts() {
	for i, host := range c.Nodes {
		if _, _, err := net.SplitHostPort(host); err != nil {
			c.Nodes[i] = net.JoinHostPort(strings.Trim(host, "[]"), strconv.Itoa(c.port))
		}
	}
}

// Read checks the flags, and reads the password and the certificates. The tool wants the given number of connections, and allows "most".
func (c *CQLFlags) Read(cmd *cobra.Command, connections, most int) (err error) {
	var ok bool
	if c.Consistency, ok = cql.ParseConsistency(c.level); !ok {
		return cli.Usage(cmd, fmt.Errorf("%q is no consistency level", c.level))
	}
	if len(c.Nodes) == 0 || connections < 1 || connections > most || c.Rate < 0 {
		return cli.Usage(cmd, fmt.Errorf("expected a node, 1 to %d connections, and a rate from 0", most))
	}
	c.AddPorts()
	c.Client.Password = cmp.Or(c.Client.Password, os.Getenv("HELENUS_PASSWORD"))
	c.Client.TLS, err = c.tls.Config(cmd)
	return err
}

// Targets returns the nodes with their login. Call it after Read.
func (c *CQLFlags) Targets() (all []remote.Target) {
	for _, node := range c.Nodes {
		host, port, _ := net.SplitHostPort(node)
		all = append(all, remote.Target{Host: host, Port: port, Client: c.Client, RequestTimeout: time.Minute})
	}
	return all
}
