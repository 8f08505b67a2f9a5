package nodetool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/dialer"
)

// maxAnswer is the maximum number of bytes that are read from a node's answer.
const maxAnswer = 256 << 20

// These limit the opening of a connection, and its handshake.
const dialTime, handshakeTime = 5 * time.Second, 30 * time.Second

// errPlainToken keeps the token from somebody who poses as a node of version 0.4.0.
var errPlainToken = errors.New("the endpoint does not encrypt, so the token was not sent. If the node runs Helenus 0.4.0 or earlier, " +
	"call it from its own machine, or send the token in clear as the password of a login, with -u nodetool")

// Client calls one admin endpoint.
type Client struct {
	address string
	// relay, unless nil, sends all requests, and its node passes them on to the node whose host id is "target".
	relay  *Client
	target string

	access Access
	http   *http.Client
	// byToken serves an endpoint that has a token in place of a certificate.
	byToken  *http.Client
	greeting atomic.Pointer[greeting] // nil until the first call, and after a refusal
}

// greeting holds what a client must find out about an admin endpoint before its first request.
type greeting struct {
	scheme string // "http" or "https"
	client *http.Client
	// The field "pass" is a secret. It proves to the endpoint that the caller is root or the node's own user, and is "" for other callers.
	pass string
}

// NewClient returns a client of the endpoint at host:port.
func NewClient(address string, a Access) *Client {
	usual := &http.Transport{
		DialContext: dialer.Within(dialTime), MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second,
		TLSClientConfig: a.tlsConfig(address), TLSHandshakeTimeout: handshakeTime,
	}
	byToken := usual.Clone()
	byToken.DialTLSContext = a.dialWithToken
	return &Client{address: address, access: a, http: &http.Client{Transport: usual}, byToken: &http.Client{Transport: byToken}}
}

func newClient(p *parsed) (*Client, error) {
	host, port := p.value("-h"), p.value("-p")
	host = cmp.Or(strings.Trim(host, "[]"), "127.0.0.1")
	port = cmp.Or(port, strconv.Itoa(admin.DefaultPort))
	if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return nil, wrongUse("port: can not convert %q to a Integer", port)
	}
	a := Access{User: p.value("-u"), Password: p.value("-pw"), TLS: p.has("--ssl"), AnyHost: p.has("--tls-any-host")}
	if err := a.ReadFiles(cmp.Or(p.value("-pwf"), a.OwnTokenFile(host)), p.value("--tls-ca")); err != nil {
		return nil, err
	}
	return NewClient(net.JoinHostPort(host, port), a), nil
}

// post calls a verb and returns its answer, or its error.
func (c *Client) post(ctx context.Context, verb string, args any) ([]byte, error) {
	body, err := json.Marshal(args)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+c.address+"/v1/"+verb, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	answer, err := c.do(req)
	if err != nil {
		return nil, err
	}
	defer answer.Close()
	return io.ReadAll(io.LimitReader(answer, maxAnswer))
}

// Call calls a verb and decodes the answer into "result", unless "result" is nil.
func (c *Client) Call(ctx context.Context, verb string, args, result any) error {
	b, err := c.post(ctx, verb, args)
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(b, result)
}

// Get downloads a file. The caller closes it.
func (c *Client) Get(ctx context.Context, path string, args any) (io.ReadCloser, error) {
	return c.transfer(ctx, http.MethodGet, path, args, 0, nil)
}

// Put uploads a file.
func (c *Client) Put(ctx context.Context, path string, args any, size int64, r io.Reader) error {
	answer, err := c.transfer(ctx, http.MethodPut, path, args, size, r)
	if err != nil {
		return err
	}
	return answer.Close()
}

func (c *Client) transfer(ctx context.Context, method, path string, args any, size int64, body io.Reader) (io.ReadCloser, error) {
	query, err := json.Marshal(args)
	if err != nil {
		return nil, err
	}
	if size == 0 {
		// net/http would treat a body with the length 0 as a body of unknown length.
		body = nil
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.address+path+"?arguments="+url.QueryEscape(string(query)), body)
	if err != nil {
		return nil, err
	}
	req.ContentLength = size
	return c.do(req)
}

// greet finds out whether the port speaks TLS, before any password or data are sent. It also fetches the secret by which the endpoint
// recognizes a local caller (see admin.FetchPass).
func (c *Client) greet(ctx context.Context) (*greeting, error) {
	if known := c.greeting.Load(); known != nil {
		return known, nil
	}
	g := &greeting{scheme: "http", client: c.http}
	if c.access.TLS {
		g.scheme = "https"
	}
	var endpoint netip.AddrPort
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		// If the address cannot be parsed, no pass is fetched.
		endpoint, _ = netip.ParseAddrPort(got.Conn.RemoteAddr().String())
	}})
	req, err := http.NewRequestWithContext(ctx, http.MethodHead, g.scheme+"://"+c.address+"/v1/", nil)
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	switch upgrade := resp.Header.Get("Upgrade"); {
	case upgrade == admin.UpgradeTLS:
		g.scheme = "https"
	case upgrade == admin.UpgradeTokenTLS && c.access.Password != "" && !c.access.TLS:
		g.scheme, g.client = "https", c.byToken
	}
	if g.scheme == "http" && c.access.guardsToken(c.address) {
		return nil, errors.Join(errPlainToken, resp.Body.Close())
	}
	g.pass = admin.FetchPass(resp.Header.Get(admin.DeskHeader), endpoint)
	c.greeting.Store(g)
	return g, resp.Body.Close()
}

// do sends a request and returns the body of a successful answer.
func (c *Client) do(req *http.Request) (io.ReadCloser, error) {
	if c.relay != nil {
		req.URL.Path = admin.RelayPath + c.target + req.URL.Path
		return c.relay.do(req)
	}
	g, err := c.greet(req.Context())
	if errors.Is(err, errPlainToken) {
		return nil, fmt.Errorf("%s: %w", c.address, err)
	}
	if err != nil {
		return nil, c.unreachable(err)
	}
	if req.URL.Scheme = g.scheme; g.pass != "" {
		req.Header.Set(admin.PassHeader, g.pass)
	}
	if c.access.Password != "" {
		req.SetBasicAuth(cmp.Or(c.access.User, "nodetool"), c.access.Password)
	}
	resp, err := g.client.Do(req)
	if err != nil || resp.StatusCode == http.StatusUnauthorized {
		// Forget the secret that identifies a local caller, because a restarted node issues a new one.
		c.greeting.Store(nil)
	}
	if errors.Is(err, admin.ErrOtherToken) {
		return nil, admin.ErrOtherToken
	}
	if err != nil {
		return nil, c.unreachable(err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	e := new(operations.Error)
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(e); err != nil || e.Message == "" {
		return nil, fmt.Errorf("%s answered %s: it is not the admin endpoint of a node", c.address, resp.Status)
	}
	return nil, e
}

// unreachable wraps err in the error for a node that does not answer.
func (c *Client) unreachable(err error) error {
	host, port, splitErr := net.SplitHostPort(c.address)
	if splitErr != nil {
		return err
	}
	for inner := err; inner != nil; {
		err = inner
		u, ok := inner.(interface{ Unwrap() error })
		if !ok {
			break
		}
		inner = u.Unwrap()
	}
	return &unreachable{fmt.Sprintf("Failed to connect to '%s:%s' - %v", host, port, err)}
}

// unreachable is the error for a node that could not be reached.
type unreachable struct{ text string }

func (e *unreachable) Error() string { return e.text }
