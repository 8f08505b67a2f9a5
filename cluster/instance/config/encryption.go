package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Encryption is server_encryption_options or client_encryption_options.
type Encryption struct {
	Enabled                                                bool   // for client connections
	InternodeEncryption                                    string // between nodes: none, dc, rack or all; "" means none
	Optional                                               bool
	Keystore, OutboundKeystore, Truststore                 string // paths or PEM text
	KeystorePassword, OutboundPassword, TruststorePassword string
	RequireClientAuth                                      string // "" if not set
	RequireEndpointVerification                            bool
	AcceptedProtocols, CipherSuites                        []string
}

// encryption returns a setting that is a block of encryption options.
func encryption(name string, at func(*Config) *Encryption) setting {
	return block(name, func(c *Config, v *yaml.Node) error {
		return eachOption(v, func(option string, value *yaml.Node) error {
			// An empty value must not lift a restriction that the file has set.
			if isEmpty(value) && slices.Contains([]string{"require_client_auth", "accepted_protocols", "cipher_suites"}, option) {
				return nil
			}
			if list, err := words(value); err == nil && !strings.Contains(option, "keystore") && !strings.Contains(option, "truststore") {
				c.Given[name+"."+option] = cmp.Or(value.Value, "["+strings.Join(list, ", ")+"]")
			}
			return at(c).option(option, value)
		})
	})
}

// This method sets one option of the encryption block. Source: org.apache.cassandra.config.EncryptionOptions.
func (e *Encryption) option(name string, v *yaml.Node) (err error) {
	switch name {
	case "internode_encryption":
		if e.InternodeEncryption = v.Value; !slices.Contains([]string{"none", "dc", "rack", "all"}, v.Value) {
			return fmt.Errorf("expected one of none, dc, rack, all, not %q", v.Value)
		}
	case "enabled":
		e.Enabled, err = parseTruth(v)
	case "optional":
		e.Optional, err = parseTruth(v)
	case "keystore":
		e.Keystore = v.Value
	case "outbound_keystore":
		e.OutboundKeystore = v.Value
	case "truststore":
		e.Truststore = v.Value
	case "require_client_auth":
		e.RequireClientAuth = strings.ToLower(v.Value)
		if yes, ok := truths[e.RequireClientAuth]; ok {
			e.RequireClientAuth = strconv.FormatBool(yes)
		}
	case "require_endpoint_verification":
		e.RequireEndpointVerification, err = parseTruth(v)
	case "protocol":
		if v.Value != "TLS" {
			e.AcceptedProtocols = []string{v.Value}
		}
	case "accepted_protocols":
		e.AcceptedProtocols, err = words(v)
	case "cipher_suites":
		e.CipherSuites, err = words(v)
	case "ssl_context_factory":
		return e.factory(v)
	case "keystore_password":
		e.KeystorePassword = v.Value
	case "outbound_keystore_password":
		e.OutboundPassword = v.Value
	case "truststore_password":
		e.TruststorePassword = v.Value
	case "store_type": // the content of a store determines its format
	case "algorithm", "legacy_ssl_storage_port_enabled", "enable_legacy_ssl_storage_port", "max_certificate_validity_period", "certificate_validity_warn_threshold":
		// These options are accepted but have no effect. Config.idleEncryption warns about them.
	default:
		return errUnknownOption
	}
	return err
}

// factory sets the parameters of PEMBasedSslContextFactory.
func (e *Encryption) factory(v *yaml.Node) error {
	class := member(v, "class_name")
	if class == nil {
		return fmt.Errorf("expected a block with a class_name")
	}
	if name := short(class.Value); name != "PEMBasedSslContextFactory" && name != "DefaultSslContextFactory" {
		return fmt.Errorf("%q is not supported; supported: PEMBasedSslContextFactory", class.Value)
	}
	for name, at := range map[string]*string{
		"private_key": &e.Keystore, "outbound_private_key": &e.OutboundKeystore, "trusted_certificates": &e.Truststore,
		"private_key_password": &e.KeystorePassword, "outbound_private_key_password": &e.OutboundPassword,
	} {
		if text := member(only(member(v, "parameters")), name); text != nil && text.Value != "" {
			*at = text.Value
		}
	}
	return nil
}

// checkEncryption returns an error if the operator has tried to turn on encryption with the wrong option. Client encryption is turned on
// by "enabled", and internode encryption by "internode_encryption". The wrong option would encrypt nothing.
func (c *Config) checkEncryption() error {
	if e := &c.Internode.Encryption; e.Enabled && e.InternodeEncryption == "" && c.Internode.SecretFile == "" {
		return errors.New("server_encryption_options.enabled encrypts nothing: set internode_encryption to all, dc, rack or none")
	}
	for port, e := range map[string]*Encryption{"client": &c.ClientEncryption, "admin": &c.AdminEncryption} {
		if !e.Enabled && cmp.Or(e.InternodeEncryption, "none") != "none" {
			return errors.New(port + "_encryption_options.internode_encryption encrypts nothing: it belongs into server_encryption_options")
		}
	}
	return nil
}

// OffersTLS reports whether the client port accepts TLS beside plain connections, although "enabled" is false. As in Cassandra, it does so if
// there is a keystore, unless "optional" is false. Source: org.apache.cassandra.config.EncryptionOptions.applyConfig.
func (c *Config) OffersTLS() bool {
	e := &c.ClientEncryption
	if e.Enabled || !e.Optional && c.Given["client_encryption_options.optional"] != "" {
		return false
	}
	_, err := os.Stat(e.Keystore)
	return err == nil || strings.Contains(e.Keystore, "-----BEGIN")
}

// idleEncryption returns a warning for each encryption option that is set and has no effect.
func (c *Config) idleEncryption() (warnings []string) {
	const onePort, anyPeriod = "encrypted connections use storage_port too", "certificates may be valid for any period"
	instead := map[string]string{
		"algorithm":                       "certificates are always checked as X.509 chains",
		"legacy_ssl_storage_port_enabled": onePort, "enable_legacy_ssl_storage_port": onePort,
		"max_certificate_validity_period": anyPeriod, "certificate_validity_warn_threshold": anyPeriod,
		"client_encryption_options.require_endpoint_verification": "the address of a client is not compared with its certificate",
	}
	instead["admin_encryption_options.require_endpoint_verification"] = instead["client_encryption_options.require_endpoint_verification"]
	for port, e := range map[string]*Encryption{"client": &c.ClientEncryption, "admin": &c.AdminEncryption} {
		if port == "client" && c.OffersTLS() {
			instead["client_encryption_options.require_client_auth"] = "without enabled: true a client may also connect without TLS"
		} else if !e.Enabled {
			for _, option := range []string{"optional", "require_client_auth"} {
				instead[port+"_encryption_options."+option] = "without enabled: true no connection is encrypted"
			}
		}
	}
	if !c.ClientEncryption.Enabled && !c.OffersTLS() {
		instead["native_transport_port_ssl"] = "client_encryption_options.enabled is not true"
	}
	if c.Internode.Encryption.InternodeEncryption == "none" {
		instead["server_encryption_options.enabled"] = "internode_encryption is none"
	}
	if c.Internode.SecretFile == "" {
		instead["internode_secret_optional"] = "internode_secret_file is not set"
	}
	for _, name := range slices.Sorted(maps.Keys(c.Given)) {
		_, option, _ := strings.Cut(name, "_encryption_options.")
		if text := cmp.Or(instead[name], instead[option]); text != "" && c.Given[name] != "false" {
			warnings = append(warnings, name+" has no effect: "+text)
		}
	}
	return warnings
}
