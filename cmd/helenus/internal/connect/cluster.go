package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
)

// DefaultJobs is the default number of SSTables that are copied at a time, and maxJobs is the maximum. The maximum is low enough that a
// node's admin endpoint can still serve other requests.
const (
	DefaultJobs = 4
	maxJobs     = 16
)

// ClusterFlags say how to reach the nodes of a cluster.
type ClusterFlags struct {
	Hosts         []string
	Access        nodetool.Access
	tokenFile, ca string
	Jobs          int
	SkipDown      bool
}

// Add gives a command the flags of AddAccess, and --jobs.
func (f *ClusterFlags) Add(cmd *cobra.Command) {
	f.AddAccess(cmd)
	cmd.Flags().IntVarP(&f.Jobs, "jobs", "j", DefaultJobs, "SSTables to copy at a time")
}

// AddAccess gives a command the flags that name the nodes and the login.
func (f *ClusterFlags) AddAccess(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&f.Hosts, "host", []string{"127.0.0.1"}, "admin endpoint of a node, HOST[:PORT]; the other nodes are expected at the same port")
	cmd.Flags().StringVar(&f.tokenFile, "admin-token-file", "", "file with the token of the admin endpoints, or with the password of --username")
	cmd.Flags().StringVarP(&f.Access.User, "username", "u", "", "superuser to log in as, in place of a token")
	cmd.Flags().StringVar(&f.Access.Password, "password", "", "its password, also as -pw (default: HELENUS_PASSWORD)")
	cmd.Flags().BoolVar(&f.Access.TLS, "ssl", false, "refuse nodes without TLS")
	cmd.Flags().StringVar(&f.ca, "tls-ca", "", "use TLS, and trust the certificates in this PEM file")
	cmd.Flags().BoolVar(&f.Access.AnyHost, "tls-any-host", false, "with --tls-ca, "+AnyHostUsage)
}

// Connect checks the flags, and finds all nodes of the cluster.
func (f *ClusterFlags) Connect(ctx context.Context, cmd *cobra.Command) (c *backup.Cluster, err error) {
	switch {
	case len(f.Hosts) == 0:
		return nil, cli.Usage(cmd, errors.New("--host is empty"))
	case f.Jobs < 1 || f.Jobs > maxJobs:
		return nil, cli.Usage(cmd, fmt.Errorf("--jobs must be between 1 and %d", maxJobs))
	}
	if err := f.ReadAccess(); err != nil {
		return nil, err
	}
	return backup.Connect(ctx, f.Hosts, f.Access, f.SkipDown)
}

// ReadAccess reads the token or password, and the certificates.
func (f *ClusterFlags) ReadAccess() error {
	if err := f.Access.ReadFiles(cmp.Or(f.tokenFile, f.Access.OwnTokenFile(f.Hosts...)), f.ca); err != nil {
		return err
	}
	if f.Access.User != "" {
		f.Access.Password = cmp.Or(f.Access.Password, os.Getenv("HELENUS_PASSWORD"))
	}
	return nil
}
