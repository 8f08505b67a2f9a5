package config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/protections"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
)

// A misspelt or misplaced setting usually causes only a warning. This file makes such a mistake an error for security settings, because
// the node would otherwise be less protected than its operator thinks.

// securitySettings lists the settings that restrict access or record what clients do.
var securitySettings = []string{
	"authenticator", "authorizer", "network_authorizer", "cidr_authorizer", "internode_authenticator", "internode_secret_file",
	"client_encryption_options", "server_encryption_options", "admin_encryption_options", "audit_logging_options",
	"superuser_password", "superuser_password_file", AtRestName,
}

// securityOptions lists options that have an effect only inside the block of one of the securitySettings.
var securityOptions = []string{
	"enabled", "internode_encryption", "require_client_auth", "require_endpoint_verification", "cidr_authorizer_mode", "accepted_protocols", "cipher_suites",
}

var (
	securityClass = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(password|mutualtls|fallback|cassandra\w*)(authenticator|authorizer)$`)
	})
	notLetter = regexp.MustCompile(`[^a-z]+`)
)

// letters returns only the letters of a name, in lower case.
func letters(name string) string { return notLetter.ReplaceAllString(strings.ToLower(name), "") }

// CheckUnknown examines a setting that Helenus would ignore. It returns an error if the name or the value looks like an attempt to turn on
// a security feature.
func CheckUnknown(name, value string) error {
	const refused = "the node would run without it, so it does not start"
	if turnsOff(value) {
		return nil
	}
	if strings.HasPrefix(name, "transparent_data_encryption_options") && truths[strings.ToLower(value)] {
		return fmt.Errorf("%s: Helenus does not have this setting, so it does not start: set encryption_at_rest or encrypt the volume, and turn this off", name)
	}
	if slices.Contains(securityOptions, name) {
		return fmt.Errorf("%s belongs into a block such as client_encryption_options: indent it; %s", name, refused)
	}
	near, plain := nearest(strings.ToLower(name)), letters(name)
	for _, s := range securitySettings {
		option, isOption := strings.CutPrefix(name, s+"_")
		switch stem := letters(strings.TrimSuffix(s, "_options")); {
		case isOption && strings.HasSuffix(s, "_options"):
			return fmt.Errorf("%s has no effect: set %s in the block %s; %s", name, option, s, refused)
		case near == s, cql.EditDistance(plain, letters(s), 3) < 3, strings.HasPrefix(plain, stem) && !known(name):
			return fmt.Errorf("unknown setting %q; did you mean %q? The node would run without it, so it does not start", name, s)
		}
	}
	if securityClass().MatchString(value) {
		return fmt.Errorf("%s stands under %q, where it has no effect; %s", value, name, refused)
	}
	return nil
}

// checkIndented returns an error if a security setting is indented by mistake, and so lies in the block of another setting.
func checkIndented(path, outer string, v *yaml.Node) error {
	for i, child := range v.Content {
		if v.Kind == yaml.MappingNode && i%2 == 0 && slices.Contains(securitySettings, child.Value) {
			return fmt.Errorf("%s:%d: %s has no effect inside %s: remove the blanks before it", path, child.Line, child.Value, outer)
		}
		if err := checkIndented(path, outer, child); err != nil {
			return err
		}
	}
	return nil
}

// checkUnindented returns an error if a line at the top of a file is an option that protects something only inside its block. These names
// are too common to be refused among the environment variables, as CheckUnknown would.
func checkUnindented(at, name string, v *yaml.Node) error {
	var block string
	switch {
	case name == "keys":
		block = AtRestName
	case name == "parameters" && member(only(v), "cidr_authorizer_mode") != nil:
		block = "cidr_authorizer"
	case name == "tls" && truths[strings.ToLower(v.Value)], name == "ca_file":
		block = "a sink or a key service"
	}
	if block == "" || isEmpty(v) {
		return nil
	}
	return fmt.Errorf("%s: %s belongs into the block of %s: indent it; the node would run without it, so it does not start", at, name, block)
}

func isEmpty(v *yaml.Node) bool {
	return v.Tag == "!!null" || v.Kind == yaml.ScalarNode && strings.TrimSpace(v.Value) == ""
}

// turnsOff reports whether the value of a security setting asks for no protection.
func turnsOff(value string) bool {
	truth, ok := truths[strings.ToLower(value)]
	return ok && !truth || value == "none" || strings.Contains(value, "AllowAll")
}

// noteSecurity records what a line or variable says about a security setting, and about the options that turn its protection on.
func (c *Config) noteSecurity(at, name string, v *yaml.Node, source protections.Source) {
	if name == tuning.UndoWindow.Name && !isEmpty(v) { // it stays on as a protection does
		c.Protections.SetSource(name, source)
	}
	if !slices.Contains(securitySettings, name) {
		return
	}
	if v.Kind == yaml.ScalarNode && strings.HasSuffix(name, "_options") { // a variable gives a block as text
		if block, _ := parseYAML(name, []byte(v.Value)); block != nil { // the setting itself reports a mistake
			v = block
		}
	}
	if source == protections.OwnLine && isStock(name, v) {
		source = protections.StockLine
	}
	if !isEmpty(v) {
		c.Protections.SetSource(name, source)
	}
	note := func(name, shown string, v *yaml.Node) {
		if isEmpty(v) {
			c.empty = append(c.empty, fmt.Sprintf("%s: %s is empty, and has no effect", at, shown))
			c.Protections.SetEmpty(name, at)
		} else if name != AtRestName && !strings.HasPrefix(name, "superuser_") { // the stored files keep encryption on, and a password sets authenticator
			c.Protections.Set(name, !turnsOff(cmp.Or(member(v, "class_name"), member(v, "enabled"), member(v, "internode_encryption"), v).Value))
		}
	}
	note(name, name, v)
	for _, option := range securityOptions {
		if value := cmp.Or(member(v, option), member(only(member(v, "parameters")), option)); value != nil {
			note(name+"."+option, option+" in "+name, value)
		}
	}
}
