package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// parseYAML parses a YAML text and returns its top-level value, or nil if the text has no value. Aliases and merge keys are expanded.
// Errors give the file and the line.
func parseYAML(path string, text []byte) (top *yaml.Node, err error) {
	if err := checkUTF8(path, text); err != nil {
		return nil, err
	}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var doc yaml.Node
		switch err := d.Decode(&doc); {
		case errors.Is(err, io.EOF):
			if top == nil {
				return nil, nil
			}
			return (&expansion{path: path}).expand(top, 0)
		case err != nil:
			return nil, syntaxError(path, text, err)
		case len(doc.Content) == 0 || doc.Content[0].Tag == "!!null":
		// A file must hold only one document, as in Cassandra.
		case top != nil:
			return nil, fmt.Errorf("%s:%d: a second YAML document begins here: remove the line with ---", path, doc.Line)
		default:
			top = doc.Content[0]
		}
	}
}

// yamlError parses an error message of the YAML library.
var yamlError = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^yaml: (?:line (\d+): )?((?s:.*))$`)
})

// syntaxError rewrites an error of the YAML library so that it gives the file and the line. For common mistakes it also explains the
// cause.
func syntaxError(path string, text []byte, err error) error {
	parts := yamlError().FindStringSubmatch(err.Error())
	if parts == nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	line, _ := strconv.Atoi(parts[1])
	line = max(line, 1) // an error in the first line has no number
	lines := strings.Split(string(text), "\n")
	for i := max(line-1, 1); i <= min(line+1, len(lines)); i++ { // the library's line number may be off by one
		s := lines[i-1]
		switch indent := s[:len(s)-len(strings.TrimLeft(s, " \t"))]; {
		case strings.Contains(indent, "\t"):
			return fmt.Errorf("%s:%d: the line begins with a tab: indent with spaces", path, i)
		case strings.HasPrefix(s, "```"):
			return fmt.Errorf("%s:%d: this is not YAML but the fence of a Markdown page: remove the line", path, i)
		case strings.Contains(s, "\u00a0"):
			return fmt.Errorf("%s:%d: the line contains a no-break space, as text copied from a web page may: replace it with a space", path, i)
		}
	}
	return fmt.Errorf("%s:%d: this is not YAML: %s", path, line, parts[2])
}

// These constants limit the expansion of YAML aliases. Without limits, a few aliases could expand to billions of values, and an alias that
// refers to itself would never finish.
const (
	maxValues = 100_000
	maxDepth  = 50
)

// An expansion copies a YAML document, and replaces each alias by the value that the alias refers to. The field "values" counts the values
// copied so far.
type expansion struct {
	path   string
	values int
}

func (x *expansion) expand(v *yaml.Node, depth int) (*yaml.Node, error) {
	if x.values++; x.values > maxValues || depth > maxDepth {
		return nil, fmt.Errorf("%s:%d: the aliases stand for too many values, or for themselves", x.path, v.Line)
	}
	if v.Kind == yaml.AliasNode {
		return x.expand(v.Alias, depth+1)
	}
	out := *v
	out.Content = make([]*yaml.Node, len(v.Content))
	for i, child := range v.Content {
		var err error
		if out.Content[i], err = x.expand(child, depth+1); err != nil {
			return nil, err
		}
	}
	if out.Kind != yaml.MappingNode {
		return &out, nil
	}
	return &out, x.merge(&out)
}

// This method expands the merge keys (<<) in a YAML block. Each merge key refers to other blocks, and is replaced by their entries. An
// entry is skipped if the receiving block already has an entry with the same name.
func (x *expansion) merge(block *yaml.Node) error {
	var own, sources []*yaml.Node
	has := map[string]bool{}
	for entry := range slices.Chunk(block.Content, 2) {
		switch key, value := entry[0], entry[1]; {
		case key.Tag != "!!merge":
			own, has[key.Value] = append(own, entry...), true
		case value.Kind == yaml.SequenceNode:
			sources = append(sources, value.Content...)
		default:
			sources = append(sources, value)
		}
	}
	for _, source := range sources {
		if source.Kind != yaml.MappingNode {
			return fmt.Errorf("%s:%d: << needs a block of settings, not %s", x.path, source.Line, shown(source))
		}
		for entry := range slices.Chunk(source.Content, 2) {
			if name := entry[0].Value; !has[name] {
				own, has[name] = append(own, entry[0], member(source, name)), true
			}
		}
	}
	block.Content = own
	return nil
}

// This function moves each setting with a dotted name, such as client_encryption_options.enabled, into its block. The dotted setting
// overrides an option of the same name in the block.
func nest(path string, top *yaml.Node) error {
	entries := top.Content
	top.Content = nil
	var dotted []*yaml.Node
	for entry := range slices.Chunk(entries, 2) {
		if name, _, ok := strings.Cut(entry[0].Value, "."); ok && (Honoured(name) || known(name)) {
			dotted = append(dotted, entry...)
		} else {
			top.Content = append(top.Content, entry...)
		}
	}
	for entry := range slices.Chunk(dotted, 2) {
		if err := put(top, strings.Split(entry[0].Value, "."), entry[1], entry[0].Line); err != nil {
			return fmt.Errorf("%s:%d: %s: %w", path, entry[0].Line, entry[0].Value, err)
		}
	}
	return nil
}

// This function stores a value inside nested blocks. The parameter "names" is the path to the value. Any missing block on that path is
// created.
func put(block *yaml.Node, names []string, value *yaml.Node, line int) error {
	if len(names) > maxDepth {
		return errors.New("the name has too many parts")
	}
	at := only(member(block, names[0]))
	if at == nil {
		at = &yaml.Node{Tag: "!!null"}
		block.Content = append(block.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: names[0], Line: line}, at)
	}
	switch {
	case len(names) == 1:
		*member(block, names[0]) = *value
		return nil
	case at.Tag == "!!null":
		*at = yaml.Node{Kind: yaml.MappingNode}
	// The setting was given as only a class name. Expand it to a block with class_name, so that it can take more entries.
	case at.Kind == yaml.ScalarNode && (names[1] == "parameters" || names[1] == "class_name"):
		class := *at
		*at = yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{{Kind: yaml.ScalarNode, Value: "class_name"}, &class}}
	case at.Kind != yaml.MappingNode:
		return fmt.Errorf("%s is not a block of settings", names[0])
	}
	return put(at, names[1:], value, line)
}

// isUsed reports whether a YAML text contains an alias that refers to the given anchor.
func isUsed(anchor string, text []byte) bool { return bytes.Contains(text, []byte("*"+anchor)) }
