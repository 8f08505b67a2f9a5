package nodetool

import (
	"context"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

var namesType = reflect.TypeFor[operations.Names]()

// offeredVerbs returns the commands that need no code of their own, because they are generated from the declarations in admin.Specs. They
// print their answers as YAML.
func offeredVerbs() map[string]verb {
	all := map[string]verb{}
	for _, s := range admin.Specs {
		if s.Summary == "" {
			continue
		}
		v := verb{summary: s.Summary, run: func(ctx context.Context, c *call) error { return c.runOffered(ctx, s) }}
		if s.Arguments == namesType {
			v.params = keyspaceTables
		}
		for f := range s.Arguments.Fields() {
			switch flag, param := f.Tag.Get("flag"), f.Tag.Get("param"); {
			case f.Type == namesType:
				v.params = keyspaceTables
			case param != "":
				v.params = strings.TrimSpace(v.params + " <" + param + ">")
			case flag != "" && f.Type.Kind() == reflect.Bool:
				v.options = append(v.options, option{names: strings.Fields(flag), help: f.Tag.Get("help")})
			case flag != "":
				v.options = append(v.options, option{names: strings.Fields(flag), help: f.Tag.Get("help"), value: strings.ToLower(f.Name)})
			}
		}
		all[s.Name] = v
	}
	return all
}

func (c *call) runOffered(ctx context.Context, s *admin.Spec) error {
	arguments, params, last := reflect.New(s.Arguments).Elem(), c.params, ""
	if s.Arguments == namesType {
		arguments.Set(reflect.ValueOf(c.names()))
	}
	for f, value := range arguments.Fields() {
		var err error
		switch flag, _, _ := strings.Cut(f.Tag.Get("flag"), " "); {
		case f.Type == namesType:
			value.Set(reflect.ValueOf(c.names()))
		case f.Tag.Get("param") != "":
			if last = f.Tag.Get("param"); len(params) == 0 {
				return wrongUse("Required parameters are missing: %s", last)
			}
			err, params = assign(value, last, params[0]), params[1:]
		case c.has(flag):
			err = assign(value, strings.ToLower(f.Name), c.value(flag))
		}
		if err != nil {
			return err
		}
	}
	if last != "" && len(params) > 0 {
		return wrongUse("Found unexpected parameters: [%s]", strings.Join(params, ", "))
	}
	b, err := c.client.post(ctx, s.Name, arguments.Interface())
	if err != nil || !c.json && strings.TrimSpace(string(b)) == "{}" {
		return err
	}
	if w := (admin.Warned{}); !c.json && json.Unmarshal(b, &w) == nil && w.Warning != "" {
		c.warn(w)
		return nil
	}
	c.yaml = c.yaml || !c.json
	return c.print(json.RawMessage(b))
}

// assign stores the value of a command-line option in a bool, string or integer field.
func assign(to reflect.Value, name, text string) error {
	switch to.Kind() {
	case reflect.Bool:
		to.SetBool(true)
	case reflect.String:
		to.SetString(text)
	default:
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return wrongUse("%s: can not convert %q to a Integer", name, text)
		}
		to.SetInt(n)
	}
	return nil
}
