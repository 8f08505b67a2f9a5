// Package origin is the client for the origin, which is the cluster that a live migration copies its data from. The package uses the
// driver gocql. It turns reads and writes into CQL statements, and results into cells with their timestamps and expiry. Values stay in
// their wire encoding.
//
// The package must not import cluster/migration, which uses it.
package origin

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Options say how to reach an origin.
type Options struct {
	Hosts []string
	Login operations.OriginLogin
	// DC is the origin's data center that gets the requests.
	DC          string
	Partitioner token.Partitioner
	Dialer      *Dialer
	Timeouts    func() cql.Timeouts
}

// Cluster is a session with an origin. It is safe for concurrent use.
type Cluster struct {
	o       Options
	current atomic.Pointer[gocql.Session]
	// stop ends the goroutine that runs Cluster.keep. That goroutine closes the session before it ends.
	stop context.CancelFunc
	// Release is the oldest version among the origin's nodes, and Major is its major version number.
	Release string
	Major   int
	// protocol is the version of the native protocol in use: 4 or 5.
	protocol int
	tables   sync.Map // table id to *shape
	sent     tally
	rails    guardrails
}

// slack is added to this node's timeouts for requests to the origin, so that the origin's own timeout errors arrive first.
const slack = time.Second

// Connect opens a session.
func Connect(o Options) (*Cluster, error) {
	config := gocql.NewCluster(o.Hosts...)
	// Cassandra 3.11 does not tell the ports of its peers, because all its nodes have the same port. gocql then uses config.Port.
	config.Port = cmp.Or(commonPort(o.Hosts), config.Port)
	// Set gocql's Timeout so high that the deadline of each request expires first. The same Timeout applies to gocql's heartbeats, so
	// gocql would take minutes to give up on a silent node. The Dialer detects silent nodes instead.
	config.Timeout, config.ConnectTimeout, config.ReconnectInterval = longestRequest(o.Timeouts()), 5*time.Second, time.Second
	// gocql needs the replication of keyspaces to route requests. It need not cache the metadata of tables, because this package never
	// asks it about a table.
	config.Metadata.CacheMode = gocql.KeyspaceOnly
	config.DefaultTimestamp, config.WriteCoalesceWaitTime, config.Dialer = false, 0, o.Dialer
	// Turn off paging for gocql's own queries, because a guardrail on the page size could refuse them.
	config.PageSize = 0
	config.Logger = gocql.NewLogger(gocql.LogLevelNone)
	if l := o.Login; l.User != "" {
		config.Authenticator = gocql.PasswordAuthenticator{Username: l.User, Password: l.Password}
	}
	var err error
	if config.SslOpts, err = tlsOptions(o.Login); err != nil {
		return nil, err
	}
	c := &Cluster{o: o}
	// Every supported origin speaks protocol v4.
	config.ProtoVersion = 4
	s, err := c.open(*config)
	if err != nil {
		return nil, fmt.Errorf("connect to the origin: %w", err)
	}
	for _, h := range s.GetHosts() {
		if v := h.Version(); c.Major == 0 || v.Major < c.Major {
			c.Major, c.Release = v.Major, fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch)
		}
	}
	// From version 4.0 on, Cassandra speaks protocol v5. That protocol is preferred, because a request can set the current time, which
	// makes expiry times exact. A proxy in front of the origin may still refuse v5.
	if c.Major >= 4 {
		config.ProtoVersion = 5
		switch newer, err := c.open(*config); {
		case err == nil:
			go s.Close()
			s = newer
		// When the origin refuses the protocol version, gocql keeps only the text of the error, so the text has to be searched.
		case strings.Contains(strings.ToLower(err.Error()), "protocol"):
			config.ProtoVersion = 4
		default:
			go s.Close()
			return nil, fmt.Errorf("connect to the origin: %w", err)
		}
	}
	ctx, stop := context.WithCancel(context.Background())
	c.stop, c.protocol = stop, config.ProtoVersion
	c.current.Store(s)
	go c.keep(ctx, *config)
	return c, nil
}

// commonPort returns the port that all addresses name. It returns 0 if their ports differ, or if an address has none.
func commonPort(addresses []string) (common int) {
	for _, address := range addresses {
		// An address without a port gives an empty text, which is no number.
		_, text, _ := net.SplitHostPort(address)
		port, err := strconv.Atoi(text)
		if err != nil || common != 0 && port != common {
			return 0
		}
		common = port
	}
	return common
}

func tlsOptions(l operations.OriginLogin) (*gocql.SslOptions, error) {
	if !l.TLS {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if l.CA != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(l.CA)) {
			return nil, errors.New("the origin's authorities hold no certificate")
		}
	}
	if l.Certificate != "" {
		pair, err := tls.X509KeyPair([]byte(l.Certificate), []byte(cmp.Or(l.Key, l.Certificate)))
		if err != nil {
			return nil, fmt.Errorf("the certificate for the origin: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	if l.AnyHost {
		certs.AcceptAnyHost(config)
	}
	return &gocql.SslOptions{Config: config, EnableHostVerification: !config.InsecureSkipVerify}, nil
}

// Close ends the session. It does not wait for the connections to close.
func (c *Cluster) Close() { c.stop() }

// ExactExpiry reports whether a request can set the time from which the origin counts TTLs. That needs protocol v5.
func (c *Cluster) ExactExpiry() bool { return c.protocol >= 5 }

// raw is a value in its wire encoding, which gocql passes through unchanged.
type raw []byte

// MarshalCQL implements gocql.Marshaler.
func (r *raw) MarshalCQL(gocql.TypeInfo) ([]byte, error) { return *r, nil }

// UnmarshalCQL implements gocql.Unmarshaler. It can keep v without copying, because gocql does not reuse the memory of a frame.
func (r *raw) UnmarshalCQL(_ gocql.TypeInfo, v []byte) error {
	*r = v
	return nil
}

// page is one page of a result.
type page struct {
	columns []string
	rows    [][][]byte
	bytes   int
	next    []byte // the paging state
}

// readPage reads all rows of an iterator whose query does not fetch further pages automatically. If the result has tuple columns, the
// query must have asked for the result's metadata.
func readPage(it *gocql.Iter) (*page, error) {
	columns, width := it.Columns(), 0
	for i := range columns {
		// Read a tuple as a blob. gocql would otherwise split the tuple into fields, and no longer show whether the tuple is null or how
		// many fields it has.
		if tuple, ok := columns[i].TypeInfo.(gocql.TupleTypeInfo); ok {
			columns[i].TypeInfo = gocql.NewNativeType(4, gocql.TypeBlob, "")
			width += len(tuple.Elems) - 1
		}
		width++
	}
	p := &page{columns: sliceutil.Map(columns, func(c gocql.ColumnInfo) string { return c.Name }), next: it.PageState()}
	p.rows = make([][][]byte, it.NumRows())
	values, into := make([][]byte, len(p.rows)*len(columns)), make([]any, width)
	for r := range p.rows {
		p.rows[r] = values[r*len(columns):][:len(columns):len(columns)]
		for i := range columns {
			into[i] = (*raw)(&p.rows[r][i])
		}
		if !it.Scan(into...) {
			break
		}
		p.bytes += sliceutil.Sum(p.rows[r], func(v []byte) int { return 4 + len(v) })
	}
	return p, it.Close()
}
