package probe

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql/certs"
)

// Exit codes of curl.
const (
	CurlFailed  = 7
	CurlRefused = 22
	CurlTimeout = 28
)

// curlOptions are the options of curl that cass-operator's hooks and probes use.
type curlOptions struct {
	method, output, certificate, key, authority string
	seconds                                     float64
	silent, showError, fail, insecure           bool
}

// Curl stands in for the program curl in the container image. It makes one request without a body. It accepts only the options in
// curlOptions.
func Curl(args []string) int {
	var o curlOptions
	fs := pflag.NewFlagSet("curl", pflag.ContinueOnError)
	fs.StringVarP(&o.method, "request", "X", http.MethodGet, "the method")
	fs.StringVarP(&o.output, "output", "o", "", "file for the answer")
	fs.StringVar(&o.certificate, "cert", "", "PEM file with the client's certificate")
	fs.StringVar(&o.key, "key", "", "PEM file with its key")
	fs.StringVar(&o.authority, "cacert", "", "PEM file with the certificates to trust")
	fs.Float64VarP(&o.seconds, "max-time", "m", 0, "limit in seconds")
	fs.BoolVarP(&o.silent, "silent", "s", false, "print no error")
	fs.BoolVarP(&o.showError, "show-error", "S", false, "print errors despite -s")
	fs.BoolVarP(&o.fail, "fail", "f", false, "fail on a status from 400")
	fs.BoolVarP(&o.insecure, "insecure", "k", false, "do not check the server's certificate")
	fs.Usage = func() {}
	if err := fs.Parse(args); err != nil || fs.NArg() != 1 {
		fmt.Fprintf(os.Stderr, "curl: this image's curl takes one URL and only these options:\n%s", fs.FlagUsages())
		return cli.ExitUsage
	}
	err := o.fetch(fs.Arg(0))
	if err == nil {
		return 0
	}
	if !o.silent || o.showError {
		fmt.Fprintln(os.Stderr, "curl:", err)
	}
	switch {
	case errors.Is(err, errStatus):
		return CurlRefused
	case os.IsTimeout(err):
		return CurlTimeout
	}
	return CurlFailed
}

var errStatus = errors.New("the requested URL returned error")

func (o *curlOptions) fetch(url string) (err error) {
	secure := &tls.Config{InsecureSkipVerify: o.insecure}
	if o.authority != "" {
		if secure.RootCAs, err = certs.ReadRoots(o.authority); err != nil {
			return err
		}
	}
	if o.certificate != "" {
		own, err := tls.LoadX509KeyPair(o.certificate, o.key)
		if err != nil {
			return err
		}
		secure.Certificates = []tls.Certificate{own}
	}
	if !strings.Contains(url, "://") {
		url = "http://" + url
	}
	request, err := http.NewRequest(o.method, url, nil)
	if err != nil {
		return err
	}
	client := http.Client{
		Transport: &http.Transport{TLSClientConfig: secure}, Timeout: time.Duration(o.seconds * float64(time.Second)),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if o.fail && answer.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%w: %d", errStatus, answer.StatusCode)
	}
	out := os.Stdout
	if o.output != "" && o.output != "-" {
		if out, err = os.Create(o.output); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, out.Close()) }()
	}
	_, err = io.Copy(out, answer.Body)
	return err
}
