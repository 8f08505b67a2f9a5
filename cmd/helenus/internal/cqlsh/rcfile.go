package cqlsh

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"gopkg.in/ini.v1"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/internal/textfile"
)

// rcFile is cqlshrc or a credentials file.
type rcFile struct {
	path     string
	sections *ini.File // nil if there is no such file
}

// hideQuotes replaces backticks and double quotes before package ini parses a file, and showQuotes restores them. Package ini would treat
// backticks and triple quotes as quoting, while Python reads them as plain text.
var hideQuotes, showQuotes = strings.NewReplacer("`", "\x01", `"`, "\x02"), strings.NewReplacer("\x01", "`", "\x02", `"`)

// expandHome replaces a leading ~ by the home folder.
func expandHome(path string) string {
	if home, err := os.UserHomeDir(); err == nil && (path == "~" || strings.HasPrefix(path, "~/")) {
		return home + path[1:]
	}
	return path
}

// findRC reads the cqlshrc that was asked for, or else the default one.
func findRC(given string, stdout io.Writer) (*rcFile, error) {
	standard := expandHome("~/.cassandra/cqlshrc")
	if given != "" {
		rc, err := readRC(expandHome(given))
		if err != nil || rc.sections != nil {
			return rc, err
		}
		fmt.Fprintf(stdout, "\nWarning: Specified cqlshrc location `%s` does not exist.  Using `%s` instead.\n\n", rc.path, standard)
	}
	for _, path := range []string{standard, expandHome("~/.cqlshrc")} {
		if _, err := os.Stat(path); err == nil {
			return readRC(path)
		}
	}
	return &rcFile{path: standard}, nil
}

// readRC reads a file in the syntax of Python's configparser. A missing one is empty.
func readRC(path string) (*rcFile, error) {
	rc := &rcFile{path: filepath.Clean(path)}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return rc, nil
	}
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err == nil {
		rc.sections, err = ini.LoadSources(ini.LoadOptions{InsensitiveKeys: true, IgnoreInlineComment: true, IgnoreContinuation: true, PreserveSurroundedQuote: true},
			[]byte(hideQuotes.Replace(string(text))))
	}
	if err != nil {
		return nil, fmt.Errorf("Can't read %s: %w", display.Quote(path), err)
	}
	return rc, nil
}

// section returns the keys and values of a section, including the ones that it inherits from [DEFAULT]. It returns nil for a missing section.
func (rc *rcFile) section(name string) map[string]string {
	if rc.sections == nil || !rc.sections.HasSection(name) {
		return nil
	}
	values := map[string]string{}
	for _, k := range append(rc.sections.Section(ini.DefaultSection).Keys(), rc.sections.Section(name).Keys()...) {
		values[k.Name()] = showQuotes.Replace(k.Value())
	}
	return values
}

func (rc *rcFile) get(section, key string) string { return rc.section(section)[strings.ToLower(key)] }

func (rc *rcFile) invalid(section, key string) error {
	return fmt.Errorf("%s: %s is not a valid value of %s in [%s]", rc.path, display.Quote(rc.get(section, key)), key, section)
}

// rcNumber reads a number from the cqlshrc file into *n, if the file has the given key. The number is capped at the parameter "most".
func rcNumber[N int | float64](rc *rcFile, section, key string, n *N, most float64) error {
	if text := rc.get(section, key); text != "" {
		x, err := strconv.ParseFloat(text, 64)
		if err != nil || !(x >= 0) {
			return rc.invalid(section, key)
		}
		*n = N(min(x, most))
	}
	return nil
}

// fillFlags sets the flags that the command line has left out.
func (rc *rcFile) fillFlags(flags *pflag.FlagSet) error {
	for _, f := range rcFlags {
		value := rc.get(f[1], f[2])
		if value == "" || flags.Changed(f[0]) {
			continue
		}
		if flags.Lookup(f[0]).Value.Type() == "bool" {
			value = strings.ToLower(value)
			value = cmp.Or(map[string]string{"yes": "true", "on": "true", "no": "false", "off": "false"}[value], value)
		}
		if flags.Set(f[0], value) != nil {
			return rc.invalid(f[1], f[2])
		}
	}
	return nil
}

// login returns the login from the credentials file, or else the login from cqlshrc.
func (rc *rcFile) login(credentials string, stderr io.Writer) (user, password string, err error) {
	if class := rc.get("auth_provider", "classname"); class != "" && class != "PlainTextAuthProvider" {
		return "", "", fmt.Errorf("%s: the auth_provider %s is a Python class, which this cqlsh cannot load", rc.path, class)
	}
	if rc.get("authentication", "username") != "" || rc.get("authentication", "password") != "" {
		if rc.get("authentication", "password") != "" && readableByOthers(rc.path) {
			fmt.Fprint(stderr, "\nWarning: Password is found in an insecure cqlshrc file. The file is owned or readable by other users on the system.")
		}
		fmt.Fprint(stderr, "\nNotice: Credentials in the cqlshrc file is deprecated and will be ignored in the future.\n"+
			"Please use a credentials file to specify the username and password.\n\n")
	}
	file := &rcFile{}
	if readableByOthers(credentials) {
		fmt.Fprintf(stderr, "\nWarning: Credentials file '%s' exists but is not used, because others can read it. Run: chmod 600 %[1]s\n\n", credentials)
	} else if _, err := os.Stat(credentials); err == nil {
		if file, err = readRC(credentials); err != nil {
			return "", "", err
		}
	}
	get := func(key string) string {
		return cmp.Or(file.get("plain_text_auth", key), rc.get("authentication", key), file.get("PlainTextAuthProvider", key), rc.get("auth_provider", key))
	}
	return get("username"), get("password"), nil
}

func readableByOthers(path string) bool {
	info, err := os.Stat(path)
	return err == nil && runtime.GOOS != "windows" && info.Mode()&0o044 != 0
}
