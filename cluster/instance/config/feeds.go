package config

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/sinks"
)

// FeedSinksName is the name of the setting that lists where change feeds may send their messages.
const FeedSinksName = "feed_sinks"

// setFeedSinks parses feed_sinks. system_views.settings shows only their names, because the address of a webhook may be secret.
func setFeedSinks(c *Config, v *yaml.Node) error {
	c.FeedSinks = map[string]*sinks.Settings{}
	err := eachOption(v, func(name string, options *yaml.Node) (err error) {
		c.FeedSinks[name], err = parseSink(options)
		return err
	})
	c.Given[FeedSinksName+".names"] = "[" + strings.Join(slices.Sorted(maps.Keys(c.FeedSinks)), ", ") + "]"
	return err
}

func parseSink(block *yaml.Node) (*sinks.Settings, error) {
	s := new(sinks.Settings)
	texts := map[string]*string{
		"webhook": &s.Webhook, "secret_file": &s.SecretFile, "sasl": &s.SASL, "username": &s.Username, "password_file": &s.PasswordFile,
		"ca_file": &s.CAFile, "certificate_file": &s.CertificateFile, "key_file": &s.KeyFile, "authorization_file": &s.AuthorizationFile,
		"token_url": &s.TokenURL, "token_ca_file": &s.TokenCAFile, "client_id": &s.ClientID, "client_secret_file": &s.ClientSecretFile, "scope": &s.Scope,
	}
	err := eachOption(block, func(name string, value *yaml.Node) (err error) {
		switch {
		case name == "kafka" && value.Decode(&s.Brokers) != nil:
			return errors.New("expected a list of brokers, such as [\"broker:9092\"]")
		case name == "tls" && value.Decode(&s.TLS) != nil:
			return errors.New("expected true or false")
		case name == "extensions" && value.Decode(&s.Extensions) != nil:
			return errors.New("expected names with their values, such as {logicalCluster: abc}")
		case texts[name] != nil:
			*texts[name], err = scalar(value)
		case name != "kafka" && name != "tls" && name != "extensions":
			return errUnknownOption
		}
		return err
	})
	if s.SASL = strings.ToLower(s.SASL); err != nil {
		return nil, err
	}
	return s, s.Check()
}
