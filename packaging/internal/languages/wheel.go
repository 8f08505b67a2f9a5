package languages

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// wheelTags holds the platform tags of the wheels. The program is static, so one wheel serves both glibc and musl. Go needs macOS 12.
// FreeBSD is missing, because its tags name one exact release of the system.
var wheelTags = map[Platform]string{
	{"linux", "amd64"}:   "manylinux_2_17_x86_64.musllinux_1_1_x86_64",
	{"linux", "arm64"}:   "manylinux_2_17_aarch64.musllinux_1_1_aarch64",
	{"darwin", "amd64"}:  "macosx_12_0_x86_64",
	{"darwin", "arm64"}:  "macosx_12_0_arm64",
	{"windows", "amd64"}: "win_amd64",
	{"windows", "arm64"}: "win_arm64",
}

func (b *Builder) platformWheel(p Platform, program []byte) error {
	if wheelTags[p] == "" {
		return nil
	}
	return b.wheel(wheelTags[p], p.program("helenus/bin/", program))
}

// OwnWheel builds only a wheel, which will be installed on this machine. So even a platform without a tag gets its program.
func (b *Builder) OwnWheel(p Platform, programPath string) error {
	program, err := os.ReadFile(programPath)
	if err != nil {
		return err
	}
	return b.wheel(cmp.Or(wheelTags[p], "any"), p.program("helenus/bin/", program))
}

// fallbackWheel builds a wheel without a program if some platform has no wheel of its own. Its users name a program in HELENUS_BIN.
func (b *Builder) fallbackWheel() error {
	if !slices.ContainsFunc(b.platforms, func(p Platform) bool { return wheelTags[p] == "" }) {
		return nil
	}
	return b.wheel("any")
}

func (b *Builder) wheel(tags string, program ...archive.Entry) error {
	info := b.fileName(".dist-info/")
	code, codeErr := b.sources("python", "", "helenus/*.py", "helenus/py.typed")
	metadata, metadataErr := b.sources("python", info, "METADATA", "entry_points.txt")
	licences, err := b.licences(info+"licenses/", len(program) > 0)
	if err := errors.Join(codeErr, metadataErr, err); err != nil {
		return err
	}
	header := fmt.Appendf(nil, "Wheel-Version: 1.0\nGenerator: helenus\nRoot-Is-Purelib: %t\n", len(program) == 0)
	for tag := range strings.SplitSeq(tags, ".") {
		header = fmt.Appendf(header, "Tag: py3-none-%s\n", tag)
	}
	list := append(slices.Concat(code, program, licences, metadata), file(info+"WHEEL", header))
	var record []byte
	for _, e := range list {
		sum := sha256.Sum256(e.Data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", e.Name, base64.RawURLEncoding.EncodeToString(sum[:]), len(e.Data))
	}
	record = fmt.Appendf(record, "%sRECORD,,\n", info)
	return b.write("-py3-none-"+tags+".whl", b.Packer.Zip, append(list, file(info+"RECORD", record)))
}
