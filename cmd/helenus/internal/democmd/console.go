package democmd

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
)

// demoConsolePort is the first port that a demo tries for its console.
const demoConsolePort = 7200

// demoConsole is a reverse proxy that gives the web console one address while nodes come and go. It forwards all requests to one node. The
// requests keep their Host and Origin headers, so the node checks them as if they had come directly.
type demoConsole struct {
	url string
	// node is the node that receives the requests. Only the demo's goroutine uses this field.
	node    *localring.Node
	target  atomic.Pointer[url.URL]
	server  *http.Server
	toNodes http.Transport
	serving sync.WaitGroup
}

func openDemoConsole(log *slog.Logger) (*demoConsole, error) {
	const tries = 1000
	var l net.Listener
	var err error
	for port := demoConsolePort; l == nil && port < demoConsolePort+tries; port++ {
		l, err = net.Listen("tcp", net.JoinHostPort(localring.Host(1), strconv.Itoa(port)))
	}
	if err != nil {
		return nil, err
	}
	c := &demoConsole{url: "http://" + l.Addr().String() + "/"}
	proxy := &httputil.ReverseProxy{
		Transport: &c.toNodes, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(c.target.Load())
			r.Out.Host = r.In.Host
		},
		// Break the connection on an error. The console's page then assumes that the node does not answer, and retries.
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	routes := http.NewServeMux()
	routes.Handle("/{$}", proxy)
	routes.Handle("/console/", proxy)
	routes.Handle("GET /metrics", proxy)
	c.target.Store(new(url.URL))
	c.server = &http.Server{Handler: routes, ReadHeaderTimeout: 10 * time.Second, ErrorLog: proxy.ErrorLog}
	c.serving.Go(func() { c.server.Serve(l) })
	return c, nil
}

// This method chooses the node that receives the console's requests. The current node holds the web page's session, so that node is kept
// as long as it runs and is not cut off from the network. Otherwise the method prefers the first running node that is not cut off, and
// falls back to any running node.
//
// The parameter "leaving" is a node that is about to leave the ring, or nil. That node is never chosen.
func (c *demoConsole) follow(nodes []*localring.Node, leaving *localring.Node) {
	if c == nil {
		return
	}
	if c.node != nil {
		nodes = append([]*localring.Node{c.node}, nodes...)
	}
	for _, cutOff := range []bool{false, true} {
		for _, x := range nodes {
			if at, err := url.Parse(x.ConsoleURL()); err == nil && at.Host != "" && x != leaving && x.IsCutOff() == cutOff {
				c.node = x
				c.target.Store(at)
				return
			}
		}
	}
}

func (c *demoConsole) close() {
	c.server.Close()
	c.serving.Wait()
	c.toNodes.CloseIdleConnections()
}
