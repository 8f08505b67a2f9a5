package sinks

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// HTTPClient returns a client that follows no redirect, because only the operator's settings say where rows and secrets go.
func HTTPClient(secure *tls.Config) *http.Client {
	return &http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Quote returns the beginning of a service's answer as one line. It hides the given secrets, which a service may echo.
func Quote(answer []byte, secrets ...string) string {
	var pairs []string
	for _, s := range slices.SortedFunc(slices.Values(secrets), func(a, b string) int { return len(b) - len(a) }) { // one may begin with another
		if s != "" {
			pairs = append(pairs, s, "***", url.QueryEscape(s), "***", strings.ReplaceAll(s, "/", `\/`), "***")
		}
	}
	words := strings.FieldsFunc(strings.NewReplacer(pairs...).Replace(string(answer)), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return fmt.Sprintf("%.300s", strings.ToValidUTF8(strings.Join(words, " "), "?"))
}
