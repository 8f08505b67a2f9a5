// Command check installs a release as users do: the deb, the rpm, the archive, the container images, go install, and the
// Go packages in another module. Each must serve a CQL session. It needs Linux and root. It installs only into an
// overlay or a temporary folder, and nodes listen only on loopback.
//
//	go run ./check OUT [WAY ...]
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"
)

func main() {
	var err error
	switch {
	case len(os.Args) < 2:
		fmt.Fprintln(os.Stderr, "usage: check OUT [WAY ...]")
		os.Exit(2)
	case os.Args[1] == isolatedFlag:
		err = isolatedChecks[os.Args[2]](os.Args[3], os.Args[4])
	default:
		err = run(os.Args[1], os.Args[2:])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "check:", err)
		os.Exit(1)
	}
}

func run(out string, chosen []string) error {
	if runtime.GOOS != "linux" || os.Getuid() != 0 {
		return errors.New("packages can only be installed on Linux and by root")
	}
	c := findClient()
	fmt.Println("The client is", c.name)
	failed := 0
	ways := []struct {
		name, pattern string
		check         func(path string, c client) error
	}{
		{"deb", "helenus_*_" + runtime.GOARCH + ".deb", dpkg.check},
		{"rpm", "helenus-*." + map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH] + ".rpm", rpm.check},
		{"archive", "helenus-*-linux-" + runtime.GOARCH + ".tar.gz", checkArchive},
		{"image", "helenus-*-image-linux-" + runtime.GOARCH + ".tar", checkImage},
		{"containers", "helenus-*-image-linux-" + runtime.GOARCH + ".tar", isolated("containers")},
		{"dockerfile", "helenus-*-image-linux-" + runtime.GOARCH + ".tar", isolated("dockerfile")},
		{"go install", "", checkInstall},
		{"go packages", "", checkPackages},
	}
	for _, v := range ways {
		if len(chosen) > 0 && !slices.Contains(chosen, v.name) {
			fmt.Printf("%-12s not chosen\n", v.name)
			continue
		}
		began := time.Now()
		path, err := "", error(nil)
		if v.pattern != "" {
			found, globErr := filepath.Glob(filepath.Join(out, v.pattern))
			if err = globErr; err == nil && len(found) != 1 {
				err = fmt.Errorf("%d files are like %s: run make release first", len(found), v.pattern)
			} else if err == nil {
				path = found[0]
			}
		}
		if err == nil {
			err = v.check(path, c)
		}
		if err != nil {
			failed++
			fmt.Printf("%-12s FAILED: %v\n", v.name, err)
			continue
		}
		fmt.Printf("%-12s works   (%.0f s)\n", v.name, time.Since(began).Seconds())
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d ways to install failed", failed, len(ways))
	}
	return nil
}
