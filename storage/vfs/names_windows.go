package vfs

import (
	"errors"
	"path/filepath"
	"strings"
)

// devicePrefix makes Windows take a path literally. With this prefix, Windows neither shortens the path nor treats any part of it as the
// name of a device.
const (
	devicePrefix = `\\?\`
	sharePrefix  = devicePrefix + `UNC\`
)

// withoutDevicePrefix returns the ordinary form of a path, without devicePrefix. Unlike the prefixed form, the ordinary form may use
// slashes as separators.
func withoutDevicePrefix(name string) string {
	if rest, ok := strings.CutPrefix(name, sharePrefix); ok {
		return `\\` + rest
	}
	if rest, ok := strings.CutPrefix(name, devicePrefix); ok && len(rest) > 1 && rest[1] == ':' {
		return rest
	}
	return name
}

// Native returns a name in the form that Windows needs, with devicePrefix where necessary. A keyspace may be named like a device, such as
// con or nul, and a folder of that name can be reached only with the prefix. On older systems the same is true of a path beyond 260
// characters.
func Native(name string) string {
	const maxOrdinary = 247 // leaves room for a file's short name
	if strings.HasPrefix(name, devicePrefix) || !filepath.IsAbs(name) {
		return name
	}
	literal := len(name) > maxOrdinary
	for part := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '/' || r == '\\' }) {
		literal = literal || isDevice(part)
	}
	if !literal {
		return name
	}
	name = filepath.Clean(name)
	if rest, ok := strings.CutPrefix(name, `\\`); ok {
		return sharePrefix + rest
	}
	return devicePrefix + name
}

// isDevice reports whether Windows treats an element of a path as the name of a device. Windows ignores the file extension when it decides
// that.
func isDevice(name string) bool {
	name, _, _ = strings.Cut(name, ".")
	if len(name) == 4 && name[3] >= '0' && name[3] <= '9' {
		return strings.EqualFold(name[:3], "com") || strings.EqualFold(name[:3], "lpt")
	}
	return len(name) == 3 && strings.Contains(" con prn aux nul ", " "+strings.ToLower(name)+" ")
}

// CheckName returns an error if the system cannot give a file this name.
func CheckName(name string) error {
	if strings.ContainsAny(name, `<>:"|?*`) || strings.HasSuffix(name, ".") || strings.HasSuffix(name, " ") {
		return errors.New(`on Windows it may have none of <>:"|?*, and no last dot or blank`)
	}
	return nil
}
