package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// securityLines has a text for each security setting that turns its protection on. Each line of it is needed for that.
var securityLines = map[string]string{
	"authenticator":             "\n  class_name: PasswordAuthenticator",
	"authorizer":                "\n  class_name: CassandraAuthorizer",
	"network_authorizer":        "\n  class_name: CassandraNetworkAuthorizer",
	"cidr_authorizer":           "\n  class_name: CassandraCIDRAuthorizer\n  parameters:\n    cidr_authorizer_mode: ENFORCE",
	"internode_secret_file":     " secret",
	"client_encryption_options": "\n  enabled: true\n  require_client_auth: true\n  accepted_protocols: [TLSv1.3]",
	"server_encryption_options": "\n  internode_encryption: all\n  require_endpoint_verification: true",
	"admin_encryption_options":  "\n  enabled: true\n  cipher_suites: [TLS_AES_256_GCM_SHA384]",
	"audit_logging_options":     "\n  enabled: true",
	"superuser_password":        " secret",
	"superuser_password_file":   " secret",
	AtRestName:                  "\n  keys:\n    - file: node.key",
}

// protectionOf reads a file, and then sets some variables to nothing. It returns the state of all protections.
func protectionOf(text string, emptyVariables ...string) (state string, warned bool, err error) {
	c := Default()
	_, err = c.parse("cassandra.yaml", []byte(text), false)
	for _, name := range emptyVariables {
		if err == nil {
			_, err = c.Set("a variable", name, "")
		}
	}
	return fmt.Sprint(c.Authenticator, c.Authorizer, c.Access, c.Internode, c.ClientEncryption, c.AdminEncryption, c.Logs, c.Superuser, c.Keys), len(c.empty) > 0, err
}

// TestSlipsKeepProtections makes the usual slips in each security setting. Each must be refused, or leave the protection as it was.
func TestSlipsKeepProtections(t *testing.T) {
	off, _, _ := protectionOf("")
	for _, name := range securitySettings {
		if name == "internode_authenticator" { // its only class protects nothing
			continue
		}
		text := name + ":" + securityLines[name]
		on, warned, err := protectionOf(text)
		if on == off || warned || err != nil {
			t.Fatalf("%q protects nothing: %v", text, err)
		}
		try := func(text string, variables ...string) {
			if got, _, err := protectionOf(text, variables...); err == nil && got != on {
				t.Errorf("%q with the empty variables %v lifts a protection", text, variables)
			}
		}
		try(text, name)
		try(text + "\n" + name + ":")
		lines := strings.Split(text, "\n")
		for i, line := range lines {
			with := func(line string) string { return strings.Join(slices.Replace(slices.Clone(lines), i, i+1, line), "\n") }
			option, _, _ := strings.Cut(line, ":")
			try(with(strings.TrimSpace(line)))
			try(text, name+"."+strings.TrimSpace(option))
			if got, warned, err := protectionOf(with(option + ":")); err == nil && got != on && !warned {
				t.Errorf("%q gets no warning", with(option+":"))
			}
		}
	}
}
