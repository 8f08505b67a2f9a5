package keysource

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/outside"
	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/internal/redact"
)

// Vault names a key in the transit engine of HashiCorp Vault. The key never leaves Vault. Four calls of its HTTP API are all that a node
// needs, so Vault's large client library is not used.
type Vault struct {
	Address, TransitKey, TokenFile string
	// Mount is the path of the transit engine; "" means "transit". Namespace and CAFile may be empty too.
	Mount, Namespace, CAFile string
}

// Check returns an error if the options cannot work.
func (v *Vault) Check() error {
	u, err := url.Parse(v.Address)
	switch {
	case v.Address == "" || v.TransitKey == "" || v.TokenFile == "":
		return errors.New("expected address, transit_key and token_file")
	case err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http":
		return errors.New("expected an address such as https://vault.example.com:8200")
	case !isSafe(u):
		return errors.New("the address must begin with https, unless Vault or its agent runs on this machine: data keys are sent to it")
	case !regexp.MustCompile(`^\w[\w.-]{0,63}$`).MatchString(v.TransitKey):
		return fmt.Errorf("%q is not the name of a transit key", v.TransitKey)
	}
	return nil
}

// isSafe reports whether secrets can be sent to a URL without being seen on the network.
func isSafe(u *url.URL) bool {
	ip, _ := netip.ParseAddr(u.Hostname()) // a host name is no loopback address
	return u.Scheme == "https" || u.Hostname() == "localhost" || ip.IsLoopback()
}

// transitKey is a crypt.Key in Vault. Its name includes the version, as in "vault:helenus:v2". So after a rotation in Vault, a node can
// tell which files still need an older version.
type transitKey struct {
	Vault
	client *http.Client
}

func (v *Vault) connect() (*transitKey, error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	if v.CAFile != "" {
		roots, err := certs.ReadRoots(v.CAFile)
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	// A standby server of Vault may redirect to the active one.
	redirect := func(r *http.Request, before []*http.Request) error {
		if len(before) > 3 || r.URL.Scheme != before[0].URL.Scheme || !isSafe(r.URL) {
			return errors.New("the redirection is not followed")
		}
		return nil
	}
	return &transitKey{*v, &http.Client{Transport: transport, Timeout: patience, CheckRedirect: redirect}}, v.Check()
}

func (k *transitKey) prefix() string { return "vault:" + k.TransitKey + ":" }

// Has implements crypt.Key.
func (k *transitKey) Has(name string) bool { return strings.HasPrefix(name, k.prefix()) }

// Wrap implements crypt.Key.
func (k *transitKey) Wrap(dataKey []byte) (string, []byte, error) {
	answer, err := k.call("encrypt", transitData{Plaintext: dataKey})
	if err != nil {
		return "", nil, err
	}
	parts := strings.Split(answer.Ciphertext, ":") // "vault", the version, and the encrypted bytes
	if len(parts) != 3 {
		return "", nil, fmt.Errorf("the answer of Vault at %s has no ciphertext", k.Address)
	}
	return k.prefix() + parts[1], []byte(answer.Ciphertext), nil
}

// Unwrap implements crypt.Key.
func (k *transitKey) Unwrap(wrapped []byte) ([]byte, error) {
	answer, err := k.call("decrypt", transitData{Ciphertext: string(wrapped)})
	return answer.Plaintext, err
}

// transitData is the body of a request to the transit engine, and the data of its answer.
type transitData struct {
	Plaintext  []byte `json:"plaintext,omitempty"`
	Ciphertext string `json:"ciphertext,omitempty"`
}

func (k *transitKey) call(operation string, data transitData) (transitData, error) {
	answer, err := k.ask(context.Background(), http.MethodPost, data, cmp.Or(k.Mount, "transit"), operation, k.TransitKey)
	if err != nil {
		err = fmt.Errorf("asking Vault at %s to %s with the transit key %s: %w", k.Address, operation, k.TransitKey, err)
	}
	return answer.Data.transitData, outside.Late(err)
}

// vaultAnswer is the body of an answer of Vault.
type vaultAnswer struct {
	Data struct {
		transitData
		tokenData
	} `json:"data"`
	Auth struct {
		Seconds int32 `json:"lease_duration"`
	} `json:"auth"`
	Errors   []string `json:"errors"`
	Warnings []string `json:"warnings"`
	// status is the HTTP status of an answer that is an error.
	status int
}

func (k *transitKey) ask(ctx context.Context, method string, data any, route ...string) (none vaultAnswer, err error) {
	// The token is read for each call, because Vault's agent replaces it from time to time.
	token, err := secret.Read(k.TokenFile, secret.Kind{Name: "token", MinBytes: 1, Text: true})
	if err != nil {
		return none, err
	}
	target, err := url.JoinPath(k.Address, append([]string{"v1"}, route...)...)
	if err != nil {
		return none, err
	}
	var body []byte
	if data != nil {
		body, _ = json.Marshal(data) // bytes, text and numbers can always be encoded
	}
	request, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
	if err != nil {
		return none, err
	}
	if request.Header.Set("X-Vault-Token", token); k.Namespace != "" {
		request.Header.Set("X-Vault-Namespace", k.Namespace)
	}
	response, err := k.client.Do(request)
	if err != nil {
		return none, err
	}
	defer response.Body.Close()
	var answer vaultAnswer
	err = json.NewDecoder(io.LimitReader(response.Body, secret.MaxBytes)).Decode(&answer)
	if response.StatusCode != http.StatusOK {
		return vaultAnswer{status: response.StatusCode}, fmt.Errorf("%s: %s", response.Status, redact.Foreign(strings.Join(strings.Fields(strings.Join(answer.Errors, " ")), " ")))
	}
	return answer, err
}
