package config

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/keysource"
)

// AtRestName is the name of the setting that encrypts a node's files.
const AtRestName = "encryption_at_rest"

func setAtRest(c *Config, v *yaml.Node) error {
	if v.Tag == "!!null" { // an empty variable leaves the keys of the file in force
		return nil
	}
	c.Keys = nil
	err := eachOption(v, func(option string, list *yaml.Node) error {
		if option != "keys" {
			return fmt.Errorf("%w; expected keys", errUnknownOption)
		}
		return c.setKeys(list)
	})
	if err == nil && len(c.Keys) == 0 {
		return errors.New("expected a list of keys; with none, the files would be plain")
	}
	return err
}

// setKeys parses the list encryption_at_rest.keys. system_views.settings shows only the kinds of the keys, because the arguments of a
// command may be secret.
func (c *Config) setKeys(list *yaml.Node) error {
	if list.Kind != yaml.SequenceNode {
		return errors.New("expected a list, such as [{file: node.key}]")
	}
	var kinds []string
	for _, entry := range list.Content {
		s, kind, err := parseKeySource(entry)
		if err != nil {
			return err
		}
		c.Keys, kinds = append(c.Keys, s), append(kinds, kind)
	}
	c.Given[AtRestName+".keys"] = "[" + strings.Join(kinds, ", ") + "]"
	return nil
}

func parseKeySource(entry *yaml.Node) (s keysource.Source, kind string, err error) {
	wrong := fmt.Errorf("line %d: expected the word plain, or one of file, command and vault", entry.Line)
	if entry.Kind == yaml.ScalarNode && entry.Value == "plain" {
		return keysource.Source{Plain: true}, "plain", nil
	}
	if entry.Kind != yaml.MappingNode || len(entry.Content) != 2 {
		return s, "", wrong
	}
	err = eachOption(entry, func(name string, v *yaml.Node) (err error) {
		switch kind = name; name {
		case "file":
			s.File, err = scalar(v)
		case "command":
			if v.Kind != yaml.SequenceNode {
				return errors.New("expected a list of the program and its arguments")
			}
			err = v.Decode(&s.Command)
		case "vault":
			s.Vault, err = parseVault(v)
		}
		return err
	})
	if err == nil && s.File == "" && len(s.Command) == 0 && s.Vault == nil {
		err = wrong
	}
	return s, kind, err
}

func parseVault(block *yaml.Node) (*keysource.Vault, error) {
	v := new(keysource.Vault)
	options := map[string]*string{
		"address": &v.Address, "transit_key": &v.TransitKey, "token_file": &v.TokenFile, "mount": &v.Mount, "namespace": &v.Namespace, "ca_file": &v.CAFile,
	}
	err := eachOption(block, func(name string, value *yaml.Node) (err error) {
		if options[name] == nil {
			return errUnknownOption
		}
		*options[name], err = scalar(value)
		return err
	})
	if err != nil {
		return nil, err
	}
	return v, v.Check()
}
